// The options that tell a product's variants apart, such as "Size: M" and "Colour: Blue".

import { ITEM_OPTIONS_MAX } from "../../generated/constants.js";
import { h, icon, setChildren } from "../lib/dom.js";
import { reportEdit } from "./fields.js";
import { ItemField } from "./item_fields.js";

const USUAL_NAMES = ["Size", "Colour", "Material", "Style"];

/** Return an item's options as `[name, value]` pairs. A plain `option` has no name. */
export function optionsOf({ option, options }) {
  if (options) return Object.entries(options);
  return option ? [["", option]] : [];
}

/** Return the arguments that give `item` these options. */
export function optionArguments(pairs, item) {
  const [name, value = ""] = pairs[0] ?? [];
  if (name) return { options: Object.fromEntries(pairs) };
  return { option: value, ...(item.options && { options: {} }) };
}

/** Return the values of the options as one text, such as "M / Blue". */
export function optionText(pairs) {
  return pairs
    .map(([, value]) => value)
    .filter(Boolean)
    .join(" / ");
}

/** A list of options, with the same interface as the fields in item_fields.js. */
export class OptionsField {
  name = "options";
  touched = false;
  toArguments = optionArguments;
  #rows = [];
  #isRequired = false;
  #original = null;

  constructor() {
    this.list = h("div", { class: "stack" });
    this.addButton = h(
      "button",
      { type: "button", class: "button small", onclick: () => this.#add() },
      icon("plus"),
      "Add option",
    );
    this.element = h(
      "div",
      {
        class: "stack-s",
        oninput: () => {
          this.touched = true;
        },
      },
      this.list,
      h("div", {}, this.addButton),
    );
  }

  /** The input to focus: the first invalid one, or else the first value. */
  get input() {
    return (
      this.list.querySelector("[aria-invalid]") ?? this.#rows[0]?.value.input ?? this.addButton
    );
  }

  /** The options as they are typed. */
  get pairs() {
    return this.#rows.map(({ name, value }) => [name.text, value.text]);
  }

  /** The options that were typed for the original item. */
  get originalPairs() {
    return this.#rows.map(({ name, original }) => [name.text, original.text]);
  }

  /** Require options for a new variant of `original`, and ask for the original's if it has none. */
  requireFor(original) {
    this.#isRequired = true;
    this.#original = original.option ? null : original;
  }

  showValue(pairs = []) {
    if (this.touched || JSON.stringify(pairs) === JSON.stringify(this.pairs)) return;
    this.#show(pairs);
  }

  read() {
    const rows = this.#rows.filter((row) => this.#isRequired || row.name.text || row.value.text);
    const names = rows.map(({ name }) => name.text.toLowerCase());
    let isValid = true;
    for (const [index, { name, value, original }] of rows.entries()) {
      name.missing = rows.length > 1 ? "Name this option." : null;
      if ([name, value, original].map((field) => field?.read()).includes(null)) isValid = false;
      if (names[index] && names.indexOf(names[index]) < index) {
        name.showError("Each option needs a different name.");
        isValid = false;
      }
    }
    return isValid ? rows.map(({ name, value }) => [name.text, value.text]) : null;
  }

  /** Replace the rows. Each entry is `[name, value, value of the original item]`. */
  #show(entries) {
    this.#rows = entries.map((entry, index) => this.#createRow(entry, index, entries.length));
    setChildren(
      this.list,
      this.#rows.map(({ element }) => element),
    );
    this.addButton.hidden = entries.length >= ITEM_OPTIONS_MAX;
  }

  #entries() {
    return this.#rows.map(({ name, value, original }) => [name.text, value.text, original?.text]);
  }

  #add() {
    this.#show([...this.#entries(), ["", ""]]);
    reportEdit(this.element);
    this.#rows.at(-1).name.input.focus();
  }

  #remove(index) {
    this.#show(this.#entries().toSpliced(index, 1));
    reportEdit(this.element);
    this.addButton.focus();
  }

  #createRow([nameText, valueText, originalText], index, count) {
    const field = (part, label, text, options) => {
      const created = new ItemField(`option-${index}-${part}`, label, {
        check: "label",
        ...options,
      });
      created.showValue(text);
      return created;
    };
    const name = field("name", "Option", nameText, {
      placeholder: "e.g. Size",
      options: USUAL_NAMES,
    });
    const missing = "Enter a value, such as M or Blue.";
    const value = field("value", "Value", valueText, { placeholder: "e.g. M", missing });
    const original =
      this.#original &&
      field("original", "Existing variant", originalText, {
        placeholder: "e.g. S",
        hint: `The value for ${this.#original.name}.`,
        missing,
      });
    const label = `Remove option ${index + 1}`;
    const element = h(
      "div",
      { class: "option-row", role: "group", "aria-label": `Option ${index + 1}` },
      h("div", {}, name.element, value.element, original?.element),
      (count > 1 || !this.#isRequired) &&
        h(
          "button",
          {
            type: "button",
            class: "button quiet icon-only",
            "aria-label": label,
            title: label,
            onclick: () => this.#remove(index),
          },
          icon("trash"),
        ),
    );
    return { name, value, original, element };
  }
}
