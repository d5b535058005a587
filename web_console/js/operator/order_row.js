// An order in the list: a row that opens it, with a box to choose it by.

import { fill, h, setAttribute, setText } from "../lib/dom.js";
import { money, plural } from "../lib/format.js";
import { badges, orderName, userName } from "./order_words.js";

/** A row; `onchoose(order, chosen)` is told of its box. */
export class OrderRow {
  #shown = "";

  constructor(order, shop, onchoose) {
    this.shop = shop;
    this.box = h("input", {
      type: "checkbox",
      "aria-label": `Choose order ${orderName(order)}`,
      onchange: () => onchoose(this.order, this.box.checked),
    });
    this.link = h("a", { href: `#orders/${encodeURIComponent(order.id)}` }, orderName(order));
    this.state = h("span", { class: "row-s" });
    this.who = h("span", { class: "wrap-anywhere", dir: "auto" });
    this.what = h("span", { class: "order-what" });
    this.total = h("span", {});
    const cell = (name, ...children) => h("td", { role: "cell", class: `order-${name}` }, children);
    this.element = h(
      "tr",
      { role: "row", "data-order": order.id },
      cell("box", h("label", { class: "check" }, this.box)),
      h("th", { scope: "row", role: "rowheader", class: "order-number" }, this.link),
      cell("when", this.shop.when(order.placed_at)),
      cell("who", this.who),
      cell("items", this.what),
      cell("total", this.total),
      cell("state", this.state),
    );
  }

  update(order) {
    this.order = order;
    const said = JSON.stringify(order);
    if (said === this.#shown) return;
    this.#shown = said;
    const { contact, lines, total, user } = order;
    setText(this.who, contact?.name ?? userName(user));
    const pieces = lines.reduce((all, { quantity }) => all + quantity, 0);
    setText(
      this.what,
      lines.length === 1 ? `${pieces} × ${lines[0].name}` : plural(pieces, "piece"),
    );
    setAttribute(
      this.what,
      "title",
      lines.map(({ quantity, name }) => `${quantity} × ${name}`).join("\n"),
    );
    setText(this.total, money(total, order));
    fill(this.state, badges(order));
  }

  choose(chosen) {
    this.box.checked = chosen;
    this.element.classList.toggle("chosen", chosen);
  }
}
