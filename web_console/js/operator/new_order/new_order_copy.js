// @ts-check
// Fills the form of a new order with the server's copy of an earlier one.

import { ApiError } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { getItems } from "../items/item_api.js";
import { getOrder } from "../orders/order_api.js";
import { listUnits } from "../orders/order_copies.js";
import { orderName } from "../orders/order_labels.js";
import { warningNotice } from "../widgets/error_notice.js";
import { formatList } from "../widgets/words.js";
import { fetchDraft } from "./new_order_draft.js";

/** A form's link to the order that it copies, and the notices about that order. */
export class OrderCopy {
  status = h("div");
  element = h("div", { class: "stack new-copy" }, this.status);
  /** @type {{ copied_from?: string, replaces?: boolean }} Further arguments of `create_order`. */
  link = {};

  constructor(/** @type {import("./new_order_form.js").OrderForm} */ form) {
    this.form = form;
  }

  /** Fill the form. With `lines` in the query, take only the customer and the delivery. */
  async load(/** @type {URLSearchParams} */ query) {
    const { lines, buyer, terms, draft } = this.form;
    const id = query.get("copy") ?? "";
    const other = query.has("lines") && parseLines(query.get("lines") ?? "");
    draft.source = { copy: id, todays_prices: Boolean(other) };
    const [copy, order] = await Promise.all([
      fetchDraft({ ...draft.source, lines: other ? [] : undefined }),
      getOrder(id),
    ]);
    const given = other ? { ...copy.arguments, lines: other } : copy.arguments;
    const ids = given.lines.map((line) => line.item);
    const items = await getItems(ids, lines.context.seesHidden);
    // An exchange has other products, so it can only repeat a copy that has one of them.
    const plain = copy.copies.filter((each) => !each.returned && !each.ships_with);
    const earlier = other ? await filterByItems(plain, ids) : plain;
    const missing = other ? [] : [...copy.missing];
    for (const { item, quantity, texts } of given.lines) {
      const isSame = (/** @type {Api.ShownLine} */ line) => line.item === item;
      const found = items.get(item);
      if (found) lines.add(found, quantity);
      else missing.push(order.lines.find(isSame) ?? { item, name: item });
      if (texts?.length) lines.rows.get(item)?.texts.showValue(texts);
    }
    buyer.show({ ...given, billing_address: order.billing_address });
    if (order.payment_method?.id === "bank_transfer") terms.paidBy.showValue("transfer");
    const { payment_method: method, invoice_days } = order;
    terms.show({ payment_method: method?.id, invoice_days, ...given });
    const refusal = !given.paid && terms.invoiceRefusal(order);
    if (refusal) this.element.append(refusal);
    draft.showAmounts(copy);
    this.link = { copied_from: given.copied_from, replaces: given.replaces || undefined };
    this.name = `order ${orderName(order)}`;
    this.total = other ? undefined : formatMoney(copy.original_total, order);
    if (terms.mayCharge) lines.list.after(button("Set all prices to 0", () => this.#makeFree()));
    if (earlier.length > 0) this.element.append(copiesNotice(earlier));
    if (copy.refunded && !other) this.element.append(this.#refundedNotice(copy, order));
    const names = missing.map(({ name }) => `“${name}”`);
    const gone = `No longer available: ${formatList(names)}.`;
    if (missing.length > 0) this.element.append(warningNotice("Some products were left out", gone));
    if (given.replaces) {
      const payment = given.paid ? `, and takes over its payment of ${this.total}` : "";
      const parcel = copy.ships_with ? ` It is shipped with order ${copy.ships_with}.` : "";
      this.#say(
        `This order replaces the cancelled ${this.name}${payment}.${parcel}`,
        this.#plainButton(),
      );
    } else if (copy.cannot_replace && !other) {
      setChildren(this.status, this.refusal(copy.cannot_replace.message));
      this.form.element.hidden = this.form.inputs.disabled = true;
    }
  }

  /** Create a notice that says why the original cannot be replaced, and offers a plain copy. */
  refusal(/** @type {string} */ message) {
    this.status.replaceChildren();
    return warningNotice(`This copy cannot replace ${this.name}`, message, this.#plainButton());
  }

  /** Create the notice that offers to leave out the original's refunded units. */
  #refundedNotice(/** @type {Api.OrderDraft} */ copy, /** @type {Api.Order} */ order) {
    const refunded = copy.refunded ?? [];
    const unrefunded = /** @type {Api.OrderLineArgs[]} */ (copy.unrefunded_lines);
    const units = listUnits(refunded, order.lines);
    const leaveOut = () => {
      const { form } = this;
      if (form.inputs.disabled) return;
      for (const { item } of refunded) {
        const row = form.lines.rows.get(item);
        const line = unrefunded.find((each) => each.item === item);
        if (!row || !line) {
          form.lines.remove(item);
          continue;
        }
        row.quantity.showValue(line.quantity);
        if (line.texts) row.texts.showValue(line.texts);
      }
      this.total = undefined;
      form.update();
      const done = h("p", { class: "notice accent", tabindex: -1 }, `Left out: ${units}.`);
      notice.replaceWith(done);
      done.focus();
    };
    const text = `${units} of ${this.name}. Check that the customer wants them again.`;
    const action = button("Leave them out", leaveOut);
    const notice = warningNotice("This copy includes refunded units", text, action);
    return notice;
  }

  #plainButton() {
    return button("Make a plain copy", () => {
      const { form } = this;
      if (form.isSending) return;
      this.link.replaces = undefined;
      form.draft.source = { ...form.draft.source, plain: true };
      form.element.hidden = form.inputs.disabled = false;
      form.terms.clearPayment();
      form.problem.replaceChildren();
      form.update();
      this.#say(`This plain copy takes no payment from ${this.name}, and must be paid separately.`);
      this.status.firstChild.focus();
    });
  }

  #say(/** @type {string} */ text, /** @type {unknown} */ action = null) {
    const content = h("div", { class: "stack-s" }, h("p", {}, text), action);
    setChildren(this.status, h("div", { class: "notice accent", tabindex: -1 }, content));
  }

  #makeFree() {
    const { lines, terms, draft } = this.form;
    const rows = [...lines.rows.values()];
    for (const field of [terms.price, ...rows.map(({ price }) => price)]) {
      field.showValue(0);
      draft.keep(field.input);
    }
    for (const row of rows) row.showDiscount(undefined);
    terms.percent.showValue(undefined);
    draft.keep(terms.percent.input);
    this.form.update();
  }
}

function button(/** @type {string} */ label, /** @type {() => void} */ onclick) {
  return h("div", {}, h("button", { class: "button small", onclick }, label));
}

/** Resolve to the copies that contain any of the items `ids`. */
async function filterByItems(/** @type {Api.ListedCopy[]} */ copies, /** @type {string[]} */ ids) {
  const orders = await Promise.all(copies.map(({ id }) => getOrder(id)));
  return copies.filter((_, index) => orders[index].lines.some(({ item }) => ids.includes(item)));
}

function copiesNotice(/** @type {Api.ListedCopy[]} */ copies) {
  const links = copies.map((copy) => {
    const label = `Order ${orderName(copy)}${copy.status === "cancelled" ? " (cancelled)" : ""}`;
    return h("a", { href: `#orders/${copy.id}` }, label);
  });
  const list = h("div", { class: "row" }, links);
  return warningNotice("This order has been copied before", "Check that you need another.", list);
}

/** Parse the lines that a link gives as JSON. */
export function parseLines(/** @type {string} */ text) {
  try {
    /** @type {any[]} */
    const lines = JSON.parse(text);
    const hasUnits = (/** @type {any} */ entry, /** @type {string} */ name) =>
      typeof entry[name] === "string" && Number.isInteger(entry.quantity);
    const texts = lines.flatMap((line) => line.texts?.map(Object) ?? []);
    const areLinesValid = lines.every((line) => hasUnits(line, "item"));
    const areTextsValid = texts.every((each) => hasUnits(each, "text"));
    if (areLinesValid && areTextsValid)
      return lines.map(({ item, quantity, texts }) => ({ item, quantity, texts }));
  } catch {
    // The error below covers this case too.
  }
  throw new ApiError("bad_request", "This link is damaged. Start again from the order's page.");
}
