// Packing slips, which are printed instead of the page, one sheet per order.

import { h, setChildren } from "../lib/dom.js";
import { formatInteger, formatMoney } from "../lib/format.js";
import { awaitsPaymentOnDelivery, displayName, orderName } from "./order_labels.js";
import { Refundable } from "./refund_amounts.js";

/** Return an order's lines without the units that were refunded. A cancelled order keeps all. */
function linesToPack(order) {
  if (order.status === "cancelled") return order.lines;
  return new Refundable(order).lines
    .filter(({ left }) => left > 0)
    .map((line) => ({ ...line, quantity: line.left }));
}

/** Create a large warning for an order that must not be shipped. */
function warningStamp({ status, delivery }, lines) {
  const label =
    (delivery === "returned" && "Returned") ||
    (status === "cancelled" && "Cancelled") ||
    (lines.length === 0 && "Refunded");
  return label && h("p", { class: "slip-stamp" }, `${label}: do not ship`);
}

/** The print-only container. If it has any slips, printing the page prints them instead. */
export class PackingSlips {
  constructor(shop) {
    this.shop = shop;
    this.element = h("div", { class: "slips" });
    document.body.append(this.element);
  }

  show(orders) {
    setChildren(
      this.element,
      orders.map((order) => this.#slip(order)),
    );
  }

  #slip(order) {
    const { contact = {}, placed_at: placedAt, shipping_method: method, user } = order;
    const lines = linesToPack(order);
    const { name, address } = this.shop.info ?? {};
    const unitCount = lines.reduce((sum, { quantity }) => sum + quantity, 0);
    const userText = (text, classes = "") =>
      text && h("p", { class: `typed ${classes}`, dir: "auto" }, text);
    return h(
      "article",
      { class: "slip" },
      h(
        "header",
        {},
        userText(
          address?.startsWith(name) ? address : [name, address].filter(Boolean).join("\n"),
          "slip-shop",
        ),
        h("p", {}, "Packing slip"),
      ),
      warningStamp(order, lines),
      h(
        "div",
        { class: "slip-head" },
        h(
          "div",
          { class: "slip-to" },
          userText(contact.name ?? displayName(user), "slip-name"),
          userText(contact.address),
          userText(contact.phone),
        ),
        h(
          "div",
          {},
          h("p", { class: "slip-number" }, `Order ${orderName(order)}`),
          h("p", {}, this.shop.formatDay(new Date(placedAt * 1000))),
          method && h("p", { class: "slip-method" }, h("bdi", {}, method.name)),
          method?.pickup && h("p", {}, "The customer collects this order"),
          awaitsPaymentOnDelivery(order) &&
            h(
              "p",
              { class: "slip-method" },
              `To pay on delivery: ${formatMoney(order.total, order)}`,
            ),
        ),
      ),
      contact.note && h("div", { class: "slip-note" }, userText(contact.note)),
      h(
        "table",
        {},
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            ["Quantity", "Product", "SKU", "Packed"].map((title) =>
              h("th", { scope: "col" }, title),
            ),
          ),
        ),
        h(
          "tbody",
          {},
          lines.map(({ item, name, quantity }) =>
            h(
              "tr",
              {},
              h("td", { class: "slip-quantity" }, `${formatInteger(quantity)} ×`),
              h("td", {}, h("bdi", {}, name)),
              h("td", {}, h("bdi", {}, item)),
              h("td", {}, h("span", { class: "slip-box" })),
            ),
          ),
        ),
      ),
      h("p", { class: "slip-sum" }, `Total items: ${formatInteger(unitCount)}`),
    );
  }
}
