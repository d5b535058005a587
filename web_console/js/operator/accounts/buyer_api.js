// @ts-check
// The API call that lists buyers.

import { api } from "../../lib/api.js";

/** @typedef {Api.Buyers & Required<Pick<Api.Buyers, "accounts" | "without_email">>} BuyerPage */

/**
 * Resolve to a page of `find_buyers`, which lacks buyers only if it is the last.
 *
 * @param {{ text?: string, before?: string | null, limit?: number }} filters
 * @returns {Promise<BuyerPage>}
 */
export async function findBuyers({ text, before, limit = 20 }) {
  const query = { limit: String(limit), ...(text && { text }), ...(before && { before }) };
  const found = await api("GET", `/buyers?${new URLSearchParams(query)}`);
  const page = { accounts: [], without_email: [], ...found };
  if (page.buyers.length || !page.next) return page;
  const rest = await findBuyers({ text, before: page.next, limit });
  return {
    ...rest,
    accounts: page.accounts,
    without_email: [...page.without_email, ...rest.without_email],
  };
}
