// The sentences that tell a customer what a price includes, and what the checkout adds to it.
//
// `lines` is a list of `{ item, quantity }`, whose items have the fields that the API returns.

import { namedCountries } from "../../lib/country_names.js";
import { formatMoney } from "../../lib/format.js";
import { gettext, interpolate, pgettext } from "../../lib/i18n.js";
import { canCarry, isShipped, surchargeFor } from "../../lib/shipping_rules.js";

const TAX_AT_CHECKOUT = gettext("Tax is added at checkout.");
const SHIPPING_AT_CHECKOUT = gettext("Shipping is calculated at checkout.");
const CLASS_RULES = ["only_classes", "required_classes", "excluded_classes", "surcharges"];

/** Stands in for an item whose details have not arrived yet. */
export const UNKNOWN_ITEM = Object.freeze({});

/** Return whether the checkout may add shipping or tax to the cart's total. */
export function isTotalOpen(settings, lines) {
  const hasMethods = settings.shipping_methods.length > 0 && hasGoods(lines);
  return hasMethods || (!settings.prices_include_tax && hasTax(settings, lines));
}

/** Return the text below the cart's total. */
export function cartPriceNote(settings, lines) {
  const shipping = isTotalOpen(settings, lines) && shippingNote(settings, lines);
  return joinNotes(taxNote(settings, lines), shipping);
}

/** Return the sentence that says how much more to spend for free shipping, or "". */
export function freeShippingHint(settings, lines, subtotal) {
  const { shipping_methods: methods, country } = settings;
  if (!hasGoods(lines) || lacksClasses(methods, lines)) return "";
  const flatFee = { price: settings.shipping, free_from: settings.shipping_free_from };
  const all = methods.length > 0 ? methods.filter((method) => !method.pickup) : [flatFee];
  const rates = all.filter((rate) => canCarry(rate, lines));
  const freeFrom = (rate) => {
    if (surchargeFor(rate, lines) > 0) return Infinity;
    return rate.price > 0 ? (rate.free_from ?? Infinity) : 0;
  };
  // The cart knows no address, so assume the shop's own country.
  const isDomestic = (rate) => rate.countries?.includes(country);
  const domestic = rates.filter(isDomestic);
  const [best] = (all.some(isDomestic) ? domestic : rates).sort(
    (a, b) => freeFrom(a) - freeFrom(b),
  );
  const missing = best ? freeFrom(best) - subtotal : 0;
  if (missing <= 0 || missing === Infinity) return "";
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

function hasGoods(lines) {
  return lines.some(({ item }) => isShipped(item));
}

/** Return whether shipping depends on classes, and an item's class is not known yet. */
function lacksClasses(methods, lines) {
  const hasRules = (method) => CLASS_RULES.some((name) => method[name]?.length > 0);
  return lines.some(({ item }) => item === UNKNOWN_ITEM) && methods.some(hasRules);
}

function hasTax(settings, lines) {
  return lines.some(({ item }) => isTaxed(settings, item));
}

function isTaxed(settings, item) {
  if (settings.tax_rates.length > 0 && (item.tax ?? null) === null) return true;
  return Number(item.tax ?? settings.tax) > 0;
}

function taxNote(settings, lines) {
  if (!hasTax(settings, lines)) return "";
  return settings.prices_include_tax ? gettext("Tax included.") : TAX_AT_CHECKOUT;
}

function shippingNote(settings, lines) {
  const { shipping_methods: methods, shipping, shipping_free_from: freeFrom } = settings;
  if (!hasGoods(lines)) return "";
  if (methods.length === 0) return rateNote(shipping, freeFrom);
  if (lacksClasses(methods, lines)) return SHIPPING_AT_CHECKOUT;
  const able = methods.filter((method) => canCarry(method, lines));
  const rates = able.filter((method) => !method.pickup).map((method) => rateOf(method, lines));
  if (rates.length === 0)
    return able.length > 0 ? gettext("Pickup only.") : gettext("This cannot be shipped.");
  if (rates.includes(null) || new Set(rates.map(String)).size > 1) return SHIPPING_AT_CHECKOUT;
  return rateNote(...rates[0]);
}

/** Return a method's price and threshold for the lines, or null if a short note cannot state them. */
function rateOf(method, lines) {
  const freeFrom = method.free_from ?? null;
  const surcharge = surchargeFor(method, lines);
  const more = lines.map(({ item, quantity }) => ({ item, quantity: quantity + 1 }));
  const isPerUnit = surchargeFor(method, more) > surcharge;
  // A threshold waives the method's price, but never a surcharge.
  if (isPerUnit || (surcharge > 0 && freeFrom !== null)) return null;
  return [method.price + surcharge, freeFrom];
}

function rateNote(price, from) {
  if (price === null) return "";
  if (price === 0) return gettext("Free shipping.");
  return interpolate(
    from === null
      ? gettext("Shipping %(price)s.")
      : gettext("Shipping %(price)s, free from %(from)s."),
    { price: formatMoney(price), from: formatMoney(from) },
  );
}

/** Format the price of shipping, which may be free. */
export function shippingPrice(amount, order) {
  return amount === 0 ? pgettext("price", "Free") : formatMoney(amount, order);
}
