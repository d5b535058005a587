// @ts-check
// The page on which staff enter an order, from nothing, for an earlier buyer, as a copy, or as an
// addition.

import { announce } from "../../lib/announce.js";
import { ApiError } from "../../lib/api.js";
import { h, icon, setChildren, setText } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { readRequest } from "../orders/new_order_request.js";
import { orderName } from "../orders/order_labels.js";
import { showReadErrorIn } from "../widgets/error_notice.js";
import { loadCountries } from "../widgets/place_fields.js";
import { attempt } from "../widgets/requests.js";
import { backLink } from "../widgets/sections.js";
import { OrderForm } from "./new_order_form.js";
import { Scanner } from "./scanner.js";

/**
 * @typedef {{ user: string, hasPermission(name: string): boolean }} StaffAccount
 * @typedef {{ shop: { info: Api.ShopInfo }, account: StaffAccount, countries: Map<string, string>,
 *   mayCharge: boolean, seesHidden: boolean }} Context
 */

/** @type {{ order: Api.Order, paidBy: string, notify: boolean } | null} A sale for the next form. */
let lastSale = null;

/**
 * The view for `#new-order`, which takes `?buyer=EMAIL`, `?user=USERNAME`,
 * `?copy=ORDER_ID[&lines=JSON]` or `?add=ORDER_ID[&lines=JSON]`.
 */
export class NewOrder {
  title = "New order";
  backLink = backLink("Orders", "#orders");
  badges = h("span", { class: "muted" });
  element = h("div", { class: "stack" }, h("p", { class: "muted", role: "status" }, "Loading …"));
  /** @type {any} */
  form;
  #scanner = new Scanner(() => this.form.lines);
  #isDone = false;

  constructor(/** @type {any} */ shop, /** @type {StaffAccount} */ account) {
    const mayCharge = account.hasPermission("payments");
    const seesHidden = account.hasPermission("catalogue");
    this.context = { shop, account, mayCharge, seesHidden, countries: new Map() };
  }

  get unsaved() {
    return !this.#isDone && Boolean(this.form?.lines.rows.size);
  }

  draw() {}

  async opened(/** @type {URLSearchParams} */ query) {
    const sale = lastSale;
    lastSale = null;
    if (this.form) return this.#scanner.listen(true);
    await attempt(async () => {
      const { shop } = this.context;
      [this.context.countries] = await Promise.all([loadCountries(), shop.refresh()]);
      if (!shop.info)
        throw new ApiError("unavailable", "The shop is not responding. Reload the page.");
      const form = this.#createForm();
      const request = readRequest(form.user);
      if (request) form.lock(request);
      else if (query.has("copy")) await form.copy.load(query);
      else if (query.has("add")) await form.addition.load(query);
      else if (query.has("buyer")) await form.buyer.pick({ email: query.get("buyer") ?? "" });
      else if (query.has("user")) await form.buyer.pick({ user: query.get("user") ?? "" });
      this.#show(form, sale);
    }, showReadErrorIn(this.element));
  }

  stop() {
    this.#scanner.listen(false);
  }

  #createForm() {
    return new OrderForm(this.context, (order) => this.#done(order));
  }

  /** Show a form. After a sale at the counter, name that sale and keep its switches. */
  #show(/** @type {OrderForm} */ form, /** @type {typeof lastSale} */ sale) {
    this.form = form;
    if (sale) {
      form.terms.handedOver.showValue(true);
      form.terms.paidBy.showValue(sale.paidBy);
      form.notify.showValue(sale.notify);
    }
    form.update();
    const { name, element } = form.copy;
    setText(this.badges, name ? `A copy of ${name}` : "");
    const notices = [name && element, form.addition.original && form.addition.element];
    setChildren(this.element, sale && saleNotice(sale.order), notices, form.element);
    this.#scanner.listen(this.element.isConnected);
    if (!name) form.lines.search.input.focus();
  }

  #done(/** @type {Api.Order} */ order) {
    const { isConnected } = this.element;
    if (isConnected && order.staff_entry?.handed_over) {
      const { copy, terms, notify } = this.form;
      const paidBy = copy.name ? "cash" : (order.staff_entry.paid_by ?? terms.paidBy.value);
      const sale = { order, paidBy, notify: notify.value };
      scrollTo(0, 0);
      if (location.hash === "#new-order") return this.#show(this.#createForm(), sale);
      // Drop the query, or a reload would bring the buyer or the copy back.
      lastSale = sale;
    } else {
      const again = () => location.assign("#new-order");
      toast(`Order ${orderName(order)} created.`, ["New order", again]);
    }
    this.#isDone = true;
    if (isConnected) location.replace(lastSale ? "#new-order" : `#orders/${order.id}`);
  }
}

function saleNotice(/** @type {Api.Order} */ order) {
  const link = h("a", { href: `#orders/${order.id}` }, `Order ${orderName(order)}`);
  const text = h("div", {}, link, ` created for ${formatMoney(order.total)}.`);
  announce(text.textContent);
  return h("div", { class: "notice ok" }, icon("check"), text);
}
