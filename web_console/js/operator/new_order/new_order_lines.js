// @ts-check
// The products of a new order, which staff search for or scan.

import { QUANTITY_MAX, STOCK_MAX } from "../../../generated/constants.js";
import { announce } from "../../lib/announce.js";
import { ApiError } from "../../lib/api.js";
import { h, icon, setText } from "../../lib/dom.js";
import { formatAmount, formatInteger, formatMoney } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { getItem } from "../items/item_api.js";
import {
  describeItem,
  findByText,
  matchCode,
  stockSuffix,
  stockWords,
} from "../items/item_picker.js";
import { variantName } from "../items/item_values.js";
import { LineTexts } from "../personal_text/line_texts.js";
import { changeItems } from "../products/item_changes.js";
import { combobox } from "../widgets/combobox.js";
import { changedMeanwhile } from "../widgets/conditional_write.js";
import { integerField, moneyField, reportEdit } from "../widgets/fields.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";

/** @typedef {import("./new_order.js").Context} Context */
/** @typedef {Api.Item | Api.Product} Item */

/** The search field and the order's lines. Each edit by staff fires an `input` event. */
export class OrderLines {
  /** @type {Map<string, ReturnType<typeof createLine>>} */
  rows = new Map();
  /** @type {Promise<unknown>} Resolves when all codes scanned so far have been looked up. */
  scans = Promise.resolve();
  list = h("ul", { class: "new-lines", "aria-label": "Order items" });

  constructor(/** @type {Context} */ context) {
    this.context = context;
    this.search = combobox("Add a product", {
      placeholder: "Search or scan",
      search: (text) => findByText(text, context.seesHidden),
      describe: (item) => [describeItem(item, stockSuffix(item)), formatMoney(item.price)],
      pick: (item) => this.#pick(item),
      enter: (text) => {
        this.search.showValue("");
        this.search.show();
        this.scan(text);
      },
    });
  }

  /** Add units of an item, and return its line. */
  add(/** @type {Item} */ item, count = 1) {
    const remove = () => {
      this.remove(item.id);
      this.list.closest("section").querySelector("h2").focus();
      reportEdit(this.list);
    };
    const row = this.rows.get(item.id) ?? createLine(item, remove, this.context);
    if (!this.rows.has(item.id)) this.list.append(row.element);
    this.rows.set(item.id, row);
    row.quantity.showValue((row.quantity.value ?? 0) + count);
    return row;
  }

  remove(/** @type {string} */ id) {
    this.rows.get(id)?.element.remove();
    this.rows.delete(id);
  }

  #pick(/** @type {Item} */ item) {
    const name = variantName(item);
    if (!this.list.isConnected || this.search.input.matches(":disabled"))
      return toast(`“${name}” was not added, because the form was locked. Scan it again.`);
    announce(`${this.add(item).quantity.value} × ${name}`);
    reportEdit(this.list);
  }

  /** Add the item with this SKU or barcode, or else list what the text finds. */
  scan(/** @type {string} */ text) {
    const { input } = this.search;
    this.#enqueue(`“${text}” was not added, because the search failed. Try again.`, async () => {
      const { all, item } = await matchCode(text.trim(), this.context.seesHidden);
      if (item) this.#pick(item);
      else if (all.length && !input.value && input.matches(":focus")) this.search.show(all);
      else toast(`“${text}” was not added, because it matches no single product.`);
    });
  }

  /** If a text is exactly an item's SKU or barcode, call `onKnown` and add the item. */
  scanIfKnown(/** @type {string} */ text, /** @type {() => void} */ onKnown) {
    const failure = `The search failed. If you scanned “${text}”, correct the field and try again.`;
    return this.#enqueue(failure, async () => {
      const { item } = await matchCode(text, this.context.seesHidden);
      if (!item || (item.id !== text && /\D/.test(text))) return;
      onKnown();
      this.#pick(item);
    });
  }

  #enqueue(/** @type {string} */ failure, /** @type {() => Promise<void>} */ lookUp) {
    this.scans = this.scans.then(() => attempt(lookUp, () => toast(failure)));
    return this.scans;
  }
}

/** @param {Item} item @param {() => void} onclick @param {Context} context */
function createLine(item, onclick, { shop, account, mayCharge }) {
  const name = variantName(item);
  const limits = {
    min: 1,
    max: QUANTITY_MAX,
    missing: "Enter 1 or more.",
    expected: () => "1 or more",
  };
  const quantity = integerField("", "Quantity", limits);
  const [less, more] = [-1, 1].map((step) => stepButton(quantity, step, name));
  quantity.unit.parentNode.replaceWith(h("div", { class: "stepper" }, less, quantity.input, more));
  const { decimals } = shop.info;
  const price = moneyField("", "Price", { decimals }, { expected: () => "a price" });
  price.element.hidden = !mayCharge;
  const discount = moneyField("", "Line discount", { decimals }, { expected: () => "an amount" });
  discount.element.hidden = true;
  const amount = h("strong", { class: "num" });
  const shortage = h("span", { class: "field-error" });
  const recount = h("button", { class: "button small" }, "Recount");
  recount.onclick = () => openRecount(item, more);
  const remove = { class: "button quiet icon-only", "aria-label": `Remove ${name}`, onclick };
  const button = h("button", remove, icon("trash"));
  const fields = h("div", { role: "group", "aria-label": name }, quantity.element);
  fields.append(price.element, amount, discount.element);
  const texts = new LineTexts(item, quantity);
  const element = h(
    "li",
    {},
    describeItem(item, [shortage, recount]),
    fields,
    button,
    texts.element,
  );
  const draw = () => {
    texts.followQuantity();
    const stock = item.stock
      ? `Only ${formatInteger(item.stock)} ${stockWords(item)}`
      : "Out of stock";
    setText(shortage, quantity.value > item.stock ? stock : "");
    recount.hidden = !shortage.textContent || !account.hasPermission("catalogue");
    less.ariaDisabled = String(quantity.value === 1);
    price.input.placeholder = formatAmount(item.price);
    setText(amount, formatMoney((price.value ?? item.price) * (quantity.value ?? 0)));
  };
  const showDiscount = (/** @type {number | undefined} */ amountOff) => {
    discount.showValue(amountOff);
    discount.element.hidden = !amountOff;
  };
  return { item, quantity, price, discount, texts, element, draw, showDiscount };
}

/** @param {ReturnType<typeof integerField>} quantity the field @param {number} step @param {string} name */
function stepButton(quantity, step, name) {
  const onclick = () => {
    quantity.showValue(Math.min(QUANTITY_MAX, Math.max(1, (quantity.value ?? 0) + step)));
    announce(`${quantity.value} × ${name}`);
    reportEdit(quantity.element);
  };
  const label = `${step > 0 ? "Increase" : "Decrease"} quantity of ${name}`;
  return h("button", { "aria-label": label, onclick }, icon(step > 0 ? "plus" : "minus"));
}

/** Ask for an item's real stock and save it. Then focus `control`, which belongs to its line. */
function openRecount(/** @type {Item} */ item, /** @type {HTMLElement} */ control) {
  const hint = "Include the units of this sale. Leave out those that wait in other orders.";
  const options = { min: 0, max: STOCK_MAX, hint, missing: "Enter the number of units." };
  openFormDialog({
    title: `Recount “${variantName(item)}”`,
    fields: [integerField("stock", `Units ${stockWords(item)}`, options)],
    confirmLabel: "Save stock",
    send: ({ stock }, { key }) => saveCount(item, stock, key),
    done: () => {
      control.focus();
      control.dispatchEvent(new Event("recount", { bubbles: true }));
    },
  });
}

/**
 * Save a count. If that would undo a change of the stock, such as a sale, show that change first.
 * @param {Item} item @param {number} stock @param {string} key
 */
async function saveCount(item, stock, key) {
  const seen = item.stock;
  try {
    const edit = { changes: [[item.id, { stock }]], expected: [[item.id, { stock: seen }]] };
    await changeItems(edit, key, undefined);
    item.stock = stock;
  } catch (error) {
    if (changedMeanwhile(error).length === 0) throw error;
    item.stock = (await getItem(item.id)).stock;
    const change = `from ${formatInteger(seen)} to ${formatInteger(item.stock)}`;
    const problem = `The stock has changed ${change} meanwhile. Check your number, and save again.`;
    throw new ApiError("conflict", problem, { details: { field: "stock" } });
  }
}
