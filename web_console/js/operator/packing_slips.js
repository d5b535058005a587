// Packing slips, which are printed instead of the page, one sheet per order.

import { h, setChildren } from "../lib/dom.js";
import { formatInteger } from "../lib/format.js";
import { displayName, orderName } from "./order_labels.js";

/**
 * Create a large warning for a cancelled or returned order, so that it is not shipped by mistake.
 */
function warningStamp({ status, delivery }) {
  const label = delivery === "returned" ? "Returned" : status === "cancelled" ? "Cancelled" : null;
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
    const { contact = {}, lines, placed_at: placedAt, user } = order;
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
      warningStamp(order),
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
