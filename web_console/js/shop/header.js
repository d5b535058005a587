// @ts-check
// The header: the shop's name, the search field, and the links to the account and the cart.

import { setAttribute, setText } from "../lib/dom.js";
import { formatInteger, formatMoney } from "../lib/format.js";
import { gettext, interpolate, ngettext } from "../lib/i18n.js";
import { watchLogo } from "../lib/logo.js";
import { navigate, withQuery } from "./router.js";

const $ = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * Connect the header, and return a function that draws its links for the name of a route.
 *
 * @param {import("./views.js").Stores} shop
 */
export function header({ session, settings, cart }) {
  const search = /** @type {HTMLInputElement} */ ($("search"));
  const links = { account: $("account-link"), cart: $("cart-link") };
  const accountLabel = links.account.querySelector(".nav-words");
  const cartCount = /** @type {HTMLElement} */ (links.cart.querySelector(".count"));
  openAtEnd(search);

  function showName() {
    setText($("brand").querySelector("span"), settings.name);
    setAttribute(
      $("brand"),
      "aria-label",
      interpolate(gettext("%(shop)s, the shop"), { shop: settings.name }),
    );
  }

  /** Open the search results, unless a product list has handled the search itself. */
  function submitSearch(/** @type {SubmitEvent} */ event) {
    if (event.target !== search.form || event.defaultPrevented) return;
    event.preventDefault();
    search.blur();
    navigate(withQuery("/search", { q: search.value.trim() }));
  }

  function markCurrentLink(/** @type {string} */ name) {
    const activeLink = ["login", "register", "forgot", "reset"].includes(name) ? "account" : name;
    for (const [key, link] of Object.entries(links))
      setAttribute(link, "aria-current", key === activeLink ? "page" : null);
  }

  function drawAccountLink() {
    const { user } = session;
    const hasAccount = user && !session.isGuest;
    setText(accountLabel, hasAccount ? gettext("Account") : gettext("Log in"));
    setAttribute(links.account, "href", hasAccount ? "/#/account" : "/#/login");
    setAttribute(
      links.account,
      "aria-label",
      hasAccount ? interpolate(gettext("Account of %(user)s"), { user }) : gettext("Log in"),
    );
  }

  function drawCartLink() {
    const unitCount = session.user || session.expired ? cart.count : 0;
    cartCount.hidden = unitCount === 0;
    const count = unitCount > 99 ? "99+" : formatInteger(unitCount);
    setText(cartCount, count);
    setAttribute(
      links.cart,
      "aria-label",
      unitCount === 0
        ? gettext("Cart, empty")
        : interpolate(
            ngettext(
              "Cart, %(count)s item, %(total)s",
              "Cart, %(count)s items, %(total)s",
              unitCount,
            ),
            { count, total: formatMoney(cart.sum) },
          ),
    );
  }

  settings.subscribe(showName);
  document.addEventListener("submit", submitSearch);
  $("brand").querySelectorAll(".logo").forEach(watchLogo);
  return (/** @type {string} */ name) => {
    markCurrentLink(name);
    drawAccountLink();
    drawCartLink();
  };
}

/**
 * Put the caret at the end when a tap opens the closed search field, whose text is invisible.
 *
 * @param {HTMLInputElement} search
 */
function openAtEnd(search) {
  let wasClosed = false;
  search.addEventListener("pointerdown", () => {
    wasClosed = getComputedStyle(search).opacity === "0";
  });
  search.addEventListener("click", () => {
    if (wasClosed) search.setSelectionRange(search.value.length, search.value.length);
  });
}
