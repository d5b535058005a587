// The receipt of an order, which prints on one page.

import { h } from "../../lib/dom.js";
import { formatDateTime, formatInteger, formatMoney } from "../../lib/format.js";
import { gettext, interpolate, pgettext } from "../../lib/i18n.js";
import { customerLines, labelledValues, paymentMethodName } from "../../lib/invoice.js";
import {
  isOwedOnDelivery,
  isPlaced,
  isUnpaid,
  isUnshipped,
  stageOf,
} from "../../lib/order_state.js";
import { trackingLink } from "../../lib/tracking_links.js";
import { personalText } from "../cart/line_texts.js";
import { totalRows } from "../cart/totals.js";
import { deliveryTimeAfter } from "../items/order_delivery_time.js";
import { preorderNote } from "../items/preorders.js";
import { statusBadge } from "./order_labels.js";

/**
 * @param products the `picture` and the `name` of each line, which follow the inventory
 * @param dates the present pre-order date of each line that waits
 * @param isWithdrawn whether the customer is asked not to pay, because of a withdrawal
 */
export function receipt(order, settings, products, dates, isWithdrawn) {
  const isDue = isOwedOnDelivery(order);
  const lacksPayment = order.total > 0 && order.payment_method && !order.payment;
  const isReceipt = isPlaced(order) && !lacksPayment;
  const total = formatMoney(order.total, order);
  return h(
    "div",
    { class: "card receipt" },
    h(
      "div",
      { class: "card-head" },
      h(
        "div",
        {},
        h("h2", { id: "order-details" }, isReceipt ? gettext("Receipt") : gettext("Order summary")),
        h(
          "p",
          { class: "small muted" },
          order.placed_at === null
            ? gettext("Submitted, not confirmed yet.")
            : formatDateTime(order.placed_at),
        ),
        isDue && h("p", {}, h("strong", {}, interpolate(gettext("%(total)s to pay"), { total }))),
        !order.number && h("p", { class: "small muted mono wrap-anywhere" }, order.id),
      ),
      h(
        "div",
        { class: "row-s" },
        !isWithdrawn && statusBadge(order),
        isPlaced(order) &&
          h(
            "button",
            {
              type: "button",
              class: "button small",
              "data-focus": "print",
              onclick: () => print(),
            },
            gettext("Print"),
          ),
      ),
    ),
    h(
      "div",
      { class: "table-wrap", tabindex: "0", role: "region", "aria-labelledby": "order-details" },
      table(order, products, dates),
    ),
    deliveryDetails(order, settings, dates),
  );
}

function table(order, products, dates) {
  const footerRow = ({ kind, label, text }) =>
    h(
      "tr",
      { class: `order-${kind}` },
      h("th", { scope: "row", colspan: 2 }, label),
      h("td"), // Hidden on narrow screens, like the column of prices.
      h("td", { class: "num", id: kind === "total" && "order-total" }, text),
    );
  return h(
    "table",
    { class: "table order-table" },
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        h("th", { scope: "col" }, gettext("Product")),
        h("th", { scope: "col", class: "num" }, gettext("Price")),
        h("th", { scope: "col", class: "num" }, gettext("Quantity")),
        h("th", { scope: "col", class: "num" }, gettext("Amount")),
      ),
    ),
    h(
      "tbody",
      {},
      order.lines.map((line, n) =>
        h(
          "tr",
          { "data-item": line.item },
          h(
            "th",
            { scope: "row", class: "wrap-anywhere" },
            h(
              "div",
              { class: "order-product" },
              products[n].picture.element,
              description(order, line, products[n].name.element, dates[n]),
            ),
          ),
          h("td", { class: "num" }, formatMoney(line.price, order)),
          h("td", { class: "num" }, formatInteger(line.quantity)),
          h(
            "td",
            { class: "num" },
            line.price === null ? "–" : formatMoney(line.price * line.quantity, order),
          ),
        ),
      ),
    ),
    h("tfoot", {}, totalRows(order).map(footerRow)),
  );
}

function description(order, line, name, date) {
  const isPickup = order.shipping_method?.pickup;
  const texts = line.texts?.map((entry) => personalText(entry, line));
  const label = line.choice_label && h("p", { class: "label wrap-anywhere" }, line.choice_label);
  return h(
    "div",
    { class: "line-notes" },
    name,
    date && preorderNote(date, { promised: line.preorder_date, isPickup }),
    texts?.length > 0 && h("div", { class: "line-texts" }, label, texts),
  );
}

/** Create the list of the address, contact details, methods, note and tracking numbers. */
function deliveryDetails(order, settings, dates) {
  const { name, address, email, phone, note } = order.contact ?? {};
  const { shipping_method: shipping, payment_method: payment } = order;
  const described = (title, text) => [title, text && h("span", { class: "muted" }, `\n${text}`)];
  const time = shipping && deliveryTime(order, dates);
  // While an order is unpaid or owed on invoice, the panel above it has the payment instructions.
  const isDue = isOwedOnDelivery(order);
  const details = [
    (name || address) && [addressLabel(order), customerLines(order)],
    order.billing_address && [gettext("Billing address"), billingLines(order)],
    order.vat_id && [gettext("VAT ID"), order.vat_id],
    (email || phone) && [pgettext("heading", "Contact"), [email, phone].filter(Boolean).join("\n")],
    shipping && [
      shipping.pickup ? gettext("Pickup") : gettext("Shipping method"),
      described([shipping.name, time && h("span", {}, `\n${time}`)], shipping.instructions),
    ],
    payment && [
      gettext("Payment method"),
      described(paymentMethodName(payment), isDue && payment.instructions),
    ],
    note && [gettext("Your note"), note],
    ...labelledValues(order.contact),
    order.tracking && [pgettext("parcel", "Tracking"), trackingList(order, settings)],
  ].filter(Boolean);
  if (details.length === 0) return null;
  return h(
    "dl",
    { class: "facts receipt-facts card-pad" },
    details.map(([label, value]) =>
      h("div", {}, h("dt", {}, label), h("dd", { class: "typed" }, value)),
    ),
  );
}

/** Return the order's delivery time, or "" once the customer no longer waits for the shop. */
function deliveryTime(order, dates) {
  const { shipping_method: shipping } = order;
  const isReady = shipping.pickup && stageOf(order) === "packed";
  if (!isUnshipped(order) || order.refunding || isReady) return "";
  const awaitsTransfer = isUnpaid(order) && order.payment_method?.id === "bank_transfer";
  return deliveryTimeAfter(shipping, dates, awaitsTransfer);
}

function addressLabel({ contact, shipping_method: method, shipping = null }) {
  if (!contact.address) return gettext("Name");
  return (method ? method.pickup : shipping === null)
    ? gettext("Address")
    : gettext("Shipping address");
}

function billingLines({ billing_address: address, billing_label: text }) {
  return customerLines({ contact: { name: address.name, address: text }, address });
}

function trackingList(order, { shipping_methods: methods }) {
  const numbers = order.tracking_numbers ?? [order.tracking];
  return numbers.map((text) => h("div", {}, trackingLink(text, order, methods)));
}
