// The rows below the lines of an offer or an order: discount, shipping, tax and total.

import { h } from "../../lib/dom.js";
import { formatMoney, formatPercent, isolateText } from "../../lib/format.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { totalOf } from "./offer.js";
import { shippingPrice } from "./price_notes.js";

/** Return the rows as `{ kind, label, text }`. Tax that is part of the prices follows the total. */
export function totalRows(priced) {
  const { lines, total, discount_code: code, discount = 0, shipping = null, needs } = priced;
  const isIncluded = priced.prices_include_tax ?? true;
  const row = (kind, label, amount) => ({ kind, label, text: formatMoney(amount, priced) });
  const unknown = (kind, label) => ({ kind, label, text: gettext("Depends on your address") });
  const taxLabel = isIncluded ? gettext("Includes %(rate)s tax") : gettext("Tax %(rate)s");
  const taxes = (priced.taxes ?? [])
    .filter(({ tax }) => tax > 0)
    .map(({ rate, tax }) => row("tax", interpolate(taxLabel, { rate: formatPercent(rate) }), tax));
  // An order from an earlier release has no rates.
  if (taxes.length === 0 && priced.tax > 0)
    taxes.push(row("tax", gettext("Tax included"), priced.tax));

  const charges = [];
  if (discount > 0) {
    const label = code
      ? interpolate(gettext("Discount (%(code)s)"), { code: isolateText(code) })
      : gettext("Discount");
    charges.push(row("discount", label, -discount));
  }
  if (shipping !== null && !priced.staff_entry?.handed_over) {
    const method = priced.shipping_options?.find(({ id }) => id === priced.shipping_method);
    const isPickup = (method ?? priced.shipping_method)?.pickup;
    const label = isPickup ? gettext("Pickup") : gettext("Shipping");
    charges.push({ kind: "shipping", label, text: shippingPrice(shipping, priced) });
  } else if (priced.awaitsShipping) charges.push(unknown("shipping", gettext("Shipping")));
  // Without a postcode, the estimated total includes the region's tax.
  const isTaxUnknown = needs && (needs !== "address.postcode" || taxes.length === 0);
  if (!isIncluded) charges.push(...(isTaxUnknown ? [unknown("tax", gettext("Tax"))] : taxes));
  return [
    ...(charges.length > 0 ? [row("subtotal", gettext("Subtotal"), totalOf(lines))] : []),
    ...charges,
    row("total", needs ? gettext("Estimated total") : gettext("Total"), total),
    ...(isIncluded ? taxes.map((each) => ({ ...each, kind: "tax included" })) : []),
  ];
}

/** Create the list of an offer's totals. */
export function totalsList(offer) {
  return h(
    "dl",
    { class: "totals" },
    totalRows(offer).map(({ kind, label, text }) =>
      h("div", { class: kind }, h("dt", {}, label), h("dd", { class: "num" }, text)),
    ),
  );
}
