// A checkout whose outcome is not known yet, or never will be.

import { h, icon } from "../lib/dom.js";
import { clock, integer, money, plural } from "../lib/format.js";
import { totalOf } from "./agreement.js";
import { reference } from "./parts.js";

/** It may have been placed: only an answer tells. */
export function unknown(checkout) {
  return h(
    "section",
    { class: "card", id: "unknown", "aria-labelledby": "unknown-title" },
    h(
      "div",
      { class: "empty" },
      h("span", { class: "big spinner" }),
      h("h2", { id: "unknown-title" }, "We do not know yet"),
      h(
        "p",
        {},
        "Your order is on its way, but no answer has come back. We keep asking. It is placed once or not at all, never twice.",
      ),
      h(
        "p",
        { class: "small faint" },
        checkout.attempts > 0
          ? `Asked ${plural(checkout.attempts, "time")} since ${clock(new Date(checkout.record.at))}.`
          : `Sent at ${clock(new Date(checkout.record.at))}.`,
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
            onclick: () => checkout.askNow(),
          },
          "Ask now",
        ),
      ),
      h(
        "p",
        { class: "small muted" },
        "You may close or reload this page: it goes on where it was.",
      ),
    ),
    sentLines(checkout),
  );
}

/** It was not placed, as the shop could not take it just then, and is sent again. */
export function waiting(checkout) {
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
        "The shop cannot take orders for a moment. We try again by ourselves, and nothing is ordered twice.",
      ),
      reference(checkout.error),
      h(
        "div",
        { class: "row" },
        h(
          "button",
          {
            type: "button",
            class: "button",
            "data-focus": "ask",
            onclick: () => checkout.askNow(),
          },
          "Try now",
        ),
        h(
          "button",
          {
            type: "button",
            class: "button quiet",
            "data-focus": "stop",
            "aria-disabled": checkout.asking ? "true" : null,
            onclick: () => checkout.giveUp(),
          },
          "Stop trying",
        ),
      ),
    ),
    sentLines(checkout),
  );
}

function sentLines({ record }) {
  const { lines, total, contact } = record;
  const sum = totalOf(lines);
  return h(
    "div",
    { class: "card-pad review-foot" },
    h("h3", { class: "small muted" }, "What was sent"),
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
            `${integer(line.quantity)} × ${line.name ?? line.item}`,
          ),
          h(
            "span",
            { class: "num" },
            line.price === null ? "–" : money(line.price * line.quantity),
          ),
        ),
      ),
    ),
    total > sum &&
      h(
        "div",
        { class: "row between muted" },
        "Shipping",
        h("span", { class: "num" }, money(total - sum)),
      ),
    h(
      "div",
      { class: "row between" },
      h("strong", {}, "Total"),
      h("strong", { class: "num" }, money(total)),
    ),
    contact?.name && h("p", { class: "small muted" }, "For ", h("bdi", {}, contact.name)),
  );
}

/** Nobody can tell any more what became of it. */
export function forgotten() {
  return h(
    "div",
    { class: "notice warn" },
    icon("info"),
    h(
      "div",
      { class: "stack-s" },
      h("p", { class: "title" }, "An order was begun here more than a day ago"),
      h(
        "p",
        { class: "muted" },
        "Whether it was placed is in your orders: look there before you order again.",
      ),
      h("p", {}, h("a", { href: "/#/orders" }, "Your orders")),
    ),
  );
}
