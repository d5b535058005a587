// @ts-check
// The fields that say which units of an order's line are swapped.

import { h } from "../../lib/dom.js";
import { formatInteger, isolateText } from "../../lib/format.js";
import { integerField } from "../widgets/fields.js";

/** One number, or one for each text or choice if the line's units differ. */
export class LeavingUnits {
  /** @type {Api.LineText[]} The line's units by text, which is "" for those that have none. */
  #ordered;

  /** @param {Api.ShownLine} line @param {() => void} oninput */
  constructor({ texts = [], quantity: units, choice_label: choiceLabel }, oninput) {
    const plain = texts.reduce((rest, { quantity }) => rest - quantity, units);
    this.#ordered = plain > 0 ? [...texts, { text: "", quantity: plain }] : texts;
    this.isMixed = this.#ordered.length > 1;
    const none = choiceLabel ? "No choice" : "No text";
    const min = this.isMixed ? 0 : 1;
    this.fields = this.#ordered.map(({ text, quantity }) => {
      const suffix = this.isMixed ? `: ${isolateText(text || none)}` : "";
      return integerField("", `Units to swap${suffix}`, {
        min,
        max: quantity,
        value: String(quantity),
        unit: `of ${formatInteger(quantity)}`,
        missing: `Enter ${min} or more.`,
        oninput: () => {
          if (this.value > 0) this.fields[0].showError(null);
          oninput();
        },
      });
    });
    const elements = this.fields.map(({ element }) => element);
    this.element = h("div", { class: "stack wrap-anywhere" }, elements);
  }

  /** The units that leave, in the form of the argument `old_texts`. */
  get units() {
    return this.#ordered
      .map(({ text }, index) => ({ text, quantity: this.fields[index].value }))
      .filter(({ quantity }) => quantity > 0);
  }

  get texts() {
    return this.units.filter(({ text }) => text);
  }

  get value() {
    return this.units.reduce((sum, { quantity }) => sum + quantity, 0);
  }

  /** Show the errors of the fields, and return the first invalid one. */
  findInvalidField() {
    const [invalid] = this.fields.filter((field) => field.read() === null);
    if (invalid || this.value > 0) return invalid;
    this.fields[0].showError("Enter 1 or more in one of these fields.");
    return this.fields[0];
  }
}
