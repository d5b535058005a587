// @ts-check
// The steps of an order, from its placement to its shipment or collection.

import { h, icon } from "../../lib/dom.js";
import { gettext, pgettext } from "../../lib/i18n.js";
import { changeLabel, isReturned } from "./order_labels.js";

/**
 * Create the list of steps, or return null if the order was cancelled or returned, is being refunded
 * in full, or was handed over when it was placed.
 *
 * @param {Api.Order} order
 */
export function orderProgress(order) {
  const { status, delivery, payment, payment_method: method } = order;
  const isUnpaid = status === "unpaid";
  if (status !== "placed" && !isUnpaid) return null;
  if (isReturned(order) || order.refunding || order.staff_entry?.handed_over) return null;

  const isPaidLater = method?.id === "on_delivery" || order.invoice_days;
  const isPaidFirst = isUnpaid || (payment && !isPaidLater);
  const steps = [
    { label: pgettext("order status", "Ordered"), isDone: true },
    ...(isPaidFirst ? [{ label: changeLabel(order, "paid"), isDone: !isUnpaid }] : []),
    { label: changeLabel(order, "packed"), isDone: delivery === "packed" },
    { label: changeLabel(order, "shipped"), isDone: delivery === "shipped" },
  ];
  const reached = steps.findLastIndex((step) => step.isDone);
  return h(
    "ol",
    { class: "card order-progress", role: "list", "aria-label": gettext("Order progress") },
    steps.map(({ label }, n) =>
      h(
        "li",
        { "data-done": n <= reached, "aria-current": n === reached && "step" },
        h("span", { class: "progress-mark" }, n <= reached && icon("check")),
        label,
        n > reached && h("span", { class: "visually-hidden" }, ` (${gettext("not yet")})`),
      ),
    ),
  );
}
