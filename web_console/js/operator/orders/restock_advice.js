// @ts-check
// Keeps units that came back in an exchange from being restocked twice.
//
// The server stops restocking an item once all its ordered units are back. Below that cap it cannot
// tell equal units apart, so these pages ask staff beforehand, and warn them afterwards.

import { setText } from "../../lib/dom.js";
import { isolateText } from "../../lib/format.js";
import { warningNotice } from "../widgets/error_notice.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { listUnits } from "./order_copies.js";
import { exchangesOf, listOrders } from "./order_labels.js";
import { Refundable } from "./refund_amounts.js";

const SPLIT_ADVICE =
  " It applies to all of these items. To restock only some, refund those first, on their own.";

function countUnits(/** @type {Api.RequestedLine[]} */ units, /** @type {string} */ item) {
  return units.reduce((sum, each) => sum + (each.item === item ? each.quantity : 0), 0);
}

function returnedIn(/** @type {Api.ListedCopy[]} */ exchanges) {
  return exchanges.flatMap((each) => each.returned ?? []);
}

function isCancelled(/** @type {Api.ListedCopy} */ exchange) {
  return exchange.status === "cancelled";
}

/**
 * Count an item's units that were refunded with restocking, or else without it.
 * @param {Api.Order} order @param {string} item @param {{ restock: boolean }} kind
 */
function countRefunded({ refunds = [] }, item, { restock }) {
  const lines = refunds.flatMap((refund) => (refund.restock === restock ? refund.lines : []));
  return countUnits(lines, item);
}

/** Count an item's restocked units. A cancellation counts, as it may not say if it restocked. */
function countRestocked(/** @type {Api.Order} */ order, /** @type {string} */ item) {
  if (order.status !== "cancelled") return countRefunded(order, item, { restock: true });
  return countUnits(order.lines, item) - countRefunded(order, item, { restock: false });
}

/** Create a warning if units that came back in an exchange may have been restocked twice. */
export function doubleRestockNotice(/** @type {Api.Order} */ order) {
  const doubtful = order.lines.flatMap((line) => {
    const quantity = Math.max(countUncappedDoubles(order, line), countCappedDoubles(order, line));
    return quantity > 0 ? [{ item: line.item, quantity }] : [];
  });
  if (doubtful.length === 0) return null;
  return warningNotice(
    `Check the stock of ${listUnits(doubtful, order.lines)}`,
    "These items came back in an exchange, and were also refunded, marked as returned or " +
      "exchanged again. If both steps restocked the same units, they were counted twice, and the " +
      "stock needs correcting once.",
  );
}

/**
 * Count the units that may be in stock twice after exchanges without `restock_returned`. Staff or a
 * program may have restocked those by hand, which the server's cap does not count.
 * @param {Api.Order} order @param {Api.ShownLine} line
 */
function countUncappedDoubles(order, { item, quantity: ordered }) {
  const exchanges = exchangesOf(order).filter((each) => !each.restock_returned);
  const exchanged = Math.min(ordered, countUnits(returnedIn(exchanges), item));
  // After a cancelled exchange, it is probably the same units that are refunded.
  const kept = exchanges.some(isCancelled) ? 0 : ordered - exchanged;
  return Math.min(exchanged, countRestocked(order, item) - kept);
}

/**
 * Count the units that may be in stock twice after exchanges with `restock_returned`: those that
 * the server has restocked, less those that have certainly come back.
 * @param {Api.Order} order @param {Api.ShownLine} line
 */
function countCappedDoubles(order, { item, quantity: ordered }) {
  const exchanges = exchangesOf(order).filter((each) => each.restock_returned);
  const refunded = countRestocked(order, item);
  const restocked = Math.min(ordered, countUnits(returnedIn(exchanges), item) + refunded);
  // The units of a cancelled exchange can be refunded or exchanged again. Those of the others count
  // on top of the refunded ones, as long as the order had that many units that can be sold again.
  const exchanged = countUnits(returnedIn(exchanges.filter((each) => !isCancelled(each))), item);
  const sellable = ordered - countRefunded(order, item, { restock: false });
  const inEachExchange = exchanges.map((each) => countUnits(each.returned ?? [], item));
  const certain = Math.max(Math.min(sellable, exchanged + refunded), exchanged, ...inEachExchange);
  return restocked - certain;
}

/** The checkbox that restocks an order's units. It starts unticked if that is likely to be wrong. */
export class RestockField extends CheckboxField {
  #isTouched = false;
  #canRefundSome;

  /**
   * @param {string} label @param {Api.Order} order
   * @param {Api.ListedCopy[]} [exchanges] those whose returned units may be in stock. A cancelled
   *   one counts, because cancelling does not take them out of stock again.
   *   Give them only in the dialog of a new exchange, which refunds nothing.
   */
  constructor(label, order, exchanges) {
    super("restock", label, { hint: " " }); // This creates the element that `suggestFor` fills.
    this.order = order;
    this.exchanges = exchanges ?? exchangesOf(order);
    this.#canRefundSome = !exchanges && Boolean(order.payment || !order.payment_method);
    this.input.addEventListener("input", () => {
      this.#isTouched = true;
    });
    /** @type {Api.RequestedLine[]} */
    this.unrefunded = new Refundable(order).units;
    this.suggestFor(this.unrefunded);
  }

  /** Advise whether to restock `units`, and set the checkbox unless staff have changed it. */
  suggestFor(/** @type {Api.RequestedLine[]} */ units) {
    const reason = this.#reasonNotToRestock(units);
    const hint = reason ? `This starts unticked because ${reason}.` : this.#adviseUnticking(units);
    const isSeveral = units.length > 1 || units.some(({ quantity }) => quantity > 1);
    const advice = isSeveral && this.#canRefundSome ? SPLIT_ADVICE : "";
    setText(this.element.querySelector(".hint"), hint + advice);
    if (!this.#isTouched) this.showValue(!reason);
  }

  /** Say when to untick the box. A refund of only some equal units may be for exchanged ones. */
  #adviseUnticking(/** @type {Api.RequestedLine[]} */ units) {
    const isPartlyRefunded = (/** @type {Api.RequestedLine} */ { item }) => {
      const count = countUnits(units, item);
      return count > 0 && count < countUnits(this.unrefunded, item);
    };
    const restocking = this.exchanges.filter((each) => each.restock_returned);
    const inStock = returnedIn(restocking).filter(isPartlyRefunded);
    if (inStock.length === 0) return "Untick this if the items cannot be sold again.";
    return (
      `An exchange has already restocked ${listUnits(inStock, this.order.lines)}. Untick this if ` +
      "the refund is for those, or if the items cannot be sold again."
    );
  }

  /**
   * Return whether the server keeps exchanged units of an item from being restocked again. It only
   * knows of exchanges with `restock_returned`.
   * @param {string} item @param {number} quantity the units to restock now
   */
  #isCapped(item, quantity) {
    const isAll = quantity >= countUnits(this.unrefunded, item);
    // Units that were refunded without restocking leave room below the cap.
    const hasRoom = countRefunded(this.order, item, { restock: false }) > 0;
    return this.exchanges
      .filter(({ returned = [] }) => countUnits(returned, item) > 0)
      .every((each) => each.restock_returned && !hasRoom && (!isCancelled(each) || isAll));
  }

  #reasonNotToRestock(/** @type {Api.RequestedLine[]} */ units) {
    const { order, exchanges } = this;
    const returned = returnedIn(exchanges);
    // After a cancelled exchange, it is probably the same units that come back.
    const wasCancelled = exchanges.some(isCancelled);
    const includesReturned = units.some(({ item, quantity }) => {
      const exchanged = countUnits(returned, item);
      const kept = countUnits(this.unrefunded, item) - exchanged;
      return !this.#isCapped(item, quantity) && (wasCancelled || quantity > kept);
    });
    if (includesReturned) {
      const items = listUnits(returned, order.lines);
      return `${items} came back in an exchange (${listOrders(exchanges)}), and may be in stock already`;
    }
    // An item has probably not been personalised until its order is packed.
    const wasPacked = (order.delivery ?? "open") !== "open";
    const personal = order.lines.find(
      ({ item, texts }) => texts && units.some((each) => each.item === item),
    );
    return wasPacked && personal && `${isolateText(personal.name)} has a personal text`;
  }
}
