// The checkout page: the order review, the confirmation button and the outcome.

import { announce, announceError } from "../lib/announce.js";
import { h, icon, oncePerFrame, setChildren } from "../lib/dom.js";
import { formatInteger, formatMoney, plural } from "../lib/format.js";
import { Agreement, totalOf } from "./agreement.js";
import { expiredCheckoutNotice, retryingNotice, unknownOutcomeNotice } from "./checkout_status.js";
import {
  emptyState,
  errorNotice,
  errorText,
  heading,
  linkButton,
  operatorCard,
  shippingRow,
  skeletonLines,
  staleNotice,
  unavailableState,
} from "./components.js";
import { contactFieldOf, contactForm } from "./contact.js";
import { navigate, urlFor } from "./router.js";
import { shortageNotice } from "./shortage.js";
import { includedTaxes } from "./tax.js";
import { termsCheckbox } from "./terms_checkbox.js";
import { checkoutReadiness, lineNotes } from "./view_cart.js";

const CHANGED_ELSEWHERE = "The cart was changed in another window or on another device";

export function checkoutView(shop) {
  const { cart, checkout, session } = shop;
  const contact = contactForm(shop);
  const termsBox = termsCheckbox(shop);
  const loginHint = h(
    "p",
    { class: "checkout-welcome", hidden: true },
    "Already have an account? ",
    h("a", { href: "/#/login?next=checkout" }, "Log in"),
    ". Your cart will be kept.",
  );
  const body = h("div", { class: "stack-l" });
  const element = h(
    "div",
    { class: "narrow-view checkout" },
    h("div", { class: "page-head" }, heading("Checkout"), loginHint),
    contact.element,
    body,
  );
  const agreement = new Agreement();
  let agreementUser = session.user;
  let agreementMerges = shop.cartMerge.count;
  let drawnSignature = "";
  let drawnState = "";
  let shownVersion; // The version of the displayed cart, if the server accepts one.

  /**
   * Return the cart's lines and shipping cost, using any newer prices from a `price_changed` error.
   */
  function currentLines() {
    const { error, pricesAtFailure } = checkout;
    const lines = cart.displayLines();
    if (checkout.state !== "refused" || error.code !== "price_changed")
      return { lines, shipping: cart.shipping };
    const { lines: newest = [], total } = error.details;
    const newPrices = new Map(newest.map((line) => [line.item, line.price]));
    const newShipping = total - totalOf(newest);
    const isOld = (line) =>
      newPrices.has(line.item) && pricesAtFailure.get(line.item) === line.price;
    return {
      lines: lines.map((line) =>
        isOld(line) ? { ...line, price: newPrices.get(line.item) } : line,
      ),
      shipping:
        lines.every(isOld) && (newShipping > 0 || cart.shipping !== null)
          ? newShipping
          : cart.shipping,
    };
  }

  function draw() {
    // Keep showing the submitted lines, even if the cart changes in the meantime.
    if (drawnSignature !== "" && checkout.state === "sending" && drawnState === "sending") return;
    drawnState = checkout.state;
    shownVersion = cart.checkoutArguments.includes("version") ? cart.version : undefined;
    // Redraw only if something visible has changed, so that the focus is not lost.
    const signature = JSON.stringify([
      session.unavailable,
      // JSON writes undefined (not known yet) and null (logged out) alike.
      session.user === undefined,
      session.user,
      session.expired,
      checkout.state,
      checkout.attempts,
      checkout.state === "waiting" && checkout.inFlight,
      checkout.error?.code,
      checkout.order?.id,
      cart.loaded,
      cart.asOf !== null,
      cart.pending,
      cart.settled,
      cart.sum,
      shop.settings.ask,
      shop.settings.tax,
      shop.settings.accept,
      shop.settings.guests,
      shop.settings.collectsPayment,
      cart.error?.code,
      cart.displayLines().map(({ failed, ...line }) => [line, failed?.error.message]),
    ]);
    if (signature === drawnSignature) return;
    drawnSignature = signature;
    const focused = document.activeElement?.dataset?.focus;
    setChildren(body, content());
    if (focused)
      body.querySelector(`[data-focus="${CSS.escape(focused)}"]`)?.focus({ preventScroll: true });
  }

  function content() {
    contact.show(false);
    loginHint.hidden = true;
    if (checkout.state === "placed") {
      const { id } = checkout.order;
      contact.clearNote();
      termsBox.reset();
      checkout.reset();
      navigate(urlFor(["orders", id], { placed: "1" }), { replace: true });
      return [];
    }
    if (session.user === undefined && session.unavailable)
      return h("div", { class: "card" }, unavailableState());
    if (session.user === undefined)
      return h("div", { class: "card card-pad stack skeleton" }, skeletonLines(60, 90, 40));
    if (session.user === null && session.expired === null) {
      if (shop.settings.guests) return emptyCart();
      return h(
        "div",
        { class: "card" },
        emptyState(
          "user",
          "Log in to check out",
          "Your order will be saved in your account.",
          linkButton("/#/login?next=checkout", "Log in", "primary"),
          linkButton("/#/register?next=checkout", "Create an account"),
        ),
      );
    }
    if (session.isOperator) return h("div", { class: "card" }, operatorCard());
    if (checkout.state === "unknown") return [unknownOutcomeNotice(checkout)];
    if (checkout.state === "waiting") return [retryingNotice(checkout)];
    const sections = [];
    if (checkout.state === "forgotten") sections.push(expiredCheckoutNotice());
    if (checkout.state === "refused") sections.push(rejectionNotice());
    if (cart.loaded && cart.displayLines().length === 0) agreement.end();
    if (!cart.loaded) {
      sections.push(cartPlaceholder());
    } else if (cart.displayLines().length === 0) {
      sections.push(emptyCart());
    } else {
      if (cart.asOf !== null) sections.push(staleNotice(cart.asOf));
      sections.push(review());
    }
    return sections;
  }

  function emptyCart() {
    return h(
      "div",
      { class: "card" },
      emptyState(
        "bag",
        "Your cart is empty",
        "Add a product to your cart before checking out.",
        linkButton("/", "Go to the shop", "primary"),
        linkButton("/#/orders", "Your orders"),
      ),
    );
  }

  function cartPlaceholder() {
    if (cart.error?.isTransient) return h("div", { class: "card" }, unavailableState());
    if (cart.error)
      return errorNotice(cart.error, {
        title: "The cart could not be loaded",
        retry: () => cart.load(),
      });
    return h(
      "div",
      { class: "card card-pad stack skeleton", role: "status", "aria-label": "Loading the cart" },
      skeletonLines(60, 90, 40),
    );
  }

  // --- Review ------------------------------------------------------------------------------------

  function review() {
    const [ready, text] = checkoutReadiness(cart);
    const busy = checkout.state === "sending";
    const { lines, shipping } = currentLines();
    if (!agreement.open) agreement.begin(cart.displayLines(), cart.shipping);
    contact.show(true);
    loginHint.hidden = !session.isGuest;
    const differences = busy ? [] : agreement.differences(lines, shipping);
    const { lines: agreed, total } = agreement;
    const changed = differences.length > 0;
    const orderButton = h(
      "button",
      {
        type: "button",
        class: "button primary large block",
        id: "confirm",
        "data-focus": "confirm",
        "aria-busy": busy ? "true" : null,
        "aria-disabled": busy || !ready || changed ? "true" : null,
        "aria-describedby": changed ? "changed-title" : null,
        onclick: () => {
          if (orderButton.ariaDisabled === "true") return;
          if (!session.user) {
            session.onUnauthenticated();
            return;
          }
          if (!contact.check() || !termsBox.check()) return;
          checkout.placeOrder(
            agreed,
            total,
            shownVersion,
            cart.checkoutArguments.includes("contact") ? contact.value : undefined,
          );
        },
      },
      busy
        ? "Placing order…"
        : cart.settled && !ready
          ? "Place order"
          : `Place order for ${formatMoney(total)}`,
    );
    return h(
      "section",
      { class: "card", "aria-labelledby": "review-title" },
      h(
        "div",
        { class: "card-head" },
        h("h2", { id: "review-title", tabindex: "-1" }, "Review your order"),
        h("a", { href: "/#/cart", class: "small" }, "Edit cart"),
      ),
      h("ul", { class: "review-lines", role: "list" }, lines.map(reviewLine)),
      h(
        "div",
        { class: "card-pad stack review-foot" },
        h(
          "div",
          { class: "stack-s" },
          shippingRow(shipping),
          h(
            "div",
            { class: "row between" },
            h("span", { class: "cart-total-label" }, `Total, ${plural(cart.count, "item")}`),
            h("strong", { class: "cart-total num" }, formatMoney(totalOf(lines, shipping))),
          ),
          includedTaxes(lines, shipping, shop.inventory.items, shop.settings.tax).map(
            ({ rate, amount }) =>
              h(
                "div",
                { class: "row between small muted tax" },
                `Includes ${rate} % tax`,
                h("span", { class: "num" }, formatMoney(amount)),
              ),
          ),
        ),
        termsBox.element,
        (text || shop.settings.collectsPayment) &&
          h(
            "p",
            { class: "small muted" },
            text ||
              "You will be charged exactly this total. If it changes, the order will not be " +
                "placed.",
          ),
        orderButton,
        // Show changes below the button, so that it does not move under the user's finger.
        changed && changesNotice(differences, { lines, shipping }, total),
      ),
    );
  }

  /** Create the table of changes since the customer agreed, with a button to accept them. */
  function changesNotice(differences, { lines, shipping }, before) {
    const describeLine = (line, other) => {
      if (line === null) return "–";
      return line.quantity !== (other?.quantity ?? 1)
        ? `${formatInteger(line.quantity)} × ${formatMoney(line.price)}`
        : formatMoney(line.price);
    };
    const rows = differences.map(({ item, name, before: old, now }) =>
      h(
        "tr",
        { "data-item": item },
        h("th", { scope: "row", class: "wrap-anywhere" }, name ?? item),
        h("td", { class: "num" }, h("s", {}, describeLine(old, now))),
        h("td", { class: "num" }, h("strong", {}, describeLine(now, old))),
      ),
    );
    const onlyPrices = differences.every(
      ({ before: old, now }) => old && now && old.quantity === now.quantity,
    );
    const isExternal = !onlyPrices || checkout.error?.code === "cart_changed";
    const after = totalOf(lines, shipping);
    const accept = () => {
      agreement.accept(lines, shipping);
      cart.acceptAll();
      if (checkout.error?.code === "cart_changed") checkout.reset();
      drawnSignature = "";
      draw();
      // Do not focus the order button, or a double press would place the order.
      body.querySelector("#review-title")?.focus({ preventScroll: true });
    };
    return h(
      "section",
      { class: "notice warn", "aria-labelledby": "changed-title", id: "changed" },
      icon("alert"),
      h(
        "div",
        { class: "stack grow" },
        h(
          "div",
          {},
          h(
            "h3",
            { class: "title", id: "changed-title" },
            isExternal ? CHANGED_ELSEWHERE : "Prices have changed",
          ),
          h(
            "p",
            { class: "muted" },
            "Nothing was ordered. The total ",
            before === after
              ? "is still "
              : ["was ", h("s", {}, formatMoney(before)), " and is now "],
            h("strong", {}, formatMoney(after)),
            ".",
          ),
        ),
        h(
          "table",
          { class: "table" },
          h(
            "thead",
            {},
            h(
              "tr",
              {},
              h("th", { scope: "col" }, "Product"),
              h("th", { scope: "col", class: "num" }, "Old"),
              h("th", { scope: "col", class: "num" }, "New"),
            ),
          ),
          h("tbody", {}, rows),
        ),
        h(
          "div",
          {},
          h(
            "button",
            {
              type: "button",
              class: "button",
              id: "accept",
              "data-focus": "accept",
              onclick: accept,
            },
            before === after ? "Accept updated cart" : `Accept new total of ${formatMoney(after)}`,
          ),
        ),
      ),
    );
  }

  function reviewLine(line) {
    // Avoid duplicates: a rejected checkout shows shortages above, and price changes are shown
    // below.
    const isShortage = checkout.state === "refused" && checkout.error.code === "out_of_stock";
    const notes = lineNotes(
      shop,
      isShortage ? { ...line, stock: null, previousPrice: null } : { ...line, previousPrice: null },
    );
    return h(
      "li",
      { class: "review-line", "data-item": line.item },
      h("span", { class: "num review-count" }, `${formatInteger(line.quantity)} ×`),
      h(
        "div",
        { class: "stack-s" },
        h("span", { class: "review-name wrap-anywhere" }, line.name ?? line.item),
        notes,
        line.failed && h("p", { class: "field-error" }, errorText(line.failed.error)),
      ),
      h(
        "span",
        { class: "num" },
        line.busy
          ? h("span", { class: "spinner" })
          : line.price === null
            ? "–"
            : formatMoney(line.price * line.quantity),
      ),
    );
  }

  // --- Outcome -----------------------------------------------------------------------------------

  function rejectionNotice() {
    const { error } = checkout;
    if (error.code === "out_of_stock") return shortageNotice(shop, error);
    if (error.code === "price_changed") return null; // The review shows this error.
    if (error.code === "cart_changed") return cartChangedNotice();
    if (error.code === "empty_cart") return errorNotice(error, { title: "The cart was empty" });
    if (contactFieldOf(error) !== null) return null; // The contact field shows this error.
    return errorNotice(error, { title: "The order was not placed" });
  }

  /** Create the notice for a `cart_changed` error, unless the review already shows differences. */
  function cartChangedNotice() {
    const { lines, shipping } = currentLines();
    if (lines.length > 0 && agreement.open && agreement.differences(lines, shipping).length > 0)
      return null;
    const text =
      lines.length > 0
        ? "Nothing was ordered. Review your updated cart, then place the order."
        : "Your cart is now empty, and nothing was ordered here. If you checked out there, you " +
          "will find it in your orders.";
    return h(
      "section",
      { class: "notice warn", "aria-labelledby": "refused-title", id: "refused" },
      icon("alert"),
      h(
        "div",
        {},
        h("h2", { class: "title", id: "refused-title" }, CHANGED_ELSEWHERE),
        h("p", { class: "muted" }, text),
      ),
    );
  }

  let announcedState = "idle";
  function announceState() {
    if (checkout.state === announcedState) return;
    announcedState = checkout.state;
    if (announcedState === "sending") announce("Placing order.");
    if (announcedState === "unknown")
      announce("Your order is not confirmed yet. We will keep checking.");
    if (announcedState === "waiting")
      announceError("The shop cannot take your order right now. We will keep trying.");
    if (announcedState === "refused" && contactFieldOf(checkout.error) !== null)
      contact.showServerError(checkout.error);
    else if (announcedState === "refused")
      announceError(
        "The order was not " +
          `placed. ${checkout.error.code === "cart_changed" ? `${CHANGED_ELSEWHERE}.` : errorText(checkout.error)}`,
      );
    if (announcedState === "placed")
      announce(
        checkout.order.status === "unpaid"
          ? "Your order is reserved and awaiting payment."
          : "Your order has been placed.",
      );
  }

  const drawSoon = oncePerFrame(() => {
    if (element.isConnected) draw();
  });
  // Do not wait for the next frame, because our own change may have finished by then.
  cart.subscribe(() => agreement.trackOwnChanges(cart.displayLines(), cart.shipping));
  cart.subscribe(() => {
    // The items from the guest's cart are not a change that the customer has to accept.
    if (agreementMerges !== shop.cartMerge.count) agreement.end();
    agreementMerges = shop.cartMerge.count;
  });
  session.subscribe(() => {
    if (session.user !== agreementUser && session.expired === null) {
      agreementUser = session.user;
      agreement.end();
    }
  });
  for (const store of [cart, checkout, session, shop.settings]) store.subscribe(drawSoon);
  checkout.subscribe(announceState);

  return {
    element,
    title: "Checkout",
    enter() {
      agreement.end();
      drawnSignature = "";
      draw();
    },
    leave() {
      if (checkout.state === "refused" || checkout.state === "forgotten") checkout.reset();
    },
  };
}
