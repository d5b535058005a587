// @ts-check
// The page on which staff enter an order, from nothing, for an earlier buyer, or as a copy.

import { ApiError, api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { errorNotice, warningNotice } from "../error_notice.js";
import { reportEdit } from "../fields.js";
import { getItems } from "../products/item_api.js";
import { backLink } from "../sections.js";
import { loadCountries } from "../settings/place_fields.js";
import { formatList } from "../words.js";
import { OrderForm } from "./new_order_form.js";
import { readRequest } from "./new_order_request.js";
import { findOrders, getOrder } from "./order_api.js";
import { orderName } from "./order_labels.js";

/**
 * @typedef {{ shop: any, account: any, countries: Map<string, string>, mayCharge: boolean,
 *   seesHidden: boolean }} Context
 */

/** The view for `#new-order`, which takes `?buyer=EMAIL` or `?copy=ORDER_ID`. */
export class NewOrder {
  title = "New order";
  backLink = backLink("Orders", "#orders");
  badges = h("span", { class: "muted" });
  element = h("div", { class: "stack" }, h("p", { class: "muted", role: "status" }, "Loading …"));
  /** @type {any} */
  #original;
  #isDone = false;

  constructor(/** @type {any} */ shop, /** @type {any} */ account) {
    const mayCharge = account.hasPermission("payments");
    const seesHidden = account.hasPermission("catalogue");
    this.context = { shop, account, mayCharge, seesHidden, countries: new Map() };
  }

  get unsaved() {
    return !this.#isDone && Boolean(this.form?.lines.rows.size);
  }

  draw() {}

  async opened(/** @type {URLSearchParams} */ query) {
    document.addEventListener("keydown", this.#onKey);
    if (this.form) return;
    try {
      const { shop } = this.context;
      [this.context.countries] = await Promise.all([loadCountries(), shop.refresh()]);
      if (!shop.info)
        throw new ApiError("unavailable", "The shop is not responding. Reload the page.");
      const form = new OrderForm(this.context, {
        pick: (email) => this.#showBuyer(form, email).catch((error) => toast(error.message)),
        complete: (body) => this.#complete(body),
        done: (order, isMoved) => this.#done(order, isMoved),
      });
      const request = readRequest(form.user);
      if (request) form.lock(request);
      const notice = !request && query.has("copy") && (await this.#copy(form, query.get("copy")));
      if (!request && query.has("buyer")) await this.#showBuyer(form, query.get("buyer"));
      this.form = form;
      setChildren(this.element, notice, form.element);
      if (!this.#original) form.lines.search.input.focus();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(this.element, errorNotice(error, { read: true }));
    }
  }

  stop() {
    document.removeEventListener("keydown", this.#onKey);
  }

  /** Send a scanner's keys to the search field, unless a field that takes text has the focus. */
  #onKey = (/** @type {any} */ { key, target, ctrlKey, metaKey }) => {
    const isTyping =
      target.matches(".input, dialog *") || (target.matches("select") && !/\d/.test(key));
    if (/^\S$/.test(key) && !ctrlKey && !metaKey && !isTyping)
      this.form?.lines.search.input.focus();
  };

  async #showBuyer(/** @type {OrderForm} */ form, /** @type {any} */ email) {
    const { orders } = await findOrders({ buyer: email, limit: 1 });
    form.buyer.show(orders[0] ?? { contact: { email } });
    form.update();
  }

  /** Fill the form from an order, and return a notice if any of its products is gone. */
  async #copy(/** @type {OrderForm} */ { lines, buyer, terms }, /** @type {any} */ id) {
    const { mayCharge, seesHidden } = this.context;
    const order = await getOrder(id);
    this.#original = order;
    const ids = order.lines.map((/** @type {any} */ line) => line.item);
    const items = await getItems(ids, seesHidden);
    buyer.show(order);
    terms.handedOver.showValue(mayCharge && order.staff_entry?.handed_over);
    if (!order.staff_entry?.handed_over) terms.wanted = order.shipping_method?.id;
    // The copy of a cancelled order takes its place, so it keeps the discount.
    if (order.status === "cancelled") terms.code.showValue(order.discount_code);
    if (order.payment_method?.id === "bank_transfer") terms.paidBy.showValue("transfer");
    const { amount, provider } = order.payment ?? {};
    const [refund] = order.refunds ?? [];
    if (mayCharge && refund?.id === "cancellation" && refund.status === "due" && !provider) {
      const label = `Payment of order ${orderName(order)} · ${formatMoney(amount, order)}`;
      terms.paidBy.setChoices([["moved", label], ...terms.paidBy.choices]);
      terms.paidBy.showValue("moved");
      terms.isPaid.showValue(true);
    }
    const keepsPrices = mayCharge && formatMoney(1, order) === formatMoney(1); // The same currency.
    const gone = [];
    for (const { item, name, quantity, price } of order.lines) {
      const row = items.has(item) && lines.add(items.get(item), quantity);
      if (!row) gone.push(`“${name}”`);
      else if (keepsPrices && price !== row.item.price) row.price.showValue(price);
    }
    const onclick = () => {
      for (const { price } of [...lines.rows.values(), terms]) price.showValue(0);
      reportEdit(lines.list);
    };
    const free = h("button", { class: "button small", onclick }, "Set all prices to 0");
    if (mayCharge) lines.list.after(h("div", {}, free));
    reportEdit(lines.list);
    const prices = keepsPrices ? "its" : "today's";
    setText(this.badges, `A copy of order ${orderName(order)}, at ${prices} prices`);
    const text = `No longer available: ${formatList(gone)}.`;
    return gone.length > 0 && warningNotice("Some products were left out", text);
  }

  /** Add what a copy takes from its original to the arguments of `create_order`. */
  #complete(/** @type {any} */ body) {
    const { id, payment, staff_entry: entry } = this.#original ?? {};
    if (body.paid?.by !== "moved") return { ...body, copied_from: id };
    if (body.expected_total !== payment.amount) {
      const message = "That payment does not match the total. Change the prices until it does";
      throw new ApiError("conflict", message, { details: { field: "paid.by" } });
    }
    const paid = { by: entry?.paid_by ?? "transfer", reference: payment.reference };
    return { ...body, copied_from: id, paid };
  }

  async #done(/** @type {any} */ order, /** @type {boolean} */ isMoved) {
    if (isMoved && order.payment) {
      const path = `orders/${order.staff_entry.copied_from}`;
      const text = "The original still shows a refund as due. Move its payment to this order.";
      await api("POST", `/${path}/move-payment`, { body: { to: order.number } }).catch(() =>
        toast(text, ["Open it", () => location.assign(`#${path}`)], { persistent: true }),
      );
    }
    this.#isDone = true;
    toast(`Order ${orderName(order)} created.`, ["New order", () => location.assign("#new-order")]);
    if (this.element.isConnected) location.replace(`#orders/${order.id}`);
  }
}
