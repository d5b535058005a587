// The receipt of an order, which prints on one page.

import { h } from "../lib/dom.js";
import { formatDateTime, formatInteger, formatMoney } from "../lib/format.js";
import { statusBadge } from "./order_labels.js";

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
        h("h2", { id: "order-details" }, order.status === "placed" ? "Receipt" : "Order summary"),
        h(
          "p",
          { class: "small muted" },
          order.placed_at === null
            ? "Submitted, not confirmed yet."
            : formatDateTime(order.placed_at),
        ),
        !order.number && h("p", { class: "small muted mono wrap-anywhere" }, order.id),
      ),
      h(
        "div",
        { class: "row-s" },
        statusBadge(order),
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
    deliveryDetails(order),
  );
}

function table(order) {
  const unitCount = order.lines.reduce((sum, line) => sum + line.quantity, 0);
  const { shipping = null, tax = null } = order;
  const footerRow = (className, label, value, count = "") =>
    h(
      "tr",
      { class: className },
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
        h("th", { scope: "col" }, "Product"),
        h("th", { scope: "col", class: "num" }, "Price"),
        h("th", { scope: "col", class: "num" }, "Quantity"),
        h("th", { scope: "col", class: "num" }, "Amount"),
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
    h(
      "tfoot",
      {},
      shipping !== null &&
        footerRow(
          "order-shipping",
          "Shipping",
          shipping === 0 ? "Free" : formatMoney(shipping, order),
        ),
      footerRow(
        "order-sum-row",
        "Total",
        h("strong", { id: "order-total" }, formatMoney(order.total, order)),
        formatInteger(unitCount),
      ),
      tax !== null && footerRow("order-tax muted", "Tax included", formatMoney(tax, order)),
    ),
  );
}

/** Create the list of the delivery address, contact details, note and tracking number. */
function deliveryDetails(order) {
  const { name, address, email, phone, note } = order.contact ?? {};
  const details = [
    (name || address) && ["Shipping address", [name, address].filter(Boolean).join("\n")],
    (email || phone) && ["Contact", [email, phone].filter(Boolean).join("\n")],
    note && ["Your note", note],
    order.tracking && ["Tracking", tracking(order.tracking)],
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

/** Return a tracking number as text, or as a link if it is a URL. */
function tracking(text) {
  const isLink = /^https?:\/\/\S+$/i.test(text) && URL.canParse(text);
  return isLink ? h("a", { href: text, rel: "noreferrer" }, text) : text;
}
