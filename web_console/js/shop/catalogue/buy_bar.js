// @ts-check
// The bar that keeps an item's price and its button within reach on a phone, while the page's own
// button is out of view. Screen readers and keyboards skip it, because they can reach that button.

import { h, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { interpolate, ngettext } from "../../lib/i18n.js";

const phone = matchMedia("(max-width: 47.99rem)");

/** @param {HTMLElement} page the content of an item's page */
export function buyBar(page) {
  const $ = (/** @type {string} */ selector) =>
    /** @type {HTMLElement | null} */ (page.querySelector(selector));
  const offer = h("div");
  const button = h("button", { class: "button primary", tabindex: "-1", onclick: press });
  const bar = h("div", { class: "buy-bar", "aria-hidden": "true" }, offer, button);
  /** @type {HTMLElement | null} */
  let original = null;
  let isInView = true;
  let wasPressed = false;
  let state = { cartQuantity: 0, closed: false };
  // The margins leave out the header and the bar itself, which cover the page.
  const observer = new IntersectionObserver(
    (entries) => {
      isInView = entries[entries.length - 1].isIntersecting;
      update();
    },
    { rootMargin: "-80px 0px" },
  );

  function press() {
    wasPressed = true;
    original?.click();
    update();
  }

  /** @param next the units of this item in the cart, and whether the shop is closed */
  function update(next = state) {
    state = next;
    const current = $("article #buy [type=submit], article #choose");
    if (current !== original) {
      observer.disconnect();
      original = current;
      if (current) observer.observe(current);
    }
    if (!original || isInView || !phone.matches || state.closed || $("article[data-sold-out]")) {
      bar.remove();
      return;
    }
    const price = /** @type {HTMLElement | undefined} */ ($("#item-price")?.cloneNode(true));
    price?.removeAttribute("id");
    const { cartQuantity } = state;
    const message = ngettext("%(count)s in cart", "%(count)s in cart", cartQuantity);
    const inCart = interpolate(message, { count: formatInteger(cartQuantity) });
    const time = $("article[data-available-from] .drop-time")?.cloneNode(true);
    const held = cartQuantity > 0 && h("p", { class: "small muted" }, inCart);
    setChildren(offer, price, time ?? held);
    setText(button, original.textContent);
    for (const name of ["aria-disabled", "aria-busy"])
      setAttribute(button, name, original.getAttribute(name));
    if (!bar.isConnected) document.body.append(bar);
    const error = $("#buy .item-error:not(:empty)");
    if (!error || !wasPressed) return;
    wasPressed = false;
    error.scrollIntoView({ block: "center" });
  }

  function remove() {
    observer.disconnect();
    original = null;
    bar.remove();
  }

  return { update, remove };
}
