// @ts-check
// The part of the product form that gives a product a text field, such as an engraving.

import { TEXT_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { ItemField } from "../items/item_fields.js";
import { integerField } from "../widgets/fields.js";
import { CheckboxField } from "../widgets/form_dialog.js";

const USUAL_LENGTH = 40;

/** The settings of an item's `text_field`. Without a label, the item has no such field. */
export class TextFieldSettings extends ItemField {
  constructor() {
    super("text_field", "Label of the text field", {
      check: "label",
      hint: "Such as Engraving. Leave it empty for no text field.",
    });
    const limits = { min: 1, max: TEXT_CHARACTERS_MAX, missing: "Enter a number." };
    this.maxLength = integerField("max_length", "Maximum length", limits);
    this.required = new CheckboxField("required", "Customers must fill it in");
    this.rules = h("div", { class: "stack" }, this.maxLength.element, this.required.element);
    this.rules.oninput = () => {
      this.touched = true;
    };
    this.element = h("div", { class: "stack" }, this.element, this.rules);
  }

  showValue(
    /** @type {Partial<Api.TextField>} */ { label, max_length: maxLength = USUAL_LENGTH, required },
  ) {
    super.showValue(label);
    this.rules.hidden = !this.text;
    if (this.touched) return;
    this.maxLength.showValue(maxLength);
    this.required.showValue(required);
  }

  read() {
    const label = super.read();
    if (label === "") return { label };
    const maxLength = this.maxLength.read();
    return label && maxLength && { label, max_length: maxLength, required: this.required.value };
  }
}
