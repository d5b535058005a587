// The labels that customers see for an order's status and history.

import { h } from "../../lib/dom.js";
import { formatInteger, formatIsoDate, isolateText } from "../../lib/format.js";
import { gettext, interpolate, ngettext, pgettext } from "../../lib/i18n.js";
import { isBilled, remindersOf } from "../../lib/invoice_terms.js";
import {
  isCancelled,
  isReturned,
  isShipped,
  isUnpaid,
  paymentOf,
  stageOf,
} from "../../lib/order_state.js";
import { isMovedToCart } from "./unpaid_order.js";

const DELIVERY_BADGES = {
  open: ["ok dot", pgettext("order status", "Placed")],
  packed: ["accent dot", pgettext("order status", "Packed")],
  shipped: ["ok dot", pgettext("order status", "Shipped")],
  returned: ["", pgettext("order status", "Returned")],
};
const CHANGE_LABELS = {
  open: pgettext("order status", "Processing"),
  packed: pgettext("order status", "Packed"),
  shipped: pgettext("order status", "Shipped"),
  returned: pgettext("order status", "Returned"),
  paid: pgettext("order status", "Paid"),
  cancelled: pgettext("order status", "Cancelled"),
  refunded: pgettext("order status", "Refunded"),
  settled: pgettext("order status", "Paid"),
  tracked: gettext("Tracking number added"),
  extended: gettext("Payment deadline extended"),
  swapped: gettext("Items swapped"),
  confirmation_resent: gettext("Confirmation sent again"),
  clearing: gettext("Payment processing"),
  payment_failed: gettext("Payment failed"),
  refunding: gettext("Refund pending"),
  refunding_ended: pgettext("order status", "Processing"),
  refund_due: gettext("Refund approved"),
  refund_pending: gettext("Refund pending"),
  refund_done: gettext("Refund completed"),
};
const PICKUP_LABELS = {
  packed: pgettext("order status", "Ready to collect"),
  shipped: pgettext("order status", "Collected"),
};

function pickupLabel(order, kind) {
  return order.shipping_method?.pickup ? PICKUP_LABELS[kind] : undefined;
}

/** Return the label of a kind of change to an order, such as "packed". */
export function changeLabel(order, kind) {
  return pickupLabel(order, kind) ?? CHANGE_LABELS[kind] ?? gettext("Order updated");
}

/** Create the badge that shows an order's status. */
export function statusBadge(order) {
  if (stageOf(order) === "pending")
    return h(
      "span",
      { class: "badge warn" },
      h("span", { class: "spinner" }),
      pgettext("order status", "Pending"),
    );
  if (paymentOf(order) === "clearing" && !order.payment_action)
    return h("span", { class: "badge accent dot" }, CHANGE_LABELS.clearing);
  if (isUnpaid(order) || isBilled(order))
    return h("span", { class: "badge warn dot" }, gettext("Awaiting payment"));
  if (isCancelled(order) && !isReturned(order))
    return h(
      "span",
      { class: "badge" },
      isExpired(order) ? gettext("Not paid in time") : CHANGE_LABELS.cancelled,
    );
  if (order.staff_entry?.handed_over && isShipped(order))
    return h("span", { class: "badge ok dot" }, gettext("Handed over"));
  if (order.lines.some((line) => line.waiting))
    return h("span", { class: "badge preorder" }, gettext("Pre-order"));
  const [className, label] = DELIVERY_BADGES[order.delivery] ?? DELIVERY_BADGES.open;
  return h("span", { class: `badge ${className}` }, pickupLabel(order, order.delivery) ?? label);
}

/** Return whether an order was cancelled automatically because its payment deadline passed. */
export function isExpired(order) {
  const cancellation = (order.changes ?? []).find((change) => change.what === "cancelled");
  return isCancelled(order) && cancellation !== undefined && cancellation.by === null;
}

/** Say which order has got a cancelled order's payment, or return undefined if none has. */
export function movedPaymentText({ changes = [] }) {
  const number = changes.find(({ what }) => what === "refund_moved")?.note;
  return number && interpolate(gettext("Payment used for order %(number)s"), { number });
}

function swapText({ quantity, name, to_name: toName }) {
  return interpolate(gettext("%(quantity)s × %(new)s instead of %(old)s"), {
    quantity: formatInteger(quantity),
    new: isolateText(toName),
    old: isolateText(name),
  });
}

/** Return an order's history, oldest first, as `{ at, label, note }` entries. */
export function orderHistory(order) {
  const placement = { at: order.placed_at, label: pgettext("order status", "Ordered"), note: null };
  // A change that was not mailed is no news to the customer.
  const shown = (order.changes ?? []).filter((change) => !change.unmailed);
  const reminders = remindersOf(order);
  const changes = shown.map((change) => {
    const { at, by, what, note } = change;
    if (reminders.includes(change)) return { at, label: gettext("Payment reminder sent"), note };
    if (what === "delayed") {
      const day = change.ships_on ?? change.preorder_date;
      const label = interpolate(gettext("New date: %(date)s"), { date: formatIsoDate(day) });
      return { at, label, note };
    }
    if (what === "cancelled" && by === null)
      return { at, label: gettext("Cancelled: not paid in time"), note: null };
    if (what === "cancelled" && isMovedToCart(order))
      return { at, label: gettext("Moved back to your cart"), note: null };
    if (what === "swapped") {
      const lines = [...change.swaps.map(swapText), note].filter(Boolean);
      return { at, label: CHANGE_LABELS.swapped, note: lines.join("\n") };
    }
    if (what === "refund_moved") return { at, label: movedPaymentText(order), note: null };
    if (what === "clearing" && order.payment_action)
      return { at, label: gettext("Awaiting payment"), note: null };
    const kind = what === "cancelled" && isReturned(order) ? "returned" : what;
    const isOwn = kind === "cancelled" && by === order.user;
    // The note of a payment is the payment provider's reference.
    return {
      at,
      label: isOwn ? gettext("Cancelled by you") : changeLabel(order, kind),
      note:
        (what === "paid" || what === "settled") && note
          ? interpolate(gettext("Reference %(reference)s"), { reference: note })
          : note,
    };
  });
  const { paid_by: paidBy, handed_over: isHandedOver } = order.staff_entry ?? {};
  const atOnce = [paidBy && CHANGE_LABELS.paid, isHandedOver && gettext("Handed over")];
  const entered = atOnce.filter(Boolean).map((label) => ({ ...placement, label }));
  return [placement, ...entered, ...changes];
}

/** Return the time left until a Unix timestamp in seconds, for example "28 minutes left". */
export function timeLeftText(seconds) {
  const minutes = Math.floor((seconds - Date.now() / 1000) / 60);
  const hours = Math.floor(minutes / 60);
  // Just after the order, a period of 14 days must not be shown as 13.
  const days = Math.floor((hours + 1) / 24);
  if (minutes < 1) return gettext("less than a minute left");
  if (hours < 2)
    return interpolate(ngettext("%(count)s minute left", "%(count)s minutes left", minutes), {
      count: formatInteger(minutes),
    });
  if (hours < 48)
    return interpolate(ngettext("%(count)s hour left", "%(count)s hours left", hours), {
      count: formatInteger(hours),
    });
  return interpolate(ngettext("%(count)s day left", "%(count)s days left", days), {
    count: formatInteger(days),
  });
}
