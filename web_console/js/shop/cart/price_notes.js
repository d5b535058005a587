// The sentences that tell a customer what a price includes, and what the checkout adds to it.

import { namedCountries } from "../../lib/country_names.js";
import { formatMoney } from "../../lib/format.js";
import { gettext, interpolate } from "../../lib/i18n.js";

const TAX_AT_CHECKOUT = gettext("Tax is added at checkout.");
const SHIPPING_AT_CHECKOUT = gettext("Shipping is calculated at checkout.");

/** Return whether the checkout may add shipping or tax to the cart's total. */
export function isTotalOpen(settings, items) {
  const hasMethods = settings.shipping_methods.length > 0 && items.some(isShipped);
  return (
    hasMethods || (!settings.prices_include_tax && items.some((item) => isTaxed(settings, item)))
  );
}

/** Return the text below the cart's total. */
export function cartPriceNote(settings, items) {
  const shipping = isTotalOpen(settings, items) && shippingNote(settings, items);
  return joinNotes(taxNote(settings, items), shipping);
}

/** Return the sentence that says how much more to spend for free shipping, or "". */
export function freeShippingHint(settings, items, subtotal) {
  const { shipping_methods: methods, country } = settings;
  const flatFee = { price: settings.shipping, free_from: settings.shipping_free_from };
  const rates = methods.length > 0 ? methods.filter((method) => !method.pickup) : [flatFee];
  const freeFrom = (rate) => (rate.price > 0 ? (rate.free_from ?? Infinity) : 0);
  // The cart knows no address, so assume the shop's own country.
  const domestic = rates.filter((rate) => rate.countries?.includes(country));
  const [best] = (domestic.length > 0 ? domestic : rates).sort((a, b) => freeFrom(a) - freeFrom(b));
  const missing = best ? freeFrom(best) - subtotal : 0;
  if (missing <= 0 || missing === Infinity || !items.some(isShipped)) return "";
  const amount = formatMoney(missing);
  if (rates.every((rate) => freeFrom(rate) === freeFrom(best)))
    return interpolate(gettext("Spend %(amount)s more for free shipping."), { amount });
  const isDomesticOnly = domestic.length > 0 && domestic.length < rates.length;
  return interpolate(gettext("Spend %(amount)s more for free shipping (%(method)s)."), {
    amount,
    method: isDomesticOnly ? `${best.name}, ${namedCountries([country])[0].name}` : best.name,
  });
}

function joinNotes(tax, shipping) {
  if (tax === TAX_AT_CHECKOUT && shipping === SHIPPING_AT_CHECKOUT)
    return gettext("Tax and shipping are calculated at checkout.");
  return [tax, shipping].filter(Boolean).join(" ");
}

function isShipped(item) {
  return item.requires_shipping ?? true;
}

function isTaxed(settings, item) {
  if (settings.tax_rates.length > 0 && (item.tax ?? null) === null) return true;
  return Number(item.tax ?? settings.tax) > 0;
}

function taxNote(settings, items) {
  if (!items.some((item) => isTaxed(settings, item))) return "";
  return settings.prices_include_tax ? gettext("Tax included.") : TAX_AT_CHECKOUT;
}

function shippingNote({ shipping_methods: methods, shipping, shipping_free_from }, items) {
  if (!items.some(isShipped)) return "";
  const rates = methods
    .filter((method) => !method.pickup)
    .map((method) => [method.price, method.free_from ?? null]);
  if (new Set(rates.map(String)).size > 1) return SHIPPING_AT_CHECKOUT;
  if (methods.length > 0 && rates.length === 0) return gettext("Pickup only.");
  const [price, from] = rates[0] ?? [shipping, shipping_free_from];
  if (price === null) return "";
  if (price === 0) return gettext("Free shipping.");
  return interpolate(
    from === null
      ? gettext("Shipping %(price)s.")
      : gettext("Shipping %(price)s, free from %(from)s."),
    { price: formatMoney(price), from: formatMoney(from) },
  );
}
