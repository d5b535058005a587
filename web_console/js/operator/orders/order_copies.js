// @ts-check
// An order's copies: their links, and what they mean for cancelling and refunding it.
// A copy may replace a cancelled order. One that is given for returned units is an exchange, and one
// that ships with its original is an addition.

import { h, icon, setChildren } from "../../lib/dom.js";
import { formatMoney, isolateText, plural } from "../../lib/format.js";
import { linkOf } from "../../lib/order_state.js";
import { warningNotice } from "../widgets/error_notice.js";
import { attempt } from "../widgets/requests.js";
import { todoRow } from "../widgets/todo.js";
import { findOrders } from "./order_api.js";
import { exchangesOf, listOrders, orderName } from "./order_labels.js";
import { extraAmountOf } from "./refund_amounts.js";

const PROBLEMS_LISTED_MAX = 20;

/** @typedef {Pick<Api.Order, "id" | "number"> & Partial<Api.Order & Api.ListedCopy>} RelatedOrder */

export function orderLink(/** @type {RelatedOrder} */ order, text = `order ${orderName(order)}`) {
  return h("a", { href: `#orders/${encodeURIComponent(order.id)}` }, text);
}

/**
 * Return a text such as "2 × Tea, 1 × Mug", with the names that `lines` have for the items.
 * @param {Api.RequestedLine[]} units @param {Pick<Api.ShownLine, "item" | "name">[]} lines
 */
export function listUnits(units, lines = []) {
  const names = new Map(lines.map(({ item, name }) => [item, name]));
  return units
    .map(({ item, quantity }) => `${quantity} × ${isolateText(names.get(item) ?? item)}`)
    .join(", ");
}

export function countUnits(/** @type {Api.RequestedLine[]} */ units) {
  return units.reduce((sum, { quantity }) => sum + quantity, 0);
}

/**
 * Return whether all of some units are owed ones, which no refund or exchange restocks.
 * @param {Api.Order} order @param {Api.RequestedLine[]} units
 */
export function areAllOwed({ unit_counts: counts = [] }, units) {
  return units.every(({ item, quantity }) =>
    counts.some((each) => each.item === item && each.owed >= quantity),
  );
}

/**
 * Create the notice that names an order's original and its copies, if it has any.
 * @param {Api.Order} order @param {Api.Order} [original] undefined unless it has been loaded
 */
export function copiesNotice(order, original) {
  const copies = order.copies ?? [];
  const rows = copies.map((copy) => {
    // A returned order has the status "cancelled" too, and the list does not tell them apart.
    const status = copy.status === "cancelled" ? "cancelled or returned" : copy.status;
    const link = [orderLink(copy), status !== "placed" && ` (${status})`];
    if (copy.returned) return [`${listUnits(copy.returned, order.lines)} exchanged in `, link];
    if (copy.ships_with) return ["Items were added in ", link];
    return [copy.replaces ? "Replaced by " : "Copied to ", link];
  });
  // An addition that was adopted, or that replaces another, is a copy of some other order.
  const others = (order.additions ?? []).filter(({ id }) => !copies.some((copy) => copy.id === id));
  rows.push(...others.map((addition) => ["Items were added in ", orderLink(addition)]));
  const { copied_from: id, replaces, returned, ships_with: isAddition } = order.staff_entry ?? {};
  const firstId = order.added_to ?? (isAddition && id);
  const isAdopted = isAddition && !replaces && id !== firstId;
  if (id && id !== firstId && !isAdopted) {
    const link = original ? orderLink(original) : orderLink({ id }, "an earlier order");
    if (returned) rows.unshift([`Exchange for ${listUnits(returned, original?.lines)} of `, link]);
    else rows.unshift([replaces ? "Replaces " : "Copy of ", link]);
  }
  if (firstId)
    rows.unshift([
      "Addition to ",
      orderLink({ id: firstId, number: order.addition_to ?? original?.number }),
    ]);
  const items = rows.map((row) => h("li", {}, row));
  const list = h(
    "ul",
    { class: "related-orders wrap-anywhere", "aria-label": "Related orders" },
    items,
  );
  return rows.length > 0 && h("div", { class: "notice accent" }, icon("info"), h("div", {}, list));
}

/** Name the orders that follow an order's corrections and tracking number, or return null. */
export function nameLinkedOrders(/** @type {Api.Order} */ { addition_to: first, additions = [] }) {
  if (first) return `order ${first} and any other additions`;
  return additions.length > 0 ? listOrders(additions) : null;
}

/** Return whether an order is either of the two orders of an exchange. */
export function isInExchange(/** @type {Api.Order} */ order) {
  return linkOf(order) === "exchange" || exchangesOf(order).length > 0;
}

/**
 * An exchange in which only one of the two orders, `original` and its `free` copy, was cancelled or
 * refunded. `target` is the other one, which staff still have to cancel or refund.
 * @typedef {Api.ExchangeProblem & Record<"free" | "original" | "target", RelatedOrder>} Problem
 */

/**
 * Return the problems that the server has found in an order's exchanges.
 * @param {Api.Order} order @param {RelatedOrder} [original] undefined unless it has been loaded
 * @returns {Problem[]}
 */
export function exchangeProblems(order, original = { id: order.staff_entry?.copied_from ?? "" }) {
  const pairs = [[order, original], ...exchangesOf(order).map((free) => [free, order])];
  return pairs.flatMap(([free, original]) => {
    const problem = free.exchange_problem;
    const target = problem?.reason === "original_refunded" ? free : original;
    return problem ? [{ ...problem, free, original, target }] : [];
  });
}

/** Return whether a problem is settled by refunding units of its target, not by cancelling it. */
export function needsRefund(/** @type {Problem} */ { reason, units, free }) {
  const returned = free.returned ?? free.staff_entry?.returned ?? [];
  return reason === "refund_missing" || countUnits(units) < countUnits(returned);
}

/** Return a name such as "order 6", or "the original order" if only its id is known. */
export function relatedOrderName(/** @type {RelatedOrder} */ order) {
  return order.number ? `order ${orderName(order)}` : "the original order";
}

/** @param {Problem} problem @param {HTMLElement | null} buttons */
export function problemNotice(problem, buttons = null) {
  const { reason, units, free, original } = problem;
  const [freeName, originalName] = [free, original].map(relatedOrderName);
  const items = listUnits(units, original.lines);
  if (reason === "original_refunded") {
    const text = needsRefund(problem)
      ? `The customer was refunded for ${items} of ${originalName}, but still gets the replacement ` +
        `in ${freeName}. Refund those items on ${freeName}, so that they are restocked.`
      : `The customer gets ${freeName} for free, in exchange for ${items} of ${originalName}. ` +
        `That purchase has since been refunded or cancelled. Cancel ${freeName}, or have it sent back.`;
    return warningNotice("The customer gets both goods and a refund", text, buttons);
  }
  const text =
    `The customer was to get ${freeName} in exchange for ${items} of ${originalName}, but it was ` +
    "cancelled, returned or refunded. Refund those items, unless the customer has kept them or " +
    "has been refunded for them. Once the exchange is cancelled, you can also exchange them again.";
  return warningNotice("The customer has neither goods nor a refund", text, buttons);
}

/**
 * Create the warnings about an order's exchanges, for the dialogs that cancel or refund it.
 * @param {Api.Order} order @param {RelatedOrder} [original]
 */
export function exchangeNotices(order, original = { id: order.staff_entry?.copied_from ?? "" }) {
  const own = exchangeProblems(order, original).filter(({ target }) => target === order);
  if (own.length > 0 || linkOf(order) !== "exchange") return own.map((each) => problemNotice(each));
  const name = relatedOrderName(original);
  return warningNotice(
    `This is a free exchange for ${name}`,
    "If the customer keeps nothing of this order, you can refund that one in the next step.",
    orderLink(original, `View ${name}`),
  );
}

/** Create a warning if an old refund hides how many units the customer still has. */
export function uncertainUnitsNotice(/** @type {Api.Order} */ { unit_counts: counts = [], lines }) {
  const sold = counts
    .filter(({ uncertain }) => uncertain > 0)
    .map(({ item, sold }) => ({ item, quantity: sold }));
  if (sold.length === 0) return null;
  return warningNotice(
    "Some items may not be restocked",
    "An earlier refund did not record whether it was for items that came back in an exchange. " +
      `So that none is restocked twice, at most ${listUnits(sold, lines)} can go back into stock. ` +
      "If more come back, check their stock under Products.",
  );
}

/** Create the notices about money outside an order's lines, for the dialog that refunds them. */
export function otherMoneyNotices(/** @type {Api.Order} */ order) {
  const extra = (order.refunds ?? []).reduce((sum, refund) => sum + extraAmountOf(refund), 0);
  return [
    extra > 0 &&
      warningNotice(
        `An extra amount of ${formatMoney(extra, order)} was refunded earlier`,
        "Items are still refunded at the price that was paid. If that amount was for them, keep " +
          "it back as a return fee.",
      ),
  ];
}

/** Create the note that an addition does not get its original's discount code, if there is one. */
export function droppedCodeNote(/** @type {Api.Order} */ { discount_code: code }) {
  if (!code) return null;
  const text = `The discount code ${isolateText(code)} is not carried over.`;
  return h("p", {}, `${text} To give a discount on the added items, enter one in their order.`);
}

/** The to-do row that links to the exchanges with a problem. */
export class UnsettledExchanges {
  element = h("div", { hidden: true });
  #shownSignature = "";

  async load() {
    const query = { exchange_problem: true, partial: true, limit: PROBLEMS_LISTED_MAX };
    const page = await attempt(() => findOrders(query));
    const signature = JSON.stringify(page);
    if (!page || signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    /** @type {Api.Order[]} */
    const orders = page.orders;
    const links = orders.map((order) => orderLink(order, `Order ${orderName(order)}`));
    const row = todoRow({
      title: `${page.next ? "More than " : ""}${plural(orders.length, "unsettled exchange")}`,
      text: "The customer has either both goods and a refund, or neither.",
      label: "View orders",
      details: h("div", { class: "row" }, links),
    });
    setChildren(this.element, orders.length > 0 && row);
    this.element.hidden = orders.length === 0;
  }
}
