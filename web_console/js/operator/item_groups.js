// Helpers that sort items, find their variants and generate their ids.

const collator = new Intl.Collator(undefined, { numeric: true, sensitivity: "base" });

export function itemUrl(id) {
  return `#items/${encodeURIComponent(id)}`;
}

/** Return the text in lower case and without accents. */
function foldText(text) {
  return text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();
}

/** Return all variants of an item's product, including the item itself. */
export function variantsOf(items, { id, group }) {
  return [...items.values()]
    .filter((each) => (group ? each.group === group : each.id === id))
    .sort((a, b) => collator.compare(a.id, b.id));
}

/** Sort items by name, keeping the variants of a group together under the group's name. */
export function sortItems(items) {
  return items.sort(
    (a, b) =>
      collator.compare(a.group ?? a.name, b.group ?? b.name) ||
      (a.group === b.group ? 0 : a.group ? -1 : 1) ||
      collator.compare(a.id, b.id),
  );
}

/** Generate an unused item id from a name. */
export function newItemId(text, items) {
  const parts = foldText(text).match(/[\p{L}\p{N}]+/gu) ?? [];
  const stem = [...parts.join("-")].slice(0, 40).join("").replace(/-$/, "");
  let id = stem;
  for (let count = 2; stem && items.has(id); count += 1) id = `${stem}-${count}`;
  return id;
}
