// @ts-check
// The state of an order that is shipped first, and paid on invoice.

import { isOwedOnInvoice } from "./order_state.js";

const DAY_SECONDS = 24 * 3600;

/** Return whether an order is owed, and its shipment or invoice has given it a due date. */
export function isBilled(/** @type {Api.Order} */ order) {
  return isOwedOnInvoice(order) && Boolean(order.due_at);
}

/** Return whether an order is still owed a day after its due date, as the server counts it. */
export function isOverdue(/** @type {Api.Order} */ order) {
  return isOwedOnInvoice(order) && Date.now() / 1000 >= (order.due_at ?? Infinity) + DAY_SECONDS;
}

/** Return the changes in which a confirmation was sent again as a payment reminder. */
export function remindersOf(/** @type {Api.Order} */ order) {
  const { due_at: dueAt, invoice_days: days, changes } = order;
  if (!dueAt || !days || !changes) return [];
  const billedAt = dueAt - days * DAY_SECONDS;
  const paid = changes.findIndex(({ what }) => what === "settled");
  const whileOwed = paid < 0 ? changes : changes.slice(0, paid);
  return whileOwed.filter(({ what, at }) => what === "confirmation_resent" && at >= billedAt);
}
