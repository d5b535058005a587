// @ts-check
// Shows and edits the personal texts of an order's line.

import { QUANTITY_MAX, TEXT_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { gettext } from "../../lib/i18n.js";
import { getItems } from "../items/item_api.js";
import { FieldGroup, FieldList, integerField } from "../widgets/fields.js";
import { TextField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";

/**
 * Create a label such as "Engraving" for each line with texts, by item. An order does not store
 * these labels, so each says "Personal text" until its item has been fetched in the background.
 * @param {Pick<Api.ShownLine, "item" | "texts">[]} lines
 * @param {{ hasPermission(name: string): boolean }} account
 */
export function createTextLabels(lines, account) {
  const ids = lines.filter(({ texts }) => texts).map(({ item }) => item);
  const labels = new Map(ids.map((id) => [id, h("p", { class: "text-label" }, "Personal text")]));
  attempt(async () => {
    const items = await getItems(ids, account.hasPermission("catalogue"));
    for (const [id, { text_field: field }] of items)
      if (field) setText(labels.get(id), field.label);
  });
  return labels;
}

/**
 * Create the list of a line's texts. A refund names no text, so a partial one adds a warning.
 * @param {Pick<Api.ShownLine, "texts" | "quantity">} line
 * @param {boolean} isPartlyRefunded
 * @param {number} linesMax a text with more lines becomes one paragraph, with marks for its breaks
 */
export function textList({ texts, quantity: units }, isPartlyRefunded, linesMax = Infinity) {
  if (!texts?.length) return null;
  const rows = texts.map(({ text, quantity }) =>
    h("li", {}, `${formatInteger(quantity)} ×`, h("bdi", {}, markLineBreaks(text, linesMax))),
  );
  const plain = texts.reduce((rest, { quantity }) => rest - quantity, units);
  if (plain > 0) rows.push(h("li", {}, `${formatInteger(plain)} × ${gettext("No text")}`));
  return [
    h("ul", { class: "personal-texts" }, rows),
    isPartlyRefunded &&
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

/** The texts of a line that staff enter. The item's own rules bind only customers. */
export class LineTexts extends FieldList {
  /**
   * @param {Pick<Api.Item, "text_field">} item
   * @param {{ value: number }} units the field with the line's quantity
   */
  constructor({ text_field: field }, units) {
    const checkLength = (/** @type {string} */ text) =>
      [...text].length > TEXT_CHARACTERS_MAX && `Enter at most ${TEXT_CHARACTERS_MAX} characters.`;
    const checkUnits = () =>
      this.texts.reduce((sum, { quantity }) => sum + quantity, 0) > units.value &&
      "There are more texts than units. Remove a text, or change the numbers.";
    const createRow = (/** @type {HTMLElement} */ removeButton) => {
      const text = new ExactTextField("text", field?.label ?? "Personal text", {
        lines: 2,
        hint:
          field &&
          `Customers ${field.required ? "must" : "can"} enter a text, of up to ${field.max_length} characters.`,
        check: (/** @type {string} */ typed) => checkLength(typed) || checkUnits(),
      });
      const count = integerField("quantity", "Units", {
        min: 1,
        max: QUANTITY_MAX,
        missing: "Enter 1 or more.",
      });
      return new FieldGroup([text, count], h("div", {}, text.element, count.element, removeButton));
    };
    const newValue = () => ({ quantity: 1 });
    super("texts", {
      addLabel: "Add a text",
      removeLabel: "Remove this text",
      createRow,
      newValue,
    });
    this.element.classList.add("new-texts");
    this.showValue(field ? [newValue()] : []);
  }

  showValue(/** @type {object[]} */ texts) {
    super.showValue(texts);
    this.element.hidden = texts.length === 0;
  }

  /** The rows that have a text. @returns {Api.LineText[]} */
  get texts() {
    return this.value.filter(({ text }) => text);
  }

  get fields() {
    return this.rows.flatMap(({ fields }) => fields);
  }
}
