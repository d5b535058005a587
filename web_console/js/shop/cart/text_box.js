// @ts-check
// The box for a personal text, such as an engraving, or for a choice, such as a grind.

import { h, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { errorMessage } from "../field.js";

const INVISIBLE = /^[\s\p{Default_Ignorable_Code_Point}\u2800]*$/u;
const RADIO_BUTTONS_MAX = 6; // A longer list becomes a menu, as in item.html.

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
  if (field.choices) {
    if (text === "") return field.required ? gettext("Choose one from the list.") : "";
    return field.choices.includes(text) ? "" : gettext("This choice is no longer available.");
  }
  if (text === "" && field.required) return gettext("Enter your text for this item.");
  if ([...text].length <= field.max_length) return "";
  return interpolate(gettext("This text is too long. Character limit: %(max_length)s."), field);
}

/**
 * Create a text box, which can be a field of form.js. Its control is a textarea, a menu or a group
 * of radio buttons.
 *
 * @param {string} id the id of the control
 * @param {Api.TextField} field
 * @param {HTMLElement | null} drawn the server's markup, in which the customer may be typing already
 */
export function textBox(id, field, drawn = null) {
  const element = drawn ?? h("div", { class: "field text-box" }, createParts(id, field));
  let { label, control, counter, error } = adoptParts(id, element);
  const read = () => readControl(control);
  const check = () => textProblem(read(), field);

  /** Show the text's length, and any change that the owner has made to the field. */
  function update(next = field) {
    if (describeChoices(next) !== describeChoices(field)) {
      const former = control;
      setChildren(element, createParts(id, next));
      ({ label, control, counter, error } = adoptParts(id, element));
      copyEntry(former, control);
    }
    field = next;
    const optional = interpolate(gettext("%(label)s (optional)"), field);
    setText(label, field.required ? field.label : optional);
    setAttribute(control, "aria-required", field.required && "true");
    if (counter) {
      const length = [...read()].length;
      setText(counter, `${length} / ${field.max_length}`);
      counter.classList.toggle("too-long", length > field.max_length);
    }
    if (check() === "") error.set("");
  }

  element.addEventListener("input", () => update());
  update();
  return {
    element,
    get input() {
      return control.querySelector("input") ?? control;
    },
    read,
    write(/** @type {string} */ text) {
      writeControl(control, text);
      update();
    },
    update,
    check,
    setError: (/** @type {string} */ text) => error.set(text),
  };
}

/**
 * Copy an entry into an empty control. A text stays a text, and a choice must be listed there.
 *
 * @type {(source: HTMLElement, target: HTMLElement) => void}
 */
export function copyEntry(source, target) {
  const isSameKind = source.matches("textarea") === target.matches("textarea");
  const entry = readControl(source);
  if (entry && isSameKind && readControl(target) === "") writeControl(target, entry);
}

/** Return a text that differs between two fields if they need different controls. */
function describeChoices(/** @type {Api.TextField} */ { choices, required }) {
  return choices ? JSON.stringify([choices, required]) : "";
}

/** Create the label, the control and any counter. @type {(id: string, field: Api.TextField) => unknown[]} */
function createParts(id, { choices, required, max_length: maxLength }) {
  const label = h("label", { for: id, dir: "auto" });
  if (!choices)
    return [
      label,
      h("textarea", { id, class: "input", dir: "auto", rows: maxLength > 100 ? 4 : 2 }),
      h("p", { id: `${id}-hint`, class: "hint num" }),
    ];
  if (choices.length > RADIO_BUTTONS_MAX) {
    const none = h("option", { value: "" }, required ? gettext("Choose…") : gettext("No choice"));
    const options = choices.map((value) => h("option", { value }, value));
    return [label, h("select", { id, class: "select" }, none, options)];
  }
  // A radio button cannot be unchecked, so an optional choice needs one for no choice.
  const buttons = (required ? choices : [...choices, ""]).map((value) =>
    h(
      "label",
      { class: "check" },
      h("input", { type: "radio", name: id, value }),
      h("bdi", { class: "wrap-anywhere" }, value || gettext("No choice")),
    ),
  );
  return [
    h("p", { id: `${id}-label`, class: "label", dir: "auto" }),
    h("div", { id, role: "radiogroup", "aria-labelledby": `${id}-label` }, buttons),
  ];
}

/** Return the parts of a box, after adding an error message. */
function adoptParts(/** @type {string} */ id, /** @type {HTMLElement} */ element) {
  const [label, control, counter] = /** @type {HTMLElement[]} */ ([...element.children]);
  const error = errorMessage(`${id}-error`, control);
  element.append(error.element);
  setAttribute(control, "aria-describedby", `${counter?.id ?? ""} ${error.element.id}`.trim());
  return { label, control, counter, error };
}

/** @type {(control: HTMLElement) => string} */
function readControl(control) {
  if (!control.matches("textarea"))
    return control.querySelector(":checked")?.getAttribute("value") ?? "";
  // The server accepts no control characters except newlines, and drops an invisible text.
  return control.value
    .replace(/(?!\n)\p{Cc}/gu, " ")
    .replace(INVISIBLE, "")
    .trimEnd();
}

/** Enter a text, or select a choice if it is listed. @type {(control: HTMLElement, text: string) => void} */
function writeControl(control, text) {
  if (control.matches("textarea")) control.value = text;
  for (const option of control.querySelectorAll("option")) option.selected = option.value === text;
  for (const button of control.querySelectorAll("input")) button.checked = button.value === text;
}
