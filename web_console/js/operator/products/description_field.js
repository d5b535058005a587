// A product's description: plain text, or Markdown with a preview.

import { SEARCHED_DESCRIPTION_CHARACTERS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h, setText } from "../../lib/dom.js";
import { CheckboxField, showFieldError } from "../form_dialog.js";
import { MARKDOWN_HINT, showPreview } from "../markdown_preview.js";
import { ItemField } from "./item_fields.js";

const PLAIN_HINT = `Shown on the product page. Search covers the first ${SEARCHED_DESCRIPTION_CHARACTERS_MAX} characters.`;

/**
 * The description, whose value is `{ text, isMarkdown }`. A plain text only becomes Markdown when
 * the user says so, because its asterisks and dashes would change their meaning.
 */
export class DescriptionField extends ItemField {
  constructor() {
    super("description", "Description", { lines: 6 });
    this.formatted = new CheckboxField("formatted", "Format with Markdown");
    this.formatted.input.addEventListener("input", () => {
      this.touched = true;
    });
    this.previewButton = h(
      "button",
      { type: "button", class: "button small", onclick: () => this.#preview() },
      "Preview",
    );
    this.element.append(
      h("div", { class: "row between" }, this.formatted.element, this.previewButton),
    );
  }

  showValue({ text, isMarkdown }) {
    super.showValue(text);
    if (!this.touched) this.formatted.showValue(isMarkdown);
    const isFormatted = this.formatted.value;
    this.check = isFormatted ? "description_markdown" : "description";
    this.previewButton.hidden = !isFormatted;
    setText(this.hint, isFormatted ? MARKDOWN_HINT : PLAIN_HINT);
  }

  read() {
    const text = super.read();
    return text === null ? null : { text, isMarkdown: text !== "" && this.formatted.value };
  }

  async #preview() {
    const value = this.read();
    if (value === null) return this.input.focus();
    try {
      const { html } = await api("POST", "/description-preview", { body: { text: value.text } });
      showPreview("Preview", html);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      showFieldError(this, error);
      this.input.focus();
    }
  }
}
