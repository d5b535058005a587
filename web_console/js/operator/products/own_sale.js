// @ts-check
// An item's own sale in the product form: its description, and the box that cancels it.

import { formatMoney } from "../../lib/format.js";
import { CheckboxField } from "../widgets/form_dialog.js";

/**
 * Say when an item's own sale begins and ends, and whether saving will cancel it.
 * @param {Partial<Api.ShownItem>} item
 * @param {boolean} isCancelled
 * @param {import("../widgets/shop.js").Shop} shop
 */
export function describeOwnSale({ scheduled_sale: sale }, isCancelled, shop) {
  if (!sale) return "";
  const price = formatMoney(sale.price ?? 0);
  if (isCancelled) return `Saving will cancel the sale price of ${price}.`;
  return [
    sale.starts_at
      ? `A sale price of ${price} begins on ${shop.formatDeadline(sale.starts_at)}.`
      : `The sale price is ${price}.`,
    sale.ends_at && `It ends on ${shop.formatDeadline(sale.ends_at)}.`,
    "Changing the price cancels it.",
  ]
    .filter(Boolean)
    .join(" ");
}

/** A checkbox that is shown only while the item has a sale of its own. */
export class CancelSaleField extends CheckboxField {
  constructor() {
    super("scheduled_sale", "Cancel this sale");
  }

  get touched() {
    return this.value;
  }

  set touched(isTouched) {
    this.input.checked = isTouched;
  }

  /** @param {unknown} sale */
  showValue(sale) {
    this.element.hidden = !sale;
    if (!sale) this.touched = false;
  }

  read() {
    return {};
  }
}
