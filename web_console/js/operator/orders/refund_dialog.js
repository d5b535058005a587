// The dialog that refunds a part of an order, and shows the amount before it is confirmed.

import { h, setText } from "../../lib/dom.js";
import { decimals, formatInteger, formatMoney } from "../../lib/format.js";
import { parseAmount, parseInteger } from "../../lib/input.js";
import { fieldRow } from "../widgets/fields.js";
import { CheckboxField, openFormDialog, TextField } from "../widgets/form_dialog.js";
import { updateOrder } from "./order_api.js";
import { exchangeNotices, otherMoneyNotices } from "./order_copies.js";
import { orderName } from "./order_labels.js";
import { Refundable } from "./refund_amounts.js";
import { RestockField } from "./restock_advice.js";

/** Return the sentence that says how the money of a new refund gets to the customer. */
export function refundRoute(/** @type {Api.Order} */ { total, payment, disputes = [] }) {
  if (total === 0) return "The order cost nothing, so no money is sent.";
  if (payment?.test) return "It was a test payment, so no money moves.";
  const standing = disputes.filter(({ status }) => status !== "won");
  if (standing.length > 0 && standing.every(({ inquiry }) => inquiry)) {
    return "During the bank's inquiry, Stripe sends the money only if the whole payment is refunded.";
  }
  if (standing.length > 0) {
    return "The payment is disputed, so only money that the customer's bank does not return is sent.";
  }
  return payment?.provider === "stripe"
    ? "Stripe sends it back to the customer automatically."
    : "It will be listed under “Refund due” until you have sent it and marked it as refunded.";
}

/**
 * Open the dialog.
 *
 * @param notes the fields for the message to the customer and the internal note
 * @param done called with the updated order
 * @param units the `{ item, quantity }` that are selected at first
 * @param original the order for which this one is an exchange, if that has been loaded
 */
export function openRefundDialog(order, notes, done, { units, original }) {
  const form = new RefundForm(order, units ?? []);
  openFormDialog({
    title: `Refund order ${orderName(order)}`,
    notice: [exchangeNotices(order, original), otherMoneyNotices(order)],
    fields: [...form.fields, ...notes],
    content: [form.element, notes.map(({ element }) => element), form.summary],
    confirmLabel: "Refund",
    send: ({ refund, note, internal_note }, options) =>
      updateOrder(order, "refunds", { ...refund, note, internal_note }, options),
    done,
  });
}

/** The fields that select what to refund. Its field `refund` reads them as the call's arguments. */
class RefundForm {
  constructor(order, units) {
    this.order = order;
    this.left = new Refundable(order);
    this.quantities = this.left.lines.map((line, index) => this.#quantityField(line, index));
    for (const { item, quantity } of units)
      this.quantities[order.lines.findIndex((line) => line.item === item)].showValue(quantity);
    this.shipping = new CheckboxField("shipping", `Shipping (${this.#money(this.left.shipping)})`);
    this.shipping.element.hidden = this.left.shipping === 0;
    this.restock = new RestockField("Restock these items", order);
    this.extra = new TextField("amount", "Extra amount", {
      hint: "Optional. Money on top of the items and shipping, for example for a flaw.",
      inputmode: "decimal",
      check: () => this.#extraError(),
    });
    this.fee = new TextField("fee", "Return fee", {
      hint: "Optional. Money that you keep back, including tax. The customer sees it.",
      inputmode: "decimal",
      check: () => this.#feeError(),
    });
    this.total = h("strong", {});
    this.error = h("p", { class: "field-error", role: "alert" });
    this.summary = h(
      "div",
      { class: "refund-summary" },
      h("p", { class: "row between", role: "status" }, "Refund amount ", this.total),
      h("p", { class: "muted small" }, refundRoute(order)),
      this.error,
    );
    const selectAll = h(
      "button",
      { type: "button", class: "link-button", onclick: () => this.#selectAll() },
      "Select everything",
    );
    this.element = h(
      "div",
      { class: "stack", oninput: () => this.#draw() },
      h("div", { class: "row between" }, h("p", { class: "muted" }, "Units to refund"), selectAll),
      [...this.quantities, this.shipping, this.restock].map(({ element }) => element),
      fieldRow(this.extra, this.fee),
    );
    const typed = [
      ...this.quantities.filter(({ element }) => !element.hidden),
      this.extra,
      this.fee,
    ];
    this.fields = [...typed, { name: "refund", input: typed[0].input, read: () => this.#read() }];
    this.#draw();
  }

  #quantityField({ name, item, quantity, paid, left }, index) {
    const field = new TextField(`line-${index}`, h("bdi", {}, name), {
      hint: [
        h("bdi", {}, item),
        ` · ${this.#money(paid)} paid for ${formatInteger(quantity)}`,
        left < quantity && ` · ${formatInteger(left)} left to refund`,
      ],
      inputmode: "numeric",
      placeholder: "0",
      check: () =>
        this.#counts()[index] === null && `Enter a number from 0 to ${formatInteger(left)}.`,
    });
    field.element.classList.add("refund-line");
    field.element.hidden = left === 0;
    return field;
  }

  #selectAll() {
    this.quantities.forEach(({ input }, index) => {
      input.value = this.left.lines[index].left;
    });
    this.shipping.input.checked = this.left.shipping > 0;
    this.#draw();
  }

  /** Return the units to refund for each line, with null for an invalid entry. */
  #counts() {
    return this.quantities.map(({ input }, index) => {
      const count = parseInteger(input.value.trim() || "0");
      return count !== null && count <= this.left.lines[index].left ? count : null;
    });
  }

  /** Return the amount for the selected units and shipping, or null if an entry is invalid. */
  #selectedAmount() {
    const counts = this.#counts();
    return counts.includes(null) ? null : this.left.amountFor(counts, this.shipping.read());
  }

  #amountIn({ input }) {
    return parseAmount(input.value.trim() || "0", this.order.decimals ?? decimals);
  }

  #extraError() {
    const room = this.left.amount - this.#selectedAmount();
    const amount = this.#amountIn(this.extra);
    if (amount === null) return "Enter an amount in digits.";
    return amount > room ? `At most ${this.#money(room)} more can be refunded.` : null;
  }

  #feeError() {
    const [fee, selected] = [this.#amountIn(this.fee), this.#selectedAmount()];
    if (fee === null) return "Enter an amount in digits.";
    if (fee === 0 || selected === null || fee < selected) return null;
    return selected === 0
      ? "Choose the units or the shipping to deduct this from."
      : `Enter less than ${this.#money(selected)}.`;
  }

  /** Return the amount of the refund, or null if an entry is invalid. */
  #amount() {
    const selected = this.#selectedAmount();
    if (selected === null || this.#extraError() || this.#feeError()) return null;
    return selected + this.#amountIn(this.extra) - this.#amountIn(this.fee);
  }

  #draw() {
    setText(this.total, this.#money(this.#amount()));
    setText(this.error, "");
    const counts = this.#counts();
    this.restock.element.hidden = !counts.some(Boolean);
    const units = this.left.lines.map(({ item }, index) => ({ item, quantity: counts[index] }));
    this.restock.suggestFor(units.filter(({ quantity }) => quantity));
    // Reading a field shows its error.
    for (const field of [...this.quantities, this.extra, this.fee]) field.read();
  }

  #read() {
    const counts = this.#counts();
    const lines = this.left.lines
      .map(({ item }, index) => ({ item, quantity: counts[index] }))
      .filter(({ quantity }) => quantity > 0);
    if (this.#amount() === 0 && lines.length === 0) {
      setText(this.error, "Choose the units or the shipping to refund, or enter an amount.");
      return null;
    }
    const [shipping, restock] = [this.shipping.read(), this.restock.read()];
    const fee = this.#amountIn(this.fee) || undefined;
    return { lines, shipping, amount: this.#amountIn(this.extra), fee, restock };
  }

  #money(amount) {
    return formatMoney(amount, this.order);
  }
}
