// Items as people look for them: in their order, sizes and colours together.

const collator = new Intl.Collator(undefined, { numeric: true, sensitivity: "base" });

export function itemAddress(id) {
  return `#items/${encodeURIComponent(id)}`;
}

/** A text without accents and capitals. */
function plain(text) {
  return text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();
}

/** The items that share a page with one, itself among them. */
export function sameGroup(items, { id, group }) {
  return [...items.values()]
    .filter((each) => (group ? each.group === group : each.id === id))
    .sort((a, b) => collator.compare(a.id, b.id));
}

/** Sort items by name, those of a group behind each other under the group's. */
export function inOrder(items) {
  return items.sort(
    (a, b) =>
      collator.compare(a.group ?? a.name, b.group ?? b.name) ||
      (a.group === b.group ? 0 : a.group ? -1 : 1) ||
      collator.compare(a.id, b.id),
  );
}

/** A number for a new item out of what it is called, that no other one has. */
export function newItemId(text, items) {
  const words = plain(text).match(/[\p{L}\p{N}]+/gu) ?? [];
  const stem = [...words.join("-")].slice(0, 40).join("").replace(/-$/, "");
  let id = stem;
  for (let count = 2; stem && items.has(id); count += 1) id = `${stem}-${count}`;
  return id;
}
