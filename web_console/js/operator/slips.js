// Packing slips: what is printed instead of the page, a sheet for each order.

import { fill, h } from "../lib/dom.js";
import { integer } from "../lib/format.js";
import { orderName, userName } from "./order_words.js";

/** What must not be sent, in large letters: such a slip may lie among others. */
function stamp({ status, delivery }) {
  const word = delivery === "returned" ? "Returned" : status === "cancelled" ? "Cancelled" : null;
  return word && h("p", { class: "slip-stamp" }, `${word}: do not send`);
}

/** Printing the page prints what this shows, if anything. */
export class Slips {
  constructor(shop) {
    this.shop = shop;
    this.element = h("div", { class: "slips" });
    document.body.append(this.element);
  }

  show(orders) {
    fill(
      this.element,
      orders.map((order) => this.#slip(order)),
    );
  }

  #slip(order) {
    const { contact = {}, lines, placed_at: placedAt, user } = order;
    const { name, address } = this.shop.info ?? {};
    const pieces = lines.reduce((sum, { quantity }) => sum + quantity, 0);
    const typed = (text, classes = "") =>
      text && h("p", { class: `typed ${classes}`, dir: "auto" }, text);
    return h(
      "article",
      { class: "slip" },
      h(
        "header",
        {},
        typed(
          address?.startsWith(name) ? address : [name, address].filter(Boolean).join("\n"),
          "slip-shop",
        ),
        h("p", {}, "Packing slip"),
      ),
      stamp(order),
      h(
        "div",
        { class: "slip-head" },
        h(
          "div",
          { class: "slip-to" },
          typed(contact.name ?? userName(user), "slip-name"),
          typed(contact.address),
          typed(contact.phone),
        ),
        h(
          "div",
          {},
          h("p", { class: "slip-number" }, `Order ${orderName(order)}`),
          h("p", {}, this.shop.day(new Date(placedAt * 1000))),
        ),
      ),
      contact.note && h("div", { class: "slip-note" }, typed(contact.note)),
      h(
        "table",
        {},
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            ["Quantity", "Item", "Article", "Packed"].map((title) =>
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
              h("td", { class: "slip-quantity" }, `${integer(quantity)} ×`),
              h("td", {}, h("bdi", {}, name)),
              h("td", {}, h("bdi", {}, item)),
              h("td", {}, h("span", { class: "slip-box" })),
            ),
          ),
        ),
      ),
      h("p", { class: "slip-sum" }, `${integer(pieces)} in all`),
    );
  }
}
