// @ts-check
// The products of a new order, which staff search for or scan.

import { QUANTITY_MAX, THUMBNAIL_WIDTHS } from "../../../generated/constants.js";
import { announce } from "../../lib/announce.js";
import { ApiError } from "../../lib/api.js";
import { h, icon, setText } from "../../lib/dom.js";
import { formatAmount, formatInteger, formatMoney } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { combobox } from "../combobox.js";
import { integerField, moneyField, reportEdit } from "../fields.js";
import { findItems, isTracked, pictureUrl } from "../products/item_api.js";

/** @typedef {import("./new_order.js").Context} Context */

const SCAN_GAP_MS = 50; // A scanner's keys follow each other faster than this.
const SCAN_CHARACTERS_MIN = 4;

/** The search field and the order's lines. Each edit by staff fires an `input` event. */
export class OrderLines {
  /** @type {Map<string, ReturnType<typeof createLine>>} */
  rows = new Map();
  scans = Promise.resolve(); // Resolves when all codes scanned so far have been looked up.
  list = h("ul", { class: "new-lines", "aria-label": "Order items" });
  #keys = { target: null, before: "", text: "", at: 0 }; // The latest run of fast keys.

  constructor(/** @type {Context} */ context) {
    this.context = context;
    this.search = combobox("Add a product", {
      placeholder: "Search or scan",
      search: (text) => this.#find(text),
      describe: (item) => [
        describeItem(item, isTracked(item) && ` · ${formatInteger(item.stock)} in stock`),
        formatMoney(item.price),
      ],
      pick: (item) => this.#pick(item),
      enter: (text) => {
        this.search.showValue("");
        this.search.show();
        this.scans = this.scans.then(() => this.#scan(text));
      },
    });
  }

  /** Take a scanned code back out of another field that had the focus. */
  catchScan = (/** @type {any} */ { key, target }) => {
    // A browser's autofill sends events without a key.
    if (!key || !target.matches("input") || target === this.search.input) return;
    if (target !== this.#keys.target || Date.now() - this.#keys.at > SCAN_GAP_MS)
      this.#keys = { target, before: target.value, text: "", at: 0 };
    this.#keys.at = Date.now();
    if (key.length === 1) this.#keys.text += key;
    const { before, text } = this.#keys;
    if (key !== "Enter" || text.length < SCAN_CHARACTERS_MIN) return;
    this.#keys.target = null;
    target.value = before;
    reportEdit(target);
    this.search.input.focus();
    this.scans = this.scans.then(() => this.#scan(text));
  };

  /** Add units of an item, and return its line. */
  add(/** @type {any} */ item, count = 1) {
    const remove = () => {
      this.rows.delete(item.id);
      row.element.remove();
      this.list.closest("section").querySelector("h2").focus();
      reportEdit(this.list);
    };
    const row = this.rows.get(item.id) ?? createLine(item, remove, this.context);
    if (!this.rows.has(item.id)) this.list.append(row.element);
    this.rows.set(item.id, row);
    row.quantity.showValue((row.quantity.value ?? 0) + count);
    return row;
  }

  #pick(/** @type {any} */ item) {
    announce(`${this.add(item).quantity.value} × ${item.name}`);
    reportEdit(this.list);
  }

  /** @returns {Promise<any[]>} */
  async #find(/** @type {string} */ text) {
    return (await findItems({ text: text || undefined, all: this.context.seesHidden })).items;
  }

  /** Add the item with this SKU or barcode, or else list what the text finds. */
  async #scan(/** @type {string} */ text) {
    const { input } = this.search;
    try {
      // Scanners report a 12-digit UPC with or without a leading zero.
      const digits = text.replace(/^0+(?=\d{7,13}$)/, "");
      const found = await this.#find(text);
      const all = digits === text || found.length ? found : await this.#find(digits);
      const matches = [
        all.filter(({ id }) => id === text),
        all.filter(({ id }) => id.toLowerCase() === text.toLowerCase()),
        all.filter(({ gtin }) => gtin?.replace(/^0+(?=\d{7})/, "") === digits),
      ].find(({ length }) => length === 1);
      if (matches) this.#pick(matches[0]);
      else if (all.length && !input.value && input.matches(":focus")) this.search.show(all);
      else toast(`“${text}” was not added, because it matches no single product.`);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      toast(`“${text}” was not added, because the search failed. Try again.`);
    }
  }
}

export function describeItem(/** @type {any} */ item, /** @type {unknown} */ stock) {
  const src = item.picture && pictureUrl(item.picture, THUMBNAIL_WIDTHS.small);
  const option = !item.name.endsWith(item.option) && item.option;
  const details = [option, item.id, item.hidden && "Hidden"].filter(Boolean).join(" · ");
  const note = h("p", { class: "item-id" }, details, stock);
  return h(
    "div",
    { class: "item-what grow" },
    h(
      "div",
      { class: "item-thumb" },
      src ? h("img", { loading: "lazy", src, alt: "" }) : icon("box"),
    ),
    h("div", { class: "wrap-anywhere" }, h("bdi", {}, item.name), note),
  );
}

/** @param {any} item @param {() => void} onclick @param {Context} context */
function createLine(item, onclick, { shop, mayCharge }) {
  const limits = {
    min: 1,
    max: QUANTITY_MAX,
    missing: "Enter 1 or more.",
    expected: () => "1 or more",
  };
  const quantity = integerField("", "Quantity", limits);
  const { decimals } = shop.info;
  const price = moneyField("", "Price", { decimals }, { expected: () => "a price" });
  price.element.hidden = !mayCharge;
  const amount = h("strong", { class: "num" });
  const shortage = h("span", { class: "field-error" });
  const remove = { class: "button quiet icon-only", "aria-label": `Remove ${item.name}`, onclick };
  const button = h("button", remove, icon("trash"));
  const fields = h("div", { role: "group", "aria-label": item.name }, quantity.element);
  fields.append(price.element, amount);
  const element = h("li", {}, describeItem(item, shortage), fields, button);
  const draw = () => {
    const stock = item.stock ? `Only ${formatInteger(item.stock)} in stock` : "Out of stock";
    setText(shortage, quantity.value > item.stock ? stock : "");
    price.input.placeholder = formatAmount(item.price);
    setText(amount, formatMoney((price.value ?? item.price) * (quantity.value ?? 0)));
  };
  return { item, quantity, price, element, draw };
}
