// @ts-check
// Offers the amounts in a product's options, such as 250 g, as the net content of its variants.

import { announce } from "../../lib/announce.js";
import { h, setText } from "../../lib/dom.js";
import { formatMeasure } from "../../lib/input.js";
import { reportEdit } from "../widgets/fields.js";
import { formatList } from "../widgets/words.js";

/** @typedef {import("./variant.js").Variant} Variant */

const AMOUNTS_SHOWN_MAX = 6;
const UNITS = Object.entries({
  g: /^(g|gr|grams?|gramm)$/i,
  kg: /^(kg|kilo)$/i,
  ml: /^ml$/i,
  cl: /^cl$/i,
  l: /^(l|ltr|liters?|litres?)$/i,
});
const AMOUNT = /^(?:([1-9]\d{0,2}) ?[xX×] ?)?(0|[1-9]\d{0,4})(?:[.,](\d{1,3}))? ?([A-Za-z]+)\.?$/;
const DIGIT = /\d/;
const MULTIPACK =
  /\d ?(?:[x×]|er\b|st|pc)|[x×] ?\d|pack(?!ung|ag)|set\b|\b(?:case|box|duo)\b|bundle|kiste|kasten|karton/i;

/**
 * Return the net content in the values of a variant's options, or null if in doubt. The import has
 * the same rule, in `net_contents.py`.
 * @param {string} title
 * @param {string[]} values
 */
export function findNetContent(title, values) {
  const texts = values.map((each) => each.normalize("NFKC").trim());
  const numbered = texts.filter((each) => DIGIT.test(each));
  const others = [title, ...texts.filter((each) => !numbered.includes(each))];
  if (numbered.length !== 1 || others.some((each) => MULTIPACK.test(each))) return null;
  return parseAmount(numbered[0]);
}

/** @param {string} text */
function parseAmount(text) {
  const [, count, whole, fraction = "", name = ""] = AMOUNT.exec(text) ?? [];
  const [unit] = UNITS.find(([, names]) => names.test(name)) ?? [];
  if (!unit) return null;
  // 5G is a network, and 2L and 32L are sizes of clothes.
  if (["G", "L"].includes(name) && !(count || fraction || whole === "1")) return null;
  const hasThousands = fraction.length === 3 && whole !== "0";
  if (hasThousands && !["g", "ml"].includes(unit)) return null; // 1.500 kg may be a pallet.
  const thousandths = Number(whole + fraction.padEnd(3, "0")) * (hasThousands ? 1000 : 1);
  const amount = (thousandths * Number(count ?? 1) * (unit === "cl" ? 10 : 1)) / 1000;
  return amount > 0 && amount < 1_000_000 ? `${amount} ${unit === "cl" ? "ml" : unit}` : null;
}

/** The notice above the table of variants. Ignoring it changes nothing. */
export class NetContentOffer {
  #text = h("p", {});
  #button = h(
    "button",
    { type: "button", class: "button small", onclick: () => this.#accept() },
    "Use as net content",
  );
  element = h(
    "div",
    { class: "notice", role: "group", "aria-label": "Unit price", tabindex: -1, hidden: true },
    h("div", { class: "stack-s wrap-anywhere" }, this.#text, h("div", {}, this.#button)),
  );
  #isAccepted = false;

  /** @param {import("./product_form.js").ProductForm} product */
  constructor(product) {
    this.product = product;
  }

  /** The variants without a net content, with their amounts. @returns {[Variant, string][]} */
  get #offers() {
    const { kept, shared } = this.product;
    return kept.flatMap((/** @type {Variant} */ variant) => {
      const values = variant.options.map((/** @type {string[]} */ [, value]) => value);
      const content = !variant.netContent.text && findNetContent(shared.title.text, values);
      return content ? [[variant, content]] : [];
    });
  }

  draw() {
    const amounts = [...new Set(this.#offers.map(([, content]) => content))].map(formatContent);
    const more = amounts.splice(AMOUNTS_SHOWN_MAX).length;
    if (more) amounts.push(`${more} more`);
    this.#isAccepted &&= amounts.length === 0;
    this.element.hidden = amounts.length === 0 && !this.#isAccepted;
    this.#button.hidden = this.#isAccepted;
    setText(
      this.#text,
      this.#isAccepted
        ? "The amounts have been entered as each variant's net content."
        : "To show a price per kilogram or litre, use the options' amounts as the net content: " +
            `${formatList(amounts)}.`,
    );
  }

  #accept() {
    for (const [{ netContent }, content] of this.#offers) {
      const [amount, unit] = content.split(" ");
      netContent.unit.value = unit;
      netContent.enter(formatMeasure(amount));
    }
    this.#isAccepted = true;
    reportEdit(this.element);
    this.element.focus();
    announce(this.#text.textContent);
  }
}

/** @param {string} content */
function formatContent(content) {
  const [amount, unit] = content.split(" ");
  return `${formatMeasure(amount)}\u00a0${unit}`;
}
