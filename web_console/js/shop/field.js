// A labelled input with an optional hint and an error message.

import { h, icon, setAttribute, setChildren } from "../lib/dom.js";

/**
 * Create a field. Its `setError(text)` shows an error below the input, and "" clears it.
 *
 * @param attributes the input's attributes; `tag` can make it a `textarea` or a `select`
 * @param hint help text, or null
 */
export function field(id, labelText, { tag = "input", ...attributes }, hint = null) {
  const input = h(tag, {
    class: tag === "select" ? "select" : "input",
    id,
    "aria-describedby": hint === null ? `${id}-error` : `${id}-hint ${id}-error`,
    ...attributes,
  });
  const label = h("label", { for: id }, labelText);
  const box = h("div", { class: "input-box" }, input);
  const error = errorMessage(`${id}-error`, input);
  return {
    input,
    label,
    box,
    element: h(
      "div",
      { class: "field" },
      label,
      hint !== null && h("p", { class: "hint", id: `${id}-hint` }, hint),
      box,
      error.element,
    ),
    setError: error.set,
  };
}

/** Create the error message of a control. `set(text)` shows it, and "" hides it. */
export function errorMessage(id, control) {
  const element = h("p", { class: "field-error", id, hidden: true });
  return {
    element,
    set(text) {
      setChildren(element, text !== "" && [icon("alert"), text]);
      element.hidden = text === "";
      setAttribute(control, "aria-invalid", text === "" ? null : "true");
    },
  };
}

/** Return an input's trimmed text. The server accepts no control characters except newlines. */
export function textOf(input) {
  return input.value
    .replace(/\r\n?/g, "\n")
    .replace(/(?!\n)\p{Cc}/gu, " ")
    .trim();
}
