// @ts-check
// The page of one buyer: the orders and the accounts that have an email address.

import { h, setChildren } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { contactLines } from "../orders/customer_card.js";
import { findOrders } from "../orders/order_api.js";
import { card } from "../orders/order_card.js";
import { customerUrl, isGuest } from "../orders/order_labels.js";
import { showReadErrorIn } from "../widgets/error_notice.js";
import { attempt } from "../widgets/requests.js";
import { backLink, tile } from "../widgets/sections.js";
import { findBuyers } from "./buyer_api.js";
import { formatSpent, INCOMPLETE } from "./buyer_list.js";
import { ORDERS_MAX, ordersSection } from "./customer_detail.js";
import { accountsWith, findOwners } from "./owners.js";
import { dataButtons } from "./personal_data.js";

/** The view of one buyer. It calls `retitle()` once it knows the buyer's name. */
export class BuyerDetail {
  backLink = backLink("Customers", "#people");
  #report = h("div", { role: "status", tabindex: "-1", hidden: true });
  #content = h("div", { class: "stack" }, h("p", { class: "muted", role: "status" }, "Loading …"));
  element = h("div", { class: "stack" }, this.#report, this.#content);

  /**
   * @param {string} email
   * @param {{ shop: import("../widgets/shop.js").Shop, retitle: () => void }} page
   */
  constructor(email, { shop, retitle }) {
    this.title = this.email = email;
    this.shop = shop;
    this.retitle = retitle;
    const href = `#new-order?${new URLSearchParams({ buyer: email })}`;
    this.actions = h("a", { class: "button primary", href }, "New order");
  }

  draw() {}

  async opened() {
    const { email, shop } = this;
    await attempt(async () => {
      const [totals] = await Promise.all([findBuyers({ text: email }), shop.ready]);
      /** @type {Api.FoundOrders} */
      const page = await findOrders({ buyer: email, limit: ORDERS_MAX });
      const { orders } = page;
      const owners = await findOwners(orders);
      const buyer = orders.length > 0 ? totals.buyers[0] : undefined;
      const summary =
        buyer &&
        h(
          "ul",
          { class: "tiles", "aria-label": "Summary" },
          tile("Spent", formatSpent(buyer.spent)),
          tile("Orders", formatInteger(buyer.orders)),
        );
      this.title = buyer?.name ?? email;
      this.retitle();
      setChildren(
        this.#content,
        totals.incomplete && h("p", { class: "notice" }, INCOMPLETE),
        h(
          "div",
          { class: "two-columns" },
          h("div", {}, summary, ordersSection(shop, page, email)),
          h("div", { class: "order-side" }, this.#cards(buyer, owners, totals.accounts)),
        ),
      );
    }, showReadErrorIn(this.#content));
  }

  /**
   * @param {Api.BuyerSummary | undefined} buyer
   * @param {string[]} owners the owners of the newest orders
   * @param {Api.FoundAccount[]} found the accounts that match the address
   */
  #cards(buyer, owners, found) {
    const users = owners.filter((user) => !isGuest(user));
    const accounts = new Set([...users, ...accountsWith(found, this.email)]);
    const { name, phone, address_label: address } = buyer ?? {};
    const details = [
      contactLines({ name, phone, address, email: this.email }),
      [...accounts].map((user) =>
        h("p", {}, "Account ", h("a", { href: customerUrl(user) }, h("bdi", {}, user))),
      ),
    ];
    const buttons = dataButtons(this.email, (report) => this.#onErased(report));
    const padded = { class: "card-pad stack-s wrap-anywhere" };
    return [
      card("contact", "Contact", h("div", padded, details)),
      card("data", "Personal data", h("div", padded, buttons)),
    ];
  }

  async #onErased(/** @type {HTMLElement} */ report) {
    setChildren(this.#report, report);
    this.#report.hidden = false;
    await this.opened();
    this.#report.focus();
  }
}
