// @ts-check
// The part of the product form that offers a personal text, such as an engraving, or a choice.

import {
  CHOICE_CHARACTERS_MAX,
  CHOICES_BYTES_MAX,
  CHOICES_MAX,
  TEXT_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { ItemField, oneLine } from "../items/item_fields.js";
import { integerField } from "../widgets/fields.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";

const USUAL_LENGTH = 40;

/** The settings of an item's `text_field`. Without a label, the item has no such field. */
export class TextFieldSettings extends ItemField {
  constructor() {
    super("text_field", "Label of the field", {
      check: "label",
      hint: "Such as Engraving or Grind. Leave it empty for no such field.",
    });
    this.choices = new TextField("choices", "Choices", {
      hint: "Enter one on each line. They share the price and stock. Without any, customers type a text.",
      lines: 4,
      check: (/** @type {string} */ text) => choicesProblem(parseChoices(text)),
    });
    const limits = { min: 1, max: TEXT_CHARACTERS_MAX, missing: "Enter a number." };
    this.maxLength = integerField("max_length", "Maximum length", limits);
    this.required = new CheckboxField("required", "Customers must fill it in");
    const rules = [this.choices, this.maxLength, this.required].map(({ element }) => element);
    this.rules = h("div", { class: "stack" }, rules);
    this.rules.oninput = () => {
      this.touched = true;
      // Unlike a text, a choice is usually required, so the first one ticks the box.
      if (this.choices.value && !this.maxLength.element.hidden) this.required.showValue(true);
    };
    this.element = h("div", { class: "stack" }, this.element, this.rules);
  }

  showValue(/** @type {Partial<Api.TextField>} */ field) {
    super.showValue(field.label);
    if (!this.touched) {
      this.choices.showValue(field.choices?.join("\n"));
      this.maxLength.showValue(field.max_length ?? USUAL_LENGTH);
      this.required.showValue(field.required);
    }
    this.rules.hidden = !this.text;
    this.maxLength.element.hidden = Boolean(this.choices.value);
  }

  read() {
    const label = super.read();
    if (label === "") return { label };
    if (this.choices.read() === null) return null;
    const choices = parseChoices(this.choices.input.value);
    const hasChoices = choices.length > 0;
    const maxLength = hasChoices ? (this.maxLength.value ?? USUAL_LENGTH) : this.maxLength.read();
    const field = { label, max_length: maxLength, required: this.required.value };
    return label && maxLength && (hasChoices ? { ...field, choices } : field);
  }
}

function parseChoices(/** @type {string} */ text) {
  return [...new Set(text.split("\n").map(oneLine).filter(Boolean))];
}

/** Return the reason why the server would refuse some choices, or null. */
function choicesProblem(/** @type {string[]} */ choices) {
  if (choices.some((each) => each.includes(";")))
    return "Enter each choice on a line of its own, without a semicolon.";
  if (choices.length > CHOICES_MAX) return `Enter at most ${CHOICES_MAX} choices.`;
  if (choices.some((each) => [...each].length > CHOICE_CHARACTERS_MAX))
    return `Enter at most ${CHOICE_CHARACTERS_MAX} characters on a line.`;
  const bytes = new TextEncoder().encode(choices.join("")).length;
  return bytes > CHOICES_BYTES_MAX ? "Enter fewer or shorter choices." : null;
}
