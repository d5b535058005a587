// @ts-check
// The steps of an order, from its placement to its shipment or collection.

import { h, icon } from "../../lib/dom.js";
import { gettext, pgettext } from "../../lib/i18n.js";
import { isPlaced, isReturned, isShipped, isUnpaid, stageOf } from "../../lib/order_state.js";
import { changeLabel } from "./order_labels.js";

/**
 * Create the list of steps, or return null if the order was cancelled or returned, is being refunded
 * in full, or was handed over when it was placed.
 *
 * @param {Api.Order} order
 */
export function orderProgress(order) {
  const { payment, payment_method: method } = order;
  if (!isPlaced(order) && !isUnpaid(order)) return null;
  if (isReturned(order) || order.refunding || order.staff_entry?.handed_over) return null;

  const isPaidLater = method?.id === "on_delivery" || order.invoice_days;
  const isPaidFirst = isUnpaid(order) || (payment && !isPaidLater);
  const steps = [
    { label: pgettext("order status", "Ordered"), isDone: true },
    ...(isPaidFirst ? [{ label: changeLabel(order, "paid"), isDone: !isUnpaid(order) }] : []),
    { label: changeLabel(order, "packed"), isDone: stageOf(order) === "packed" },
    { label: changeLabel(order, "shipped"), isDone: isShipped(order) },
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
