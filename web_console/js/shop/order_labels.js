// The labels that customers see for an order's status and history.

import { h } from "../lib/dom.js";
import { plural } from "../lib/format.js";
import { gettext } from "../lib/i18n.js";

const DELIVERY_BADGES = {
  open: ["ok dot", "Placed"],
  packed: ["accent dot", "Packed"],
  shipped: ["ok dot", "Shipped"],
  returned: ["", "Returned"],
};
const CHANGE_LABELS = {
  open: "Processing",
  packed: "Packed",
  shipped: "Shipped",
  returned: "Returned",
  paid: "Paid",
  cancelled: "Cancelled",
  refunded: "Refunded",
  settled: "Paid",
  extended: gettext("Payment deadline extended"),
  refund_due: gettext("Refund approved"),
  refund_pending: gettext("Refund sent"),
  refund_done: gettext("Refund completed"),
};

/** Return a title such as "Order 1042", or "Order" if the order has no number. */
export function orderTitle(order) {
  return order?.number ? `Order ${order.number}` : "Order";
}

/** Create the badge that shows an order's status. */
export function statusBadge(order) {
  if (order.status === "pending")
    return h("span", { class: "badge warn" }, h("span", { class: "spinner" }), "Pending");
  if (order.status === "unpaid") return h("span", { class: "badge warn dot" }, "Awaiting payment");
  if (order.status === "cancelled" && !isReturned(order))
    return h("span", { class: "badge" }, isExpired(order) ? "Not paid in time" : "Cancelled");
  const [className, label] = DELIVERY_BADGES[order.delivery] ?? DELIVERY_BADGES.open;
  return h("span", { class: `badge ${className}` }, label);
}

/** Return whether an order was cancelled automatically because its payment deadline passed. */
export function isExpired(order) {
  const cancellation = (order.changes ?? []).find((change) => change.what === "cancelled");
  return order.status === "cancelled" && cancellation !== undefined && cancellation.by === null;
}

/** Return whether an order was shipped and then returned. */
export function isReturned(order) {
  return order.delivery === "returned";
}

/** Return an order's history, oldest first, as `{ at, label, note }` entries. */
export function orderHistory(order) {
  const placement = { at: order.placed_at, label: "Ordered", note: null };
  const changes = (order.changes ?? []).map(({ at, by, what, note }) => {
    if (what === "cancelled" && by === null)
      return { at, label: "Cancelled: not paid in time", note: null };
    const label =
      CHANGE_LABELS[what === "cancelled" && isReturned(order) ? "returned" : what] ?? what;
    // The note of a payment is the payment provider's reference.
    return {
      at,
      label: by === order.user ? `${label} by you` : label,
      note: (what === "paid" || what === "settled") && note ? `Reference ${note}` : note,
    };
  });
  return [placement, ...changes];
}

/** Format the time left until a Unix timestamp in seconds, for example "28 minutes". */
export function timeUntil(seconds) {
  const minutes = (seconds - Date.now() / 1000) / 60;
  if (minutes < 1) return "less than a minute";
  if (minutes < 120) return plural(Math.floor(minutes), "minute");
  if (minutes < 48 * 60) return plural(Math.floor(minutes / 60), "hour");
  // Just after the order, a period of 14 days must not be shown as 13.
  return plural(Math.floor((minutes + 60) / 60 / 24), "day");
}
