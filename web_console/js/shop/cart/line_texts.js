// @ts-check
// The personal texts or the choices of a cart line, and the dialogs that change them.

import { openDialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { toast } from "../../lib/toast.js";
import { stepper } from "../components.js";
import { errorText } from "../error_texts.js";
import { createForm } from "../form.js";
import { textBox, textProblem } from "./text_box.js";

/**
 * @typedef {import("./cart.js").Cart} Cart
 * @typedef {Api.LineText} Entry a text, and the number of units that get it
 * @typedef {Api.PricedLine & Pick<Api.Item, "name" | "text_field">} Line
 */

const TEXT_WORDS = {
  none: gettext("No text"),
  add: gettext("Add text"),
  quantity: gettext("Quantity with this text"),
  keep: gettext("Which texts do you want to keep?"),
  failure: gettext("The text was not saved"),
};
const CHOICE_WORDS = {
  none: gettext("No choice"),
  add: gettext("Choose"),
  quantity: gettext("Quantity with this choice"),
  keep: gettext("Which choices do you want to keep?"),
  failure: gettext("The choice was not saved"),
};

/** Return the wording for a line of a cart or of an order. */
function wordsFor(/** @type {Line & Pick<Api.ShownLine, "choice_label">} */ line) {
  return line.text_field?.choices || line.choice_label ? CHOICE_WORDS : TEXT_WORDS;
}

/**
 * Return a line's texts, followed by an empty one for any units without a text.
 *
 * @param {Line} line
 */
export function textEntries(line) {
  const texts = line.texts ?? [];
  const plain = texts.reduce((rest, each) => rest - each.quantity, line.quantity);
  return plain > 0 ? [...texts, { text: "", quantity: plain }] : texts;
}

/** @param {Line} line */
export function hasTextProblem(line) {
  return textEntries(line).some(({ text }) => textProblem(text, line.text_field));
}

/**
 * Show a text as it was typed. Its writing direction cannot affect the quantity before it.
 *
 * @param {Entry} entry
 * @param {Line} line
 */
export function personalText({ text, quantity }, line) {
  return h(
    "p",
    { class: "personal-text small" },
    line.quantity > 1 && h("span", { class: "muted nowrap" }, `${quantity} × `),
    text ? h("bdi", { translate: "no" }, text) : h("em", { class: "muted" }, wordsFor(line).none),
  );
}

/**
 * Create the list of a line's texts with buttons that change them, or return null if it is empty.
 *
 * @param {Cart} cart
 * @param {Line} line
 */
export function lineTexts(cart, line) {
  const { item, text_field: field } = line;
  if (!field && !line.texts?.length) return null;

  /** @param {Entry} entry */
  async function remove({ text, quantity }) {
    try {
      await cart.replaceText(item, text);
      // A lower quantity drops the units without a text first.
      if (field) cart.set(item, line.quantity - quantity);
    } catch (error) {
      toast(errorText(error));
    }
  }

  const rows = textEntries(line).map((entry, n, entries) => {
    const problem = textProblem(entry.text, field);
    /** @type {(label: string, onclick: () => unknown) => HTMLElement} */
    const button = (label, onclick) => {
      const attributes = {
        "aria-label": `${label}: ${entry.text || line.name}`,
        "data-focus": `text ${n} ${item}`,
      };
      return h("button", { class: "link-button small", onclick, ...attributes }, label);
    };
    const editLabel = entry.text ? gettext("Edit") : wordsFor(line).add;
    return h(
      "div",
      { class: "line-note" },
      personalText(entry, line),
      field && button(editLabel, () => editText(cart, line, field, entry)),
      field && entries.length > 1 && button(gettext("Remove"), () => remove(entry)),
      problem && !field && button(gettext("Remove text"), () => remove(entry)),
      problem && h("p", { class: "field-error w100" }, problem),
    );
  });
  const label = h("p", { class: "label wrap-anywhere" }, field?.label ?? gettext("Personal text"));
  return h("div", { class: "line-texts" }, label, rows);
}

/**
 * Set a line's quantity, and resolve to whether it has changed. If that would drop one of several
 * texts, let the customer choose which.
 *
 * @type {(cart: Cart, line: Line, quantity: number) => Promise<boolean>}
 */
export function setQuantity(cart, line, quantity) {
  const texts = line.texts ?? [];
  const unitsWithText = texts.reduce((sum, each) => sum + each.quantity, 0);
  const needsChoice = texts.length > 1 && quantity > 0 && quantity < unitsWithText;
  return needsChoice ? chooseTexts(cart, line, quantity) : cart.set(line.item, quantity);
}

/** Ask which of a line's texts to keep, and save the choice. @type {typeof setQuantity} */
function chooseTexts(cart, line, quantity) {
  let unitsLeft = quantity;
  const rows = textEntries(line).map(({ text, quantity: max }) => {
    const value = Math.min(max, unitsLeft);
    unitsLeft -= value;
    const label = text || wordsFor(line).none;
    const units = stepper({ label, min: 0, max, value });
    const name = h("bdi", { class: "personal-text", translate: "no" }, label);
    const element = h("div", { class: "kept-text" }, name, units.element, units.error);
    return { text, units, element };
  });
  return new Promise((resolve) => {
    const form = createForm({
      fields: [],
      label: gettext("Save"),
      failure: gettext("The quantity was not changed"),
      async submit() {
        const kept = rows.map(({ text, units }) => ({ text, quantity: units.read() }));
        if (kept.some((entry) => entry.quantity === null)) return;
        resolve(await cart.keepTexts(line.item, kept));
        dialog.close();
      },
    });
    const question = h("p", { class: "muted" }, wordsFor(line).keep);
    form.element.prepend(question, ...rows.map((row) => row.element));
    const dialog = openFormDialog(line.name, form.element, () => resolve(false));
  });
}

/** @type {(title: string, form: HTMLElement, onclose: () => void) => HTMLDialogElement} */
function openFormDialog(title, form, onclose) {
  const cancel = { class: "button quiet block", type: "button", onclick: () => dialog.close() };
  form.append(h("button", cancel, gettext("Cancel")));
  const dialog = openDialog({ title, body: form, onclose });
  return dialog;
}

/** @type {(cart: Cart, line: Line, field: Api.TextField, entry: Entry) => void} */
function editText(cart, line, field, { text, quantity }) {
  const opener = CSS.escape(document.activeElement?.getAttribute("data-focus") ?? "");
  const box = textBox("line-text", field);
  box.write(text);
  const units = stepper({ label: line.name, value: quantity, max: quantity });
  const form = createForm({
    fields: [box],
    label: gettext("Save"),
    failure: wordsFor(line).failure,
    async submit() {
      const count = units.read();
      if (count === null) return;
      await cart.replaceText(line.item, text, box.read(), count);
      dialog.close();
    },
  });
  const unitsRow = [wordsFor(line).quantity, units.element, units.error];
  if (quantity > 1) box.element.after(h("div", { class: "row between" }, unitsRow));
  // Saving redraws the button that opened the dialog. The checkout's precedes the hidden cart's.
  const onclose = () =>
    /** @type {HTMLElement | null} */ (document.querySelector(`[data-focus="${opener}"]`))?.focus();
  const dialog = openFormDialog(line.name, form.element, onclose);
}
