// What is in an order, as a receipt that prints as one page.

import { h } from "../lib/dom.js";
import { integer, money, when } from "../lib/format.js";
import { status } from "./order_words.js";

export function receipt(order) {
  return h(
    "div",
    { class: "card receipt" },
    h(
      "div",
      { class: "card-head" },
      h(
        "div",
        {},
        h("h2", { id: "order-details" }, order.status === "placed" ? "Receipt" : "In this order"),
        h(
          "p",
          { class: "small muted" },
          order.placed_at === null ? "On its way, not confirmed yet." : when(order.placed_at),
        ),
        !order.number && h("p", { class: "small muted mono wrap-anywhere" }, order.id),
      ),
      h(
        "div",
        { class: "row-s" },
        status(order),
        order.status === "placed" &&
          h(
            "button",
            {
              type: "button",
              class: "button small",
              "data-focus": "print",
              onclick: () => print(),
            },
            "Print",
          ),
      ),
    ),
    h(
      "div",
      { class: "table-wrap", tabindex: "0", role: "region", "aria-labelledby": "order-details" },
      table(order),
    ),
    facts(order),
  );
}

function table(order) {
  const pieces = order.lines.reduce((sum, line) => sum + line.quantity, 0);
  const { shipping = null, tax = null } = order;
  const foot = (look, label, value, count = "") =>
    h(
      "tr",
      { class: look },
      h("th", { scope: "row" }, label),
      h("td"),
      h("td", { class: "num" }, count),
      h("td", { class: "num" }, value),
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
        h("th", { scope: "col" }, "Item"),
        h("th", { scope: "col", class: "num" }, "Price"),
        h("th", { scope: "col", class: "num" }, "Quantity"),
        h("th", { scope: "col", class: "num" }, "Sum"),
      ),
    ),
    h(
      "tbody",
      {},
      order.lines.map((line) =>
        h(
          "tr",
          { "data-item": line.item },
          h("th", { scope: "row", class: "wrap-anywhere" }, line.name ?? line.item),
          h("td", { class: "num" }, money(line.price, order)),
          h("td", { class: "num" }, integer(line.quantity)),
          h(
            "td",
            { class: "num" },
            line.price === null ? "–" : money(line.price * line.quantity, order),
          ),
        ),
      ),
    ),
    h(
      "tfoot",
      {},
      shipping !== null &&
        foot("order-shipping", "Shipping", shipping === 0 ? "Free" : money(shipping, order)),
      foot(
        "order-sum-row",
        "Total",
        h("strong", { id: "order-total" }, money(order.total, order)),
        integer(pieces),
      ),
      tax !== null && foot("order-tax muted", "Includes tax of", money(tax, order)),
    ),
  );
}

/** Who gets it, and how it is on its way. */
function facts(order) {
  const { name, address, email, phone, note } = order.contact ?? {};
  const known = [
    (name || address) && ["Deliver to", [name, address].filter(Boolean).join("\n")],
    (email || phone) && ["Contact", [email, phone].filter(Boolean).join("\n")],
    note && ["Your note", note],
    order.tracking && ["Tracking", tracking(order.tracking)],
  ].filter(Boolean);
  if (known.length === 0) return null;
  return h(
    "dl",
    { class: "facts receipt-facts card-pad" },
    known.map(([label, value]) =>
      h("div", {}, h("dt", {}, label), h("dd", { class: "typed" }, value)),
    ),
  );
}

/** A parcel's number; a link where it is one. */
function tracking(text) {
  const isLink = /^https?:\/\/\S+$/i.test(text) && URL.canParse(text);
  return isLink ? h("a", { href: text, rel: "noreferrer" }, text) : text;
}
