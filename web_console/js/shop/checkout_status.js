// The notices for a checkout whose outcome is not known yet, or can no longer be determined.

import { h, icon } from "../lib/dom.js";
import { formatInteger, formatMoney, formatTime, plural } from "../lib/format.js";
import { totalOf } from "./agreement.js";
import { errorReference } from "./components.js";

/** Create the notice for a checkout that may have succeeded but has no response yet. */
export function unknownOutcomeNotice(checkout) {
  return h(
    "section",
    { class: "card", id: "unknown", "aria-labelledby": "unknown-title" },
    h(
      "div",
      { class: "empty" },
      h("span", { class: "big spinner" }),
      h("h2", { id: "unknown-title" }, "Confirming your order"),
      h(
        "p",
        {},
        "Your order was submitted, but the shop has not responded yet. We will keep checking. " +
          "It will not be placed twice.",
      ),
      h(
        "p",
        { class: "small faint" },
        checkout.attempts > 0
          ? `Checked ${plural(checkout.attempts, "time")} ` +
              `since ${formatTime(new Date(checkout.record.at))}.`
          : `Submitted at ${formatTime(new Date(checkout.record.at))}.`,
      ),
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
          "Check now",
        ),
      ),
      h("p", { class: "small muted" }, "You can close or reload this page and come back later."),
    ),
    submittedLines(checkout),
  );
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
      h("h2", { id: "waiting-title" }, "Your order is waiting"),
      h(
        "p",
        {},
        "The shop cannot take orders right now. We will keep trying, and your order will not be " +
          "placed twice.",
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
          "Try now",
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
          "Stop trying",
        ),
      ),
    ),
    submittedLines(checkout),
  );
}

function submittedLines({ record }) {
  const { lines, total, contact } = record;
  const sum = totalOf(lines);
  return h(
    "div",
    { class: "card-pad review-foot" },
    h("h3", { class: "small muted" }, "Order summary"),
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
    total > sum &&
      h(
        "div",
        { class: "row between muted" },
        "Shipping",
        h("span", { class: "num" }, formatMoney(total - sum)),
      ),
    h(
      "div",
      { class: "row between" },
      h("strong", {}, "Total"),
      h("strong", { class: "num" }, formatMoney(total)),
    ),
    contact?.name && h("p", { class: "small muted" }, "For ", h("bdi", {}, contact.name)),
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
      h("p", { class: "title" }, "You started an order here more than a day ago"),
      h(
        "p",
        { class: "muted" },
        "Before you order again, check your orders to see whether it was placed.",
      ),
      h("p", {}, h("a", { href: "/#/orders" }, "Your orders")),
    ),
  );
}
