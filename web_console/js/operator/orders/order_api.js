// API calls for orders.

import { ApiError, api } from "../../lib/api.js";
import { normaliseText, parseInteger } from "../../lib/input.js";
import { writeIf } from "../widgets/conditional_write.js";
import { attempt, beforeWrite } from "../widgets/requests.js";
import { describeChange } from "./order_labels.js";
import { listUnmatchedPayments } from "./unmatched_payments.js";

const NUMBER_PREFIX = /^(order ?)?(n[or]\.?|№)? ?#?/i;

/** The words for the details that an action can replace or rely on, by their names in the API. */
const DETAILS = { address: "address", tracking: "tracking number" };

/** The orders, as they were displayed, for which an action was sent and got no response. */
const unconfirmed = new WeakSet();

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
 * of overwriting their change. A staff note overwrites nothing, so it is always added.
 *
 * @param action the last part of the call's path, such as "mark" or "refunds"
 * @param isRetry whether an earlier attempt with this key may have succeeded
 * @param condition arguments by which the server refuses the action if it is outdated
 * @returns {Promise<Api.Order>}
 * @throws ApiError
 */
export async function updateOrder(order, action, body, { key, isRetry = false, condition = {} }) {
  // A retry would mistake its own effect for somebody else's change. Only "mark" can recognise it.
  const isChecked = isRetry ? action === "mark" : action !== "note";
  if (isChecked) await rejectOutdatedAction(order, action, body, isRetry);
  const path = `/orders/${encodeURIComponent(order.id)}/${action}`;
  const result = await writeIf("POST", path, condition, { body, key }).catch((error) => {
    if (error.outcomeUnknown) unconfirmed.add(order);
    throw error;
  });
  // An action's result lacks the order's holds, its copies and any problem of its exchange.
  return (await attempt(() => getOrder(order.id))) ?? result;
}

/** Throw a conflict if a change since the order was `shown` affects an action. */
async function rejectOutdatedAction(shown, action, body, isRetry) {
  const current = await beforeWrite(getOrder(shown.id));
  if (isRetry && isMarked(current, body)) return;
  const detail = action === "mark" ? describeNewDetail(shown, current, body) : null;
  // The server compares the texts that a correction replaces.
  const change = describeChange(shown, current, { ignoresTexts: action === "correct" }) ?? detail;
  if (change === null) return;
  const isStillUnmarked = isRetry && current.delivery !== body.delivery;
  const mayBeOwnChange = unconfirmed.has(shown) && !isStillUnmarked;
  const message = mayBeOwnChange
    ? `This order ${change}, perhaps from your earlier attempt. This attempt was not applied.`
    : `This order was changed elsewhere and ${change}. Your change was not applied.`;
  throw new ApiError("conflict", message);
}

/** Return whether an order has the delivery status and the tracking number that "mark" sets. */
function isMarked(order, { delivery, tracking }) {
  const numbers = order.tracking_numbers ?? [order.tracking ?? ""];
  return order.delivery === delivery && (tracking === undefined || numbers.includes(tracking));
}

/** Describe a changed detail that "mark" would replace or rely on, or return null. */
function describeNewDetail(before, after, body) {
  const read = (order, name) => JSON.stringify(order[name] ?? order.contact?.[name]);
  const names = "tracking" in body ? ["address", "tracking"] : ["address"];
  const name = names.find((each) => read(before, each) !== read(after, each));
  return name ? `has another ${DETAILS[name]} now` : null;
}
