// @ts-check
// The box for a personal text, such as an engraving.

import { h, setAttribute, setText } from "../../lib/dom.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { errorMessage } from "../field.js";

const INVISIBLE = /^[\s\p{Default_Ignorable_Code_Point}\u2800]*$/u;

/**
 * Return the reason why the server would refuse a text, or "". Like the server, it counts code
 * points. HTML's `maxlength` would count most emoji twice, and cut pasted text off unnoticed.
 *
 * @param {string} text
 * @param {Api.TextField | null | undefined} field null if the item has none, undefined if it is unknown
 */
export function textProblem(text, field) {
  if (field === undefined) return "";
  if (field === null) return text && gettext("This item can no longer be personalised.");
  if (text === "" && field.required) return gettext("Enter your text for this item.");
  if ([...text].length <= field.max_length) return "";
  return interpolate(gettext("This text is too long. Character limit: %(max_length)s."), field);
}

/**
 * Create a text box, which can be a field of form.js.
 *
 * @param {string} id
 * @param {Api.TextField} field
 * @param {HTMLElement | null} drawn the server's markup, in which the customer may be typing already
 */
export function textBox(id, field, drawn = null) {
  const element =
    drawn ??
    h(
      "div",
      { class: "field text-box" },
      h("label", { for: id, dir: "auto" }),
      h("textarea", { id, class: "input", dir: "auto", rows: field.max_length > 100 ? 4 : 2 }),
      h("p", { id: `${id}-hint`, class: "hint num" }),
    );
  const [label, input, counter] = element.children;
  const error = errorMessage(`${id}-error`, input);
  element.append(error.element);
  setAttribute(input, "aria-describedby", `${counter.id} ${error.element.id}`);
  // The server accepts no control characters except newlines, and drops an invisible text.
  const read = () =>
    input.value
      .replace(/(?!\n)\p{Cc}/gu, " ")
      .replace(INVISIBLE, "")
      .trimEnd();
  const check = () => textProblem(read(), field);

  /** Show the text's length, and any change that the owner has made to the field. */
  function update(next = field) {
    field = next;
    const length = [...read()].length;
    const optional = interpolate(gettext("%(label)s (optional)"), field);
    setText(label, field.required ? field.label : optional);
    setAttribute(input, "required", field.required);
    setText(counter, `${length} / ${field.max_length}`);
    counter.classList.toggle("too-long", length > field.max_length);
    if (check() === "") error.set("");
  }

  input.addEventListener("input", () => update());
  update();
  return { element, input, read, update, check, setError: error.set };
}
