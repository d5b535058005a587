// From the cart to the order: review, confirm once, and what became of it.

import { announce, announceError } from "../lib/announce.js";
import { fill, h, icon, oncePerFrame } from "../lib/dom.js";
import { integer, money, plural } from "../lib/format.js";
import { acceptBox } from "./accept.js";
import { Agreement, totalOf } from "./agreement.js";
import { contactForm, fieldOf } from "./contact.js";
import {
  asOf,
  bones,
  empty,
  heading,
  linkButton,
  operatorCard,
  problem,
  shippingRow,
  unreachable,
  wordsOf,
} from "./parts.js";
import { addressOf, go } from "./router.js";
import { shortage } from "./shortage.js";
import { taxesOf } from "./tax.js";
import { forgotten, unknown, waiting } from "./undecided.js";
import { lineNotes, readiness } from "./view_cart.js";

const ELSEWHERE = "The cart was changed in another window or on another device";

export function checkoutView(shop) {
  const { cart, checkout, session } = shop;
  const contact = contactForm(shop);
  const accepting = acceptBox(shop);
  const welcome = h(
    "p",
    { class: "checkout-welcome", hidden: true },
    "Have an account? ",
    h("a", { href: "/#/login?next=checkout" }, "Log in"),
    ", and what is in your cart comes along.",
  );
  const body = h("div", { class: "stack-l" });
  const element = h(
    "div",
    { class: "narrow-view checkout" },
    h("div", { class: "page-head" }, heading("Check out"), welcome),
    contact.element,
    body,
  );
  const agreement = new Agreement();
  let agreementOf = session.user;
  let drawn = "";
  let drawnState = "";
  let seen; // The version of the cart that is on the screen, where a checkout takes it.

  /**
   * The cart's lines, and what it costs to send them; a refusal's prices may be newer than
   * the cart's: then with those.
   */
  function current() {
    const { error, cartThen } = checkout;
    const lines = cart.shown();
    if (checkout.state !== "refused" || error.code !== "price_changed")
      return { lines, shipping: cart.shipping };
    const { lines: newest = [], total } = error.details;
    const newer = new Map(newest.map((line) => [line.item, line.price]));
    const sent = total - totalOf(newest);
    const isOld = (line) => newer.has(line.item) && cartThen.get(line.item) === line.price;
    return {
      lines: lines.map((line) => (isOld(line) ? { ...line, price: newer.get(line.item) } : line)),
      shipping: lines.every(isOld) && (sent > 0 || cart.shipping !== null) ? sent : cart.shipping,
    };
  }

  function draw() {
    // What is being ordered stays in sight, whatever becomes of the cart meanwhile.
    if (drawn !== "" && checkout.state === "sending" && drawnState === "sending") return;
    drawnState = checkout.state;
    seen = cart.takes.includes("version") ? cart.version : undefined;
    // Redrawn only where something that is shown differs: the focus stays.
    const picture = JSON.stringify([
      session.away,
      // Not known yet and nobody are two things, which JSON writes alike.
      session.user === undefined,
      session.user,
      session.expired,
      checkout.state,
      checkout.attempts,
      checkout.state === "waiting" && checkout.asking,
      checkout.error?.code,
      checkout.order?.id,
      cart.loaded,
      cart.asOf !== null,
      cart.pending,
      cart.settled,
      cart.sum,
      shop.terms.ask,
      shop.terms.tax,
      shop.terms.accept,
      shop.terms.guests,
      shop.terms.paid,
      cart.error?.code,
      cart.shown().map(({ failed, ...line }) => [line, failed?.error.message]),
    ]);
    if (picture === drawn) return;
    drawn = picture;
    const focused = document.activeElement?.dataset?.focus;
    fill(body, content());
    if (focused)
      body.querySelector(`[data-focus="${CSS.escape(focused)}"]`)?.focus({ preventScroll: true });
  }

  function content() {
    contact.show(false);
    welcome.hidden = true;
    if (checkout.state === "placed") {
      const { id } = checkout.order;
      contact.done();
      accepting.done();
      checkout.done();
      go(addressOf(["orders", id], { placed: "1" }), { replace: true });
      return [];
    }
    if (session.user === undefined && session.away)
      return h("div", { class: "card" }, unreachable());
    if (session.user === undefined)
      return h("div", { class: "card card-pad stack skeleton" }, bones(60, 90, 40));
    if (session.user === null && session.expired === null) {
      if (shop.terms.guests) return nothing();
      return h(
        "div",
        { class: "card" },
        empty(
          "user",
          "Log in to check out",
          "Your order is kept in your account.",
          linkButton("/#/login?next=checkout", "Log in", "primary"),
          linkButton("/#/register?next=checkout", "Create an account"),
        ),
      );
    }
    if (session.operates) return h("div", { class: "card" }, operatorCard());
    if (checkout.state === "unknown") return [unknown(checkout)];
    if (checkout.state === "waiting") return [waiting(checkout)];
    const above = [];
    if (checkout.state === "forgotten") above.push(forgotten());
    if (checkout.state === "refused") above.push(refused());
    if (cart.loaded && cart.shown().length === 0) agreement.end();
    if (!cart.loaded) {
      above.push(noCart());
    } else if (cart.shown().length === 0) {
      above.push(nothing());
    } else {
      if (cart.asOf !== null) above.push(asOf(cart.asOf));
      above.push(review());
    }
    return above;
  }

  function nothing() {
    return h(
      "div",
      { class: "card" },
      empty(
        "bag",
        "There is nothing to check out",
        "Put something into the cart first.",
        linkButton("/", "Go to the shop", "primary"),
        linkButton("/#/orders", "Your orders"),
      ),
    );
  }

  function noCart() {
    if (cart.error?.passing) return h("div", { class: "card" }, unreachable());
    if (cart.error)
      return problem(cart.error, {
        title: "The cart could not be loaded",
        retry: () => cart.load(),
      });
    return h(
      "div",
      { class: "card card-pad stack skeleton", role: "status", "aria-label": "Loading the cart" },
      bones(60, 90, 40),
    );
  }

  // --- Review -------------------------------------------------------------------------

  function review() {
    const [ready, words] = readiness(cart);
    const busy = checkout.state === "sending";
    const { lines, shipping } = current();
    if (!agreement.open) agreement.begin(cart.shown(), cart.shipping);
    contact.show(true);
    welcome.hidden = !session.guest;
    const differences = busy ? [] : agreement.differences(lines, shipping);
    const { lines: agreed, total } = agreement;
    const changed = differences.length > 0;
    const confirm = h(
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
          if (confirm.ariaDisabled === "true") return;
          if (!session.user) {
            session.ended();
            return;
          }
          if (!contact.check() || !accepting.check()) return;
          checkout.confirm(
            agreed,
            total,
            seen,
            cart.takes.includes("contact") ? contact.value : undefined,
          );
        },
      },
      busy
        ? "Placing the order…"
        : cart.settled && !ready
          ? "Place the order"
          : `Place the order for ${money(total)}`,
    );
    return h(
      "section",
      { class: "card", "aria-labelledby": "review-title" },
      h(
        "div",
        { class: "card-head" },
        h("h2", { id: "review-title", tabindex: "-1" }, "Review your order"),
        h("a", { href: "/#/cart", class: "small" }, "Change the cart"),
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
            h("span", { class: "cart-total-label" }, `Total, ${plural(cart.count, "piece")}`),
            h("strong", { class: "cart-total num" }, money(totalOf(lines, shipping))),
          ),
          taxesOf(lines, shipping, shop.inventory.items, shop.terms.tax).map(({ rate, amount }) =>
            h(
              "div",
              { class: "row between small muted tax" },
              `Includes ${rate} % tax`,
              h("span", { class: "num" }, money(amount)),
            ),
          ),
        ),
        accepting.element,
        (words || shop.terms.paid) &&
          h(
            "p",
            { class: "small muted" },
            words || "You are charged exactly this total, or the order is not placed.",
          ),
        confirm,
        // Below the button, which so stays where the finger is.
        changed && changes(differences, { lines, shipping }, total),
      ),
    );
  }

  /** What is not as it was when it was agreed to: old, new, and a button to accept it. */
  function changes(differences, { lines, shipping }, before) {
    const words = (line, other) => {
      if (line === null) return "–";
      return line.quantity !== (other?.quantity ?? 1)
        ? `${integer(line.quantity)} × ${money(line.price)}`
        : money(line.price);
    };
    const rows = differences.map(({ item, name, before: old, now }) =>
      h(
        "tr",
        { "data-item": item },
        h("th", { scope: "row", class: "wrap-anywhere" }, name ?? item),
        h("td", { class: "num" }, h("s", {}, words(old, now))),
        h("td", { class: "num" }, h("strong", {}, words(now, old))),
      ),
    );
    const prices = differences.every(
      ({ before: old, now }) => old && now && old.quantity === now.quantity,
    );
    const elsewhere = !prices || checkout.error?.code === "cart_changed";
    const after = totalOf(lines, shipping);
    const accept = () => {
      agreement.accept(lines, shipping);
      cart.acceptAll();
      if (checkout.error?.code === "cart_changed") checkout.done();
      drawn = "";
      draw();
      // Not to the order's button: who presses twice has not ordered.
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
            elsewhere ? ELSEWHERE : "Prices have changed",
          ),
          h(
            "p",
            { class: "muted" },
            "Nothing was ordered. The total ",
            before === after ? "is still " : ["was ", h("s", {}, money(before)), " and is now "],
            h("strong", {}, money(after)),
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
              h("th", { scope: "col" }, "Item"),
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
            before === after
              ? "Accept the cart as it is now"
              : `Accept the new total of ${money(after)}`,
          ),
        ),
      ),
    );
  }

  function reviewLine(line) {
    // What is short is said once: above, where there has been a refusal; a new price below.
    const short = checkout.state === "refused" && checkout.error.code === "out_of_stock";
    const notes = lineNotes(
      shop,
      short ? { ...line, stock: null, was: null } : { ...line, was: null },
    );
    return h(
      "li",
      { class: "review-line", "data-item": line.item },
      h("span", { class: "num review-count" }, `${integer(line.quantity)} ×`),
      h(
        "div",
        { class: "stack-s" },
        h("span", { class: "review-name wrap-anywhere" }, line.name ?? line.item),
        notes,
        line.failed && h("p", { class: "field-error" }, wordsOf(line.failed.error)),
      ),
      h(
        "span",
        { class: "num" },
        line.busy
          ? h("span", { class: "spinner" })
          : line.price === null
            ? "–"
            : money(line.price * line.quantity),
      ),
    );
  }

  // --- What became of it --------------------------------------------------------------

  function refused() {
    const { error } = checkout;
    if (error.code === "out_of_stock") return shortage(shop, error);
    if (error.code === "price_changed") return null; // Said with the review.
    if (error.code === "cart_changed") return changedElsewhere();
    if (error.code === "empty_cart") return problem(error, { title: "The cart was empty" });
    if (fieldOf(error) !== null) return null; // Said at the field.
    return problem(error, { title: "The order was not placed" });
  }

  /** The cart has changed, where the review has no difference to show. */
  function changedElsewhere() {
    const { lines, shipping } = current();
    if (lines.length > 0 && agreement.open && agreement.differences(lines, shipping).length > 0)
      return null;
    const words =
      lines.length > 0
        ? "Nothing was ordered. This is the cart as it is now: look through it, then place the order."
        : "It is empty now, and nothing was ordered here. If you have ordered there, it is in your orders.";
    return h(
      "section",
      { class: "notice warn", "aria-labelledby": "refused-title", id: "refused" },
      icon("alert"),
      h(
        "div",
        {},
        h("h2", { class: "title", id: "refused-title" }, ELSEWHERE),
        h("p", { class: "muted" }, words),
      ),
    );
  }

  let said = "idle";
  function tell() {
    if (checkout.state === said) return;
    said = checkout.state;
    if (said === "sending") announce("Placing the order.");
    if (said === "unknown")
      announce("We do not know yet whether the order was placed. We keep asking.");
    if (said === "waiting")
      announceError("The shop cannot take your order for a moment. We try again.");
    if (said === "refused" && fieldOf(checkout.error) !== null) contact.complain(checkout.error);
    else if (said === "refused")
      announceError(
        `The order was not placed. ${checkout.error.code === "cart_changed" ? `${ELSEWHERE}.` : wordsOf(checkout.error)}`,
      );
    if (said === "placed")
      announce(
        checkout.order.status === "unpaid"
          ? "Everything is kept for you until you pay."
          : "The order is placed.",
      );
  }

  const drawSoon = oncePerFrame(() => {
    if (element.isConnected) draw();
  });
  // At once, not with the next frame: a change of ours may be done by then.
  cart.subscribe(() => agreement.follow(cart.shown(), cart.shipping));
  session.subscribe(() => {
    if (session.user !== agreementOf && session.expired === null) {
      agreementOf = session.user;
      agreement.end();
    }
  });
  for (const store of [cart, checkout, session, shop.terms]) store.subscribe(drawSoon);
  checkout.subscribe(tell);

  return {
    element,
    title: "Check out",
    enter() {
      agreement.end();
      drawn = "";
      draw();
    },
    leave() {
      if (checkout.state === "refused" || checkout.state === "forgotten") checkout.done();
    },
  };
}
