// @ts-check
// Explains why the server has refused a swap, and what staff can do instead.

import { formatInteger } from "../../lib/format.js";

const ACCEPT_SHIPPING = "To swap them, tick “Swap anyway, and keep the order's shipping”.";

export const HAS_REFUNDS =
  "An order that has a refund cannot be swapped. Remove the old item, and add the new one.";

/**
 * Return the explanation of a refusal.
 * @param {import("../../lib/api.js").ApiError} error
 * @param {boolean} mayRefund whether a refund and an addition can take the place of the swap
 * @param {(item: string) => string} nameOf
 */
export function explainRefusal({ code, message, details }, mayRefund, nameOf) {
  if (code === "out_of_stock") return explainShortages(details.shortages, nameOf);
  const instead = mayRefund
    ? "Use “Edit order” to remove the old item, and then to add the new one."
    : "To change the item anyway, cancel the order, and change a copy of it.";
  if (code === "too_large") return `${message} ${instead}`;
  const to = details.to ? nameOf(details.to) : "The new item";
  /** @type {Record<string, string>} */
  const texts = {
    cancelled: "This order is cancelled. To deliver after all, choose “Copy to new order”.",
    shipped:
      "This order has been shipped, even if it was reopened later. Once it is marked as shipped, " +
      "you can use “Exchange”.",
    refunding: "Stripe is refunding the whole payment. Enter a new order for the other item.",
    disputed: "The payment is disputed. You can swap items once you have won the dispute.",
    held:
      "An app has put this order on hold. Check in that app why, and click " +
      "“Release the hold”. Then swap the items.",
    has_refunds: HAS_REFUNDS,
    erased:
      "The customer's data has been erased, so this order cannot be changed. You can cancel it.",
    tax_differs: `${to} is taxed differently, and a swap cannot change the order's tax. ${instead}`,
    shipping_differs: `Only one of the two items needs shipping, and a swap cannot change the order's shipping. ${instead}`,
    not_shippable: `The order's shipping method cannot carry these items. ${ACCEPT_SHIPPING}`,
    surcharge_differs: `Shipping these items usually costs more. ${ACCEPT_SHIPPING}`,
    line_exists: `${to} is in this order already, at another price or tax rate. ${instead}`,
    too_many_units:
      "The order has fewer units of this item now. Close this dialog, and start again.",
    texts_unclear:
      "This order's texts or choices have changed. Close this dialog, and start again.",
    stock_record_missing: `The shop has lost its record of this order's stock, as can happen after a recovery. ${instead}`,
  };
  return texts[details.reason] ?? message;
}

/** @param {{ item: string, stock: number }[]} shortages @param {(item: string) => string} nameOf */
function explainShortages(shortages, nameOf) {
  const sentences = shortages.map(({ item, stock }) =>
    stock > 0
      ? `${nameOf(item)} has only ${formatInteger(stock)} in stock.`
      : `${nameOf(item)} is out of stock.`,
  );
  return `${sentences.join(" ")} Choose another item, or correct the stock under Products.`;
}
