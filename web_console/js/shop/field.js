// A labelled input with an optional hint and an error message.

import { h, icon, setAttribute, setChildren } from "../lib/dom.js";

/**
 * Create a field. Its `setError(text)` shows an error below the input, and "" clears it.
 *
 * @param attributes the input's attributes; with `rows`, it becomes a textarea
 * @param hint help text, or null
 */
export function field(id, label, attributes, hint = null) {
  const error = h("p", { class: "field-error", id: `${id}-error`, hidden: true });
  const describedBy = hint === null ? `${id}-error` : `${id}-hint ${id}-error`;
  const input = h(attributes.rows ? "textarea" : "input", {
    class: "input",
    id,
    "aria-describedby": describedBy,
    ...attributes,
  });
  const box = h("div", { class: "input-box" }, input);
  return {
    input,
    box,
    element: h(
      "div",
      { class: "field" },
      h("label", { for: id }, label),
      hint !== null && h("p", { class: "hint", id: `${id}-hint` }, hint),
      box,
      error,
    ),
    setError(text) {
      setChildren(error, text !== "" && [icon("alert"), text]);
      error.hidden = text === "";
      setAttribute(input, "aria-invalid", text === "" ? null : "true");
    },
  };
}
