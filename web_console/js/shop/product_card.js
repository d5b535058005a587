// The card of one product in the product list, and the add-to-cart form.

import { announce, announceError } from "../lib/announce.js";
import { h, icon, setAttribute, setChildren, setText } from "../lib/dom.js";
import { formatInteger } from "../lib/format.js";
import { errorReference, errorText, priceLabel, stockBadge, stockLabel } from "./components.js";
import { productImage } from "./picture.js";
import { productUrl } from "./router.js";

/** Create the card of a product (see catalogue.js) as a row for a KeyedList. */
export function productCard(shop, product) {
  const { id } = product;
  const hasVariants = product.items.length > 1;
  let current = null;
  let shownPicture;
  const picture = h("div", { class: "item-picture" });
  const link = h("a", { href: productUrl(product) });
  const price = h("p", { class: "item-price num" });
  const stock = stockBadge();
  const inCart = h("span", { class: "badge accent item-held", hidden: true });
  const buying = hasVariants
    ? variantLink(product)
    : addToCartForm(shop, id, () => current ?? product);
  const element = h(
    "li",
    { class: "item card", "data-item": id },
    picture,
    h("h2", { class: "item-name wrap-anywhere" }, link),
    price,
    stock.element,
    inCart,
    buying.element,
  );

  return {
    element,
    focus: () => buying.focus(),
    /** @param cartQuantity the number of units of this product in the cart */
    update(latest, cartQuantity) {
      setText(link, latest.name);
      setText(price, priceLabel(latest));
      if (shownPicture !== latest.picture) setChildren(picture, productImage(latest));
      shownPicture = latest.picture;
      stock.update(latest.stock);
      setAttribute(element, "data-sold-out", latest.stock === 0);
      if (
        current &&
        current.stock !== latest.stock &&
        (cartQuantity > 0 || element.matches(":focus-within"))
      )
        announce(`${latest.name}: ${stockLabel(latest.stock)[1]}.`);
      setText(inCart, `${formatInteger(cartQuantity)} in cart`);
      setAttribute(inCart, "hidden", cartQuantity === 0);
      current = latest;
      buying.update();
    },
  };
}

/** Create the link to the product page, where the customer chooses a variant. */
function variantLink(product) {
  const link = h(
    "a",
    { class: "button", href: productUrl(product), "aria-label": `Choose ${product.name}` },
    `${product.items.length} options`,
  );
  return { element: h("div", { class: "item-buy" }, link), focus: () => link.focus(), update() {} };
}

/**
 * Create the add-to-cart form, which also shows any error from adding.
 *
 * @param id the item's id
 * @param product a function that returns the item's current `name` and `stock`
 * @param quantity a stepper for the quantity, or null to add one unit
 */
export function addToCartForm(shop, id, product, quantity = null) {
  const { cart } = shop;
  const add = h(
    "button",
    { type: "submit", class: `button ${quantity ? "primary large" : ""}` },
    quantity ? "Add to cart" : "Add",
  );
  const error = h("div", { class: "item-error" });
  let failed = null;
  const form = h(
    "form",
    { class: "item-buy", novalidate: true, onsubmit: buy },
    quantity?.element,
    add,
    quantity?.error,
    error,
  );

  async function buy(event) {
    event.preventDefault();
    const count = quantity ? quantity.read() : 1;
    if (count === null) {
      quantity.input.focus();
      return;
    }
    const { name, stock } = product();
    if (shop.session.isOperator)
      announceError("The operator has no cart. To buy, log in as a customer.");
    else if (stock === 0) announceError(`${name} is sold out.`);
    else if (await shop.add(id, count))
      announce(`${name} added: ${cart.quantity(id)} in the cart.`);
  }

  return {
    element: form,
    focus: () => add.focus(),
    update() {
      const { name, stock } = product();
      const change = cart.change(id);
      setAttribute(add, "aria-label", `Add ${name} to cart`);
      setAttribute(add, "aria-disabled", stock === 0 || shop.session.isOperator ? "true" : null);
      setAttribute(add, "aria-busy", change?.running ? "true" : null);
      if (failed === (change?.failed ?? null)) return;
      failed = change?.failed ?? null;
      setChildren(error, failed && lineError(failed, () => cart.dismiss(id)));
    },
  };
}

/** Create the error message for a cart line, with buttons to retry and to dismiss it. */
export function lineError({ error, retry }, dismiss) {
  return h(
    "div",
    { class: "line-error" },
    h(
      "p",
      { class: "field-error wrap-anywhere" },
      icon("alert"),
      h(
        "span",
        {},
        error.outcomeUnknown
          ? "The shop did not respond. It is safe to try again."
          : errorText(error),
      ),
    ),
    error.code === "internal" && errorReference(error),
    h(
      "div",
      { class: "row-s" },
      h("button", { type: "button", class: "link-button small", onclick: retry }, "Try again"),
      h("button", { type: "button", class: "link-button small", onclick: dismiss }, "Dismiss"),
    ),
  );
}
