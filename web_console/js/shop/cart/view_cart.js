// The cart panel. It is a sidebar on wide screens and a separate page on narrow ones.

import { announce, announceError } from "../../lib/announce.js";
import {
  h,
  icon,
  KeyedList,
  oncePerFrame,
  setAttribute,
  setChildren,
  setText,
} from "../../lib/dom.js";
import { formatInteger, formatMoney, isolateText } from "../../lib/format.js";
import { gettext, interpolate, interpolateNodes, ngettext } from "../../lib/i18n.js";
import { toast } from "../../lib/toast.js";
import {
  emptyState,
  errorNotice,
  linkButton,
  operatorCard,
  redrawer,
  skeletonLines,
  staleNotice,
  stepper,
  unavailableState,
} from "../components.js";
import { cartErrorText } from "../error_texts.js";
import { availableNote } from "../items/drops.js";
import { lowStockText } from "../items/live_values.js";
import { preorderNote, shipsTogetherNotice } from "../items/preorders.js";
import { thumbnail } from "../picture.js";
import { itemUrl } from "../router.js";
import { isStockPublic } from "../settings.js";
import { lineError } from "./cart_form.js";
import { pickupReason, withItems } from "./class_notes.js";
import { lineName } from "./line_name.js";
import { hasTextProblem, lineTexts, setQuantity } from "./line_texts.js";
import { totalOf } from "./offer.js";
import { cartPriceNote, freeShippingHint, isTotalOpen, shippingPrice } from "./price_notes.js";
import { unpaidOrderNotice } from "./unpaid_order_notice.js";

/** Build the cart panel inside the page's cart section. */
export function cartPanel(shop, section) {
  const { cart, session } = shop;
  const title = h("h2", { id: "cart-title", tabindex: "-1" }, gettext("Cart"));
  const count = h("span", { class: "badge" });
  const hide = h(
    "button",
    {
      type: "button",
      class: "button quiet icon-only small cart-hide",
      "aria-label": gettext("Hide cart"),
      onclick: () => shop.toggleCart(false),
    },
    icon("close"),
  );
  const unpaid = h("div");
  const drawUnpaid = redrawer(unpaid);
  const state = h("div");
  const list = h("ul", { class: "cart-lines", role: "list", id: "cart-lines" });
  const shipsTogether = h("div", { class: "small" });
  const shipping = h("div", { class: "stack-s small" });
  const total = h("output", { class: "cart-total num", id: "cart-total" });
  const totalLabel = h("span", { class: "cart-total-label" });
  const priceNote = h("p", { class: "small muted", id: "price-note" });
  const note = h("p", { class: "small muted" });
  const checkout = h(
    "a",
    {
      class: "button primary large block",
      href: "/#/checkout",
      id: "to-checkout",
      onclick: (event) => {
        if (checkout.ariaDisabled === "true") event.preventDefault();
      },
    },
    gettext("Check out"),
  );
  const footer = h(
    "div",
    { class: "cart-foot stack" },
    shipsTogether,
    shipping,
    h(
      "div",
      { class: "stack-s" },
      h("div", { class: "row between" }, totalLabel, total),
      priceNote,
    ),
    note,
    checkout,
  );
  const rows = new KeyedList(list, (line) => line.item, row);
  setChildren(
    section,
    h("div", { class: "card-head" }, h("div", { class: "row-s" }, title, count), hide),
    unpaid,
    state,
    list,
    footer,
  );

  function row({ item, name: firstName }) {
    let current;
    let shownFailure = null;
    const picture = thumbnail(shop.inventory, item);
    const label = lineName(shop.inventory, item, firstName);
    const name = h("a", { href: itemUrl(item) }, label.element);
    const unitPrice = h("p", { class: "small muted num line-each" });
    const sale = h("span", { class: "badge bad" }, gettext("Sale"));
    const sum = h("p", { class: "num line-sum" });
    const busy = h("span", { class: "spinner", hidden: true });
    const quantity = stepper({
      label: firstName,
      min: 1,
      onset: (newQuantity) => {
        setQuantity(cart, current, newQuantity).then((succeeded) => {
          quantity.update(cart.quantity(item)); // The customer may have cancelled the dialog.
          if (succeeded)
            announce(interpolate(gettext("%(name)s: %(quantity)s in the cart."), current));
        });
      },
    });
    const remove = h(
      "button",
      {
        type: "button",
        class: "button quiet icon-only small",
        "aria-label": interpolate(gettext("Remove %(name)s"), { name: firstName }),
        onclick: () => removeLine(current),
      },
      icon("trash"),
    );
    const notes = h("div", { class: "line-notes" });
    const error = h("div");
    const drawNotes = redrawer(notes);
    return {
      element: h(
        "li",
        { class: "cart-line", "data-item": item },
        picture.element,
        h(
          "div",
          { class: "line-words" },
          h("h3", { class: "wrap-anywhere" }, name),
          unitPrice,
          sale,
        ),
        h("div", { class: "line-sum-cell row-s" }, busy, sum),
        h("div", { class: "line-buy row-s" }, quantity.element, remove),
        quantity.error,
        notes,
        error,
      ),
      focus: () => remove.focus(),
      update(line) {
        const changedElsewhere =
          current && !line.busy && !current.busy && line.quantity !== current.quantity;
        current = line;
        label.update(line.name);
        picture.update();
        setText(
          unitPrice,
          line.price === null
            ? gettext("Price unavailable")
            : interpolate(gettext("%(price)s each"), { price: formatMoney(line.price) }),
        );
        setText(sum, line.price === null ? "–" : formatMoney(line.price * line.quantity));
        busy.hidden = !line.busy;
        quantity.update(line.quantity);
        if (changedElsewhere)
          announce(
            interpolate(gettext("%(name)s: now %(quantity)s in the cart."), {
              name: line.name ?? line.item,
              quantity: line.quantity,
            }),
          );
        sale.hidden = !line.isReduced;
        // A stock that is sufficient does not show, and may change many times a second.
        const stock = Math.min(line.stock ?? Infinity, line.quantity);
        drawNotes({ ...line, stock }, () => lineNotes(shop, line, name));
        if (shownFailure !== line.failed) {
          shownFailure = line.failed;
          setChildren(error, line.failed && lineError(line.failed, () => cart.dismiss(item)));
          if (line.failed)
            announceError(`${line.name ?? line.item}: ${cartErrorText(line.failed.error)}`);
        }
      },
    };
  }

  async function removeLine(line) {
    if (line.quantity === 0 && line.failed) {
      cart.dismiss(line.item); // The line never reached the server's cart.
      return;
    }
    if (!(await cart.remove(line.item))) return;
    const name = isolateText(line.name ?? line.item);
    toast(interpolate(gettext("%(name)s removed."), { name }), [
      gettext("Undo"),
      () => cart.add(line.item, line.quantity, line.texts ?? (line.text_field && [])),
    ]);
  }

  /** Show the lines. If the one with the focus is gone, focus the one that takes its place. */
  function drawLines(lines) {
    const focused = document.activeElement;
    const before = [...list.children];
    const at = before.findIndex((element) => element.contains(focused));
    rows.show(lines);
    // Someone who is typing a quantity must not remove another line with Enter.
    if (at === -1 || before[at].isConnected || focused.matches("input")) return;
    (rows.get((lines[at] ?? lines.at(-1))?.item) ?? title).focus();
  }

  let drawn;
  function drawOnce(key, make) {
    if (drawn === key) return;
    drawn = key;
    setChildren(state, make());
  }

  function draw() {
    const lines = cart.displayLines();
    const hasUser = session.user || session.expired;
    const shown = hasUser && cart.loaded && lines.length > 0;
    const order = shop.unpaidOrder.interrupted;
    drawUnpaid(order?.id, () => order && h("div", { class: "card-pad" }, unpaidOrderNotice(order)));
    drawLines(hasUser ? lines : []);
    footer.hidden = !shown;
    count.hidden = !shown;
    setText(
      count,
      interpolate(ngettext("%(count)s item", "%(count)s items", cart.count), {
        count: formatInteger(cart.count),
      }),
    );
    drawShipsTogether(lines);
    drawTotal(lines);
    total.classList.toggle("unsettled", !cart.settled);
    const [ready, message] = shop.settings.refusesOrders
      ? [false, gettext("The shop is closed and takes no orders at the moment.")]
      : checkoutReadiness(cart);
    setText(note, message);
    note.hidden = message === "";
    setAttribute(checkout, "aria-disabled", ready ? null : "true");
    if (session.user === undefined)
      drawOnce(
        session.unavailable ? "away" : "waiting",
        session.unavailable ? unavailableState : skeleton,
      );
    else if (!hasUser) {
      const { guests } = shop.settings;
      const message = guests
        ? [
            gettext("Your cart is empty"),
            gettext("Products you add will appear here. Log in to see your saved cart."),
          ]
        : [
            gettext("Log in to use your cart"),
            gettext("Your cart is saved across all your devices."),
          ];
      drawOnce(`nobody ${guests}`, () =>
        emptyState(
          "bag",
          ...message,
          guests && linkButton("/", gettext("Go to the shop"), "primary to-shop"),
          linkButton("/#/login", gettext("Log in"), guests ? "" : "primary"),
          !guests && linkButton("/#/register", gettext("Create an account")),
        ),
      );
    } else if (session.isOperator) drawOnce("operator", operatorCard);
    else if (cart.error?.isTransient && !cart.loaded) drawOnce("away", unavailableState);
    else if (cart.error && !cart.loaded) {
      drawOnce(cart.error, () =>
        h(
          "div",
          { class: "card-pad" },
          errorNotice(cart.error, {
            title: gettext("The cart could not be loaded"),
            retry: () => cart.load(),
          }),
        ),
      );
    } else if (!cart.loaded) drawOnce("waiting", skeleton);
    else if (cart.asOf !== null && lines.length > 0)
      drawOnce("as of", () => staleNotice(cart.asOf));
    else if (lines.length === 0) {
      drawOnce("empty", () =>
        emptyState(
          "bag",
          gettext("Your cart is empty"),
          session.isGuest
            ? gettext("Products you add will appear here.")
            : gettext("Products you add will appear here, on all your devices."),
          linkButton("/", gettext("Go to the shop"), "to-shop"),
        ),
      );
    } else drawOnce(null, () => []);
  }

  function drawShipsTogether(lines) {
    const dates = lines.map((line) => line.preorder_date);
    const methods = shop.settings.shipping_methods;
    const isPickup = methods?.length > 0 && methods.every((method) => method.pickup);
    shipsTogether.hidden = !dates.some(Boolean);
    setChildren(shipsTogether, shipsTogetherNotice(dates, isPickup));
  }

  /** Show the total, or only the subtotal if the checkout adds to it. */
  function drawTotal(lines) {
    const goods = withItems(lines, shop.inventory);
    const isOpen = isTotalOpen(shop.settings, goods);
    const hint = freeShippingHint(shop.settings, goods, totalOf(lines));
    const hasFee = !isOpen && cart.shipping !== null;
    shipping.hidden = !(hasFee || hint) || cart.lacksPrices;
    setChildren(
      shipping,
      hasFee &&
        h(
          "div",
          { class: "row between muted shipping" },
          gettext("Shipping"),
          h("span", { class: "num" }, shippingPrice(cart.shipping)),
        ),
      hint && h("p", { class: "muted" }, hint),
    );
    setText(totalLabel, isOpen ? gettext("Subtotal") : gettext("Total"));
    setText(total, formatMoney(isOpen && !cart.lacksPrices ? totalOf(lines) : cart.sum));
    const reason = pickupReason(shop.settings.shipping_methods, goods);
    setText(priceNote, `${cartPriceNote(shop.settings, goods)} ${reason}`.trim());
    priceNote.hidden = priceNote.textContent === "";
  }

  const drawSoon = oncePerFrame(draw);
  cart.subscribe(drawSoon);
  shop.settings.subscribe(drawSoon);
  shop.unpaidOrder.subscribe(drawSoon);
  session.subscribe(drawSoon);
  draw();
  return { focus: () => title.focus() };
}

/** Return `[ready, message]`: whether the cart can be checked out, and a note for the customer. */
export function checkoutReadiness(cart) {
  if (cart.pending !== null)
    return [false, gettext("Your order is being confirmed. The cart is locked until then.")];
  if (!cart.settled) return [false, gettext("Saving…")];
  const lines = cart.displayLines().filter((line) => line.quantity > 0);
  if (lines.length === 0) return [false, ""];
  if (!lines.some((line) => line.forSale))
    return [false, gettext("These items are no longer sold.")];
  if (cart.lacksPrices || lines.every((line) => !line.forSale || line.price === null))
    return [false, gettext("Prices are temporarily unavailable.")];
  if (!Number.isSafeInteger(cart.total))
    return [false, gettext("This total is too large for one order. Reduce the quantities.")];
  if (lines.some((line) => line.text_field?.choices && hasTextProblem(line)))
    return [false, gettext("Check the choices for your items.")];
  if (lines.some((line) => line.waitsUntil))
    return [false, gettext("Some items cannot be ordered yet.")];
  if (lines.some(hasTextProblem))
    return [false, gettext("Check the personal texts of your items.")];
  if (lines.some((line) => line.stock !== null && line.quantity > line.stock))
    return [true, gettext("Some items are not available in the quantity you chose.")];
  if (cart.displayLines().some((line) => line.failed))
    return [true, gettext("Some changes were not saved. Check the items above.")];
  return [true, ""];
}

/**
 * Create a cart line's texts, and its notices with buttons that resolve them.
 *
 * @param nextFocus the element that takes the focus from a button, which disappears when used
 * @param preorderOptions the options of `preorderNote`
 */
export function lineNotes(shop, line, nextFocus, preorderOptions = {}) {
  const { cart } = shop;
  const notes = [
    line.waitsUntil > 0 && availableNote(line.waitsUntil, shop.settings.timezone),
    line.preorder_date && preorderNote(line.preorder_date, preorderOptions),
    lineTexts(cart, line),
  ];
  const values = { name: line.name ?? line.item, quantity: line.stock };
  const action = (message, ariaMessage, resolve) =>
    h(
      "button",
      {
        type: "button",
        class: "link-button small",
        "data-focus": `${message} ${line.item}`,
        "aria-label": interpolate(ariaMessage, values),
        onclick: () => {
          nextFocus.focus({ preventScroll: true });
          resolve();
        },
      },
      interpolate(message, values),
    );
  const remove = action(gettext("Remove"), gettext("Remove %(name)s"), () =>
    cart.remove(line.item),
  );
  if (!line.forSale) {
    notes.push(
      h(
        "p",
        { class: "line-note" },
        h("span", { class: "badge bad dot" }, gettext("No longer sold")),
        remove,
      ),
    );
  } else if (line.stock !== null && line.quantity > line.stock) {
    const shortage = isStockPublic() ? lowStockText(line.stock) : gettext("Not enough in stock");
    notes.push(
      h(
        "p",
        { class: "line-note" },
        h(
          "span",
          { class: `badge dot ${line.stock === 0 ? "bad" : "warn"}` },
          line.stock === 0 ? gettext("Sold out") : shortage,
        ),
        line.stock > 0 &&
          isStockPublic() &&
          action(gettext("Set to %(quantity)s"), gettext("Set to %(quantity)s: %(name)s"), () =>
            setQuantity(cart, line, line.stock),
          ),
        remove,
      ),
    );
  }
  if (line.previousPrice !== null) {
    notes.push(
      h(
        "p",
        { class: "line-note" },
        h(
          "span",
          { class: "badge accent" },
          interpolateNodes(gettext("Price %(before)s → %(after)s"), {
            before: h("s", {}, formatMoney(line.previousPrice)),
            after: formatMoney(line.price),
          }),
        ),
        action(gettext("Accept"), gettext("Accept the new price of %(name)s"), () =>
          cart.accept(line.item),
        ),
      ),
    );
  }
  return notes;
}

/** Create the heading of the cart page. The panel provides the rest. */
export function cartView() {
  return {
    element: h(
      "div",
      { class: "page-head" },
      h("h1", { tabindex: "-1" }, gettext("Your cart")),
      linkButton("/", gettext("Continue shopping"), "small"),
    ),
    title: gettext("Cart"),
    enter() {},
  };
}

function skeleton() {
  return h(
    "div",
    { class: "card-pad stack skeleton", role: "status", "aria-label": gettext("Loading the cart") },
    skeletonLines(60, 90, 40, 80),
  );
}
