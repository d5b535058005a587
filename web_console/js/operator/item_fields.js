// The fields of the product form, and their validation.

import {
  CATEGORY_CHARACTERS_MAX,
  CATEGORY_SEPARATOR,
  DESCRIPTION_CHARACTERS_MAX,
  ITEM_ID_CHARACTERS_MAX,
  ITEM_NAME_CHARACTERS_MAX,
  LABEL_CHARACTERS_MAX,
  PRICE_MAX,
  STOCK_MAX,
  WEIGHT_GRAMS_MAX,
} from "../../generated/constants.js";
import { h, setAttribute, setChildren, setText } from "../lib/dom.js";
import { decimals, formatAmount, formatInteger, formatMoney } from "../lib/format.js";
import { parseAmount, parseInteger, parseRate } from "../lib/input.js";
import { SelectField } from "./fields.js";
import { CheckboxField } from "./form_dialog.js";
import { capitalise } from "./quorum.js";
import { USUAL_TAX_CLASSES } from "./settings_tax.js";

/**
 * Parsers for each kind of field. Each returns `[value]`, or `[null, description of a valid
 * value]`.
 */
const PARSERS = {
  id: (text) =>
    text !== "" && isValidText(text, ITEM_ID_CHARACTERS_MAX)
      ? [text]
      : [null, `1 to ${ITEM_ID_CHARACTERS_MAX} characters`],
  name: (text) =>
    text !== "" && isValidText(text, ITEM_NAME_CHARACTERS_MAX)
      ? [text]
      : [null, `1 to ${ITEM_NAME_CHARACTERS_MAX} characters`],
  group: (text) => PARSERS.label(text),
  category: (text) => {
    const path = categoryPath(text);
    return isValidText(path, CATEGORY_CHARACTERS_MAX)
      ? [path]
      : [null, `at most ${CATEGORY_CHARACTERS_MAX} characters`];
  },
  label: (text) =>
    isValidText(text, LABEL_CHARACTERS_MAX)
      ? [text]
      : [null, `at most ${LABEL_CHARACTERS_MAX} characters`],
  description: (text) =>
    [...text].length <= DESCRIPTION_CHARACTERS_MAX
      ? [text.replace(/\r\n?/g, "\n").replace(/\t/g, " ")]
      : [null, `at most ${DESCRIPTION_CHARACTERS_MAX} characters`],
  price: (text) => {
    const amount = parseAmount(text, decimals);
    return amount !== null && amount <= PRICE_MAX
      ? [amount]
      : [null, `an amount such as ${formatAmount(1250)}, at most ${formatMoney(PRICE_MAX)}`];
  },
  compare_at_price: (text) => (text ? PARSERS.price(text) : [0]),
  stock: (text) => {
    const stock = parseInteger(text);
    return stock !== null && stock <= STOCK_MAX
      ? [stock]
      : [null, `a whole number from 0 to ${formatInteger(STOCK_MAX)}`];
  },
  weight_grams: (text) => {
    const grams = parseInteger(text.replace(/\s*g$/, "") || "0");
    return grams !== null && grams <= WEIGHT_GRAMS_MAX
      ? [grams]
      : [null, "a whole number of grams, such as 1250"];
  },
  tax: (text) => [
    text && parseRate(text),
    "a percentage from 0 to 99.99. Below 1, type the % too, as in 0.5 %",
  ],
};

/** Return a category without empty levels. Unlike the server, this accepts "A >B" for "A > B". */
export function categoryPath(text) {
  const levels = text.split(/\s+>\s*|\s*>\s+/).filter(Boolean);
  return levels.join(CATEGORY_SEPARATOR);
}

function isValidText(text, maxLength) {
  return [...text].length <= maxLength && !/\p{Cc}/u.test(text);
}

/** The keyboard for each field that holds a number. */
const INPUT_MODES = {
  price: "decimal",
  compare_at_price: "decimal",
  stock: "numeric",
  tax: "decimal",
  weight_grams: "numeric",
};

/** Formatters for the fields whose values are not shown as plain strings. */
const FORMATTERS = {
  price: formatAmount,
  compare_at_price: (amount) => (amount ? formatAmount(amount) : ""),
  weight_grams: (grams) => (grams ? String(grams) : ""),
  tax: (rate) => (rate > 0 && rate < 1 ? `${rate} %` : rate),
};

/**
 * A labelled field. Until the user edits it, it tracks the item's live value.
 *
 * @param check the key of its parser in `PARSERS`, which defaults to the field's name
 * @param options an array of suggested values
 */
export class ItemField {
  touched = false;

  constructor(
    name,
    label,
    { check = name, hint = null, lines = 1, options = null, missing = null, ...properties } = {},
  ) {
    Object.assign(this, { name, check, missing });
    const id = `item-${name}`;
    this.input = h(lines > 1 ? "textarea" : "input", {
      class: `input${name === "id" ? " mono" : ""}`,
      id,
      name,
      autocomplete: "off",
      rows: lines > 1 ? lines : null,
      dir: INPUT_MODES[name] ? null : "auto",
      inputmode: INPUT_MODES[name],
      list: options && `${id}-options`,
      "aria-describedby": `${id}-hint ${id}-error`,
      oninput: () => {
        this.touched = true;
      },
      ...properties,
    });
    this.hint = h("p", { class: "hint", id: `${id}-hint` }, hint);
    this.error = h("p", { class: "field-error", id: `${id}-error` });
    this.suggestions = options && h("datalist", { id: `${id}-options` });
    if (options) this.suggest(options);
    this.element = h(
      "div",
      { class: "field" },
      h("label", { for: id }, label),
      this.input,
      this.suggestions,
      this.hint,
      this.error,
    );
  }

  get text() {
    return this.input.value.trim();
  }

  /** Replace the suggested values. */
  suggest(values) {
    setChildren(
      this.suggestions,
      [...values].map((value) => h("option", { value })),
    );
  }

  /** Show the item's current value, unless the user has edited the field. */
  showValue(value) {
    if (this.touched) return;
    const text =
      value === undefined || value === null ? "" : (FORMATTERS[this.name] ?? String)(value);
    if (this.input.value !== text) this.input.value = text;
  }

  /** Return the parsed value. If it is invalid, show the error and return null. */
  read() {
    const { text } = this;
    const [value, expected] = PARSERS[this.check](text);
    const error = value === null ? `Enter ${expected}.` : text ? null : this.missing;
    this.showError(error);
    return error ? null : value;
  }

  showError(text) {
    setText(this.error, text ?? "");
    setAttribute(this.input, "aria-invalid", Boolean(text) && "true");
  }
}

/** A switch that is on unless the item says otherwise. If `isInverted`, on means false. */
export class ItemSwitch extends CheckboxField {
  touched = false;

  constructor(name, label, { hint, isInverted = false }) {
    super(name, label, { hint, isSwitch: true });
    this.isInverted = isInverted;
    this.input.addEventListener("change", () => {
      this.touched = true;
    });
  }

  showValue(value) {
    if (!this.touched) super.showValue(value !== this.isInverted);
  }

  read() {
    return this.input.checked !== this.isInverted;
  }
}

/** The choice among the shop's tax classes. The standard class is the empty string. */
export class TaxClassField extends SelectField {
  touched = false;

  constructor(shop) {
    super("tax_class", "Tax class", [], { hint: "The rates of each class are in the settings." });
    this.shop = shop;
    this.input.addEventListener("change", () => {
      this.touched = true;
    });
  }

  showValue(taxClass) {
    if (this.touched) return;
    const [standard] = USUAL_TAX_CLASSES;
    const toValue = (name) => (name === standard ? "" : name);
    const chosen = taxClass || standard;
    const taxed = this.shop.info?.tax_rates?.map((rate) => rate.class) ?? [];
    const names = new Set([...USUAL_TAX_CLASSES, ...taxed, chosen]);
    this.setChoices([...names].map((name) => [toValue(name), capitalise(name)]));
    if (this.value !== toValue(chosen)) super.showValue(toValue(chosen));
  }
}

/** Return the values of all fields. If one is invalid, focus it and return null. */
export function readAll(fields) {
  const values = Object.fromEntries(fields.map((field) => [field.name, field.read()]));
  const invalid = fields.find(({ name }) => values[name] === null);
  invalid?.input.focus();
  return invalid ? null : values;
}
