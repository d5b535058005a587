// @ts-check
// Loads the withdrawals of the customer's own order, for its page and for the account's download.

import { api } from "../lib/api.js";

/**
 * Resolve to the verified withdrawals of an order.
 *
 * @param {string} order the order's id
 * @param {string} [accessKey] the key of its private link, unless the session owns the order
 * @returns {Promise<Api.OrderWithdrawals>}
 */
export function listOwnWithdrawals(order, accessKey) {
  return api("POST", `/orders/${encodeURIComponent(order)}/withdrawals/list`, {
    body: { access_key: accessKey },
  });
}
