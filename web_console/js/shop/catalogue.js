// What there is to buy, as people look for it: sizes and colours of one thing together,
// and in categories.

const byName = new Intl.Collator(undefined, { numeric: true, sensitivity: "base" });

/** In which order things can be shown: by the value that an address has for it. */
export const SORTS = {
  name: ["Name, A to Z", (a, b) => byName.compare(a.name, b.name) || byName.compare(a.id, b.id)],
  cheap: ["Price, lowest first", (a, b) => a.price - b.price],
  dear: ["Price, highest first", (a, b) => b.price - a.price],
  stock: ["Most in stock", (a, b) => b.stock - a.stock],
};

/**
 * A thing for sale: an item, or all items of a group. `id` is that of its first `items`,
 * `price` the lowest of those that can be bought, `stock` all that there is; `varies` says
 * whether the price does.
 */
export function things(items) {
  const groups = new Map();
  for (const item of items) {
    const key = item.group ? `group ${item.group}` : `item ${item.id}`;
    if (groups.has(key)) groups.get(key).push(item);
    else groups.set(key, [item]);
  }
  return Array.from(groups, ([key, members]) => thingOf(key, members));
}

function thingOf(key, items) {
  const [first] = items;
  const left = buyable(items);
  const prices = (left.length > 0 ? left : items).map((item) => item.price);
  const price = Math.min(...prices);
  return {
    key,
    id: first.id,
    group: first.group,
    name: first.group ?? first.name,
    category: items.find((item) => item.category)?.category ?? null,
    picture: items.find((item) => item.picture)?.picture ?? null,
    price,
    varies: price !== Math.max(...prices),
    stock: items.reduce((sum, item) => sum + item.stock, 0),
    items,
  };
}

/** Those of the items of which there are any left. */
export function buyable(items) {
  return items.filter((item) => item.stock > 0);
}

/** A thing with what is known of its items by now; null where none of them is left. */
export function renewed({ key, items }, known) {
  const now = items.map((item) => known.get(item.id)).filter(Boolean);
  return now.length > 0 ? thingOf(key, now) : null;
}

/** All items that are sizes or colours of the same thing as `item`, itself among them. */
export function siblings(item, items) {
  if (!item.group) return [item];
  const all = Array.from(items).filter((each) => each.group === item.group);
  return all.sort((a, b) => byOption(optionOf(a), optionOf(b)));
}

function optionOf(item) {
  return item.option ?? item.name;
}

const SIZES = [
  "xxxs",
  "xxs",
  "xs",
  "s",
  "small",
  "m",
  "medium",
  "l",
  "large",
  "xl",
  "xxl",
  "2xl",
  "xxxl",
  "3xl",
  "4xl",
  "5xl",
];
const UNITS = { g: 1, kg: 1000, ml: 1, cl: 10, dl: 100, l: 1000, mm: 1, cm: 10, m: 1000 };
const PARTS = /(\d+(?:[.,]\d+)?)(?:\s*(kg|g|ml|cl|dl|l|mm|cm|m))?(?![\p{L}\d])|[^\s,;/|]+/gu;
const [AMOUNT, SIZE, WORD] = [0, 1, 2];

/** "Blue, XL, 1.5 kg" in parts that can be compared: what each is, and its place there. */
function partsOf(option) {
  return Array.from(option.toLowerCase().matchAll(PARTS), ([text, number, unit]) => {
    if (number !== undefined)
      return { kind: AMOUNT, place: Number(number.replace(",", ".")) * (UNITS[unit] ?? 1), text };
    const place = SIZES.indexOf(text);
    return { kind: place < 0 ? WORD : SIZE, place, text };
  });
}

/** The order of options: by amount, by size as people wear them, all else as in a register. */
function byOption(one, other) {
  const [ones, others] = [partsOf(one), partsOf(other)];
  for (const [n, part] of ones.entries()) {
    if (n === others.length) return 1;
    const order =
      part.kind - others[n].kind ||
      part.place - others[n].place ||
      byName.compare(part.text, others[n].text);
    if (order !== 0) return order;
  }
  return ones.length - others.length;
}

/** What there is to choose between items of one group, in words. */
export function choiceOf(items) {
  return items.every((item) => partsOf(optionOf(item)).every(({ kind }) => kind !== WORD))
    ? "Choose a size"
    : "Choose an option";
}

/** The names of all categories, as in a register. */
export function categoriesOf(items) {
  const names = new Set();
  for (const { category } of items) if (category) names.add(category);
  return [...names].sort(byName.compare);
}
