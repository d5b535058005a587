// @ts-check
// The views that scripts draw, such as the cart and the checkout. pages.js has the server's pages.

import { h } from "../lib/dom.js";
import { gettext, pgettext } from "../lib/i18n.js";
import { cartView } from "./cart/view_cart.js";
import { emptyState, linkButton } from "./components.js";
import { lazyView } from "./lazy_view.js";

/**
 * @typedef {object} Stores
 * @property {import("./accounts/session.js").Session} session
 * @property {import("./settings.js").ShopSettings} settings
 * @property {import("./cart/cart.js").Cart} cart
 */

/** @typedef {(shop: Stores) => object} ViewFactory */

/** @type {Record<string, ViewFactory>} */
const viewFactories = {
  cart: cartView,
  checkout: (shop) =>
    lazy(shop, gettext("Checkout"), import("./checkout/view_checkout.js"), "checkoutView"),
  orders: (shop) => lazy(shop, gettext("Orders"), import("./orders/view_orders.js"), "ordersView"),
  order: (shop) =>
    lazy(shop, pgettext("heading", "Order"), import("./orders/view_order.js"), "orderView"),
  invoice: (shop) =>
    lazy(shop, pgettext("heading", "Order"), import("./orders/view_invoice.js"), "invoiceView"),
  login: (shop) => lazy(shop, gettext("Log in"), import("./accounts/view_login.js"), "loginView"),
  register: (shop) =>
    lazy(shop, gettext("Create an account"), import("./accounts/view_login.js"), "registerView"),
  forgot: (shop) =>
    lazy(
      shop,
      gettext("Forgot your password?"),
      import("./accounts/view_reset.js"),
      "forgotPasswordView",
    ),
  reset: (shop) =>
    lazy(
      shop,
      gettext("Choose a new password"),
      import("./accounts/view_reset.js"),
      "resetPasswordView",
    ),
  account: (shop) =>
    lazy(shop, gettext("Account"), import("./accounts/view_account.js"), "accountView"),
  missing: notFoundView,
};

/** The views whose route is their name alone. */
const PLAIN_ROUTES = ["cart", "checkout", "orders", "login", "register", "forgot", "account"];

/** The views by name. Each is created once and reused, so it keeps typed text. */
export class ScriptViews {
  #shop;
  #views = new Map();

  constructor(/** @type {Stores} */ shop) {
    this.#shop = shop;
    const { cart } = shop;
    // Load the checkout and the order's page before they are needed. Their views report any failure.
    const stopPreloading = cart.subscribe(() => {
      if (cart.lines.length === 0) return;
      stopPreloading();
      import("./checkout/view_checkout.js").catch(() => {});
      import("./orders/view_order.js").catch(() => {});
    });
  }

  get(/** @type {string} */ name) {
    if (!this.#views.has(name)) this.#views.set(name, viewFactories[name](this.#shop));
    return this.#views.get(name);
  }
}

/**
 * Create a view whose module is loaded on first use.
 *
 * @param {Stores} shop
 * @param {string} title
 * @param {Promise<Record<string, unknown>>} imported
 * @param {string} factory the name of the module's export that creates the view
 */
function lazy(shop, title, imported, factory) {
  const loading = imported.then((module) => /** @type {ViewFactory} */ (module[factory])(shop));
  return lazyView(title, loading);
}

function notFoundView() {
  return {
    element: h(
      "div",
      { class: "stack" },
      h("h1", { tabindex: "-1", class: "visually-hidden" }, gettext("Not found")),
      h(
        "div",
        { class: "card narrow-view" },
        emptyState(
          "search",
          gettext("Page not found"),
          gettext("The link may be incorrect or out of date."),
          linkButton("/", gettext("Go to the shop"), "primary"),
        ),
      ),
    ),
    title: gettext("Not found"),
    enter() {},
  };
}

/** Return the name of the view for the segments of a route, such as `["orders", "7"]`. */
export function viewName(/** @type {string[]} */ [first, ...rest]) {
  if (rest.length === 0) return PLAIN_ROUTES.includes(first) ? first : "missing";
  if (first === "reset") return rest.length === 2 ? "reset" : "missing";
  if (first !== "orders") return "missing";
  if (rest.length === 1) return "order";
  return rest.length === 3 && rest[1] === "documents" ? "invoice" : "missing";
}
