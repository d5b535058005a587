// @ts-check
// Fills the form of a new order that is an addition: it is packed and shipped with an earlier one.

import { h, icon, setChildren } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { unitsToShip } from "../../lib/order_state.js";
import { canCarry, surchargeFor } from "../../lib/shipping_rules.js";
import { getItems } from "../items/item_api.js";
import { isShippingRefusal } from "../orders/exchanges/exchange_shipping.js";
import { getOrder } from "../orders/order_api.js";
import { droppedCodeNote, orderLink } from "../orders/order_copies.js";
import { orderName } from "../orders/order_labels.js";
import { loadPartners } from "../orders/order_partners.js";
import { warningNotice } from "../widgets/error_notice.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { FieldWarning } from "./field_warning.js";
import { parseLines } from "./new_order_copy.js";
import { fetchDraft } from "./new_order_draft.js";

/** Fetch the units that an order and its earlier additions will ship, with today's items. */
async function loadParcel(/** @type {Api.Order} */ original, /** @type {boolean} */ seesHidden) {
  const orders = [original, ...(await loadPartners(original))];
  const units = orders.flatMap((order) => unitsToShip(order));
  const items = await getItems([...new Set(units.map(({ item }) => item))], seesHidden);
  return units.flatMap(({ item: id, quantity }) => {
    const item = items.get(id);
    return item ? [{ item, quantity }] : [];
  });
}

/** A form's link to the order that it adds to, and the notice about that order. */
export class OrderAddition {
  element = h("div", { class: "stack" });
  /** @type {Api.Order | null} The order that is added to, or null if this is no addition. */
  original = null;
  /** The warning about the shipping method, which the form shows beside that field. */
  warning = new FieldWarning();
  /** The checkbox below that warning. */
  accept = new CheckboxField("any_shipping", "Add to this parcel anyway");
  /** True once the server has refused the shipping method, even if the page saw no problem. */
  #wasRefused = false;
  /** @type {{ item: Api.Item, quantity: number }[]} The result of `loadParcel`. */
  #earlierLines = [];

  constructor(/** @type {import("./new_order_form.js").OrderForm} */ form) {
    this.form = form;
  }

  /** Further arguments of `create_order`. */
  get link() {
    const id = this.original?.id;
    if (!id) return {};
    return { copied_from: id, ships_with: id, any_shipping: this.accept.value || undefined };
  }

  /** Fill the form with the original's customer and delivery, and the query's `lines`. */
  async load(/** @type {URLSearchParams} */ query) {
    const { lines, buyer, terms, draft } = this.form;
    draft.source = { add_to: query.get("add") ?? "" };
    const wanted = parseLines(query.get("lines") ?? "[]");
    const ids = wanted.map(({ item }) => item);
    const [{ arguments: drafted }, items] = await Promise.all([
      fetchDraft(draft.source),
      getItems(ids, lines.context.seesHidden),
    ]);
    const original = await getOrder(drafted.ships_with);
    this.#earlierLines = await loadParcel(original, lines.context.seesHidden);
    this.original = original;
    for (const { item, quantity, texts } of wanted) {
      const found = items.get(item);
      const row = found && lines.add(found, quantity);
      if (texts?.length) row?.texts.showValue(texts);
    }
    buyer.show({ ...drafted, billing_address: original.billing_address });
    if (original.payment_method?.id === "bank_transfer") terms.paidBy.showValue("transfer");
    terms.show({ payment_method: original.payment_method?.id, ...drafted });
    const shipping = terms.mayCharge
      ? "Its shipping is free unless you enter a price."
      : "It is charged for shipping. To waive that, ask someone with the Payments permission.";
    const text = [
      "This order is packed and shipped with ",
      orderLink(original),
      `, but has its own payment and invoice. ${shipping}`,
    ];
    const paragraphs = [h("p", { class: "related-orders" }, text), droppedCodeNote(original)];
    const content = h("div", { class: "stack-s" }, paragraphs);
    const notice = h("div", { class: "notice accent" }, icon("info"), content);
    setChildren(this.element, notice, terms.invoiceRefusal(original));
  }

  /** Show or remove the warning about the shipping method. */
  draw() {
    const problem = this.#findProblem();
    this.warning.show(problem);
    this.accept.element.hidden = !(problem || (this.#wasRefused && this.original));
    if (this.accept.element.hidden) this.accept.showValue(false);
  }

  /** If an error refuses the shipping method, show it at the checkbox. Return whether it does. */
  showShippingRefusal(/** @type {import("../../lib/api.js").ApiError} */ error) {
    if (!this.original || !isShippingRefusal(error)) return false;
    this.#wasRefused = true;
    this.draw();
    const problem =
      error.details.reason === "not_shippable"
        ? "The shipping method cannot carry both orders."
        : `The shipping price does not cover a surcharge of ${formatMoney(error.details.surcharge)}.`;
    this.accept.showError(`${problem} Change the order, or tick this.`);
    this.accept.input.focus();
    return true;
  }

  /** Return a problem if the original's method does not suit the goods of both orders. */
  #findProblem() {
    const { lines, terms, quote } = this.form;
    const id = this.original?.shipping_method?.id;
    const method = terms.shop.info.shipping_methods.find((each) => each.id === id);
    if (!method || !quote?.requires_shipping) return null;
    const added = [...lines.rows.values()].map(({ item, quantity }) => ({
      item,
      quantity: quantity.value ?? 0,
    }));
    const both = [...this.#earlierLines, ...added];
    if (!canCarry(method, both))
      return {
        title: `“${method.name}” cannot carry both orders together`,
        text: "Its shipping classes or its weight limit do not allow it. Check how you will ship them.",
      };
    const surcharge = surchargeFor(method, both) - surchargeFor(method, this.#earlierLines);
    if (quote.shipping_method !== id || surcharge <= (quote.shipping ?? 0)) return null;
    return {
      title: `These products have a shipping surcharge of ${formatMoney(surcharge)}`,
      text: "To charge it, enter it as the shipping price.",
    };
  }

  /** Create the notice that explains why the original takes no addition, if the error says so. */
  refusal(/** @type {import("../../lib/api.js").ApiError} */ { code, details, message }) {
    if (!this.original) return null;
    /** @type {Record<string, string>} */
    const texts = { shipped: "It has been shipped.", cancelled: "It has been cancelled." };
    const text = code === "too_large" ? message : texts[details.reason];
    if (!text) return null;
    const onclick = () => this.#detach();
    const button = h("button", { class: "button small", onclick }, "Ship this order separately");
    return warningNotice(`Nothing can be added to order ${orderName(this.original)}`, text, button);
  }

  #detach() {
    const { form } = this;
    this.original = form.draft.source = null;
    const text = "This order now gets a parcel of its own. Check the shipping price.";
    setChildren(this.element, h("p", { class: "notice accent", tabindex: -1 }, text));
    form.terms.price.showValue(undefined);
    form.problem.replaceChildren();
    form.update();
    this.element.firstChild.focus();
  }
}
