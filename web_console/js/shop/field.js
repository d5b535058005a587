// A labelled input with a hint, and room for what is wrong with what was typed.

import { fill, h, icon, setAttribute } from "../lib/dom.js";

/**
 * `say(text)` puts an error below the input, "" takes it away.
 *
 * @param attributes of the input; with `rows` it is one of several lines
 * @param hint what would be right, or null
 */
export function field(id, label, attributes, hint = null) {
  const error = h("p", { class: "field-error", id: `${id}-error`, hidden: true });
  const described = hint === null ? `${id}-error` : `${id}-hint ${id}-error`;
  const input = h(attributes.rows ? "textarea" : "input", {
    class: "input",
    id,
    "aria-describedby": described,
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
    say(text) {
      fill(error, text !== "" && [icon("alert"), text]);
      error.hidden = text === "";
      setAttribute(input, "aria-invalid", text === "" ? null : "true");
    },
  };
}
