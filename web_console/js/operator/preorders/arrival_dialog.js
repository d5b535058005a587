// @ts-check
// The dialogs that end a pre-order, and release its orders.

import { STOCK_MAX } from "../../../generated/constants.js";
import { ApiError, api, newIdempotencyKey } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { isTracked } from "../items/item_api.js";
import { showErrorIn, warningNotice } from "../widgets/error_notice.js";
import { fieldRow, integerField } from "../widgets/fields.js";
import { CheckboxField, openFormDialog } from "../widgets/form_dialog.js";
import { Submission } from "../widgets/requests.js";
import { listWaiting, releaseOrders } from "./preorder_api.js";
import { LOST_SHARD, showWaiting } from "./waiting_customers.js";

const NOT_COUNTED = "The open orders cannot be counted just now. Try again in a moment.";
const CHANGED = "The pre-order was changed elsewhere. Close this dialog, and check the stock.";
const COUNT_AGAIN =
  "The stock or the packed orders may have changed meanwhile. Check your count and the resulting " +
  "stock, and save again.";
const JUST_ORDERED = "More units have just been ordered, so this arrival was not recorded.";
const TOO_FEW =
  "You can release the oldest paid orders that these units fill. The others keep waiting, and " +
  "neither the date nor the stock changes. Customers can still order the rest of the stock. If " +
  "no more will come, set “Left to order” to 0 on the product's page, cancel the other orders " +
  "without restocking, and then record the arrival.";
const HOW_TO_COUNT =
  "Count all unpacked units that are on the shelf now, including those for orders. Leave out " +
  "those that you have packed, shipped or handed over.";

/**
 * @typedef {Pick<Api.AwaitedItem, "item" | "name"> & Partial<Api.AwaitedItem> &
 *   Partial<Pick<Api.Item, "track_stock">>} Entry
 */

/**
 * @typedef {object} Shelf the shop's records of an item's unpacked units
 * @property {string | null} [date] the item's pre-order date
 * @property {number} [expected] the stock plus `ordered`, unless the orders could not be counted
 * @property {number} ordered the units in all orders that are not packed yet
 * @property {boolean} hasLostShards
 */

/** @type {(item: string) => Promise<Shelf>} */
async function readShelf(item) {
  const listed = await listWaiting(item);
  const { preorder_date: date, units: waiting } = listed.items[0] ?? {};
  const expected = listed.expected_on_hand ?? undefined;
  // The response lacks the stock, but its field `expected` is the stock plus the waiting units.
  const stock = (listed.expected ?? 0) - (waiting ?? 0);
  const ordered = (expected ?? 0) - stock;
  return { date, expected, ordered, hasLostShards: Boolean(listed.lost_shards) };
}

/** One item in the arrival dialog. It has a count, or a checkbox if its stock is not tracked. */
class Arrival {
  isSent = false; // Whether a call that records it may have taken effect.
  /** @type {string | null} The reason why the count cannot be recorded, if it is too low. */
  shortage = null;
  /** @type {Shelf | null} The records from which the shown stock was calculated. */
  #shelf = null;
  /** @type {Promise<void> | null} */
  #loading = null;
  #result = h("p", { class: "small", role: "status" });

  /** @param {Entry} awaited @param {boolean} isAlone @param {HTMLElement} lostWarning */
  constructor(awaited, isAlone, lostWarning) {
    this.awaited = awaited;
    this.lostWarning = lostWarning;
    const { item, name, units } = awaited;
    const hint = units ? `${plural(units, "unit waits", "units wait")} in orders.` : null;
    if (!isTracked(awaited)) {
      const options = { hint, checked: isAlone };
      this.field = new CheckboxField(`arrived-${item}`, `${name} has arrived`, options);
      return;
    }
    const label = isAlone ? "Unpacked units on the shelf now" : name;
    this.field = integerField(`arrived-${item}`, label, { min: 0, max: STOCK_MAX });
    setText(this.#result, hint ?? "");
    this.field.element.append(this.#result);
    this.field.input.addEventListener("input", () => this.#load());
    if (isAlone) this.#load();
  }

  get isEntered() {
    return this.field.value !== undefined && this.field.value !== false;
  }

  /** Lock the field, because a retry would ignore a different count. */
  markSent() {
    this.isSent = this.field.input.disabled = true;
  }

  /** Replace the expected stock, which may soon be outdated. */
  markRecorded() {
    this.markSent();
    setText(this.#result, "Recorded.");
  }

  /** Note a shortage that only the server has seen, and remove the outdated expected stock. */
  markRefused() {
    this.shortage = JUST_ORDERED;
    setText(this.#result, "");
  }

  /** Show the resulting stock, after reading the open orders if they are not known yet. */
  async #load() {
    if (!this.#shelf) {
      this.#loading ??= readShelf(this.awaited.item)
        .then((shelf) => this.#show(shelf))
        .catch(() => setText(this.#result, NOT_COUNTED));
      await this.#loading;
      this.#loading = null;
    }
    if (this.#shelf) this.#show(this.#shelf);
  }

  #show(/** @type {Shelf} */ shelf) {
    if (shelf.hasLostShards) this.lostWarning.hidden = false;
    if (shelf.expected === undefined) return setText(this.#result, NOT_COUNTED);
    this.#shelf = shelf;
    const stock = this.field.value - shelf.ordered;
    const need = `Open orders need ${plural(shelf.ordered, "unit")}`;
    const outcome =
      stock < 0
        ? `${formatInteger(-stock)} more must come`
        : `the stock will be ${formatInteger(stock)}`;
    const hasCount = Number.isInteger(this.field.value);
    setText(this.#result, hasCount ? `${need}, so ${outcome}.` : `${need}.`);
  }

  /**
   * Check the count against fresh records, and show them. Resolve to the change that corrects the
   * stock and clears the date, or to null if an earlier attempt has made that change or there is a
   * `shortage`.
   */
  async prepareChange() {
    const { item, preorder_date: date } = this.awaited;
    this.shortage = null;
    await this.#loading;
    const shown = this.#shelf;
    const shelf = await readShelf(item);
    if (!shelf.date && this.isSent) return null;
    if (shelf.date !== date) throw new ApiError("conflict", CHANGED);
    const change = { ids: [item], preorder_date: "", expected_preorder_date: date };
    if (!isTracked(this.awaited)) return change;
    if (shelf.expected === undefined) throw new ApiError("unavailable", NOT_COUNTED);
    this.#show(shelf);
    const details = { field: this.field.name };
    // New and cancelled orders leave this number alone, but packing or a sale changes the shelf.
    if (shelf.expected !== shown?.expected)
      throw new ApiError("conflict", COUNT_AGAIN, { details });
    if (this.field.value < shelf.ordered) {
      const ordered = plural(shelf.ordered, "unit is", "units are");
      this.shortage = `${ordered} ordered, so this arrival was not recorded.`;
      return null;
    }
    return { ...change, quantity_change: this.field.value - shelf.expected };
  }
}

/**
 * Record the arrivals that fill their orders, and give the others a `shortage`. The server accepts
 * the call only while each item has its date.
 * @param {Arrival[]} arrivals @returns {Promise<Arrival[]>} those that are now recorded
 */
async function recordArrivals(arrivals) {
  const items = (await Promise.all(arrivals.map((each) => each.prepareChange()))).filter(Boolean);
  const full = arrivals.filter(({ shortage }) => !shortage);
  try {
    if (items.length > 0)
      await api("PATCH", "/inventory", { body: { items }, key: newIdempotencyKey() });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.outcomeUnknown) for (const each of full) each.markSent();
    const { item, reason } = error.details;
    const short = full.find(({ awaited }) => awaited.item === item);
    if (!short || reason !== "too_few_units") throw error;
    short.markRefused();
    return recordArrivals(full.filter((each) => each !== short));
  }
  for (const each of full) each.markRecorded();
  return full;
}

/**
 * Say which variants are recorded, and which came short.
 * @param {Arrival[]} full @param {Arrival[]} short
 */
function shortDeliveryNotice(full, short) {
  const names = (/** @type {Arrival[]} */ arrivals) =>
    arrivals.map(({ awaited }) => `“${awaited.name}”`).join(", ");
  return warningNotice(
    `The arrival of ${names(full)} is recorded`,
    `No orders wait for these goods any more. The pre-order of ${names(short)} continues, ` +
      "because too few units came.",
  );
}

/**
 * After a short delivery, list the waiting orders, with a button to release those that it fills.
 * @param {Arrival} arrival @param {() => void} onRelease
 */
async function offerPartialRelease({ awaited: { item, name }, field }, onRelease) {
  const onHand = field.value;
  const outcome = h("div", { role: "status" });
  const orders = h("div", { class: "stack-s" });
  const submission = new Submission();
  const release = async () => {
    const released = await releaseOrders(item, onHand);
    field.showError(null);
    setChildren(outcome, h("strong", {}, describeRelease(released)));
    onRelease();
    await showWaiting(orders, [item]);
  };
  const onclick = () => submission.run(button, release, showErrorIn(outcome));
  const label = "Release the oldest paid orders";
  const button = h("button", { type: "button", class: "button", onclick }, label);
  await showWaiting(orders, [item]);
  const title = h("p", {}, h("strong", {}, h("bdi", {}, name)));
  const group = { class: "stack-s", role: "group", "aria-label": `Orders for ${name}` };
  return h("div", group, title, h("div", {}, button), outcome, orders);
}

function describeRelease(/** @type {number | null} */ released) {
  if (released === null) return "The paid orders that these units fill are released.";
  if (released === 0) return "These units fill no further paid order.";
  return `${plural(released, "order is", "orders are")} released.`;
}

/**
 * Open the dialog that records an arrival, ends the pre-order and releases its orders.
 * @param {Entry[]} entries the awaited variants of one product
 * @param {() => void} done
 * @param {() => void} onRelease called when some orders are released while the dialog stays open
 */
export function openArrival(entries, done, onRelease) {
  const isAlone = entries.length === 1;
  const lostWarning = h("p", { class: "hint warning", hidden: true }, LOST_SHARD);
  const arrivals = entries.map((each) => new Arrival(each, isAlone, lostWarning));
  const fields = arrivals.map(({ field }) => field);
  const report = h("div", { role: "status" });
  const offer = h("div", { class: "stack" });
  // The offer is for the count that was refused.
  for (const { input } of fields) input.addEventListener("input", () => offer.replaceChildren());
  openFormDialog({
    title: isAlone ? `“${entries[0].name}” has arrived` : "What has arrived?",
    description: [
      "This ends the pre-order, and releases its orders for packing. ",
      entries.some(isTracked) && HOW_TO_COUNT,
      !isAlone && " A variant that you leave empty keeps waiting, but 0 ends its pre-order.",
    ],
    fields,
    content: [lostWarning, report, fieldRow(...fields), offer],
    confirmLabel: "Record arrival",
    send: async () => {
      const entered = arrivals.filter(({ isEntered }) => isEntered);
      const details = { field: fields[0].name };
      if (entered.length === 0)
        throw new ApiError("bad_request", "Enter what has arrived.", { details });
      offer.replaceChildren();
      const full = await recordArrivals(entered);
      for (const { awaited } of full) await releaseOrders(awaited.item);
      const short = entered.filter(({ shortage }) => shortage);
      if (short.length === 0) return full.length;
      if (full.length > 0) {
        setChildren(report, shortDeliveryNotice(full, short));
        onRelease();
      }
      for (const { field, shortage } of short) field.showError(shortage);
      const offers = await Promise.all(short.map((each) => offerPartialRelease(each, onRelease)));
      setChildren(offer, h("p", {}, TOO_FEW), offers);
      // An error keeps the dialog open, and moves the focus to its field.
      const [{ field, shortage }] = short;
      throw new ApiError("conflict", shortage, { details: { field: field.name } });
    },
    done: (count) => {
      const goods = isAlone ? `“${entries[0].name}”` : `${count} of ${entries.length} variants`;
      toast(`The arrival of ${goods} is recorded. No orders wait for these goods any more.`);
      done();
    },
  });
}

/** @param {Entry} awaited @param {() => void} done */
export function openRelease({ item, name }, done) {
  openFormDialog({
    title: `Release the orders for “${name}”?`,
    description: "Do this if you have the goods for all of them. The stock does not change.",
    confirmLabel: "Release",
    send: () => releaseOrders(item),
    done: () => {
      toast("No orders wait for this item any more.");
      done();
    },
  });
}
