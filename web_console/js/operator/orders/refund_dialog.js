// The dialog that refunds a part of an order, and shows the amount before it is confirmed.

import { h, setText } from "../../lib/dom.js";
import { decimals, formatInteger, formatMoney, isolateText } from "../../lib/format.js";
import { parseAmount, parseInteger } from "../../lib/input.js";
import { fieldRow } from "../widgets/fields.js";
import { CheckboxField, openFormDialog, TextField } from "../widgets/form_dialog.js";
import { updateOrder } from "./order_api.js";
import {
  areAllOwed,
  exchangeNotices,
  otherMoneyNotices,
  uncertainUnitsNotice,
} from "./order_copies.js";
import { orderName } from "./order_labels.js";
import { Refundable } from "./refund_amounts.js";
import { RestockField } from "./restock_field.js";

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
  const condition = { expected_refunds: order.refunds?.length ?? 0 };
  openFormDialog({
    title: `Refund order ${orderName(order)}`,
    notice: [
      exchangeNotices(order, original),
      uncertainUnitsNotice(order),
      otherMoneyNotices(order),
    ],
    fields: [...form.fields, ...notes],
    content: [form.element, notes.map(({ element }) => element), form.summary],
    confirmLabel: "Refund",
    send: ({ refund, note, internal_note }, options) =>
      updateOrder(order, "refunds", { ...refund, note, internal_note }, { ...options, condition }),
    done,
  });
}

/** The fields that select what to refund. Its field `refund` reads them as the call's arguments. */
class RefundForm {
  constructor(order, units) {
    this.order = order;
    this.left = new Refundable(order);
    /** The fields for units. Each has its `line`, its `most` units, and perhaps an `exchange`. */
    this.quantities = this.left.lines.flatMap((line) => this.#quantityFields(line));
    for (const { item, quantity } of units)
      this.quantities.find(({ line }) => line.item === item).showValue(quantity);
    this.shipping = new CheckboxField("shipping", `Shipping (${this.#money(this.left.shipping)})`);
    this.shipping.element.hidden = this.left.shipping === 0;
    this.restock = new RestockField("Restock these items", order);
    this.outcome = h("p", { class: "muted", role: "status" });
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
      [...this.quantities, this.shipping].map(({ element }) => element),
      this.outcome,
      this.restock.element,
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

  /** Create a line's field, and one more for its units in each exchange. */
  #quantityFields(line) {
    const { name, item, quantity, paid } = line;
    const count = this.order.unit_counts?.find((each) => each.item === item);
    const left = count ? Math.min(line.left, count.sold + count.owed + count.uncertain) : line.left;
    const own = this.#quantityField({ line, most: left }, h("bdi", {}, name), [
      h("bdi", {}, item),
      ` · ${this.#money(paid)} paid for ${formatInteger(quantity)}`,
      left < quantity && ` · ${formatInteger(left)} left to refund`,
      count?.owed > 0 && ` · ${formatInteger(count.owed)} already returned`,
    ]);
    const exchanged = (count?.exchanged ?? []).map((exchange) => {
      const goods = exchange.goods.map((each) => isolateText(each.name ?? each.item)).join(", ");
      return this.#quantityField(
        { line, most: exchange.quantity, exchange },
        `${isolateText(name)}, exchanged for ${goods}`,
        `${formatInteger(exchange.quantity)} in order ${exchangeName(exchange)}`,
      );
    });
    return [own, ...exchanged];
  }

  #quantityField(row, label, hint) {
    const position = this.left.lines.indexOf(row.line);
    const name = row.exchange ? `line-${position}-${row.exchange.order}` : `line-${position}`;
    const field = new TextField(name, label, {
      hint,
      inputmode: "numeric",
      placeholder: "0",
      check: () => this.#quantityError(field),
    });
    field.element.classList.add("refund-line");
    field.element.hidden = row.most === 0;
    return Object.assign(field, row);
  }

  #quantityError(field) {
    if (unitsIn(field) === null) return `Enter a number from 0 to ${formatInteger(field.most)}.`;
    const isApart = unitsIn(field) > 0 && field.exchange?.order !== this.#exchange()?.order;
    if (!isApart || this.#isEverything()) return null;
    return "The units of an exchange need a refund of their own, unless you refund everything.";
  }

  #selectAll() {
    for (const { input, most } of this.quantities) input.value = most;
    this.shipping.input.checked = this.left.shipping > 0;
    this.#draw();
  }

  #isEverything() {
    return this.quantities.every((field) => unitsIn(field) === field.most);
  }

  /** Return the exchange for the call to name. A refund of several kinds of units names none. */
  #exchange() {
    const [first, ...others] = this.quantities.filter(unitsIn);
    const isMixed = others.some(({ exchange }) => exchange?.order !== first.exchange?.order);
    return isMixed && this.#isEverything() ? undefined : first?.exchange;
  }

  /** Return the units to refund for each line, with null for an invalid entry. */
  #counts() {
    return this.left.lines.map((line) => {
      const fields = this.quantities.filter((each) => each.line === line);
      if (fields.some((each) => this.#quantityError(each))) return null;
      const count = fields.reduce((sum, each) => sum + unitsIn(each), 0);
      return Math.min(count, line.left); // An earlier refund may have taken exchanged units.
    });
  }

  #units() {
    const counts = this.#counts();
    return this.left.lines
      .map(({ item }, index) => ({ item, quantity: counts[index] }))
      .filter(({ quantity }) => quantity > 0);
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
    const [exchange, units] = [this.#exchange(), this.#units()];
    this.outcome.hidden = !exchange;
    if (exchange) {
      this.#drawExchange(exchange);
    } else {
      this.restock.element.hidden = areAllOwed(this.order, units);
      this.restock.suggestFor(units);
    }
    // Reading a field shows its error.
    for (const field of [...this.quantities, this.extra, this.fee]) field.read();
  }

  /** Say what happens to an exchange's free order. */
  #drawExchange(exchange) {
    const fields = this.quantities.filter((each) => each.exchange?.order === exchange.order);
    const isCancelled = !exchange.total && fields.every((each) => unitsIn(each) === each.most);
    const name = `order ${exchangeName(exchange)}`;
    const step = exchange.delivery === "shipped" ? `marks ${name} as returned` : `cancels ${name}`;
    const text = isCancelled
      ? `This also ${step}. The box below applies to its items.`
      : `The items of ${name} stay as they are. You can take them back in the next step.`;
    setText(this.outcome, text);
    this.restock.element.hidden = !isCancelled;
    this.restock.suggestForGoods(exchange);
  }

  #read() {
    const lines = this.#units();
    if (this.#amount() === 0 && lines.length === 0) {
      setText(this.error, "Choose the units or the shipping to refund, or enter an amount.");
      return null;
    }
    const [shipping, restock] = [this.shipping.read(), this.restock.read()];
    const fee = this.#amountIn(this.fee) || undefined;
    const exchange = this.#exchange()?.order;
    return { lines, shipping, amount: this.#amountIn(this.extra), fee, restock, exchange };
  }

  #money(amount) {
    return formatMoney(amount, this.order);
  }
}

/** Return the number in a field for units, or null if it is invalid. */
function unitsIn({ input, most }) {
  const count = parseInteger(input.value.trim() || "0");
  return count !== null && count <= most ? count : null;
}

function exchangeName(/** @type {Api.ExchangedUnits} */ { order, number }) {
  return orderName({ id: order, number });
}
