// The sample items that every new shop starts with.

export const SAMPLE_IDS = ["A", "B", "C"];

/** Return whether an item is still a sample, and not a product that took over a sample's id. */
export function isSample({ id, name }) {
  return SAMPLE_IDS.includes(id) && name === `Item ${id}`;
}
