// The customer's messages for errors. They are chosen by an error's code and details, because the
// API's own messages are in English and meant for developers.

import { formatInteger, formatMoney } from "../lib/format.js";
import { gettext, interpolate, ngettext } from "../lib/i18n.js";

const BY_CODE = {
  // The page and the server differ in version.
  bad_request: gettext("This page may be out of date. Reload it, or try again later."),
  unauthenticated: gettext("You have been logged out. Log in again to continue."),
  forbidden: gettext("This account is not allowed to do that."),
  not_found: gettext("The shop could not find this."),
  username_taken: gettext("That username is taken. Choose another one."),
  empty_cart: gettext("Add a product to your cart before checking out."),
  out_of_stock: gettext("Some items are not available in the quantity you chose."),
  conflict: gettext("Something changed in the meantime. Try again."),
  too_large: gettext("This is more than the shop can accept."),
  timeout: gettext("The request timed out. It is safe to try again."),
  network: gettext("The server did not respond. Check your connection."),
};

const BY_REASON = {
  address_missing: gettext("Enter your address, so that we can calculate shipping and tax."),
  wrong_region: gettext("This code belongs to a different state or region. Check both fields."),
  country_not_served: gettext("We do not ship to this country."),
  region_not_served: gettext("We do not ship to this state or region."),
  too_heavy: gettext("This order is too heavy to ship to this country. Try ordering fewer items."),
  not_shippable: gettext("Some of these items cannot be shipped to this address."),
  shipping_method_unavailable: gettext("The method you chose is not available for this order."),
  code_unknown: gettext("We do not know this code. Check its spelling."),
  code_not_started: gettext("This code is not valid yet."),
  code_expired: gettext("This code has expired."),
  code_used_up: gettext("This code has been used up."),
  code_already_used: gettext("You have already used this code."),
  code_needs_email: gettext("Enter your email address to use this code."),
  code_not_applicable: gettext("This code does not apply to the items in your cart."),
  code_minimum: gettext("This code needs items worth at least %(minimum)s."),
  payment_method_unavailable: gettext("The payment methods have changed. Check your choice."),
  payment_minimum: gettext("This payment method needs a total of at least %(minimum)s."),
  total_too_large: gettext("This total is too large for one order. Reduce the quantities."),
  text_required: gettext("Check the personal texts of your items."),
  text_too_long: gettext("Check the personal texts of your items."),
  text_not_listed: gettext("One of your choices is no longer available."),
  text_not_offered: gettext("Check the personal texts of your items."),
  shop_closed: gettext("The shop is closed and takes no orders at the moment."),
  not_yet_available: gettext("Some items cannot be ordered yet."),
  staff_account: gettext("This account has staff rights. The shop's owner must remove them first."),
  common_password: gettext("This password is too common. Choose another one."),
  account_lost: gettext(
    "We are sorry: this account was lost in a technical failure. Create it again; you can use the same username. For earlier orders, contact the shop.",
  ),
  cookies_blocked: gettext(
    "Your browser is blocking cookies for this site. Allow them and try again.",
  ),
};

/** Return the argument that an error refers to, such as `address.postcode`, or null. */
export function fieldOf(error) {
  // An error about an invalid contact field may name it only in its message.
  const named = /^contact\.\w+/;
  return error.details.field ?? named.exec(error.message)?.[0] ?? null;
}

/** Return the message for an error's reason, or undefined if it has no message of its own. */
export function declineText({ code, details }) {
  if (code === "rate_limited") return gettext("Too many attempts. Try again in a minute.");
  if (details.reduced_items) return gettext("This code does not apply to reduced items.");
  const text = BY_REASON[details.reason];
  return text && interpolate(text, { minimum: formatMoney(details.minimum) });
}

/**
 * Return the message for any error.
 *
 * @param byCode messages by error code, for a caller that knows what a code means for its request
 */
export function errorText(error, byCode = {}) {
  const { code, details } = error;
  if (code === "rate_limited") {
    const count = Math.ceil(error.retryAfter ?? 1);
    return interpolate(gettext("Too many attempts. Try again in %(count)s s."), { count });
  }
  if (code === "too_large" && details.field === "text")
    return gettext("Your cart cannot hold more text. Place a separate order for the rest.");
  if (code === "too_large" && details.most !== undefined) return unpaidLimitText(details);
  if (code === "conflict" && details.orders !== undefined)
    return gettext(
      "This account has open orders. It can be deleted once they are shipped and paid for, or cancelled and refunded.",
    );
  const text = declineText(error) ?? byCode[code] ?? BY_CODE[code];
  if (text !== undefined) return text;
  return error.isTransient && code !== "internal"
    ? gettext("The shop is temporarily unavailable. Try again in a moment.")
    : gettext("Something went wrong. Try again in a moment.");
}

/** Return the message for a failed change to the cart. */
export function cartErrorText(error) {
  return errorText(error, {
    not_found: gettext("This item is no longer sold."),
    too_large: gettext("Your cart cannot hold that many items."),
  });
}

function unpaidLimitText({ item, most }) {
  const message = ngettext(
    "You can have at most %(count)s unpaid unit of %(item)s. Order fewer, or pay for your other orders first.",
    "You can have at most %(count)s unpaid units of %(item)s. Order fewer, or pay for your other orders first.",
    most,
  );
  return interpolate(message, { count: formatInteger(most), item });
}

/** Return the reason why the operator cannot add anything to a cart. */
export function operatorHasNoCartText() {
  return gettext(
    "You are logged in as the operator, who has no cart. To shop as a customer, use a private window.",
  );
}
