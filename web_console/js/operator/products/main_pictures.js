// @ts-check
// Lets each colour, or each value of another option, show one of the product's pictures first.

import { ITEM_PICTURES_MAX, THUMBNAIL_WIDTHS } from "../../../generated/constants.js";
import { h, KeyedList, setAttribute, setText } from "../../lib/dom.js";
import { pictureUrl } from "../items/item_api.js";
import { SelectField } from "../widgets/fields.js";

/** @typedef {import("./product_form.js").ProductForm} ProductForm */
/** @typedef {import("./variant.js").Variant} Variant */
/** @typedef {{ value: string, variants: Variant[], pictures: string[] }} Choice */

const COLOUR = /colou?r|farbe|couleur|kleur/i;
const SIZE = /size|grö(ß|ss)e|taille|talla|taglia|maat/i;

let lastId = 0;

/** A row of the product's pictures for each value of one option. */
export class MainPictures {
  #option = new SelectField("pictured_option", "Pictures depend on", []);
  #isOptionChosen = false;
  #heading = h("p", { class: "label" });
  #list = h("div", { class: "main-pictures" });
  element = h(
    "div",
    { class: "stack-s", role: "group", "aria-label": "Main pictures" },
    this.#heading,
    this.#list,
    this.#option.element,
  );

  /** @param {ProductForm} product */
  constructor(product) {
    this.product = product;
    this.rows = new KeyedList(
      this.#list,
      (/** @type {Choice} */ { value }) => value,
      () => new PictureChoice(product),
    );
    this.#option.input.addEventListener("input", () => {
      this.#isOptionChosen = true;
    });
  }

  draw() {
    const { kept, options, pictures } = this.product;
    const columns = options.columns
      .filter(({ text, values }) => values.chosen.length > 1 && !SIZE.test(text))
      .sort((first, second) => Number(COLOUR.test(second.text)) - Number(COLOUR.test(first.text)));
    const chosen = this.#isOptionChosen && this.#option.value;
    const column = columns.find(({ prefix }) => prefix === chosen) ?? columns[0];
    /** @type {string[]} */
    const values = column?.values.chosen ?? [];
    const choices = values.map((value) => {
      /** @type {Variant[]} */
      const variants = column.values.variantsWith(value, kept);
      // With more pictures than one variant can hold, a value chooses among its own.
      const own = () => [...new Set(variants.flatMap(({ listedPictures }) => listedPictures))];
      return { value, variants, pictures: pictures.length > ITEM_PICTURES_MAX ? own() : pictures };
    });
    const shown = choices.filter((choice) => choice.pictures.length > 1);
    this.rows.show(shown);
    this.element.hidden = shown.length === 0;
    this.#option.element.hidden = columns.length < 2;
    if (!column) return;
    setText(this.#heading, `${column.heading}: choose the picture that customers see first`);
    this.#option.setChoices(columns.map(({ prefix, heading }) => [prefix, heading]));
    if (this.#option.value !== column.prefix) this.#option.showValue(column.prefix);
  }
}

/** The radio buttons with which the variants of one value get their main picture. */
class PictureChoice {
  /** @type {Variant[]} */
  #variants = [];
  #name = h("span", { class: "wrap-anywhere" });
  #list = h("div", { class: "row-s" });
  element = h("div", { role: "radiogroup" }, this.#name, this.#list);

  /** @param {ProductForm} product */
  constructor(product) {
    lastId += 1;
    const name = `main-picture-${lastId}`;
    this.buttons = new KeyedList(
      this.#list,
      (/** @type {{ picture: string }} */ { picture }) => picture,
      (/** @type {{ picture: string }} */ { picture }) =>
        pictureButton(name, picture, () => product.chooseMainPicture(this.#variants, picture)),
    );
  }

  /** @param {Choice} choice */
  update({ value, variants, pictures }) {
    this.#variants = variants;
    setText(this.#name, value);
    setAttribute(this.element, "aria-label", `Main picture of ${value}`);
    const mains = new Set(variants.map(({ shownPictures }) => shownPictures[0]));
    const isMain = (/** @type {string} */ picture) => mains.size === 1 && mains.has(picture);
    this.buttons.show(
      pictures.map((picture, index) => ({ picture, index, isChecked: isMain(picture) })),
    );
  }
}

/** @param {string} name @param {string} picture @param {() => void} oninput */
function pictureButton(name, picture, oninput) {
  // Enter would save, and so publish, a product that is only half entered.
  const onkeydown = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    input.click();
  };
  const input = h("input", { type: "radio", name, oninput, onkeydown });
  const src = pictureUrl(picture, THUMBNAIL_WIDTHS.small);
  return {
    element: h("span", {}, h("img", { loading: "lazy", src, alt: "" }), input),
    /** @param {{ index: number, isChecked: boolean }} state */
    update({ index, isChecked }) {
      setAttribute(input, "aria-label", `Picture ${index + 1}`);
      input.checked = isChecked;
    },
  };
}
