// @ts-check
// Makes a product's variants from the values of its options, such as S, M and L.

import { ITEM_IDS_MAX, LABEL_CHARACTERS_MAX } from "../../../generated/constants.js";
import { OpenChipsField } from "../chips_field.js";

/** @typedef {import("./variant.js").Variant} Variant */

/** The values of one option. It stores none itself: it shows those that the variants have. */
export class OptionValues extends OpenChipsField {
  /** @param {any} column the option's name field @param {any} product the form */
  constructor(column, product) {
    super("values", "Values", { noun: "value", placeholder: "Separate with commas" });
    this.column = column;
    this.product = product;
  }

  /** Split a text at its commas, except for a decimal comma as in "0,75 l". @param {string} text */
  parse(text) {
    const values = (text.match(/(?:\d,\d|[^,])+/g) ?? []).map((each) => each.trim());
    const all = distinct([...this.chosen, ...values.filter(Boolean)], (each) => each.toLowerCase());
    const added = all.filter((each) => !this.chosen.includes(each));
    const rows = added.length - (this.chosen.length ? 0 : 1);
    if (added.some((each) => [...each].length > LABEL_CHARACTERS_MAX))
      return `A value can have at most ${LABEL_CHARACTERS_MAX} characters.`;
    if (this.product.variants.length + rows * this.#models.length > ITEM_IDS_MAX)
      return `A product can have at most ${ITEM_IDS_MAX} variants. Enter fewer values.`;
    return added;
  }

  /** @param {Variant} variant */
  #valueOf = (variant) => variant.optionField(this.column).text;

  /** Return a key for a variant's values of all other options. @param {Variant} variant */
  #restOf = (variant) => this.#others.map((each) => variant.optionField(each).text).join("\n");

  get #others() {
    return [...this.product.options.columns].filter((each) => each !== this.column);
  }

  /** One variant for each combination of the other options that the product has. */
  get #models() {
    return distinct(this.product.kept, this.#restOf);
  }

  /** @param {string} value @param {Variant[]} variants */
  variantsWith(value, variants) {
    return variants.filter((each) => this.#valueOf(each) === value);
  }

  update() {
    this.showValue([...new Set(this.product.kept.map(this.#valueOf))].filter(Boolean));
  }

  /** @param {string[]} values */
  add(values) {
    const { product, column } = this;
    // The existing variants take an option's first value, so that they keep their SKU and stock.
    const [first] = this.chosen.length ? [] : values.splice(0, 1);
    if (first) for (const each of product.kept) each.optionField(column).enter(first);
    const models = this.#models;
    for (const value of values) {
      const removed = this.variantsWith(value, product.variants);
      for (const model of models) {
        const known = removed.find((each) => this.#restOf(each) === this.#restOf(model));
        const variant = known ?? product.addVariant(model);
        variant.isRemoved = false;
        for (const each of this.#others)
          variant.optionField(each).enter(model.optionField(each).text);
        variant.optionField(column).enter(value);
      }
    }
  }

  /** Remove a value's variants. Those of the last value stay, without it. @param {string[]} values */
  remove([value]) {
    for (const variant of this.variantsWith(value, this.product.kept))
      if (this.chosen.length > 1) this.product.toggleRemoval(variant);
      else variant.optionField(this.column).enter("");
  }

  /** Drop the unsaved variants that only this option tells apart from others. */
  dropRepeated() {
    const models = this.#models;
    for (const variant of this.product.kept)
      if (variant.isNew && !models.includes(variant)) this.product.toggleRemoval(variant);
  }
}

/** Return the first element for each key. @type {<T>(all: T[], key: (each: T) => string) => T[]} */
function distinct(all, key) {
  const keys = all.map(key);
  return all.filter((_, index) => keys.indexOf(keys[index]) === index);
}
