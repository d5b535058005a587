// @ts-check
// The list of sales, and the prices of items with and without them.

import { api } from "../../lib/api.js";

/** @typedef {Api.Item | Api.Product} Item */

/** @returns {Promise<Api.ListedSales>} */
export function listSales() {
  return api("GET", "/sales");
}

/** @param {Item} item */
export const regularPrice = (item) => item.regular_price ?? item.price;

/**
 * Return an item with the prices that it has when no sale is running.
 * @param {Item} item
 * @returns {Item}
 */
export function withoutSale({ regular_price: price, prior_price: _, ...item }) {
  if (typeof price !== "number") return item;
  const usualPrice = item.compare_at_price ?? 0;
  return { ...item, price, compare_at_price: usualPrice > price ? usualPrice : 0 };
}

/**
 * Return a price in a sale. Like the server, this rounds the reduction half up.
 * @param {number} price
 * @param {string} percent
 */
export function salePrice(price, percent) {
  const millionths = BigInt(Math.round(Number(percent) * 10_000));
  return price - Number((BigInt(price) * millionths + 500_000n) / 1_000_000n);
}
