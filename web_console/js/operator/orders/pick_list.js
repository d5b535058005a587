// @ts-check
// The pick list, which adds up the units to fetch from the shelves for several orders.

import { h } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { isCancelled } from "../../lib/order_state.js";
import { storedLabel, textList } from "../personal_text/line_texts.js";
import { listOrders } from "./order_labels.js";
import { Refundable } from "./refund_amounts.js";
import { distinctHolds, textsOf } from "./shipping_holds.js";

// A text with more lines is printed as one paragraph, as on a packing slip.
const TEXT_LINES_MAX = 12;

/** @typedef {Api.ShownLine & { left: number }} Line */

/** The units of one item in all orders. */
class ItemTotal {
  units = 0;
  /** @type {Map<string, number>} The units with each personal text or choice. */
  texts = new Map();
  /** @type {Line | undefined} The first line with texts or choices, which has their label. */
  personal;
  /** @type {Api.Order[]} The orders whose refunds do not say which texts are still wanted. */
  doubtful = [];

  constructor(/** @type {Line} */ { item, name }) {
    this.item = item;
    this.name = name ?? item;
  }

  add(/** @type {Line} */ line, /** @type {Api.Order} */ order) {
    this.units += line.left;
    if (line.texts?.length || line.choice_label) this.personal ??= line;
    if (!line.texts?.length) return;
    for (const { text, quantity } of line.texts)
      this.texts.set(text, (this.texts.get(text) ?? 0) + Math.min(quantity, line.left));
    const areUnitsAlike = line.texts[0].quantity === line.quantity;
    if (line.left < line.quantity && !areUnitsAlike) this.doubtful.push(order);
  }
}

/**
 * Create the sheet for `printDocument`. It leaves out refunded units and cancelled orders.
 * @param {Api.Order[]} orders
 * @param {string} time the time of printing, as text
 */
export function pickList(orders, time) {
  const counted = orders.filter((order) => !isCancelled(order));
  const cancelled = orders.filter(isCancelled);
  const totals = addUp(counted);
  const units = totals.reduce((sum, total) => sum + total.units, 0);
  const headings = ["Quantity", "Product", "SKU", "Picked"];
  const notes = [
    ...describeHolds(counted),
    ...(cancelled.length > 0 ? [`Cancelled, and not counted: ${listOrders(cancelled)}.`] : []),
  ];
  return h(
    "article",
    { class: "slip pick-list" },
    h("header", {}, h("h2", {}, "Pick list"), h("p", {}, time)),
    h("p", { class: "slip-sum" }, `${plural(units, "item")} in ${plural(counted.length, "order")}`),
    notes.map((note) => h("p", { class: "slip-note" }, note)),
    h(
      "table",
      {},
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          headings.map((title) => h("th", { scope: "col" }, title)),
        ),
      ),
      h("tbody", {}, totals.map(itemRow)),
    ),
  );
}

/** Return the total of each item, sorted by name so that a product's variants are together. */
function addUp(/** @type {Api.Order[]} */ orders) {
  /** @type {Map<string, ItemTotal>} */
  const totals = new Map();
  for (const order of orders) {
    for (const line of new Refundable(order).lines.filter(({ left }) => left > 0)) {
      if (!totals.has(line.item)) totals.set(line.item, new ItemTotal(line));
      totals.get(line.item)?.add(line, order);
    }
  }
  const { compare } = new Intl.Collator(undefined, { numeric: true });
  return [...totals.values()].sort((one, other) => compare(one.name, other.name));
}

/** Return a sentence for each kind of hold that any of the orders has. */
function describeHolds(/** @type {Api.Order[]} */ orders) {
  const labelsOf = (/** @type {Api.Order} */ order) =>
    distinctHolds(order).map((hold) => textsOf(hold).label);
  return [...new Set(orders.flatMap(labelsOf))].map((label) => {
    const held = orders.filter((order) => labelsOf(order).includes(label));
    return `Counted, but marked “${label}”: ${listOrders(held)}.`;
  });
}

function itemRow(/** @type {ItemTotal} */ { item, name, units, texts, personal, doubtful }) {
  const counts = [...texts].map(([text, quantity]) => ({ text, quantity }));
  counts.sort((one, other) => other.quantity - one.quantity);
  const warning = `Partly refunded: check which texts are still wanted in ${listOrders(doubtful)}.`;
  return h(
    "tr",
    {},
    h("td", { class: "slip-quantity" }, `${formatInteger(units)} ×`),
    h(
      "td",
      {},
      h("bdi", {}, name),
      personal && [
        h("p", { class: "slip-label", dir: "auto" }, storedLabel(personal)),
        textList({ ...personal, texts: counts, quantity: units }, false, TEXT_LINES_MAX),
      ],
      doubtful.length > 0 && h("strong", {}, warning),
    ),
    h("td", {}, h("bdi", {}, item)),
    h("td", {}, h("span", { class: "slip-box" })),
  );
}
