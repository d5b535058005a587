// Form fields for numbers, choices, and objects or lists made of other fields.
//
// Like the fields in form_dialog.js, each has `name`, `element` and:
//
//   value             what is entered: undefined if it is empty, and null if it is invalid
//   read()            returns the value, or shows the errors and returns null
//   showValue(value)  fills in a value from the API
//
// A simple field has `showError(text)`. A field made of others has `find(path)`.

import { PRICE_MAX } from "../../../generated/constants.js";
import { h, icon, setChildren } from "../../lib/dom.js";
import { formatInteger, formatMoney } from "../../lib/format.js";
import { parseAmount, parseInteger, parsePercent } from "../../lib/input.js";
import { TextField } from "./form_dialog.js";

/** A field for a number, with its unit inside the input's border. */
export class NumberField extends TextField {
  /**
   * @param parse a function that returns the value of a text, or null if the text is invalid
   * @param format a function that returns the text of a value
   * @param expected a function that describes a valid value
   */
  constructor(name, label, { parse, format = String, expected, unit = "", ...options }) {
    const check = (text) => (text && parse(text) === null ? `Enter ${expected()}.` : null);
    super(name, label, { inputmode: "decimal", dir: null, check, ...options });
    Object.assign(this, { parse, format });
    const { input } = this;
    this.unit = h("span", { class: "unit", id: `${input.id}-unit` }, unit);
    const wrapper = h("div", { class: "with-unit" }, this.unit);
    input.replaceWith(wrapper);
    wrapper.prepend(input);
    input.setAttribute(
      "aria-describedby",
      `${this.unit.id} ${input.getAttribute("aria-describedby")}`,
    );
  }

  get value() {
    const text = super.value;
    return text && this.parse(text);
  }

  showValue(value) {
    super.showValue(value === undefined || value === null ? "" : this.format(value));
  }
}

/** Create a field for an integer from `min` to `max`. */
export function integerField(name, label, { min, max, ...options }) {
  return new NumberField(name, label, {
    parse: (text) => within(parseInteger(text), min, max),
    expected: () => `a whole number from ${min} to ${formatInteger(max)}`,
    inputmode: "numeric",
    ...options,
  });
}

/**
 * Create a field for an amount, which is typed in major units and has a value in minor units.
 *
 * @param {string} name
 * @param {string} label
 * @param money an object whose `currency` and `decimals` are read whenever they are needed
 * @param {Record<string, any>} [options]
 */
export function moneyField(name, label, money, { min = 0, ...options } = {}) {
  const format = (amount) => formatMoney(amount, { decimals: money.decimals });
  const field = new NumberField(name, label, {
    parse: (text) => within(parseAmount(text, money.decimals), min, PRICE_MAX),
    format,
    expected: () => `an amount from ${format(min)} to ${format(PRICE_MAX)}`,
    unit: money.currency ?? "",
    ...options,
  });
  field.unit.classList.add("currency");
  return field;
}

/**
 * Create a field for a percentage, whose value is a string such as "8.875".
 * @type {(name: string, label: string, options?: Record<string, any>) => NumberField}
 */
export function percentField(name, label, { min = 0, max = 99.9999, ...options } = {}) {
  return new NumberField(name, label, {
    parse: (text) => within(parsePercent(text), min, max),
    format: (rate) => (rate > 0 && rate < 1 ? `${Number(rate)} %` : String(Number(rate))),
    expected: () => `a percentage from ${min} to ${max}. Below 1, type the % too, as in 0.5 %`,
    unit: "%",
    ...options,
  });
}

function within(value, min, max) {
  return value !== null && value >= min && value <= max ? value : null;
}

/** A labelled drop-down list. */
export class SelectField extends TextField {
  #values = [];

  /** @param choices pairs of value and label. The value of "nothing" is undefined. */
  constructor(name, label, choices, options = {}) {
    super(name, label, { tag: "select", class: "select", dir: null, ...options });
    this.setChoices(choices);
  }

  /** Replace the choices. The selection stays if it is still among them. */
  setChoices(choices) {
    if (JSON.stringify(choices) === JSON.stringify(this.choices)) return;
    const { value } = this;
    this.choices = choices;
    this.#values = choices.map(([each]) => each);
    setChildren(
      this.input,
      choices.map(([each, label]) => h("option", { value: String(each ?? "") }, label)),
    );
    this.input.selectedIndex = Math.max(0, this.#values.indexOf(value));
  }

  get value() {
    return this.#values[this.input.selectedIndex];
  }

  /** Select a value, and add it to the choices if they lack it. */
  showValue(given) {
    const value = given ?? undefined;
    if (value !== undefined && !this.#values.includes(value))
      this.setChoices([...this.choices, [value, String(value)]]);
    this.input.selectedIndex = Math.max(0, this.#values.indexOf(value));
    this.showError(null);
  }
}

/** The fields of one object. Hidden fields are left out, and keys without a field are kept. */
export class FieldGroup {
  #shown = {};

  constructor(fields, element) {
    this.fields = fields;
    this.element = element;
  }

  get #visible() {
    return this.fields.filter(({ element }) => !element.hidden);
  }

  get value() {
    const values = this.fields.map(({ name, value, element }) => [
      name,
      element.hidden ? undefined : value,
    ]);
    return { ...this.#shown, ...Object.fromEntries(values) };
  }

  read() {
    return areValid(this.#visible) ? this.value : null;
  }

  showValue(object) {
    this.#shown = object;
    for (const field of this.fields) field.showValue(object[field.name]);
  }

  /** Show new values for some keys, and leave the other fields as they are. */
  showChanges(changes) {
    this.#shown = { ...this.#shown, ...changes };
    for (const field of this.fields)
      if (field.name in changes) field.showValue(changes[field.name]);
  }

  find(path) {
    return findField(this.#visible, path);
  }
}

/** A list to which the user can add rows. */
export class FieldList {
  rows = [];

  /**
   * @param createRow a function that takes a remove button, and returns a `FieldGroup`
   * @param newValue a function that returns the value of a new row
   */
  constructor(name, { addLabel, removeLabel, createRow, newValue = () => ({}) }) {
    Object.assign(this, { name, removeLabel, createRow });
    this.list = h("div", { class: "field-rows" });
    this.addButton = h(
      "button",
      { type: "button", class: "button", onclick: () => this.add([newValue()]) },
      icon("plus"),
      addLabel,
    );
    this.buttons = h("div", { class: "row-s" }, this.addButton);
    this.element = h("div", { class: "stack" }, this.list, this.buttons);
  }

  get value() {
    return this.rows.map(({ value }) => value);
  }

  read() {
    return areValid(this.rows) ? this.value : null;
  }

  /** Show a list. Existing rows are reused, so that they keep the focus. */
  showValue(values) {
    for (const row of this.rows.splice(values.length)) row.element.remove();
    for (const [index, value] of values.entries())
      (this.rows[index] ?? this.#appendRow()).showValue(value);
  }

  /** Replace the rows with others that this list has created. */
  showRows(rows) {
    this.rows = rows;
    this.list.replaceChildren(...rows.map(({ element }) => element));
  }

  find([index, ...path]) {
    return this.rows[index]?.find(path);
  }

  /** Add a row for each value, and focus the first field that needs an entry. */
  add(values) {
    const start = this.rows.length;
    for (const value of values) this.#appendRow().showValue(value);
    reportEdit(this.element);
    this.rows[start].fields
      .find(({ missing, value }) => missing && value === undefined)
      ?.input.focus();
  }

  #appendRow() {
    const onclick = () => {
      this.rows.splice(this.rows.indexOf(row), 1);
      row.element.remove();
      this.addButton.focus();
      reportEdit(this.element);
    };
    const label = { "aria-label": this.removeLabel, title: this.removeLabel };
    const row = this.createRow(
      h(
        "button",
        { type: "button", class: "button quiet icon-only", ...label, onclick },
        icon("trash"),
      ),
    );
    this.rows.push(row);
    this.list.append(row.element);
    return row;
  }
}

/** Show the errors of all fields, and return whether there are none. */
export function areValid(fields) {
  return !fields.map((field) => field.read()).includes(null);
}

/** Return the simple field at a path such as `["tax_rates", "2", "rate"]`, if there is one. */
export function findField(fields, [name, ...path]) {
  const field = fields.find((each) => each.name === name);
  return field?.find ? field.find(path) : field;
}

/**
 * Return the API's arguments for some optional lists, flags and numbers. The server keeps those that
 * are left out, so an empty one is only sent to clear an `old` one.
 */
export function optionalArguments(values, old) {
  const isSet = (value) => value === true || Number.isInteger(value) || value?.length > 0;
  return Object.fromEntries(
    Object.entries(values).filter(([name, value]) => isSet(value) || isSet(old?.[name])),
  );
}

/** Tell the form about an edit that a button made, as typing would. */
export function reportEdit(element) {
  element.dispatchEvent(new Event("input", { bubbles: true }));
}

/** Lay fields out side by side, as far as they fit. */
export function fieldRow(...fields) {
  return h(
    "div",
    { class: "field-row" },
    fields.map(({ element }) => element),
  );
}
