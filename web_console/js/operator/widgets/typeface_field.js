// @ts-check
// The field of the Brand page that chooses the storefront's typeface.

import { h, setText } from "../../lib/dom.js";

const TYPEFACES = { sans: "Sans serif", serif: "Serif", rounded: "Rounded" };
const HINT =
  "Each device uses a font that it already has, so the look varies. Rounded is best on iPhones and in Safari; Android has no rounded font. A theme's own fonts win.";

/** The setting `typeface`, as radio buttons whose labels are set in their typefaces. */
export class TypefaceField {
  name = "typeface";
  #inputs = Object.keys(TYPEFACES).map((value) =>
    h("input", { type: "radio", name: this.name, value }),
  );
  #error = h("p", { class: "field-error", role: "alert" });

  element = h(
    "fieldset",
    { class: "field", "aria-describedby": "typeface-hint" },
    h("legend", { class: "label" }, "Typeface"),
    h(
      "div",
      { class: "typefaces" },
      Object.entries(TYPEFACES).map(([value, label], index) =>
        h("label", { class: "check", "data-typeface": value }, this.#inputs[index], label),
      ),
    ),
    h("p", { class: "hint", id: "typeface-hint" }, HINT),
    this.#error,
  );

  /** @returns {string | undefined} */
  get value() {
    return this.#inputs.find(({ checked }) => checked)?.value;
  }

  read() {
    return this.value;
  }

  /** @param {string | null} [typeface] */
  showValue(typeface) {
    for (const input of this.#inputs) input.checked = input.value === (typeface ?? "sans");
    this.showError(null);
  }

  /** @param {string | null} text */
  showError(text) {
    setText(this.#error, text ?? "");
  }
}
