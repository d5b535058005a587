// @ts-check
// The links between an order and its copies. A copy that replaces a cancelled order is its
// successor, and one that is given for returned units is an exchange.

import { h, icon, setChildren, setText } from "../../lib/dom.js";
import { isolateText, plural } from "../../lib/format.js";
import { warningNotice } from "../widgets/error_notice.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { todoRow } from "../widgets/todo.js";
import { findOrders } from "./order_api.js";
import { exchangesOf, listOrders, orderName } from "./order_labels.js";
import { Refundable } from "./refund_amounts.js";

const PROBLEMS_LISTED_MAX = 20;

/** @typedef {Pick<Api.Order, "id" | "number"> & Partial<Api.Order>} RelatedOrder */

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

/**
 * Create the notice that names an order's original and its copies, if it has any.
 * @param {Api.Order} order @param {Api.Order} [original] undefined unless it has been loaded
 */
export function copiesNotice(order, original) {
  const rows = (order.copies ?? []).map((copy) => {
    const link = [orderLink(copy), copy.status !== "placed" && ` (${copy.status})`];
    if (copy.returned) return [`${listUnits(copy.returned, order.lines)} exchanged in `, link];
    return [copy.replaces ? "Replaced by " : "Copied to ", link];
  });
  const { copied_from: id, replaces, returned } = order.staff_entry ?? {};
  if (id) {
    const link = original ? orderLink(original) : orderLink({ id }, "an earlier order");
    if (returned) rows.unshift([`Exchange for ${listUnits(returned, original?.lines)} of `, link]);
    else rows.unshift([replaces ? "Replaces " : "Copy of ", link]);
  }
  const items = rows.map((row) => h("li", {}, row));
  const list = h(
    "ul",
    { class: "related-orders wrap-anywhere", "aria-label": "Related orders" },
    items,
  );
  return rows.length > 0 && h("div", { class: "notice accent" }, icon("info"), h("div", {}, list));
}

/** Return whether an order is either of the two orders of an exchange. */
export function isInExchange(/** @type {Api.Order} */ order) {
  return Boolean(order.staff_entry?.returned) || exchangesOf(order).length > 0;
}

/**
 * A disagreement between an exchange's two orders. `target` is the one to cancel or refund.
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

/** Return "order 6" for an exchange's order. Only an original may lack its number. */
export function exchangeName(/** @type {RelatedOrder} */ order) {
  return order.number ? `order ${orderName(order)}` : "the original order";
}

/** @param {Problem} problem @param {HTMLElement | null} buttons */
export function problemNotice({ reason, units, free, original }, buttons = null) {
  const [given, paid] = [free, original].map(exchangeName);
  const items = listUnits(units, original.lines);
  if (reason === "original_refunded") {
    const text =
      `The customer gets ${given} for free, in exchange for ${items} of ${paid}. That purchase ` +
      `has since been refunded or cancelled. Cancel ${given}, or have it sent back.`;
    return warningNotice("The customer gets both goods and a refund", text, buttons);
  }
  const text =
    `The customer was to get ${given} in exchange for ${items} of ${paid}, but it was cancelled, ` +
    "returned or refunded. Refund those items, unless the customer has kept them or has been " +
    "refunded for them. Once the exchange is cancelled, you can also exchange them again.";
  return warningNotice("The customer has neither goods nor a refund", text, buttons);
}

/**
 * Create the notices that name the other order of an exchange, before one is cancelled or refunded.
 * @param {Api.Order} order @param {RelatedOrder} [original]
 */
export function exchangeNotices(order, original = { id: order.staff_entry?.copied_from ?? "" }) {
  const own = exchangeProblems(order, original).filter(({ target }) => target === order);
  if (own.length > 0) return own.map((problem) => problemNotice(problem));
  const view = (/** @type {RelatedOrder} */ other) =>
    orderLink(other, `View ${exchangeName(other)}`);
  const notices = exchangesOf(order)
    .filter(({ status }) => status !== "cancelled")
    .map((free) =>
      warningNotice(
        `${listUnits(free.returned ?? [], order.lines)} went into an exchange: ${exchangeName(free)}`,
        "That order is free. If the customer gets the money for these items back, you can cancel " +
          "it in the next step.",
        view(free),
      ),
    );
  if (!order.staff_entry?.returned) return notices;
  const title = `This is a free exchange for ${exchangeName(original)}`;
  const text =
    "If the customer keeps nothing of this order, you can refund that one in the next step.";
  return [warningNotice(title, text, view(original)), ...notices];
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
    const notice = todoRow({
      title: `${page.next ? "More than " : ""}${plural(orders.length, "unsettled exchange")}`,
      text: "The customer has either both goods and a refund, or neither.",
      label: "View orders",
      details: h("div", { class: "row" }, links),
    });
    setChildren(this.element, orders.length > 0 && notice);
    this.element.hidden = orders.length === 0;
  }
}

function countUnits(/** @type {Api.RequestedLine[]} */ units, /** @type {string} */ item) {
  return units.reduce((sum, each) => sum + (each.item === item ? each.quantity : 0), 0);
}

/** The checkbox that restocks an order's units. It starts unticked if that is likely to be wrong. */
export class RestockField extends CheckboxField {
  #isChosen = false;

  /**
   * @param {string} label @param {Api.Order} order
   * @param {Api.ListedCopy[]} exchanges those whose returned units may be in stock. A cancelled
   *   one counts, because cancelling does not take them out of stock again.
   */
  constructor(label, order, exchanges = exchangesOf(order)) {
    super("restock", label, { hint: " " });
    this.order = order;
    this.exchanges = exchanges;
    this.input.addEventListener("input", () => {
      this.#isChosen = true;
    });
    /** @type {Api.RequestedLine[]} The units that are not refunded. */
    this.left = new Refundable(order).lines
      .map(({ item, left }) => ({ item, quantity: left }))
      .filter(({ quantity }) => quantity > 0);
    this.suggestFor(this.left);
  }

  /** Set the hint for some of the order's items, and the tick unless staff have chosen. */
  suggestFor(/** @type {Api.RequestedLine[]} */ units) {
    const doubt = this.#findDoubt(units);
    const hint = doubt
      ? `This starts unticked because ${doubt}.`
      : "Untick this if the items cannot be sold again.";
    setText(this.element.querySelector(".hint"), hint);
    if (!this.#isChosen) this.showValue(!doubt);
  }

  #findDoubt(/** @type {Api.RequestedLine[]} */ units) {
    const { order, exchanges } = this;
    const returned = exchanges.flatMap((each) => each.returned ?? []);
    // After an exchange that was called off, it is probably the same units that come back.
    const isCalledOff = exchanges.some(({ status }) => status === "cancelled");
    const includesReturned = units.some(({ item, quantity }) => {
      const exchanged = countUnits(returned, item);
      return exchanged > 0 && (isCalledOff || quantity > countUnits(this.left, item) - exchanged);
    });
    if (includesReturned) {
      const items = listUnits(returned, order.lines);
      return `${items} came back in an exchange (${listOrders(exchanges)}), and may be in stock already`;
    }
    // The text of an order that is not packed yet has probably not been put on its item.
    const isMade = (order.delivery ?? "open") !== "open";
    const personal = order.lines.find(
      ({ item, texts }) => texts && units.some((each) => each.item === item),
    );
    return isMade && personal && `${isolateText(personal.name)} has a personal text`;
  }
}
