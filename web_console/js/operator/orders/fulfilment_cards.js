// @ts-check
// The cards with an order's shipping and its payment.

import { copyButton } from "../../lib/clipboard.js";
import { describeDeliveryTime } from "../../lib/delivery_times.js";
import { h } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { paymentMethodName } from "../../lib/invoice.js";
import { isShipped } from "../../lib/order_state.js";
import { trackingLink } from "../../lib/tracking_links.js";
import { card, LINK_STYLE } from "./order_card.js";
import { parcelSteps } from "./order_corrections.js";
import { awaitsLaterPayment, paidByLabel } from "./order_labels.js";
import { describeInvoiceTerm } from "./order_payment_notices.js";

/**
 * Create the card with the shipping method and the tracking numbers, or null if it would be empty.
 * @param {Api.Order} order
 * @param {import("./order_card.js").Page} page
 */
export function shippingCard(order, { shop, stepButtons }) {
  const { tracking, shipping_method: method } = order;
  const steps = parcelSteps(order);
  if (!tracking && (!method || order.staff_entry?.handed_over) && steps.length === 0) return null;
  const numbers = order.tracking_numbers ?? (tracking ? [tracking] : []);
  const link = (/** @type {string} */ number) =>
    trackingLink(number, order, shop.info?.shipping_methods);
  const dates = order.lines.flatMap((line) => line.preorder_date ?? []);
  const time = describeDeliveryTime(method, { preorderDate: dates.sort().at(-1) });
  return card(
    "shipping",
    "Shipping",
    h(
      "div",
      { class: "card-pad stack-s wrap-anywhere" },
      method &&
        h(
          "p",
          { class: "row-s" },
          h("bdi", {}, method.name),
          method.pickup && h("span", { class: "badge accent" }, "Customer collects"),
        ),
      time && h("p", { class: "muted" }, `Promised: ${time}`),
      numbers.map((number) =>
        h(
          "div",
          { class: "row between" },
          h("p", {}, "Tracking ", h("bdi", { class: "mono" }, link(number))),
          copyButton(number, "Copy", { class: LINK_STYLE }),
        ),
      ),
      stepButtons(steps),
    ),
  );
}

/**
 * Create the card that says how the order was paid, or when it is due.
 * @param {Api.Order} order
 * @param {import("./order_card.js").Page} page
 */
export function paymentCard(order, { shop }) {
  const { payment, pay_by: payBy, payment_method: method } = order;
  const methodName = method ? paymentMethodName(method) : paidByLabel(order, shop.info);
  const heading = order.invoice_days ? "On invoice" : methodName;
  const reference = payment?.reference !== order.staff_entry?.paid_by && payment?.reference;
  const text = payment
    ? [formatMoney(payment.amount, order), reference && [", reference ", h("bdi", {}, reference)]]
    : payBy
      ? `Unpaid. Stock is reserved until ${shop.formatDeadline(payBy)}.`
      : order.total === 0
        ? "Nothing to pay."
        : (describeInvoiceTerm(order, shop) ?? "No payment recorded.");
  return card(
    "payment",
    "Payment",
    h(
      "div",
      { class: "card-pad stack-s wrap-anywhere" },
      heading && h("p", { class: "order-who", dir: "auto" }, heading),
      h("p", {}, text),
      payment?.test &&
        h("p", { class: "field-error" }, "This was a test payment, so no money has arrived."),
      awaitsLaterPayment(order) &&
        !isShipped(order) &&
        h(
          "p",
          { class: "muted small" },
          "Nothing can be refunded before it is paid. To leave out or swap an item, click " +
            "“Edit order”.",
        ),
    ),
  );
}
