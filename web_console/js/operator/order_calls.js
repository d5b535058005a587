// What is asked of the server about orders.

import { ApiError, api } from "../lib/api.js";
import { tidied, wholeOf } from "../lib/typing.js";
import { newsOf } from "./order_words.js";

const BEFORE_NUMBER = /^(order ?)?(n[or]\.?|№)? ?#?/i;

/**
 * A page of orders, newest first: `{ orders, next }`. A text is looked for as it is typed,
 * since a reference may be anything; then as it may be meant: "Order # 1,024" as 1024.
 */
export async function findOrders(wanted) {
  const find = (query) => api("GET", `/orders/search?${new URLSearchParams(query)}`);
  const page = await find(wanted);
  if (page.orders.length > 0 || !wanted.text) return page;
  const plain = tidied(wanted.text);
  const number = wholeOf(plain.replace(BEFORE_NUMBER, ""));
  const text = number === null || /^\d+$/.test(plain) ? plain : `#${number}`;
  return text && text !== wanted.text ? find({ ...wanted, text }) : page;
}

export function getOrder(id) {
  return api("GET", `/orders/${encodeURIComponent(id)}`);
}

/**
 * Do something to an order as it was shown; resolves to what it is then.
 *
 * Two people, or two tabs, may be at it: what the other one has done is said, not undone.
 *
 * @param verb mark, cancel, payment or refund
 * @param again whether it may have been done already, by the same key
 * @throws ApiError
 */
export async function handle(order, verb, body, { key, again = false }) {
  if (!again) {
    const news = newsOf(order, await getOrder(order.id));
    if (news !== null) {
      throw new ApiError(
        "conflict",
        `This order has changed meanwhile: it ${news}. Nothing more was done.`,
      );
    }
  }
  return api("POST", `/orders/${encodeURIComponent(order.id)}/${verb}`, { body, key });
}
