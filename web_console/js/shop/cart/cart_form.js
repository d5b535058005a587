// The add-to-cart form of a card or an item page, and the error message of a cart line.

import { announce, announceError } from "../../lib/announce.js";
import { h, icon, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { gettext, interpolate, ngettext, pgettext } from "../../lib/i18n.js";
import { errorReference } from "../components.js";
import { cartErrorText, operatorHasNoCartText } from "../error_texts.js";
import { isClosed } from "../items/live_values.js";
import { itemUrl, navigate } from "../router.js";
import { isStockPublic } from "../settings.js";
import { textBox } from "./text_box.js";

/**
 * Adopt an add-to-cart form from the server. It also shows any error from adding, and a warning
 * while the cart has more units than are in stock. After adding, the form emits the event `added`.
 *
 * @param id the item's id
 * @param name a function that returns the item's current name
 * @param quantity a stepper for the quantity, or null on a card, which adds one unit
 */
export function cartForm(shop, form, id, name, quantity = null) {
  const { cart, session } = shop;
  const add = form.querySelector("[type=submit]");
  const error = form.querySelector(".item-error");
  const isSoldOut = () => form.closest("[data-sold-out]") !== null;
  const isShopClosed = () => isClosed(shop.settings, form.closest("[data-item]") ?? form);
  const isWaiting = () => form.closest("[data-available-from]") !== null;
  const isBeingReplaced = () => form.closest(".item-view[aria-busy]") !== null;
  let shown = null; // The failed change or the warning that is on screen.
  let wasRefused = false; // Whether the operator has tried to add the item.
  const drawnBox = form.querySelector(".text-box");
  let field = drawnBox && JSON.parse(drawnBox.dataset.field);
  let box = drawnBox && textBox("item-text", field, drawnBox);

  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (isBeingReplaced()) return;
    const count = quantity ? quantity.read() : 1;
    const label = name();
    const text = box?.read();
    const texts = text ? [{ text, quantity: count }] : null;
    if (isShopClosed())
      announceError(gettext("The shop is closed and takes no orders at the moment."));
    else if (isWaiting()) announceError(gettext("This item cannot be ordered yet."));
    else if (count === null) quantity.input.focus();
    else if (field && !box) navigate(itemUrl(id));
    else if (session.isOperator) {
      wasRefused = true;
      update();
      announceError(operatorHasNoCartText());
    } else if (isSoldOut())
      announceError(interpolate(gettext("%(name)s is sold out."), { name: label }));
    else if (box?.check()) {
      box.setError(box.check());
      box.input.focus();
      box.element.scrollIntoView({ block: "nearest" }); // The error is below the last radio button.
    } else if (await shop.add(id, count, label, texts)) {
      form.dispatchEvent(new CustomEvent("added", { bubbles: true, detail: { id } }));
      announce(
        shortageText(cart, id) ??
          interpolate(gettext("%(name)s added: %(quantity)s in the cart."), {
            name: label,
            quantity: cart.quantity(id),
          }),
      );
    }
  });
  if ("submitted" in form.dataset) form.requestSubmit(); // See early.js.

  /** Follow the item's text field, which an open page or an owner's edited template may lack. */
  function updateTextBox() {
    const item = shop.inventory.items.get(id);
    if (item) field = item.text_field;
    if (field && quantity && !box) {
      box = textBox("item-text", field);
      form.prepend(box.element);
    } else if (!field) {
      box?.element.remove();
      box = null;
    }
    box?.update(field);
  }

  /** Relabel the button when a pre-order starts or ends. Otherwise a theme's own label stays. */
  function updateLabel() {
    const isPreorder = form.closest("[data-preorder]") !== null;
    const preorder = pgettext("button", "Pre-order");
    if (isPreorder) setText(add, preorder);
    else if (add.textContent === preorder)
      setText(add, quantity ? gettext("Add to cart") : gettext("Add"));
    // Only a card's button names its product.
    add.ariaLabel &&= isPreorder
      ? `${preorder}: ${name()}`
      : interpolate(gettext("Add %(name)s to cart"), { name: name() });
  }

  function update() {
    updateTextBox();
    updateLabel();
    const change = cart.change(id);
    const isOffered = !isSoldOut() && !isShopClosed() && !isWaiting();
    const isDisabled = !isOffered || isBeingReplaced() || session.isOperator;
    setAttribute(add, "aria-disabled", isDisabled && "true");
    setAttribute(add, "aria-busy", change?.running && "true");
    const problem =
      wasRefused && session.isOperator
        ? operatorHasNoCartText()
        : (change?.failed ?? shortageText(cart, id));
    if (shown === problem) return;
    shown = problem;
    setChildren(
      error,
      change?.failed
        ? lineError(problem, () => cart.dismiss(id))
        : problem && h("p", { class: "field-error too-many" }, icon("alert"), problem),
    );
  }

  return { element: form, update };
}

/** Return a warning if the cart has more of an item than is left, or else null. */
function shortageText(cart, id) {
  const { quantity, stock } = cart.displayLines().find(({ item }) => item === id) ?? {};
  if (!stock || quantity <= stock) return null; // A sold-out item has its own badge.
  if (!isStockPublic()) return gettext("Your cart has more than is available.");
  const message = ngettext(
    "Your cart has %(quantity)s, but only %(count)s is available.",
    "Your cart has %(quantity)s, but only %(count)s are available.",
    stock,
  );
  return interpolate(message, { quantity: formatInteger(quantity), count: formatInteger(stock) });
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
          ? gettext("The shop did not respond. It is safe to try again.")
          : cartErrorText(error),
      ),
    ),
    error.code === "internal" && errorReference(error),
    h(
      "div",
      { class: "row-s" },
      h(
        "button",
        { type: "button", class: "link-button small", onclick: retry },
        gettext("Try again"),
      ),
      h(
        "button",
        { type: "button", class: "link-button small", onclick: dismiss },
        gettext("Dismiss"),
      ),
    ),
  );
}
