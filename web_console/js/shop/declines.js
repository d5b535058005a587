// The customer's messages for a quote or a checkout that was refused because of one argument.

import { formatMoney } from "../lib/format.js";
import { gettext, interpolate } from "../lib/i18n.js";

const TEXTS = {
  address_missing: gettext("Enter your address, so that we can calculate shipping and tax."),
  wrong_region: gettext("This code belongs to a different state or region. Check both fields."),
  country_not_served: gettext("We do not ship to this country."),
  too_heavy: gettext("This order is too heavy to ship to this country. Try ordering fewer items."),
  shipping_method_unavailable: gettext("The method you chose is not available for this order."),
  code_unknown: gettext("We do not know this code. Check its spelling."),
  code_not_started: gettext("This code is not valid yet."),
  code_expired: gettext("This code has expired."),
  code_used_up: gettext("This code has been used up."),
  code_minimum: gettext("This code needs items worth at least %(minimum)s."),
  payment_method_unavailable: gettext("This payment method is no longer available."),
  payment_minimum: gettext("This payment method needs a total of at least %(minimum)s."),
};

/** Return the argument that an error refers to, such as `address.postcode`, or null. */
export function fieldOf(error) {
  return error.details.field ?? /^contact\.\w+/.exec(error.message)?.[0] ?? null;
}

/** Return the message for an error's reason, or undefined if it has no message of its own. */
export function declineText({ code, details }) {
  if (code === "rate_limited") return gettext("Too many attempts. Try again in a minute.");
  const text = TEXTS[details.reason];
  return text && interpolate(text, { minimum: formatMoney(details.minimum) });
}
