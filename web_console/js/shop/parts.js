// Pieces that several views show.

import { announceError } from "../lib/announce.js";
import { h, icon, setAttribute, setText, svg } from "../lib/dom.js";
import { clock, integer, money } from "../lib/format.js";
import { wholeOf } from "../lib/typing.js";

const LOW_STOCK_MAX = 5;
const QUANTITY_MAX = 1_000_000;

/** A stock badge; `update(stock)` with null where nothing is known. */
export function stockBadge() {
  const element = h("span", { class: "badge dot", "data-stock": "" });
  let before;
  return {
    element,
    update(stock) {
      if (stock === before) return;
      const [look, text] = stockWords(stock);
      setAttribute(element, "class", `badge dot ${look}`);
      setAttribute(element, "data-stock", stock);
      setText(element, text);
      if (before !== undefined) flash(element);
      before = stock;
    },
  };
}

/** The look of a stock badge, and its words. */
export function stockWords(stock) {
  if (stock === null) return ["", "Stock unknown"];
  if (stock === 0) return ["bad", "Sold out"];
  if (stock <= LOW_STOCK_MAX) return ["warn", `Only ${stock} left`];
  return ["ok", `${integer(stock)} in stock`];
}

/** What a thing (catalogue.js) costs, or its cheapest size or colour. */
export function priceWords({ price, varies }) {
  return varies ? `from ${money(price)}` : money(price);
}

/** Let a value that has changed light up for a moment. */
export function flash(element) {
  element.classList.remove("changed");
  void element.offsetWidth; // Restarts the animation.
  element.classList.add("changed");
}

let steppers = 0;

/**
 * A number between two buttons. Its `error` says where what is typed is none, and needs a
 * place of its own.
 *
 * @param label what is counted, for screen readers
 * @param min the smallest value
 * @param onset called with each new value that the person has settled on
 */
export function stepper({ label, min = 1, value = min, onset = () => {} }) {
  let typing = false;
  let shown = value;
  const error = h("p", {
    class: "field-error",
    id: `quantity-${(steppers += 1)}-error`,
    hidden: true,
  });
  // Not of the type "number", in which browsers make 15 of 1,5 and 1 of 1.000.
  const input = h("input", {
    role: "spinbutton",
    inputmode: "numeric",
    "aria-valuemin": min,
    "aria-valuemax": QUANTITY_MAX,
    "aria-describedby": error.id,
    value,
    "aria-label": `Quantity of ${label}`,
    autocomplete: "off",
    oninput: () => {
      typing = true;
    },
    onchange: read,
    onblur: () => {
      if (typing && error.hidden) read();
    },
    onkeydown: (event) => {
      if (event.isComposing) return;
      if (event.key === "Escape") settle(shown);
      const by = { ArrowUp: 1, ArrowDown: -1 }[event.key];
      if (by === undefined) return;
      event.preventDefault();
      step(by);
    },
  });
  const button = (picture, words, by) =>
    h(
      "button",
      {
        type: "button",
        "aria-label": `${words} quantity of ${label}`,
        onclick: () => step(by),
      },
      icon(picture),
    );
  const less = button("minus", "Decrease", -1);
  const more = button("plus", "Increase", 1);
  const element = h("div", { class: "stepper" }, less, input, more);

  function step(by) {
    settle(Math.min(QUANTITY_MAX, Math.max(min, (wholeOf(input.value) ?? shown) + by)));
  }

  /** Settle on what is typed; null where that is no quantity, which is said. */
  function read() {
    const typed = input.value.trim() === "" ? shown : wholeOf(input.value);
    if (typed !== null && typed >= min && typed <= QUANTITY_MAX) {
      settle(typed);
      return typed;
    }
    say(`Enter a whole number from ${min} to ${integer(QUANTITY_MAX)}.`);
    announceError(error.textContent);
    return null;
  }

  function say(text) {
    setText(error, text);
    error.hidden = text === "";
    setAttribute(input, "aria-invalid", text === "" ? null : "true");
  }

  function settle(next) {
    typing = false;
    say("");
    const changed = next !== shown;
    show(next);
    if (changed) onset(next);
  }

  function show(next) {
    shown = next;
    if (input.value !== String(next)) input.value = String(next);
    setAttribute(input, "aria-valuenow", next);
    // Not `disabled`, which would drop the focus.
    setAttribute(less, "aria-disabled", next <= min ? "true" : null);
  }

  show(value);
  return {
    element,
    input,
    error,
    read,
    /** Show another value, unless somebody is just typing one. */
    update(next) {
      if (!typing && next !== shown) show(next);
    },
  };
}

/** What went wrong, for customers: how the shop works inside is none of their business. */
export function wordsOf(error) {
  if (error.code === "internal") return "Something went wrong in the shop. Try again in a moment.";
  if (error.code === "timeout") return "No answer came in time. Try again: nothing is done twice.";
  if (error.passing && error.code !== "network")
    return "The shop cannot do this just now. Try again in a moment.";
  // These are for programs: this page is older than the shop, or newer.
  if (error.code === "bad_request" && error.status > 0)
    return "The shop does not understand this page. Load it again, or try later.";
  return error.message[0].toUpperCase() + error.message.slice(1);
}

/** What went wrong, with the id that the log has, and what to do about it. */
export function problem(error, { title, retry, label = "Try again" }) {
  return h(
    "div",
    { class: "notice bad", role: "group", "aria-label": title },
    icon("alert"),
    h(
      "div",
      { class: "stack-s grow" },
      h("p", { class: "title" }, title),
      h("p", { class: "muted wrap-anywhere" }, wordsOf(error)),
      reference(error),
      retry &&
        h("div", {}, h("button", { type: "button", class: "button small", onclick: retry }, label)),
    ),
  );
}

/** The id under which the shop's log has an error, labelled; nothing where it has none. */
export function reference(error) {
  return error?.requestId
    ? h(
        "p",
        { class: "small faint wrap-anywhere" },
        "Reference, should you write to the shop: ",
        h("span", { class: "mono" }, error.requestId),
      )
    : null;
}

/** A picture, a headline, a sentence, and the next step. */
export function empty(picture, title, text, ...actions) {
  return h(
    "div",
    { class: "empty" },
    icon(picture),
    h("h2", {}, title),
    h("p", {}, text),
    actions.length > 0 && h("div", { class: "row" }, actions),
  );
}

export const AWAY = "This cannot be reached right now";

/** Instead of what cannot be had, for now: it is asked for again by itself. */
export function unreachable() {
  return empty("clock", AWAY, "Nothing is lost. We keep trying, and show it as soon as we can.");
}

/** Above what may not be the latest. */
export function asOf(date) {
  return h(
    "div",
    { class: "notice warn" },
    icon("clock"),
    h(
      "p",
      {},
      `${AWAY}. This is as last known, read at ${clock(date)}; it may have changed since.`,
    ),
  );
}

/** Whoever runs the shop does not buy in it. */
export function operatorCard() {
  return empty(
    "user",
    "No cart for the operator",
    "This account runs the shop. To buy, log in as a shopper.",
    linkButton("/operator", "Open the operator's page"),
  );
}

/** A link that looks like a button. */
export function linkButton(href, text, look = "") {
  return h("a", { class: `button ${look}`, href }, text);
}

/** The shop's name above its address, which may begin with that. */
export function sellerOf({ name, address }) {
  const lines = (address ?? "").split("\n");
  const first = lines[0].startsWith(name) ? lines.shift() : name;
  return [h("strong", {}, first), lines.filter(Boolean).map((line) => `\n${line}`)];
}

/** What it costs to send what is above; nothing where the shop says nothing of it. */
export function shippingRow(shipping) {
  if (shipping === null) return null;
  return h(
    "div",
    { class: "row between muted shipping" },
    "Shipping",
    h("span", { class: "num" }, shipping === 0 ? "Free" : money(shipping)),
  );
}

/** Grey lines in the shape of what is to come; `widths` in percent. */
export function bones(...widths) {
  return widths.map((width) => h("span", { class: `bone w${width}` }));
}

/** The heading of a view, which gets the focus when the view is gone to. */
export function heading(text) {
  return h("h1", { tabindex: "-1" }, text);
}

// Two by two cells, each one of these, drawn in a square of 20.
const SHAPES = [
  "M0 0h20a20 20 0 0 1-20 20z",
  "M20 0v20a20 20 0 0 1-20-20z",
  "M20 20h-20a20 20 0 0 1 20-20z",
  "M0 20v-20a20 20 0 0 1 20 20z",
  "M10 0a10 10 0 0 1 0 20a10 10 0 0 1 0-20z",
  "M0 20l20-20v20z",
  "M0 0h10v20h-10z",
  "M0 0h20v20h-20z",
];

/** A picture for an item that has none: always the same for the same id. */
export function tile(id) {
  let bits = 2166136261; // FNV-1a
  for (const character of id) bits = Math.imul(bits ^ character.codePointAt(0), 16777619);
  bits ^= bits >>> 15; // Neighbouring ids should not look alike.
  bits = Math.imul(bits, 2246822507);
  bits = (bits ^ (bits >>> 13)) >>> 0;
  const cells = [0, 1, 2, 3].map((cell) => {
    const part = (bits >>> (cell * 7)) & 127;
    return svg("path", {
      d: SHAPES[part & 7],
      class: `tone-${(part >>> 3) % 4}`,
      transform: `translate(${(cell % 2) * 22} ${cell > 1 ? 22 : 0})`,
    });
  });
  return svg(
    "svg",
    { class: "tile", viewBox: "-8 -8 58 58", "aria-hidden": "true", focusable: "false" },
    cells,
  );
}
