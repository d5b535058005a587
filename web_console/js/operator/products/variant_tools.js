// @ts-check
// Sets the price or the stock of several variants at once.

import { announce } from "../../lib/announce.js";
import { h } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { areValid, reportEdit, SelectField } from "../fields.js";
import { ItemField } from "./item_fields.js";

/** The row above the table of variants. It fills in their fields, as if they had been typed. */
export class VariantTools {
  /** @type {Map<string, any[]>} The variants for each choice. */
  #choices = new Map();
  target = new SelectField("target", "Change", []);
  price = new ItemField("price", "New price", { prefix: "all" });
  stock = new ItemField("stock", "New stock", { prefix: "all" });

  constructor() {
    const button = h("button", { type: "button", class: "button" }, "Apply");
    const fields = [this.target, this.price, this.stock].map(({ element }) => element);
    this.element = h("div", { class: "field-row all-variants" }, fields, button);
    button.onclick = () => this.apply();
    this.element.onkeydown = (/** @type {KeyboardEvent} */ event) => {
      if (event.key !== "Enter") return;
      event.preventDefault(); // Do not submit the form.
      this.apply();
    };
  }

  /** @param {any} product the form @param {boolean} isTracked */
  draw({ options, kept }, isTracked) {
    this.#choices = new Map([["All variants", kept]]);
    for (const { heading, values } of options.columns)
      for (const value of values.chosen)
        this.#choices.set(`${heading}: ${value}`, values.variantsWith(value, kept));
    this.target.setChoices([...this.#choices.keys()].map((name) => [name, name]));
    this.stock.element.hidden = !isTracked;
    this.element.hidden = kept.length < 2;
  }

  /** Apply the typed values, if there are any. Return false if one is invalid. */
  apply() {
    const typed = [this.price, this.stock].filter(({ text, input }) => text && input.offsetParent);
    if (typed.length === 0 || !areValid(typed)) return typed.length === 0;
    const variants = this.#choices.get(this.target.value) ?? [];
    for (const field of typed) {
      for (const variant of variants)
        variant[field === this.price ? "price" : "stock"].enter(field.text);
      field.enter("");
    }
    reportEdit(this.element);
    announce(`Changed ${plural(variants.length, "variant")}.`);
    return true;
  }
}
