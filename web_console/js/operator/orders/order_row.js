// A row of the order list, with a link to the order and a checkbox to select it.

import { h, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { formatMoney, plural } from "../../lib/format.js";
import { isBilled } from "../../lib/invoice_terms.js";
import { linkOf } from "../../lib/order_state.js";
import { thumbnail } from "../items/thumbnails.js";
import { storedLabel } from "../personal_text/line_texts.js";
import { displayName, orderName, statusBadges, withCompany } from "./order_labels.js";
import { holdsOf } from "./shipping_holds.js";

const THUMBNAILS_MAX = 3;

/** Create the badges that tell the packer what is special about an order. */
function packingBadges(order) {
  const { lines, exchange_problem: problem } = order;
  const labels = [
    ...new Set(lines.filter(({ texts }) => texts).map(storedLabel)),
    // With a problem, the status says "Unsettled exchange".
    linkOf(order) === "exchange" && !problem && "Exchange",
    linkOf(order) === "replacement" && "Replacement",
  ];
  return labels.map((label) => label && h("span", { class: "badge order-mark" }, label));
}

/** The row of one order. `onselect(order, selected)` is called when its checkbox changes. */
export class OrderRow {
  #shownSignature = "";
  #shownItems = "";

  constructor(order, { shop, account, withdrawals }, onselect) {
    this.shop = shop;
    this.account = account;
    this.withdrawals = withdrawals;
    this.checkbox = h("input", {
      type: "checkbox",
      "aria-label": `Select order ${orderName(order)}`,
      onchange: () => onselect(this.order, this.checkbox.checked),
    });
    this.link = h("a", { href: `#orders/${encodeURIComponent(order.id)}` }, orderName(order));
    this.state = h("span", { class: "row-s" });
    this.customer = h("span", { class: "wrap-anywhere", dir: "auto" });
    this.summary = h("span", { class: "order-what" });
    this.total = h("span", {});
    this.items = h("div", { class: "item-what" });
    const cell = (name, ...children) => h("td", { role: "cell", class: `order-${name}` }, children);
    this.element = h(
      "tr",
      { role: "row", "data-order": order.id },
      cell("box", h("label", { class: "check" }, this.checkbox)),
      h("th", { scope: "row", role: "rowheader", class: "order-number" }, this.link),
      cell("when", this.shop.formatDateTime(order.placed_at)),
      cell("who", this.customer),
      cell("items", this.items),
      cell("method", h("bdi", { class: "wrap-anywhere" }, order.shipping_method?.name)),
      cell("total", this.total),
      cell("state", this.state),
    );
  }

  update(order) {
    this.order = order;
    // A withdrawal is not a hold once the order has shipped.
    const isHold = holdsOf(order).some(({ kind }) => kind === "withdrawal");
    const needsBadge = !isHold && this.withdrawals.openOrders.has(order.id);
    const signature = JSON.stringify([order, needsBadge]);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    const { contact, lines, total, user } = order;
    const name = contact?.name ?? (this.account.isPacker ? "" : displayName(user));
    setText(this.customer, withCompany(order, name));
    this.#drawThumbnails(lines.slice(0, THUMBNAILS_MAX).map(({ item }) => item));
    const unitCount = lines.reduce((all, { quantity }) => all + quantity, 0);
    setText(
      this.summary,
      lines.length === 1 ? `${unitCount} × ${lines[0].name}` : plural(unitCount, "item"),
    );
    setAttribute(
      this.summary,
      "title",
      lines.map(({ quantity, name }) => `${quantity} × ${name}`).join("\n"),
    );
    setText(this.total, total === null ? "" : formatMoney(total, order));
    const withdrawal = needsBadge && h("span", { class: "badge bad" }, "Withdrawal");
    const badges = [statusBadges(order, this.account), withdrawal, packingBadges(order)];
    const due = isBilled(order) && `Due ${this.shop.formatDate(order.due_at)}`;
    setChildren(this.state, badges, due && h("span", { class: "small muted" }, due));
  }

  /** Show the pictures of some items. They are fetched again only if a swap has changed them. */
  #drawThumbnails(ids) {
    if (JSON.stringify(ids) === this.#shownItems) return;
    this.#shownItems = JSON.stringify(ids);
    const thumbnails = ids.map((id) => thumbnail(id, this.account));
    setChildren(this.items, thumbnails, this.summary);
  }

  select(selected) {
    this.checkbox.checked = selected;
    this.element.classList.toggle("chosen", selected);
  }
}
