// The states in which the checkout page has no order to review, such as an empty cart.

import { h } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import {
  emptyState,
  errorNotice,
  linkButton,
  operatorCard,
  skeletonLines,
  unavailableState,
} from "../components.js";
import { retryingNotice, unknownOutcomeNotice } from "./checkout_status.js";

/**
 * Return what takes the place of the form and the review, or null if they can be shown.
 *
 * The result's `create()` returns its element, and its `key` changes whenever that must be redrawn.
 */
export function checkoutPlaceholder({ cart, checkout, session, settings }) {
  const card = (content) => ({
    key: content.name,
    create: () => h("div", { class: "card" }, content()),
  });
  if (session.user === undefined) return card(session.unavailable ? unavailableState : skeleton);
  if (session.user === null && session.expired === null)
    return card(settings.guests || settings.refusesOrders ? emptyCart : loginPrompt);
  if (session.isOperator) return card(operatorCard);
  if (checkout.state === "unknown")
    return { key: checkout.attempts, create: () => unknownOutcomeNotice(checkout) };
  if (checkout.state === "waiting")
    return { key: [checkout.attempts, checkout.inFlight], create: () => retryingNotice(checkout) };
  if (settings.refusesOrders) return card(closedShop);
  if (cart.loaded && cart.displayLines().length === 0) return card(emptyCart);
  if (cart.loaded) return settings.loaded ? null : card(skeleton);
  if (!cart.error) return card(skeleton);
  if (cart.error.isTransient) return card(unavailableState);
  const failure = { title: gettext("The cart could not be loaded"), retry: () => cart.load() };
  return { key: cart.error.code, create: () => errorNotice(cart.error, failure) };
}

function loginPrompt() {
  return emptyState(
    "user",
    gettext("Log in to check out"),
    gettext("Your order will be saved in your account."),
    linkButton("/#/login?next=checkout", gettext("Log in"), "primary"),
    linkButton("/#/register?next=checkout", gettext("Create an account")),
  );
}

function closedShop() {
  return emptyState(
    "clock",
    gettext("The shop is closed"),
    gettext("You can order as soon as it opens. Your cart will be kept."),
    linkButton("/", gettext("Go to the shop"), "primary"),
    linkButton("/#/orders", gettext("Your orders")),
  );
}

function emptyCart() {
  return emptyState(
    "bag",
    gettext("Your cart is empty"),
    gettext("Add a product to your cart before checking out."),
    linkButton("/", gettext("Go to the shop"), "primary"),
    linkButton("/#/orders", gettext("Your orders")),
  );
}

export function skeleton() {
  return h(
    "div",
    { class: "card-pad stack skeleton", role: "status", "aria-label": gettext("Loading the cart") },
    skeletonLines(60, 90, 40),
  );
}
