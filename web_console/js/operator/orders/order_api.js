// API calls for orders.

import { ApiError, api } from "../../lib/api.js";
import { normaliseText, parseInteger } from "../../lib/input.js";
import { attempt } from "../widgets/requests.js";
import { describeChange } from "./order_labels.js";
import { listUnmatchedPayments } from "./unmatched_payments.js";

const NUMBER_PREFIX = /^(order ?)?(n[or]\.?|№)? ?#?/i;

function find(query) {
  return api("GET", `/orders/search?${new URLSearchParams(query)}`);
}

/**
 * Search orders, and resolve to a page `{ orders, next }`, newest first.
 *
 * Whole values, such as a number or an email address, are looked up first, because that is fast.
 * Only if none matches are all orders searched for a part of a name or an address.
 */
export async function findOrders(filters) {
  const page = filters.text && (await findText({ ...filters, exact: true }));
  return page?.orders?.length > 0 ? page : findText(filters);
}

/**
 * The text is first searched for literally, because a payment reference can be anything. If that
 * finds nothing, it is normalised, so that "Order # 1,024" finds order 1024.
 */
async function findText(filters) {
  const page = await find(filters);
  if (page.orders.length > 0 || !filters.text) return page;
  const normalised = normaliseText(filters.text);
  const number = parseInteger(normalised.replace(NUMBER_PREFIX, ""));
  const text = number === null || /^\d+$/.test(normalised) ? normalised : `#${number}`;
  return text && text !== filters.text ? find({ ...filters, text }) : page;
}

/** Resolve to the orders on all pages of `findOrders`. */
export async function findAllOrders(filters) {
  const orders = [];
  let before = null;
  do {
    const page = await findOrders({ ...filters, ...(before && { before }) });
    orders.push(...page.orders);
    before = page.next;
  } while (before);
  return orders;
}

/** Resolve to the newest orders that match some filters, in whole pages up to `count`. */
export async function findNewestOrders(filters, count) {
  const orders = [];
  let before = null;
  do {
    const page = await find({ ...filters, ...(before && { before }) });
    orders.push(...page.orders);
    before = page.next;
  } while (before && orders.length < count);
  return orders;
}

/** Resolve to the counts for the tabs of the order list, by filter name. Not every tab has one. */
export async function countOrders(account) {
  const [counts, unmatched] = await Promise.all([
    api("GET", "/order-counts"),
    listUnmatchedPayments(account),
  ]);
  return {
    "to-pack": counts.to_pack,
    packed: counts.packed,
    "pay-back": counts.refunds_due + unmatched.length,
    "on-hold": counts.on_hold,
    unpaid: counts.unpaid,
    owed: counts.owed_on_delivery,
    "on-invoice": counts.owed_on_invoice,
    overdue: counts.overdue,
  };
}

/** Resolve to an order as staff see it. */
export async function getOrder(id) {
  const order = await api("GET", `/orders/${encodeURIComponent(id)}`);
  if (!(order.access_key && order.number)) return order;
  // Staff get their own order in the customer's view, which has its key but no holds or notes.
  const { orders } = await find({ numbers: order.number, partial: true });
  return orders.find((each) => each.id === order.id) ?? order;
}

/**
 * Apply an action to an order, and resolve to the updated order.
 *
 * If another user or tab has changed the order since it was displayed, fail with a conflict instead
 * of overwriting their change.
 *
 * @param action the last part of the call's path, such as "mark" or "refunds"
 * @param isRetry whether an earlier attempt with this key may have succeeded
 * @returns {Promise<Api.Order>}
 * @throws ApiError
 */
export async function updateOrder(order, action, body, { key, isRetry = false }) {
  if (!isRetry) {
    const change = describeChange(order, await getOrder(order.id));
    if (change !== null) {
      throw new ApiError(
        "conflict",
        `This order was changed elsewhere and ${change}. Your change was not applied.`,
      );
    }
  }
  const path = `/orders/${encodeURIComponent(order.id)}/${action}`;
  const result = await api("POST", path, { body, key });
  // An action's result lacks the order's holds, its copies and any problem of its exchange.
  return (await attempt(() => getOrder(order.id))) ?? result;
}
