// @ts-check
// The checkbox that restocks an order's units.

import { setText } from "../../lib/dom.js";
import { isolateText } from "../../lib/format.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { Refundable } from "./refund_amounts.js";

const SPLIT_ADVICE =
  " It applies to all of these items. To restock only some, refund those first, on their own.";

/** The checkbox. It starts unticked for items that have a personal text or a choice. */
export class RestockField extends CheckboxField {
  #isTouched = false;
  #canRefundSome;

  /**
   * @param {string} label @param {Api.Order} order
   * @param {{ isExchange?: boolean }} [options] whether it is for a new exchange, not a refund
   */
  constructor(label, order, { isExchange = false } = {}) {
    super("restock", label, { hint: " " }); // This creates the element that `suggestFor` fills.
    this.order = order;
    this.#canRefundSome = !isExchange && Boolean(order.payment || !order.payment_method);
    this.input.addEventListener("input", () => {
      this.#isTouched = true;
    });
    const sold = order.unit_counts?.map(({ item, sold }) => ({ item, quantity: sold }));
    this.suggestFor(sold?.filter(({ quantity }) => quantity > 0) ?? new Refundable(order).units);
  }

  /** Advise whether to restock some of the order's units. */
  suggestFor(/** @type {Api.RequestedLine[]} */ units) {
    const isSeveral = units.length > 1 || units.some(({ quantity }) => quantity > 1);
    const lines = this.order.lines.filter(({ item }) => units.some((each) => each.item === item));
    this.#suggest(this.order, lines, isSeveral && this.#canRefundSome ? SPLIT_ADVICE : "");
  }

  /** Advise whether to restock the goods of an exchange's free order. */
  suggestForGoods(/** @type {Api.ExchangedUnits} */ exchange) {
    this.#suggest(exchange, exchange.goods, "");
  }

  /**
   * Write the hint, and set the checkbox unless staff have changed it.
   * @param {{ delivery?: string | null }} order @param {Api.ShownLine[]} lines @param {string} advice
   */
  #suggest({ delivery }, lines, advice) {
    // An item has probably not been personalised until its order is packed.
    const personal = (delivery ?? "open") === "open" ? null : lines.find(({ texts }) => texts);
    const reason = personal?.choice_label ? "may have been made to order" : "has a personal text";
    const hint = personal
      ? `This starts unticked because ${isolateText(personal.name)} ${reason}.`
      : "Untick this if the items cannot be sold again.";
    setText(this.element.querySelector(".hint"), hint + advice);
    if (!this.#isTouched) this.showValue(!personal);
  }
}
