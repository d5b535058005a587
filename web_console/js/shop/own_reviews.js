// @ts-check
// Loads the reviews of the customer's own order, for its page and for the account's download.

import { api } from "../lib/api.js";

/**
 * Resolve to all of an order's products with their reviews, however many pages they fill.
 *
 * @param {string} order the order's id
 * @param {string} [accessKey] the key of its private link, unless the session owns the order
 * @returns {Promise<Pick<Api.OrderedProducts, "products" | "refusal">>}
 */
export async function listOwnReviews(order, accessKey) {
  const load = (/** @type {string | undefined} */ after) =>
    api("POST", `/orders/${encodeURIComponent(order)}/product-reviews/list`, {
      body: { access_key: accessKey, after },
    });
  let page = await load(undefined);
  const products = [...page.products];
  while (page.next) {
    page = await load(page.next);
    products.push(...page.products);
  }
  return { products, refusal: page.refusal };
}
