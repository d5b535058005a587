// The fields of the product form, and their validation.

import {
  CATEGORY_SEPARATOR,
  DELIVERY_DAYS_MAX,
  DESCRIPTION_CHARACTERS_MAX,
  DESCRIPTION_MARKDOWN_CHARACTERS_MAX,
  FILTER_VALUE_CHARACTERS_MAX,
  FILTER_VALUES_BYTES_MAX,
  FILTER_VALUES_MAX,
  ITEM_ID_CHARACTERS_MAX,
  ITEM_NAME_CHARACTERS_MAX,
  LABEL_CHARACTERS_MAX,
  PRICE_MAX,
  SEO_DESCRIPTION_CHARACTERS_MAX,
  SEO_TITLE_CHARACTERS_MAX,
  STANDARD_CLASS,
  STOCK_MAX,
  WEIGHT_GRAMS_MAX,
} from "../../../generated/constants.js";
import { h, setAttribute, setText } from "../../lib/dom.js";
import { decimals, formatAmount, formatInteger, formatMoney } from "../../lib/format.js";
import {
  formatMeasure,
  MEASURE_ADVICE,
  normaliseText,
  parseAmount,
  parseInteger,
  parseMeasure,
  parseRate,
} from "../../lib/input.js";
import { SelectField } from "../widgets/fields.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { capitalise } from "../widgets/words.js";

/** The tax classes that are offered before the shop has any. */
export const USUAL_TAX_CLASSES = [STANDARD_CLASS, "reduced"];

const GTIN = /^(\d{8}|\d{12,14})$/;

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
  label: (text) =>
    isValidText(text, LABEL_CHARACTERS_MAX)
      ? [text]
      : [null, `at most ${LABEL_CHARACTERS_MAX} characters`],
  description: (text) => parseLines(text, DESCRIPTION_CHARACTERS_MAX),
  description_markdown: (text) => parseLines(text, DESCRIPTION_MARKDOWN_CHARACTERS_MAX),
  seo_title: (text) => parseLines(oneLine(text), SEO_TITLE_CHARACTERS_MAX),
  seo_description: (text) => parseLines(oneLine(text), SEO_DESCRIPTION_CHARACTERS_MAX),
  filter_values: parseFilterValues,
  gtin: (text) => {
    const digits = gtinDigits(text);
    return digits === "" || GTIN.test(digits) ? [digits] : [null, "8, 12, 13 or 14 digits"];
  },
  net_content: (text) => [text && parseDecimal(text), `a number ${MEASURE_ADVICE}`],
  preorder_date: (text, { validity }) => [validity.valid ? text : null, "a complete date, or none"],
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
  lead_days: (text) => {
    const days = parseInteger(text || "0");
    return days !== null && days <= DELIVERY_DAYS_MAX
      ? [days]
      : [null, `a whole number of days, at most ${DELIVERY_DAYS_MAX}`];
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

/** Parse a text of several lines. Control characters, as pasted from a PDF, become spaces. */
function parseLines(text, maxLength) {
  return [...text].length <= maxLength
    ? [text.replace(/[^\P{Cc}\n]/gu, " ")]
    : [null, `at most ${formatInteger(maxLength)} characters`];
}

export function oneLine(text) {
  return text.replace(/[\s\p{Cc}]+/gu, " ").trim();
}

/** Parse lines such as "Colour: Red" into the API's list, which has no space after the colon. */
function parseFilterValues(text) {
  const lines = text.split("\n").map(oneLine).filter(Boolean);
  const wrong = lines.find((line) => !/^[^:]+:./.test(line));
  if (wrong) return [null, `a name, a colon and a value instead of “${wrong}”, as in Colour: Red`];
  const entries = [...new Set(lines.map((line) => line.replace(/ ?: ?/, ":")))];
  if (entries.length > FILTER_VALUES_MAX) return [null, `at most ${FILTER_VALUES_MAX} lines`];
  if (!entries.every((entry) => isValidText(entry, FILTER_VALUE_CHARACTERS_MAX)))
    return [null, `at most ${FILTER_VALUE_CHARACTERS_MAX} characters on a line`];
  const bytes = new TextEncoder().encode(entries.join("")).length;
  return bytes > FILTER_VALUES_BYTES_MAX ? [null, "fewer or shorter values"] : [entries];
}

/** Parse a positive number with up to nine digits and six decimals into the API's form. */
function parseDecimal(text) {
  const millionths = parseMeasure(text, 6);
  return millionths && millionths < 1e15 ? String(millionths / 1e6) : null;
}

function gtinDigits(text) {
  return normaliseText(text).replace(/[ -]/g, "");
}

/** Return whether a text has the length of a GTIN, and the right check digit. */
export function isValidGtin(text) {
  const weighted = [...text].reverse().map((digit, index) => digit * (index % 2 ? 3 : 1));
  return GTIN.test(text) && weighted.reduce((sum, each) => sum + each) % 10 === 0;
}

/** The keyboard for each field that holds a number. */
const INPUT_MODES = {
  gtin: "numeric",
  lead_days: "numeric",
  net_content: "decimal",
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
  filter_values: (entries) => entries.map((entry) => entry.replace(/: */, ": ")).join("\n"),
  lead_days: (days) => (days ? String(days) : ""),
  net_content: formatMeasure,
  weight_grams: (grams) => (grams ? String(grams) : ""),
  tax: (rate) => (rate > 0 && rate < 1 ? `${rate} %` : rate),
};

const COMMA_IN_VALUE = /:.*,(?!\d)/;

/** Warnings about texts that are valid, but probably a mistake. */
const WARNINGS = {
  filter_values: (text) =>
    COMMA_IN_VALUE.test(text) && "A comma does not separate values. Give each value its own line.",
  preorder_date: (text) =>
    new Date(`${text}T23:59:59`) < new Date() &&
    "This date has passed. The item is still sold as a pre-order.",
};

/**
 * A labelled field. Until the user edits it, it tracks the item's live value.
 *
 * @param check the key of its parser in `PARSERS`, which defaults to the field's name
 * @param prefix the start of its element's id, which tells fields of the same name apart
 * @param options an array of suggested values
 */
export class ItemField {
  touched = false;

  /** @param {string} name @param {string} label @param {Record<string, any>} [settings] */
  constructor(
    name,
    label,
    { check = name, prefix = "item", hint = null, lines = 1, options = null, ...properties } = {},
  ) {
    Object.assign(this, { name, check });
    const id = `${prefix}-${name}`;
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
        this.showError(null);
        this.#showWarning();
      },
      ...properties,
    });
    this.label = h("label", { for: id }, label);
    this.hint = h("p", { class: "hint", id: `${id}-hint` }, hint);
    this.warning =
      WARNINGS[name] && h("p", { class: "hint warning", role: "status", hidden: true });
    this.error = h("p", { class: "field-error", id: `${id}-error` });
    this.suggestions =
      options &&
      h(
        "datalist",
        { id: `${id}-options` },
        options.map((value) => h("option", { value })),
      );
    this.element = h(
      "div",
      { class: "field" },
      this.label,
      this.input,
      this.suggestions,
      this.hint,
      this.warning,
      this.error,
    );
  }

  get text() {
    return this.input.value.trim();
  }

  /** Set the text as if the user had typed it, but without drawing the form. */
  enter(text) {
    this.input.value = text;
    this.input.dispatchEvent(new Event("input"));
  }

  /** Show the item's current value, unless the user has edited the field. */
  showValue(value) {
    if (this.touched) return;
    const text =
      value === undefined || value === null ? "" : (FORMATTERS[this.name] ?? String)(value);
    if (this.input.value !== text) this.input.value = text;
    this.#showWarning();
  }

  #showWarning() {
    if (!this.warning) return;
    const text = WARNINGS[this.name](this.text);
    setText(this.warning, text || "");
    this.warning.hidden = !text;
  }

  /** Return the parsed value. If it is invalid, show the error and return null. */
  read() {
    const [value, expected] = PARSERS[this.check](this.text, this.input);
    this.showError(value === null ? `Enter ${expected}.` : null);
    return value;
  }

  showError(text) {
    setText(this.error, text ?? "");
    setAttribute(this.input, "aria-invalid", Boolean(text) && "true");
  }
}

/** The date that makes an item a pre-order. */
export class PreorderDateField extends ItemField {
  constructor(prefix, label, hint = "") {
    super("preorder_date", label, {
      prefix,
      hint,
      type: "date",
      min: "2000-01-01",
      max: "2999-12-31",
    });
    // Half a date fires no input event, but must not be saved as no date.
    this.input.addEventListener("keyup", () => {
      this.touched ||= this.input.validity.badInput;
    });
  }
}

/** The number under a barcode. A wrong check digit only gets a warning, as in an import. */
export class GtinField extends ItemField {
  constructor(prefix) {
    super("gtin", "Barcode (GTIN, EAN or UPC)", { prefix });
    this.hint.className = "hint warning";
    this.hint.role = "status";
    this.input.addEventListener("blur", () => this.#warn());
  }

  showValue(value) {
    super.showValue(value);
    this.#warn();
  }

  #warn() {
    const digits = gtinDigits(this.text);
    // A longer number passes through the shorter lengths while it is typed.
    const isTyping = this.touched && document.activeElement === this.input;
    const isWrong = GTIN.test(digits) && !isValidGtin(digits) && !isTyping;
    setText(this.hint, isWrong ? "The check digit is wrong. Look for a typing error." : "");
  }
}

/** A switch that is on unless the item says otherwise. If `isInverted`, on means false. */
export class ItemSwitch extends CheckboxField {
  touched = false;

  constructor(name, label, { hint, isInverted = false } = {}) {
    super(name, label, { hint, isSwitch: true });
    this.isInverted = isInverted;
    this.input.addEventListener("input", () => {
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
    super("tax_class", "Tax class", [], { hint: "Add tax classes under Settings → Tax." });
    this.shop = shop;
    this.input.addEventListener("input", () => {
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

/** Return the values of some fields by name. If one is invalid, show the errors and return null. */
export function readAll(fields) {
  const values = Object.fromEntries(fields.map((field) => [field.name, field.read()]));
  return Object.values(values).includes(null) ? null : values;
}
