// @ts-check
// Names the orders that deleting an account does not erase.

import { api } from "../../lib/api.js";
import { isolateText } from "../../lib/format.js";
import { formatList } from "../widgets/words.js";

/** Resolve to a sentence about the orders that an account only lists, or to "" if it has none. */
export async function describeKeptOrders(/** @type {string} */ user) {
  /** @type {Api.KeptOrders | null} */
  const kept = await api("GET", `/account/kept-orders?${new URLSearchParams({ user })}`).catch(
    () => null,
  );
  const listed = `that ${isolateText(user)} added by their private links`;
  const names = (kept?.orders ?? []).map(({ id, number }) => `order ${number ?? id}`);
  const isComplete = kept !== null && !kept.missing_shards;
  if (names.length === 0) return isComplete ? "" : `Any orders ${listed} are not erased.`;
  const all = formatList(isComplete ? names : [...names, "possibly others"]);
  return `The orders ${listed} are not erased, because they may be somebody else's: ${all}.`;
}
