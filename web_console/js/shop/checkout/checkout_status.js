// The notices for a checkout that was refused, or whose outcome is not known.

import { h, icon } from "../../lib/dom.js";
import { formatInteger, formatMoney, formatTime } from "../../lib/format.js";
import { gettext, interpolate, interpolateNodes, ngettext } from "../../lib/i18n.js";
import { totalsList } from "../cart/totals.js";
import { errorNotice, errorReference } from "../components.js";
import { declineText, errorText, fieldOf } from "../error_texts.js";
import { CHANGED_ELSEWHERE } from "./changes_notice.js";
import { shortageNotice } from "./shortage.js";

/** Create the notice for a checkout that may have succeeded but has no response yet. */
export function unknownOutcomeNotice(checkout) {
  return h(
    "section",
    { class: "card", id: "unknown", "aria-labelledby": "unknown-title" },
    h(
      "div",
      { class: "empty" },
      h("span", { class: "big spinner" }),
      h("h2", { id: "unknown-title" }, gettext("Confirming your order")),
      h(
        "p",
        {},
        gettext(
          "Your order was submitted, but the shop has not responded yet. We will keep checking. It will not be placed twice.",
        ),
      ),
      h("p", { class: "small faint" }, attemptsText(checkout)),
      h(
        "div",
        { class: "row" },
        h(
          "button",
          {
            type: "button",
            class: "button",
            "data-focus": "ask",
            onclick: () => checkout.retryNow(),
          },
          gettext("Check now"),
        ),
      ),
      h(
        "p",
        { class: "small muted" },
        gettext("You can close or reload this page and come back later."),
      ),
    ),
    submittedLines(checkout),
  );
}

function attemptsText({ attempts, record }) {
  const message =
    attempts > 0
      ? ngettext(
          "Checked %(count)s time since %(time)s.",
          "Checked %(count)s times since %(time)s.",
          attempts,
        )
      : gettext("Submitted at %(time)s.");
  return interpolate(message, { count: attempts, time: formatTime(new Date(record.at)) });
}

/** Create the notice for a checkout that is being retried because the shop is unavailable. */
export function retryingNotice(checkout) {
  return h(
    "section",
    { class: "card", id: "waiting", "aria-labelledby": "waiting-title" },
    h(
      "div",
      { class: "empty" },
      h("span", { class: "big spinner" }),
      h("h2", { id: "waiting-title" }, gettext("Your order is waiting")),
      h(
        "p",
        {},
        gettext(
          "The shop cannot take orders right now. We will keep trying, and your order will not be placed twice.",
        ),
      ),
      errorReference(checkout.error),
      h(
        "div",
        { class: "row" },
        h(
          "button",
          {
            type: "button",
            class: "button",
            "data-focus": "ask",
            onclick: () => checkout.retryNow(),
          },
          gettext("Try now"),
        ),
        h(
          "button",
          {
            type: "button",
            class: "button quiet",
            "data-focus": "stop",
            "aria-disabled": checkout.inFlight ? "true" : null,
            onclick: () => checkout.stopRetrying(),
          },
          gettext("Stop trying"),
        ),
      ),
    ),
    submittedLines(checkout),
  );
}

function submittedLines({ record }) {
  const { lines, contact, choices } = record;
  const name = choices?.address?.name ?? contact?.name;
  return h(
    "div",
    { class: "card-pad review-foot" },
    h("h3", { class: "small muted" }, gettext("Order summary")),
    h(
      "ul",
      { class: "sent-lines", role: "list" },
      lines.map((line) =>
        h(
          "li",
          { class: "row between" },
          h(
            "span",
            { class: "wrap-anywhere grow" },
            `${formatInteger(line.quantity)} × ${line.name ?? line.item}`,
          ),
          h(
            "span",
            { class: "num" },
            line.price === null ? "–" : formatMoney(line.price * line.quantity),
          ),
        ),
      ),
    ),
    totalsList(record),
    name &&
      h(
        "p",
        { class: "small muted" },
        interpolateNodes(gettext("For %(name)s"), { name: h("bdi", {}, name) }),
      ),
  );
}

/** Create the notice for a checkout whose idempotency key is too old to reveal the outcome. */
export function expiredCheckoutNotice() {
  return h(
    "div",
    { class: "notice warn" },
    icon("info"),
    h(
      "div",
      { class: "stack-s" },
      h("p", { class: "title" }, gettext("You started an order here more than a day ago")),
      h(
        "p",
        { class: "muted" },
        gettext("Before you order again, check your orders to see whether it was placed."),
      ),
      h("p", {}, h("a", { href: "/#/orders" }, gettext("Your orders"))),
    ),
  );
}

/** Return the reason why a checkout was refused. */
export function refusalText(error) {
  if (error.code === "cart_changed") return `${CHANGED_ELSEWHERE}.`;
  if (error.code === "price_changed")
    return gettext("A price changed while you were ordering. Check the total, then try again.");
  if (error.details.reason === "delivery_changed")
    return gettext(
      "The delivery or payment details changed while you were ordering. Check them, then try again.",
    );
  if (fieldOf(error) === null) return errorText(error);
  return declineText(error) ?? gettext("Check your details, then place the order again.");
}

/** Create the notice for a refused checkout. */
export function refusalNotice(shop) {
  const { checkout, cart } = shop;
  const { error } = checkout;
  if (error.code === "out_of_stock") return shortageNotice(shop, error);
  if (error.code === "empty_cart")
    return errorNotice(error, { title: gettext("The cart was empty") });
  let [title, text] = [gettext("The order was not placed"), refusalText(error)];
  if (error.code === "cart_changed") {
    title = CHANGED_ELSEWHERE;
    text =
      cart.displayLines().length > 0
        ? gettext("Nothing was ordered. Review your updated cart, then place the order.")
        : gettext(
            "Your cart is now empty, and nothing was ordered here. If you checked out there, you will find it in your orders.",
          );
  }
  return h(
    "section",
    { class: "notice warn", "aria-labelledby": "refused-title", id: "refused" },
    icon("alert"),
    h(
      "div",
      {},
      h("h2", { class: "title", id: "refused-title" }, title),
      h("p", { class: "muted wrap-anywhere" }, text),
    ),
  );
}
