// The demo items that every new shop starts with.

export const DEMO_IDS = ["A", "B", "C"];

/** Return whether an item is still a demo item, and not a product that took over its id. */
export function isDemoItem({ id, name }) {
  return DEMO_IDS.includes(id) && name === `Item ${id}`;
}
