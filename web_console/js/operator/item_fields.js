// The fields of an item, and what may be in them.

import { h, setText } from "../lib/dom.js";
import { decimals, integer, money, typed } from "../lib/format.js";
import { amountOf, rateOf, wholeOf } from "../lib/typing.js";

const PRICE_MAX = 90_000_000;
const STOCK_MAX = 1_000_000_000;
const ID_MAX = 64;
const TEXT_MAX = 100;
const DESCRIPTION_MAX = 5_000;

/** Of a text: `[value]`, or `[null, what would be right]`. */
const CHECKS = {
  id: (text) =>
    text !== "" && fits(text, ID_MAX)
      ? [text]
      : [null, `1 to ${ID_MAX} characters, as on your labels`],
  name: (text) =>
    text !== "" && fits(text, TEXT_MAX) ? [text] : [null, `1 to ${TEXT_MAX} characters`],
  label: (text) => (fits(text, TEXT_MAX) ? [text] : [null, `at most ${TEXT_MAX} characters`]),
  description: (text) =>
    [...text].length <= DESCRIPTION_MAX
      ? [text.replace(/\r\n?/g, "\n").replace(/\t/g, " ")]
      : [null, `at most ${DESCRIPTION_MAX} characters`],
  price: (text) => {
    const amount = amountOf(text, decimals);
    return amount !== null && amount <= PRICE_MAX
      ? [amount]
      : [null, `an amount such as ${typed(1250)}, at most ${money(PRICE_MAX)}`];
  },
  stock: (text) => {
    const stock = wholeOf(text);
    return stock !== null && stock <= STOCK_MAX
      ? [stock]
      : [null, `a whole number from 0 to ${integer(STOCK_MAX)}`];
  },
  tax: (text) => [text && rateOf(text), "per cent, such as 8.1; below one with its sign: 0.5 %"],
};

function fits(text, most) {
  return [...text].length <= most && !/\p{Cc}/u.test(text);
}

/** How a field shows a value of an item. */
const SHOWN = { price: typed, tax: (rate) => (rate > 0 && rate < 1 ? `${rate} %` : rate) };

/**
 * One labelled field. What nobody has touched follows the item.
 *
 * @param check one of those above, where it is not the field's name
 * @param options that may be chosen from: () -> texts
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
      dir: ["price", "stock", "tax"].includes(name) ? null : "auto",
      inputmode: { price: "decimal", stock: "numeric", tax: "decimal" }[name],
      list: options && `${id}-options`,
      "aria-describedby": `${id}-hint ${id}-error`,
      oninput: () => {
        this.touched = true;
      },
      ...properties,
    });
    this.hint = h("p", { class: "hint", id: `${id}-hint` }, hint);
    this.error = h("p", { class: "field-error", id: `${id}-error` });
    this.element = h(
      "div",
      { class: "field" },
      h("label", { for: id }, label),
      this.input,
      options &&
        h(
          "datalist",
          { id: `${id}-options` },
          options.map((value) => h("option", { value })),
        ),
      this.hint,
      this.error,
    );
  }

  /** Show what the item has, unless somebody is changing that. */
  follow(value) {
    if (this.touched) return;
    const text = value === undefined || value === null ? "" : (SHOWN[this.name] ?? String)(value);
    if (this.input.value !== text) this.input.value = text;
  }

  /** Its value; null where it is wrong, which is said. */
  read() {
    const text = this.input.value.trim();
    const [value, right] = CHECKS[this.check](text);
    const wrong = value === null ? `It must be ${right}.` : text ? null : this.missing;
    setText(this.error, wrong ?? "");
    if (wrong) this.input.setAttribute("aria-invalid", "true");
    else this.input.removeAttribute("aria-invalid");
    return wrong ? null : value;
  }
}

/** Whether an item can be seen in the shop: a switch, on for those that can. */
export class ShownField {
  name = "hidden";
  touched = false;

  constructor() {
    this.input = h("input", {
      type: "checkbox",
      role: "switch",
      "aria-describedby": "item-shown-hint",
      onchange: () => {
        this.touched = true;
      },
    });
    this.element = h(
      "div",
      {},
      h("label", { class: "switch" }, this.input, "For sale"),
      h("p", { class: "hint", id: "item-shown-hint" }, "Off: only you and your staff see it."),
    );
  }

  follow(hidden) {
    if (!this.touched) this.input.checked = !hidden;
  }

  read() {
    return !this.input.checked;
  }
}

/** Read all fields; null where one is wrong, which then has the focus. */
export function readAll(fields) {
  const values = Object.fromEntries(fields.map((field) => [field.name, field.read()]));
  const wrong = fields.find(({ name }) => values[name] === null);
  wrong?.input.focus();
  return wrong ? null : values;
}
