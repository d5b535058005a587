// An order in words for whoever has placed it.

import { h } from "../lib/dom.js";
import { plural } from "../lib/format.js";

const DELIVERIES = {
  open: ["ok dot", "Placed"],
  packed: ["accent dot", "Packed"],
  shipped: ["ok dot", "Sent"],
  returned: ["", "Returned"],
};
const CHANGES = {
  open: "To be packed",
  packed: "Packed",
  shipped: "Sent",
  returned: "Returned",
  paid: "Paid",
  cancelled: "Cancelled",
  refunded: "Paid back",
  settled: "Paid",
};

/** "Order 1042"; just "Order" where it has no number. */
export function titleOf(order) {
  return order?.number ? `Order ${order.number}` : "Order";
}

/** How an order stands, as a badge. */
export function status(order) {
  if (order.status === "pending")
    return h("span", { class: "badge warn" }, h("span", { class: "spinner" }), "Not decided yet");
  if (order.status === "unpaid") return h("span", { class: "badge warn dot" }, "To be paid");
  if (order.status === "cancelled" && !isReturned(order))
    return h("span", { class: "badge" }, isExpired(order) ? "Not paid in time" : "Cancelled");
  const [look, words] = DELIVERIES[order.delivery] ?? DELIVERIES.open;
  return h("span", { class: `badge ${look}` }, words);
}

/** Whether nobody has cancelled an order but the end of the time to pay. */
export function isExpired(order) {
  const ending = (order.changes ?? []).find((change) => change.what === "cancelled");
  return order.status === "cancelled" && ending !== undefined && ending.by === null;
}

/** Whether an order was sent before it was cancelled. */
export function isReturned(order) {
  return order.delivery === "returned";
}

/** What became of an order, oldest first: each `{ at, words, note }`. */
export function history(order) {
  const began = { at: order.placed_at, words: "Ordered", note: null };
  const changes = (order.changes ?? []).map(({ at, by, what, note }) => {
    if (what === "cancelled" && by === null)
      return { at, words: "Not paid in time, so cancelled", note: null };
    const words = CHANGES[what === "cancelled" && isReturned(order) ? "returned" : what] ?? what;
    // A payment's note is its reference, by which its provider finds it.
    return {
      at,
      words: by === order.user ? `${words} by you` : words,
      note: (what === "paid" || what === "settled") && note ? `Reference ${note}` : note,
    };
  });
  return [began, ...changes];
}

/** How long it is until an instant in seconds since 1970: "28 minutes". */
export function timeUntil(seconds) {
  const minutes = (seconds - Date.now() / 1000) / 60;
  if (minutes < 1) return "less than a minute";
  if (minutes < 120) return plural(Math.floor(minutes), "minute");
  if (minutes < 48 * 60) return plural(Math.floor(minutes / 60), "hour");
  return plural(Math.floor(minutes / 60 / 24), "day");
}
