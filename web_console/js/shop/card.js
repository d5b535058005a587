// One thing for sale among others: what it is, what it costs, and the way into the cart.

import { announce, announceError } from "../lib/announce.js";
import { fill, h, icon, setAttribute, setText } from "../lib/dom.js";
import { integer } from "../lib/format.js";
import { priceWords, reference, stockBadge, stockWords, wordsOf } from "./parts.js";
import { pictureOf } from "./picture.js";
import { addressOfThing } from "./router.js";

/** The card of a thing (catalogue.js), as a row of a KeyedList. */
export function card(shop, thing) {
  const { id } = thing;
  const chooses = thing.items.length > 1;
  let current = null;
  let pictured;
  const picture = h("div", { class: "item-picture" });
  const link = h("a", { href: addressOfThing(thing) });
  const price = h("p", { class: "item-price num" });
  const stock = stockBadge();
  const inCart = h("span", { class: "badge accent item-held", hidden: true });
  const buying = chooses ? choosing(thing) : adding(shop, id, () => current ?? thing);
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
    /** @param held how many of it are in the cart */
    update(now, held) {
      setText(link, now.name);
      setText(price, priceWords(now));
      if (pictured !== now.picture) fill(picture, pictureOf(now));
      pictured = now.picture;
      stock.update(now.stock);
      setAttribute(element, "data-sold-out", now.stock === 0);
      if (current && current.stock !== now.stock && (held > 0 || element.matches(":focus-within")))
        announce(`${now.name}: ${stockWords(now.stock)[1]}.`);
      setText(inCart, `${integer(held)} in cart`);
      setAttribute(inCart, "hidden", held === 0);
      current = now;
      buying.update();
    },
  };
}

/** Of several sizes or colours one is chosen on their page. */
function choosing(thing) {
  const link = h(
    "a",
    { class: "button", href: addressOfThing(thing), "aria-label": `Choose ${thing.name}` },
    `Choose from ${thing.items.length}`,
  );
  return { element: h("div", { class: "item-buy" }, link), focus: () => link.focus(), update() {} };
}

/**
 * The button that puts an item into the cart, with what went wrong with that.
 *
 * @param id of the item
 * @param thing () -> its `name` and `stock` as they are now
 * @param quantity a stepper that says how many; null: one
 */
export function adding(shop, id, thing, quantity = null) {
  const { cart } = shop;
  const add = h(
    "button",
    { type: "submit", class: `button ${quantity ? "primary large" : ""}` },
    quantity ? "Add to the cart" : "Add",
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
    const { name, stock } = thing();
    if (shop.session.operates)
      announceError("No cart for the operator. To buy, log in as a shopper.");
    else if (stock === 0) announceError(`${name} is sold out.`);
    else if (await shop.add(id, count))
      announce(`${name} added: ${cart.quantity(id)} in the cart.`);
  }

  return {
    element: form,
    focus: () => add.focus(),
    update() {
      const { name, stock } = thing();
      const change = cart.change(id);
      setAttribute(add, "aria-label", `Add ${name} to the cart`);
      setAttribute(add, "aria-disabled", stock === 0 || shop.session.operates ? "true" : null);
      setAttribute(add, "aria-busy", change?.running ? "true" : null);
      if (failed === (change?.failed ?? null)) return;
      failed = change?.failed ?? null;
      fill(error, failed && lineError(failed, () => cart.dismiss(id)));
    },
  };
}

/** What went wrong with one line, beside it. */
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
        error.unknown ? "No answer came. Trying again does not do it twice." : wordsOf(error),
      ),
    ),
    error.code === "internal" && reference(error),
    h(
      "div",
      { class: "row-s" },
      h("button", { type: "button", class: "link-button small", onclick: retry }, "Try again"),
      h("button", { type: "button", class: "link-button small", onclick: dismiss }, "Dismiss"),
    ),
  );
}
