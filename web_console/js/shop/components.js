// Small components that several shop views share.

import { PLACEHOLDER_SHAPES, QUANTITY_MAX } from "../../generated/constants.js";
import { announceError } from "../lib/announce.js";
import { h, icon, setAttribute, setChildren, setText, svg } from "../lib/dom.js";
import { formatInteger, formatTime } from "../lib/format.js";
import { gettext, interpolate, interpolateNodes } from "../lib/i18n.js";
import { parseInteger } from "../lib/input.js";
import { errorText } from "./error_texts.js";

let stepperCount = 0;

/**
 * Create a quantity input with minus and plus buttons. The caller must also insert its `error`
 * element.
 *
 * @param {object} options
 * @param {string} options.label the product's name, for screen readers
 * @param {number} [options.min]
 * @param {number} [options.max]
 * @param {number} [options.value]
 * @param {(value: number) => void} [options.onset] called with each value that the user commits
 */
export function stepper({ label, min = 1, max = QUANTITY_MAX, value = min, onset = () => {} }) {
  let typing = false;
  let shown = value;
  stepperCount += 1;
  const error = h("p", {
    class: "field-error",
    id: `quantity-${stepperCount}-error`,
    hidden: true,
  });
  // With type="number", browsers read 1,5 as 15 and 1.000 as 1.
  const input = h("input", {
    role: "spinbutton",
    inputmode: "numeric",
    "aria-valuemin": min,
    "aria-valuemax": max,
    "aria-describedby": error.id,
    value,
    "aria-label": interpolate(gettext("Quantity of %(name)s"), { name: label }),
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
      if (event.key === "Escape") commit(shown);
      const delta = { ArrowUp: 1, ArrowDown: -1 }[event.key];
      if (delta === undefined) return;
      event.preventDefault();
      step(delta);
    },
  });
  const button = (iconName, message, delta) =>
    h(
      "button",
      {
        type: "button",
        "aria-label": interpolate(message, { name: label }),
        onclick: () => step(delta),
      },
      icon(iconName),
    );
  const less = button("minus", gettext("Decrease quantity of %(name)s"), -1);
  const more = button("plus", gettext("Increase quantity of %(name)s"), 1);
  const element = h("div", { class: "stepper" }, less, input, more);

  function step(delta) {
    commit(Math.min(max, Math.max(min, (parseInteger(input.value) ?? shown) + delta)));
  }

  /** Commit and return the typed value. If it is invalid, show an error and return null. */
  function read() {
    const typed = input.value.trim() === "" ? shown : parseInteger(input.value);
    if (typed !== null && typed >= min && typed <= max) {
      commit(typed);
      return typed;
    }
    setError(
      interpolate(gettext("Enter a whole number from %(min)s to %(max)s."), {
        min,
        max: formatInteger(max),
      }),
    );
    announceError(error.textContent);
    return null;
  }

  function setError(text) {
    setText(error, text);
    error.hidden = text === "";
    setAttribute(input, "aria-invalid", text === "" ? null : "true");
  }

  function commit(next) {
    typing = false;
    setError("");
    const changed = next !== shown;
    show(next);
    if (changed) onset(next);
  }

  function show(next) {
    shown = next;
    if (input.value !== String(next)) input.value = String(next);
    setAttribute(input, "aria-valuenow", next);
    // The `disabled` attribute would take the focus away.
    setAttribute(less, "aria-disabled", next <= min ? "true" : null);
  }

  show(value);
  return {
    element,
    input,
    error,
    read,
    /** Show a new value, unless the user is typing. */
    update(next) {
      if (!typing && next !== shown) show(next);
    },
  };
}

/** Create an error notice with the request's reference and an optional retry button. */
export function errorNotice(error, { title, retry, label = gettext("Try again") }) {
  return h(
    "div",
    { class: "notice bad", role: "group", "aria-label": title },
    icon("alert"),
    h(
      "div",
      { class: "stack-s grow" },
      h("p", { class: "title" }, title),
      h("p", { class: "muted wrap-anywhere" }, errorText(error)),
      errorReference(error),
      retry &&
        h("div", {}, h("button", { type: "button", class: "button small", onclick: retry }, label)),
    ),
  );
}

/** Show the request id under which the server logged an error. Returns null if there is none. */
export function errorReference(error) {
  return error?.requestId
    ? h(
        "p",
        { class: "small faint wrap-anywhere" },
        interpolateNodes(gettext("If you contact us, quote this reference: %(reference)s"), {
          reference: h("span", { class: "mono" }, error.requestId),
        }),
      )
    : null;
}

/** Create an empty state with an icon, a title, a sentence and action buttons. */
export function emptyState(iconName, title, text, ...actions) {
  return h(
    "div",
    { class: "empty" },
    icon(iconName),
    h("h2", {}, title),
    h("p", {}, text),
    actions.length > 0 && h("div", { class: "row" }, actions),
  );
}

/** Create the placeholder for data that is temporarily unavailable and is being retried. */
export function unavailableState() {
  return emptyState(
    "clock",
    gettext("Temporarily unavailable"),
    gettext("Nothing has been lost. This page will update automatically."),
  );
}

/** Create the warning that the data below it may be out of date. */
export function staleNotice(date) {
  return h(
    "div",
    { class: "notice warn" },
    icon("clock"),
    h(
      "p",
      {},
      interpolate(
        gettext(
          "Temporarily unavailable. This information was loaded at %(time)s and may be out of date.",
        ),
        { time: formatTime(date) },
      ),
    ),
  );
}

/** Create the notice that the operator account cannot buy. */
export function operatorCard() {
  return emptyState(
    "user",
    gettext("The operator has no cart"),
    gettext("This account manages the shop. To shop as a customer, use a private window."),
    linkButton("/operator", gettext("Open the operator's page")),
  );
}

/** Create a link that looks like a button. */
export function linkButton(href, text, className = "") {
  return h("a", { class: `button ${className}`, href }, text);
}

/**
 * Return the shop's name and address lines, without repeating the name if the address starts with
 * it.
 */
export function sellerAddress({ name, address }) {
  const lines = (address ?? "").split("\n");
  const first = lines[0].startsWith(name) ? lines.shift() : name;
  return [h("strong", {}, first), lines.filter(Boolean).map((line) => `\n${line}`)];
}

/**
 * Return a function `(state, create)` that replaces the children of `element` with the result of
 * `create()`, but only if the JSON of `state` has changed. The control with the same `data-focus`
 * as before keeps the focus.
 */
export function redrawer(element) {
  let drawn;
  return (state, create) => {
    const signature = JSON.stringify(state);
    if (signature === drawn) return;
    drawn = signature;
    const focused = document.activeElement?.dataset?.focus;
    setChildren(element, create());
    if (focused)
      element
        .querySelector(`[data-focus="${CSS.escape(focused)}"]`)
        ?.focus({ preventScroll: true });
  };
}

/** Create grey placeholder lines for loading content. `widths` are percentages. */
export function skeletonLines(...widths) {
  return widths.map((width) => h("span", { class: `bone w${width}` }));
}

/** Create a view's heading, which receives the focus after navigation. */
export function heading(text) {
  return h("h1", { tabindex: "-1" }, text);
}

/** Generate a placeholder image for an item. The same id always gives the same pattern. */
export function placeholderImage(id) {
  let bits = 2166136261; // The FNV-1a hash.
  for (const character of id) bits = Math.imul(bits ^ character.codePointAt(0), 16777619);
  bits ^= bits >>> 15; // Mix the bits, so that similar ids look different.
  bits = Math.imul(bits, 2246822507);
  bits = (bits ^ (bits >>> 13)) >>> 0;
  const cells = [0, 1, 2, 3].map((cell) => {
    const part = (bits >>> (cell * 7)) & 127;
    return svg("path", {
      d: PLACEHOLDER_SHAPES[part & 7],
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
