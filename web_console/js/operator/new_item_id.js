// Suggests the id (SKU) of a new item.

import { getItems } from "./item_api.js";

const STEM_MAX = 40;
const CANDIDATES = 10;

/** Turn a name into an id, for example "Café table" into "cafe-table". */
export function idFromName(name) {
  const folded = name.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();
  const words = folded.match(/[\p{L}\p{N}]+/gu) ?? [];
  return [...words.join("-")].slice(0, STEM_MAX).join("").replace(/-$/, "");
}

/** Resolve to the first of `stem`, `stem-2` to `stem-10` that is free, or add a random number. */
export async function unusedId(stem) {
  const candidates = Array.from({ length: CANDIDATES }, (_, index) =>
    index === 0 ? stem : `${stem}-${index + 1}`,
  );
  const taken = await getItems(candidates);
  return candidates.find((id) => !taken.has(id)) ?? `${stem}-${Math.ceil(Math.random() * 1e6)}`;
}
