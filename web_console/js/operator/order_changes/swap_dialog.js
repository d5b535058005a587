// @ts-check
// The dialog that swaps items of an unshipped order. The server decides whether a swap is allowed.

import { ApiError } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatMoney, isolateText } from "../../lib/format.js";
import { stageOf } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { variantName } from "../items/item_values.js";
import { updateOrder } from "../orders/order_api.js";
import { droppedCodeNote } from "../orders/order_copies.js";
import { orderName } from "../orders/order_labels.js";
import { messageField } from "../orders/steps/step_forms.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { CheckboxField, openFormDialog } from "../widgets/form_dialog.js";
import { SwapLine } from "./swap_line.js";
import { explainRefusal } from "./swap_refusals.js";
import { SwapShipping } from "./swap_shipping.js";

/**
 * Opens the refund dialog for some units, and then the form that adds `lines` to the order.
 * @typedef {(units: Api.RequestedLine[], lines: Api.RequestedLine[]) => void} RefundAndAdd
 */

/**
 * `refundAndAdd` is missing if the user cannot refund the order.
 * @typedef {import("./edit_dialog.js").Context & { refundAndAdd?: RefundAndAdd,
 *   startsWithSearch: boolean }} Context
 */

/** @typedef {{ item: string, to: string, price: number, to_price: number }} PriceDifference */

const SHIPPING_REASONS = ["not_shippable", "surcharge_differs"];

/** @param {Api.Order} order @param {import("./edit_dialog.js").Done} done @param {Context} context */
export function openSwapDialog(order, done, context) {
  const form = new SwapForm(order, context);
  const note = messageField("Shown on the order's page, and in the email.");
  const caution =
    "A connected app, a shipping label or a printed packing slip may still have the old item.";
  openFormDialog({
    title: `Swap items of order ${orderName(order)}`,
    notice:
      stageOf(order) === "packed" &&
      warningNotice("This order is packed", "After the swap, it is listed under “To pack” again."),
    description: "Choose what the customer gets instead. The total does not change.",
    fields: [form, form.anyPrice, form.shipping.accept, note],
    content: [
      form.element,
      form.shipping.element,
      form.refusal,
      note.element,
      h("p", { class: "hint" }, caution),
    ],
    confirmLabel: "Swap",
    send: ({ swaps, any_price: anyPrice, any_shipping: anyShipping, note }, options) => {
      const allowed = { any_price: anyPrice || undefined, any_shipping: anyShipping || undefined };
      return updateOrder(order, "swaps", { swaps, ...allowed, note }, options);
    },
    showRefusal: (error) => form.showRefusal(error),
    done: (updated) => {
      toast(`Items of order ${orderName(order)} swapped.`);
      done(updated);
    },
  });
}

/** The lines of an order, as one field whose value is the argument `swaps`. */
class SwapForm {
  name = "swaps";
  refusal = h("div", { class: "swap-refusal", role: "alert" });

  /** @param {Api.Order} order @param {Context} context */
  constructor(order, context) {
    this.order = order;
    this.context = context;
    const price = order.payment ? "the price that was paid" : "the price in the order";
    this.anyPrice = new CheckboxField("any_price", `Swap anyway, at ${price}`);
    const seesHidden = context.account.hasPermission("catalogue");
    this.lines = order.lines.map(
      (line) => new SwapLine(line, seesHidden, order.lines.length === 1),
    );
    const methods = context.shop.info?.shipping_methods ?? [];
    this.shipping = new SwapShipping(order, this.lines, methods, seesHidden);
    const [first] = this.lines;
    /** The element that the dialog focuses, at first and after an invalid entry. */
    this.input =
      first.element.open && context.startsWithSearch
        ? first.search.input
        : first.element.querySelector("summary");
    const lines = this.lines.map(({ element }) => element);
    this.element = h(
      "div",
      { class: "stack-s", oninput: (/** @type {Event} */ event) => this.#onEdit(event) },
      lines,
    );
  }

  get #swaps() {
    return this.lines.flatMap(({ swap }) => swap ?? []);
  }

  get #priceDifferences() {
    return this.lines.flatMap((line) => line.priceDifference ?? []);
  }

  /** Whether any units stay. An order whose units are all refunded cannot ship with an addition. */
  get #keepsUnits() {
    return this.lines.some(({ line, swap }) => line.quantity > (swap?.quantity ?? 0));
  }

  read() {
    const [invalid] = this.lines.flatMap((line) => line.findInvalidField() ?? []);
    this.input = invalid?.input ?? this.element.querySelector("summary");
    if (this.#swaps.length > 0) return invalid ? null : this.#swaps;
    this.#show(h("p", { class: "field-error" }, "Choose the item that the customer gets instead."));
    return null;
  }

  /** Ask about prices that differ. An earlier refusal or answer was for other items. */
  #onEdit(/** @type {Event} */ { target }) {
    const differences = this.#priceDifferences;
    this.anyPrice.showValue(false);
    this.shipping.accept.showValue(false);
    this.shipping.draw();
    setChildren(this.refusal, differences.length > 0 && this.#priceQuestion(differences));
    // Scrolling must not move a field away while somebody types in it.
    const isChoice = target instanceof HTMLInputElement && target.type === "radio";
    for (const notices of isChoice ? [this.refusal, this.shipping.element] : [])
      if (notices.hasChildNodes()) notices.scrollIntoView({ block: "nearest" });
  }

  /** Explain an error if the server has refused the swap, and return whether it has. */
  showRefusal(/** @type {ApiError} */ error) {
    if (error.isTransient) return false;
    if (error.details.reason === "price_differs") {
      const outcome = h(
        "p",
        { class: "field-error" },
        "Nothing is swapped yet, because the prices differ.",
      );
      // The server names only the first difference, but its prices are the newest.
      const { item, to, price, to_price: toPrice } = error.details;
      const others = this.#priceDifferences.filter((each) => each.item !== item);
      const question = this.#priceQuestion([{ item, to, price, to_price: toPrice }, ...others]);
      this.#show(h("div", { class: "stack-s" }, question, outcome));
    } else {
      if (SHIPPING_REASONS.includes(error.details.reason)) this.shipping.offerAcceptance();
      const mayRefund = Boolean(this.order.payment) && this.#keepsUnits;
      const text = explainRefusal(error, mayRefund, (id) => this.#nameOf(id));
      this.#show(errorNotice(new ApiError(error.code, text)));
    }
    return true;
  }

  #show(/** @type {HTMLElement} */ notice) {
    setChildren(this.refusal, notice);
    this.refusal.scrollIntoView({ block: "nearest" });
  }

  #nameOf(/** @type {string} */ id) {
    const chosen = this.lines.find(({ to }) => to?.id === id)?.to;
    const ordered = this.order.lines.find(({ item }) => item === id);
    return isolateText(chosen ? variantName(chosen) : (ordered?.name ?? id));
  }

  #describePrices(/** @type {PriceDifference} */ { item, to, price, to_price: toPrice }) {
    return (
      `${this.#nameOf(to)} costs ${formatMoney(toPrice)} today, ` +
      `and ${this.#nameOf(item)} costs ${formatMoney(price)}`
    );
  }

  #priceQuestion(/** @type {PriceDifference[]} */ differences) {
    const title = differences.map((each) => this.#describePrices(each)).join(". ");
    if (!this.context.account.hasPermission("payments"))
      return warningNotice(title, "Ask someone with the Payments permission to swap these items.");
    const choices = h("div", { class: "stack-s" }, this.anyPrice.element, this.#offerNewPrice());
    const text = "A swap neither charges nor refunds the difference.";
    return warningNotice(title, text, choices);
  }

  /** Create the advice on how to charge today's price instead. */
  #offerNewPrice() {
    const { refundAndAdd } = this.context;
    if (!refundAndAdd || !this.#keepsUnits)
      return h("p", {}, "To charge the new price, cancel the order, and change a copy of it.");
    const onclick = () => {
      const swaps = this.read();
      if (!swaps) return this.input.focus();
      this.element.closest("dialog").close();
      refundAndAdd(
        swaps.map(({ item, quantity }) => ({ item, quantity })),
        swaps.map(({ to, quantity, texts }) => ({ item: to, quantity, texts })),
      );
    };
    const button = h("button", { type: "button", class: "button", onclick }, "Refund and add …");
    const text = "To charge the new price, refund the old item, and add the new one to the order.";
    return [h("p", {}, text), droppedCodeNote(this.order), h("div", {}, button)];
  }
}
