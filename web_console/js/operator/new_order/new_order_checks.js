// @ts-check
// Warnings about a new order that is valid, but may be a mistake. Amounts are in minor units.

import { confirmDialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { variantName } from "../items/item_values.js";
import { warningNotice } from "../widgets/error_notice.js";

const PRICE_FACTOR_MAX = 10;
const HARMLESS_PRICE_MAX = 100_00;
const OPEN_PRICE_MAX = 10_000_00; // For something that has no usual price, such as custom work.
const GERMAN_SMALL_INVOICE_MAX = 250_00; // § 33 UStDV

/**
 * Ask about any price far above the usual one, and resolve to whether the order may be created.
 * @param {import("./new_order_lines.js").OrderLines} lines
 * @param {import("./new_order_terms.js").OrderTerms} terms
 */
export async function confirmPrices(lines, { price, method, shop }) {
  const shipping = shop.info.shipping_methods.find((m) => m.id === method.value);
  const item = { name: "Shipping", price: shipping?.price ?? shop.info.shipping ?? 0 };
  const absurd = [...lines.rows.values(), { item, price }].filter(({ item, price }) => {
    const limit = Math.max(item.price * PRICE_FACTOR_MAX || OPEN_PRICE_MAX, HARMLESS_PRICE_MAX);
    return price.value > limit && !price.element.closest("[hidden]");
  });
  if (absurd.length === 0) return true;
  absurd[0].price.input.focus(); // The dialog returns the focus there.
  return confirmDialog({
    title: "Is this price right?",
    text: absurd.map(({ item, price }) => {
      const prices = `${formatMoney(price.value)} instead of ${formatMoney(item.price)}`;
      return h("p", {}, `${variantName(item)}: ${prices}`);
    }),
    confirmLabel: "Charge this price",
    cancelLabel: "Correct it",
    danger: true,
  });
}

/**
 * Return a notice if the invoice of an order will lack the buyer's name or address.
 * @param {import("./new_order_buyer.js").BuyerData & { invoice_days?: number }} body
 * @param {Partial<Api.ShopInfo>} shop
 */
export function invoiceNotice(body, total = 0, shop = {}) {
  const { contact, address, billing_address } = body;
  if (!total || billing_address || address?.line1) return null;
  const title = `The invoice will ${contact?.name ? "have no address" : "name nobody"}`;
  if (body.invoice_days && !contact?.name)
    return warningNotice(title, "Enter the customer's name, so that you know who owes the money.");
  if (shop.country !== "DE" || shop.currency !== "EUR" || total <= GERMAN_SMALL_INVOICE_MAX)
    return h("p", { class: "hint" }, `${title}. To change that, add a billing address.`);
  const rule = "a German invoice needs the buyer's name and address. Add a billing address.";
  return warningNotice(title, `Above ${formatMoney(GERMAN_SMALL_INVOICE_MAX)}, ${rule}`);
}
