// Groups the API's items into products with variants, and sorts and categorises them.

const byName = new Intl.Collator(undefined, { numeric: true, sensitivity: "base" });

/** The sort orders, keyed by their value in the URL. Each is `[label, comparator]`. */
export const SORTS = {
  name: ["Name, A to Z", (a, b) => byName.compare(a.name, b.name) || byName.compare(a.id, b.id)],
  cheap: ["Price, low to high", (a, b) => a.price - b.price],
  dear: ["Price, high to low", (a, b) => b.price - a.price],
  stock: ["Most in stock", (a, b) => b.stock - a.stock],
};

/**
 * Group items into products. A product is a single item, or all items (variants) of one group.
 *
 * Its `id` is that of its first item, `price` is the lowest price in stock, `stock` is the total
 * stock, and `priceVaries` is true if the variants differ in price.
 */
export function groupProducts(items) {
  const groups = new Map();
  for (const item of items) {
    const key = item.group ? `group ${item.group}` : `item ${item.id}`;
    if (groups.has(key)) groups.get(key).push(item);
    else groups.set(key, [item]);
  }
  return Array.from(groups, ([key, members]) => toProduct(key, members));
}

function toProduct(key, items) {
  const [first] = items;
  const available = inStockItems(items);
  const prices = (available.length > 0 ? available : items).map((item) => item.price);
  const price = Math.min(...prices);
  return {
    key,
    id: first.id,
    group: first.group,
    name: first.group ?? first.name,
    category: items.find((item) => item.category)?.category ?? null,
    picture: items.find((item) => item.picture)?.picture ?? null,
    price,
    priceVaries: price !== Math.max(...prices),
    stock: items.reduce((sum, item) => sum + item.stock, 0),
    items,
  };
}

/** Return the items that are in stock. */
export function inStockItems(items) {
  return items.filter((item) => item.stock > 0);
}

/** Rebuild a product from the latest items. Returns null if all of its items were removed. */
export function refreshProduct({ key, items }, itemsById) {
  const latest = items.map((item) => itemsById.get(item.id)).filter(Boolean);
  return latest.length > 0 ? toProduct(key, latest) : null;
}

/**
 * Return all variants of the product that `item` belongs to, including `item`, in display order.
 */
export function variantsOf(item, items) {
  if (!item.group) return [item];
  const all = Array.from(items).filter((each) => each.group === item.group);
  return all.sort((a, b) => compareOptions(optionOf(a), optionOf(b)));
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

/** Split an option such as "Blue, XL, 1.5 kg" into sortable parts, each with a kind and a rank. */
function parseOption(option) {
  return Array.from(option.toLowerCase().matchAll(PARTS), ([text, number, unit]) => {
    if (number !== undefined)
      return { kind: AMOUNT, rank: Number(number.replace(",", ".")) * (UNITS[unit] ?? 1), text };
    const rank = SIZES.indexOf(text);
    return { kind: rank < 0 ? WORD : SIZE, rank, text };
  });
}

/**
 * Compare options: amounts numerically, clothing sizes from small to large, and other words
 * alphabetically.
 */
function compareOptions(one, other) {
  const [parts, otherParts] = [parseOption(one), parseOption(other)];
  for (const [n, part] of parts.entries()) {
    if (n === otherParts.length) return 1;
    const order =
      part.kind - otherParts[n].kind ||
      part.rank - otherParts[n].rank ||
      byName.compare(part.text, otherParts[n].text);
    if (order !== 0) return order;
  }
  return parts.length - otherParts.length;
}

/** Return the prompt for choosing among variants. */
export function variantPrompt(items) {
  return items.every((item) => parseOption(optionOf(item)).every(({ kind }) => kind !== WORD))
    ? "Choose a size"
    : "Choose an option";
}

/** Return the names of all categories in alphabetical order. */
export function categoriesOf(items) {
  const names = new Set();
  for (const { category } of items) if (category) names.add(category);
  return [...names].sort(byName.compare);
}
