// @ts-check
// Shows and edits the personal texts or the choices of an order's line.

import { QUANTITY_MAX, TEXT_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { gettext } from "../../lib/i18n.js";
import { getItems } from "../items/item_api.js";
import { FieldGroup, FieldList, integerField, SelectField } from "../widgets/fields.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";

/**
 * Create a label such as "Engraving" for each line with texts or choices, by item. An order stores
 * only a choice's label, so any other says "Personal text" until its item has been fetched.
 * @param {Pick<Api.ShownLine, "item" | "texts" | "choice_label">[]} lines
 * @param {{ hasPermission(name: string): boolean }} account
 */
export function createTextLabels(lines, account) {
  const personal = lines.filter((line) => line.texts || line.choice_label);
  const labels = new Map(
    personal.map((line) => [line.item, h("p", { class: "text-label" }, storedLabel(line))]),
  );
  const ids = personal.filter((line) => !line.choice_label).map(({ item }) => item);
  attempt(async () => {
    const items = await getItems(ids, account.hasPermission("catalogue"));
    for (const [id, { text_field: field }] of items)
      if (field) setText(labels.get(id), field.label);
  });
  return labels;
}

/** Return the label of a line's texts, as far as the order knows it. */
export function storedLabel(/** @type {Pick<Api.ShownLine, "choice_label">} */ line) {
  return line.choice_label ?? "Personal text";
}

/** Return how many of a line's units have no text or choice. */
export function countPlainUnits(
  /** @type {Pick<Api.ShownLine, "texts" | "quantity">} */ { texts = [], quantity: units },
) {
  return texts.reduce((rest, { quantity }) => rest - quantity, units);
}

/**
 * Return the texts that can pass to another item. A choice must be listed there, and never becomes
 * a personal text.
 * @param {Api.LineText[]} texts @param {boolean} areChoices @param {Api.Item["text_field"]} field
 */
export function carriedTexts(texts, areChoices, field) {
  const choices = field?.choices;
  if (choices) return texts.filter(({ text }) => choices.includes(text));
  return field && !areChoices ? texts : [];
}

/**
 * Create the list of a line's texts. A refund names no text, so a partial one adds a warning.
 * @param {Pick<Api.ShownLine, "texts" | "quantity" | "choice_label">} line
 * @param {boolean} isPartlyRefunded
 * @param {number} linesMax a text with more lines becomes one paragraph, with marks for its breaks
 */
export function textList(line, isPartlyRefunded, linesMax = Infinity) {
  const { texts = [] } = line;
  if (texts.length === 0 && !line.choice_label) return null;
  const rows = texts.map(({ text, quantity }) =>
    h("li", {}, `${formatInteger(quantity)} ×`, h("bdi", {}, markLineBreaks(text, linesMax))),
  );
  const plain = countPlainUnits(line);
  const none = line.choice_label ? gettext("No choice") : gettext("No text");
  if (plain > 0) rows.push(h("li", {}, `${formatInteger(plain)} × ${none}`));
  return [
    h("ul", { class: "personal-texts" }, rows),
    isPartlyRefunded &&
      texts.length > 0 &&
      h("strong", {}, gettext("Partly refunded: check which texts are still wanted.")),
  ];
}

/** Return a text's nodes, with a mark that tells each typed line break from wrapping. */
export function markLineBreaks(/** @type {string} */ text, /** @type {number} */ linesMax) {
  const [first, ...rest] = text.split("\n");
  const newline = rest.length < linesMax ? "\n" : "";
  return [first, ...rest.flatMap((line) => [h("span", { class: "typed-break" }), newline + line])];
}

/** A field that keeps the spaces around its text. Tabs, which the server refuses, become spaces. */
class ExactTextField extends TextField {
  get value() {
    return super.value && this.input.value.replace(/(?!\n)\p{Cc}/gu, " ");
  }
}

/** Create the field for one text. A menu of choices also shows a value that is not listed. */
function createEntryField(
  /** @type {Api.Item["text_field"]} */ field,
  /** @type {(typed: string) => string | false} */ check,
) {
  const verb = field?.required ? "must" : "can";
  if (field?.choices) {
    const choices = [[undefined, "No choice"], ...field.choices.map((each) => [each, each])];
    const hint = `Customers ${verb} choose one.`;
    return new SelectField("text", field.label, choices, { hint, check });
  }
  const hint = field && `Customers ${verb} enter a text, of up to ${field.max_length} characters.`;
  return new ExactTextField("text", field?.label ?? "Personal text", { lines: 2, hint, check });
}

/**
 * The texts of a line that staff enter. The item's own rules bind only customers, but staff must
 * tick a box to leave out a required text.
 */
export class LineTexts extends FieldList {
  /** @type {WeakSet<FieldGroup>} The rows whose units were typed, or copied for part of a line. */
  #counted = new WeakSet();
  #isRequired;
  #omit;

  /**
   * @param {Pick<Api.Item, "text_field">} item
   * @param {{ value: number }} units the field with the line's quantity
   */
  constructor({ text_field: field }, units) {
    const noun = field?.choices ? "choice" : "text";
    const checkLength = (/** @type {string} */ text) =>
      [...text].length > TEXT_CHARACTERS_MAX && `Enter at most ${TEXT_CHARACTERS_MAX} characters.`;
    const checkUnits = () =>
      this.texts.reduce((sum, { quantity }) => sum + quantity, 0) > units.value &&
      `There are more ${noun}s than units. Remove a ${noun}, or change the numbers.`;
    const createRow = (/** @type {HTMLElement} */ removeButton) => {
      const text = createEntryField(field, (typed) => checkLength(typed) || checkUnits());
      const count = integerField("quantity", "Units", {
        min: 1,
        max: QUANTITY_MAX,
        missing: "Enter 1 or more.",
      });
      const element = h("div", {}, text.element, count.element, removeButton);
      const row = new FieldGroup([text, count], element);
      text.input.addEventListener("input", () => this.followQuantity());
      count.input.addEventListener("input", () => this.#counted.add(row));
      return row;
    };
    const newValue = () => ({ quantity: 1 });
    super("texts", {
      addLabel: `Add a ${noun}`,
      removeLabel: `Remove this ${noun}`,
      createRow,
      newValue,
    });
    this.units = units;
    this.areChoices = Boolean(field?.choices);
    this.#isRequired = Boolean(field?.required);
    this.#omit = new CheckboxField("omit", `Continue without a ${noun}`);
    this.#omit.element.hidden = true;
    if (this.#isRequired) this.list.after(this.#omit.element);
    this.element.addEventListener("input", () => this.#drawOmission());
    this.#omit.input.addEventListener("input", () => this.#blankField?.showError(null));
    this.element.classList.add("new-texts");
    this.showValue(field ? [newValue()] : []);
  }

  showValue(/** @type {Partial<Api.LineText>[]} */ texts) {
    super.showValue(texts);
    this.element.hidden = texts.length === 0;
    const isForPart = texts.map(({ text, quantity }) => text && quantity !== this.units.value);
    this.#counted = new WeakSet(this.rows.filter((_, index) => isForPart[index]));
  }

  /** Let a single choice cover the whole line, unless it has its own number of units. */
  followQuantity() {
    const [row, ...others] = this.rows;
    const isSingle = this.areChoices && row && others.length === 0 && !this.#counted.has(row);
    if (isSingle && this.units.value) row.find(["quantity"]).showValue(this.units.value);
    this.#drawOmission();
  }

  /** Show the errors of the fields, or else of a missing text, and return the first invalid field. */
  findInvalidField() {
    const [invalid] = this.fields.filter((field) => field.read() === null);
    if (invalid || !this.#isIncomplete || this.#omit.value) return invalid;
    const field = this.#blankField ?? this.#omit;
    const request = this.areChoices ? "Make a choice" : "Enter a text";
    this.#omit.element.hidden = false;
    this.#omit.showError(null);
    field.showError(`${request} for each unit, or tick the box.`);
    return field;
  }

  /** Remove the box for leaving out a text once none is missing. */
  #drawOmission() {
    if (this.#isIncomplete) return;
    this.#omit.showValue(false);
    this.#omit.element.hidden = true;
  }

  get #isIncomplete() {
    const line = { texts: this.texts, quantity: this.units.value };
    return this.#isRequired && countPlainUnits(line) > 0;
  }

  get #blankField() {
    return this.rows.find(({ value }) => !value.text)?.find(["text"]);
  }

  /** The rows that have a text. @returns {Api.LineText[]} */
  get texts() {
    return this.value.filter(({ text }) => text);
  }

  get fields() {
    return this.rows.flatMap(({ fields }) => fields);
  }
}
