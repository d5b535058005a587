// The options that tell a product's variants apart, such as Size and Colour.

import { ITEM_OPTIONS_MAX } from "../../../generated/constants.js";
import { h, icon, KeyedList, setAttribute, setText } from "../../lib/dom.js";
import { ItemField } from "../items/item_fields.js";
import { optionsOf } from "../items/item_values.js";
import { reportEdit } from "../widgets/fields.js";
import { OptionValues } from "./variant_maker.js";

const USUAL_NAMES = ["Size", "Colour", "Material", "Style"];
/** The options that a button adds, in the shop's language because customers read their names. */
const SIZE_AND_COLOUR = {
  de: ["Größe", "Farbe"],
  en: ["Size", "Colour"],
  "en-US": ["Size", "Color"],
  es: ["Talla", "Color"],
  fr: ["Taille", "Couleur"],
};

let lastId = 0;

/** The name of one option, which heads a column of the variants' table. */
class OptionName extends ItemField {
  /** @param stored the name under which the variants have the option, or null if it is new */
  constructor(stored, product, onRemove) {
    lastId += 1;
    const prefix = `option-${lastId}`;
    super("name", "", { check: "label", prefix, placeholder: "e.g. Size", options: USUAL_NAMES });
    Object.assign(this, { stored, prefix });
    this.showValue(stored);
    this.removeButton = h(
      "button",
      { type: "button", class: "button quiet icon-only", onclick: () => onRemove(this) },
      icon("trash"),
    );
    this.values = new OptionValues(this, product);
    // Enter would save, and so publish, a product that is only half entered.
    this.input.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" || event.isComposing) return;
      event.preventDefault();
      this.values.input.focus();
    });
    this.row = h(
      "div",
      { class: "field-row" },
      this.element,
      this.values.element,
      this.removeButton,
    );
  }

  get heading() {
    return this.text || "Option";
  }

  draw(number) {
    setAttribute(this.values.input, "aria-label", `Values of option ${number}`);
    setText(this.label, `Option ${number}`);
    for (const name of ["aria-label", "title"])
      setAttribute(this.removeButton, name, `Remove option ${number}`);
  }
}

/** The list of a product's options. */
export class OptionNames {
  columns = [];
  #removed = new Set(); // The stored names of the options that the user has removed.

  constructor(product, shop) {
    Object.assign(this, { product, shop });
    this.element = h("div", { class: "stack option-names" });
    this.rows = new KeyedList(
      this.element,
      (column) => column,
      (column) => ({
        element: column.row,
        update: () => column.draw(this.columns.indexOf(column) + 1),
      }),
    );
    this.addButton = addButton("Add option", () => this.add().input.focus());
    this.shortcuts = ["Add sizes", "Add colours"].map((label, index) =>
      addButton(label, () => this.add(this.#shortcutNames[index]).values.input.focus()),
    );
  }

  get #shortcutNames() {
    const language = this.shop.info?.language ?? "en";
    return SIZE_AND_COLOUR[language] ?? SIZE_AND_COLOUR[language.split("-")[0]] ?? [];
  }

  get touched() {
    return this.#removed.size > 0 || this.columns.some(({ touched }) => touched);
  }

  add(name = "") {
    const column = this.#create(null);
    if (name) column.enter(name);
    this.columns.push(column);
    reportEdit(this.addButton);
    return column;
  }

  #create(stored) {
    return new OptionName(stored, this.product, (column) => {
      column.values.dropRepeated();
      this.columns.splice(this.columns.indexOf(column), 1);
      if (column.stored !== null) this.#removed.add(column.stored);
      reportEdit(this.element);
      this.addButton.focus();
    });
  }

  /** Show the options that any of the stored variants has, and those that the user has added. */
  draw(items) {
    const names = new Set(items.flatMap(optionsOf).map(([name]) => name));
    this.columns = this.columns.filter(
      ({ stored, touched }) => names.delete(stored) || stored === null || touched,
    );
    for (const name of names) if (!this.#removed.has(name)) this.columns.push(this.#create(name));
    this.rows.show(this.columns);
    this.addButton.hidden = this.columns.length >= ITEM_OPTIONS_MAX;
    for (const [index, button] of this.shortcuts.entries()) {
      const usual = Object.values(SIZE_AND_COLOUR).map((pair) => pair[index].toLowerCase());
      const isUsed = this.columns.some(({ text }) => usual.includes(text.toLowerCase()));
      button.hidden = this.addButton.hidden || isUsed || !this.#shortcutNames[index];
    }
  }

  /** Return whether the names are valid, and show the errors. */
  check() {
    const names = this.columns.map(({ text }) => text.toLowerCase());
    const results = this.columns.map((column, index) => {
      if (column.read() === null || column.values.read() === null) return false;
      const isRepeated = this.touched && names[index] && names.indexOf(names[index]) < index;
      if (isRepeated) column.showError("Each option needs a different name.");
      const isEmpty = !column.stored && column.text && column.values.chosen.length === 0;
      if (isEmpty) column.values.showError("Enter the values, or remove this option.");
      return !isRepeated && !isEmpty;
    });
    return !results.includes(false);
  }

  markSaved() {
    this.#removed.clear();
    for (const column of this.columns)
      Object.assign(column, { stored: column.text, touched: false });
  }
}

function addButton(label, onclick) {
  // Otherwise typed values would become chips, and move the button from under the pointer.
  const onmousedown = (event) => event.preventDefault();
  return h(
    "button",
    { type: "button", class: "button", onclick, onmousedown },
    icon("plus"),
    label,
  );
}
