// @ts-check
// Asks what becomes of the stock that a product had before an option split it into more variants.

import { announce } from "../../lib/announce.js";
import { h, setText } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { parseInteger } from "../../lib/input.js";
import { optionText } from "../items/item_values.js";
import { reportEdit } from "../widgets/fields.js";
import { icon } from "../widgets/icons.js";
import { formatList } from "../widgets/words.js";

/** @typedef {import("./variant.js").Variant} Variant */

const NAMES_MAX = 4;

/** The notice above the table of variants. The product cannot be saved until it is answered. */
export class StockQuestion {
  #countBefore = 0; // The number of variants before the new option got its values.
  #text = h("p", {});
  #error = h("p", { class: "field-error", role: "alert" });
  #keep = this.#button("Keep it there", () => {});
  #repeat = this.#button("", (units) => this.#enter(() => units));
  #divide = this.#button("Divide it evenly", (units) => {
    const count = this.product.kept.length;
    this.#enter((index) => Math.floor(units / count) + Number(index < units % count));
  });
  element = h(
    "div",
    { class: "notice warn", role: "group", "aria-label": "Earlier stock", hidden: true },
    icon("warning"),
    h(
      "div",
      { class: "stack-s wrap-anywhere" },
      this.#text,
      h("div", { class: "row-s" }, this.#keep, this.#divide, this.#repeat),
      this.#error,
    ),
  );

  /** @param {import("./product_form.js").ProductForm} product */
  constructor(product) {
    this.product = product;
  }

  /** The variants whose stock is in question. @returns {Variant[]} */
  get #stocked() {
    const { kept, options } = this.product;
    const isSplit =
      kept.length > this.#countBefore && options.columns.some(({ stored }) => stored === null);
    return isSplit ? kept.filter((each) => each.hasEarlierStock && unitsOf(each) > 0) : [];
  }

  get #units() {
    return this.#stocked.reduce((sum, each) => sum + unitsOf(each), 0);
  }

  draw() {
    const stocked = this.#stocked;
    this.element.hidden = stocked.length === 0;
    if (stocked.length === 0) return this.#awaitValues();
    const names = stocked.map(({ options }) => optionText(options) || "the first variant");
    const where = names.length > NAMES_MAX ? plural(names.length, "variant") : formatList(names);
    const units = formatInteger(this.#units);
    setText(
      this.#text,
      `The stock of ${units} from before you added the option is all on ${where}. ` +
        "Choose what becomes of it, or correct the stock below.",
    );
    setText(this.#repeat, `Give each variant ${units}`);
    this.#repeat.hidden = this.#divide.hidden = this.#countBefore > 1;
  }

  /** Note the present variants if an option is about to get its values. */
  #awaitValues() {
    const { kept, options } = this.product;
    setText(this.#error, "");
    if (!options.columns.some(({ stored, values }) => stored === null && !values.chosen.length))
      return;
    this.#countBefore = kept.length;
    for (const variant of kept) variant.hasEarlierStock = true;
  }

  /** Return whether the product can be saved, and ask for an answer if not. */
  check() {
    const isAnswered = this.#stocked.length === 0;
    setText(this.#error, isAnswered ? "" : "Decide this before you save.");
    return isAnswered;
  }

  focus() {
    this.#keep.focus();
  }

  /** @param {(index: number) => number} unitsAt */
  #enter(unitsAt) {
    for (const [index, { stock }] of this.product.kept.entries())
      stock.enter(String(unitsAt(index)));
  }

  /** @param {string} label @param {(units: number) => void} answer */
  #button(label, answer) {
    const onclick = () => {
      const { kept } = this.product;
      const [first] = this.#stocked;
      answer(this.#units);
      for (const variant of kept) variant.hasEarlierStock = false;
      reportEdit(this.element);
      first.stock.input.focus();
      const total = kept.reduce((sum, each) => sum + unitsOf(each), 0);
      announce(`The variants have ${plural(total, "unit")} in all.`);
    };
    return h("button", { type: "button", class: "button small", onclick }, label);
  }
}

/** Return the stock that the form shows for a variant. @param {Variant} variant */
function unitsOf({ stock }) {
  return stock.element.hidden ? 0 : (parseInteger(stock.text) ?? 0);
}
