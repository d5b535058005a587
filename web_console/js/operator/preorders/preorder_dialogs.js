// @ts-check
// The dialogs that end a pre-order, release its orders, and list the waiting customers.

import { STOCK_MAX } from "../../../generated/constants.js";
import { ApiError, api, newIdempotencyKey } from "../../lib/api.js";
import { copyButton } from "../../lib/clipboard.js";
import { openDialog } from "../../lib/dialog.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatIsoDate, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { isTracked } from "../items/item_api.js";
import { showReadErrorIn } from "../widgets/error_notice.js";
import { fieldRow, integerField } from "../widgets/fields.js";
import { CheckboxField, openFormDialog } from "../widgets/form_dialog.js";

const RELEASE_CALLS_MAX = 10;
export const SILENT_SHARD = "Part of the shop is not responding, so waiting orders may be missing.";
const NOT_COUNTED = "The waiting orders cannot be counted just now. Try again in a moment.";
const CHANGED = "The pre-order was changed elsewhere. Close this dialog, and check the stock.";
const TOO_FEW =
  "Open the orders that you can fill, and click “Stop waiting”. If no more will come, cancel the " +
  "others and set the stock to 0.";
const HOW_TO_COUNT =
  "Count the units that arrived, including those for waiting orders. Subtract those for orders " +
  "on which you have clicked “Stop waiting”.";

function listWaiting(/** @type {string} */ item, after = "0") {
  return api("GET", `/preorders?${new URLSearchParams({ item, after })}`);
}

/** Release an item's orders. A call that times out has released some, so it is repeated. */
async function release(/** @type {string} */ item, callsLeft = RELEASE_CALLS_MAX) {
  try {
    await api("POST", "/preorders/release", { body: { item } });
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== "timeout" || callsLeft === 1) throw error;
    await release(item, callsLeft - 1);
  }
}

/** One item in the arrival dialog. It has a count, or a checkbox if its stock is not tracked. */
class Arrival {
  isSent = false; // Whether a call that records it may have taken effect.

  /** @param {any} awaited @param {boolean} isAlone */
  constructor(awaited, isAlone) {
    this.awaited = awaited;
    const { item, name, units } = awaited;
    const hint = units ? `${plural(units, "unit waits", "units wait")} in orders.` : null;
    const range = { min: 0, max: STOCK_MAX, hint };
    this.field = isTracked(awaited)
      ? integerField(`arrived-${item}`, isAlone ? "Units that arrived" : name, range)
      : new CheckboxField(`arrived-${item}`, `${name} has arrived`, { hint, checked: isAlone });
  }

  get isEntered() {
    return this.field.value !== undefined && this.field.value !== false;
  }

  /** Lock the field, because a retry would ignore a different count. */
  markSent() {
    this.isSent = this.field.input.disabled = true;
  }

  /** Resolve to the change that corrects the stock and clears the date, or to null if it is made. */
  async readChange() {
    const { item, preorder_date: date } = this.awaited;
    const { items, expected } = await listWaiting(item);
    const { preorder_date: current, units } = items[0] ?? {};
    if (!current && this.isSent) return null;
    if (current !== date) throw new ApiError("conflict", CHANGED);
    const change = { ids: [item], preorder_date: "", expected_preorder_date: date };
    if (!isTracked(this.awaited)) return change;
    if (expected === undefined) throw new ApiError("unavailable", NOT_COUNTED);
    if (this.field.value < units) {
      const message = `${plural(units, "unit is", "units are")} ordered, so nothing was changed.`;
      const details = { item, field: this.field.name, reason: "too_few_units" };
      throw new ApiError("conflict", message, { details });
    }
    return { ...change, quantity_change: this.field.value - expected };
  }
}

/** Record arrivals in one call, which the server accepts only while each item has its date. */
async function recordArrivals(/** @type {Arrival[]} */ arrivals) {
  const items = (await Promise.all(arrivals.map((each) => each.readChange()))).filter(Boolean);
  if (items.length === 0) return;
  await api("PATCH", "/inventory", { body: { items }, key: newIdempotencyKey() }).catch((error) => {
    if (error.outcomeUnknown) for (const each of arrivals) each.markSent();
    throw error;
  });
  for (const each of arrivals) each.markSent();
}

/** @param {any[]} entries the awaited variants of one product @param {() => void} done */
export function openArrival(entries, done) {
  const isAlone = entries.length === 1;
  const arrivals = entries.map((each) => new Arrival(each, isAlone));
  const fields = arrivals.map(({ field }) => field);
  const orders = h("div", { class: "stack-s" });
  openFormDialog({
    title: isAlone ? `“${entries[0].name}” has arrived` : "What has arrived?",
    description: [
      "This ends the pre-order, and releases its orders for packing. ",
      entries.some(isTracked) && HOW_TO_COUNT,
      !isAlone && " A variant that you leave empty keeps waiting, but 0 ends its pre-order.",
    ],
    fields,
    content: [fieldRow(...fields), orders],
    confirmLabel: "Record arrival",
    send: async () => {
      const entered = arrivals.filter(({ isEntered }) => isEntered);
      const details = { field: fields[0].name };
      if (entered.length === 0)
        throw new ApiError("bad_request", "Enter what has arrived.", { details });
      orders.replaceChildren();
      await recordArrivals(entered).catch(async (error) => {
        if (error.details?.reason === "too_few_units") {
          await showWaiting(orders, [error.details.item]);
          orders.prepend(h("p", {}, TOO_FEW));
        }
        throw error;
      });
      for (const { awaited } of entered) await release(awaited.item);
      return entered.length;
    },
    done: (count) => {
      const goods = isAlone ? `“${entries[0].name}”` : `${count} of ${entries.length} variants`;
      toast(`The arrival of ${goods} is recorded. No orders wait for these goods any more.`);
      done();
    },
  });
}

/** @param {{ item: string, name: string }} awaited @param {() => void} done */
export function openRelease({ item, name }, done) {
  openFormDialog({
    title: `Release the orders for “${name}”?`,
    description: "Do this if you have the goods for all of them. The stock does not change.",
    confirmLabel: "Release",
    send: () => release(item),
    done: () => {
      toast("No orders wait for this item any more.");
      done();
    },
  });
}

/** List the customers who wait for any of these items. @param {string[]} ids */
export function openWaitingCustomers(ids) {
  const list = h("div", { class: "stack-s" }, "Loading …");
  const advice = "The shop does not tell customers about a new date. Write to them, using Bcc.";
  const dialog = openDialog({
    title: "Waiting customers",
    body: [h("p", { class: "muted" }, advice), list],
    actions: [h("button", { class: "button", onclick: () => dialog.close() }, "Close")],
  });
  showWaiting(list, ids).catch(showReadErrorIn(list));
}

/** Fill an element with all orders that wait for some items, each item's oldest first. */
async function showWaiting(/** @type {HTMLElement} */ element, /** @type {string[]} */ ids) {
  /** @type {any[]} */
  const pages = [];
  for (const id of ids) {
    do pages.push(await listWaiting(id, pages.at(-1)?.next));
    while (pages.at(-1).next);
  }
  const orders = pages.flatMap((page) => page.orders);
  const emails = new Set(orders.flatMap(({ email }) => email ?? []));
  setChildren(
    element,
    pages.some((page) => page.missing_shards.length) &&
      h("p", { class: "field-error" }, SILENT_SHARD),
    emails.size > 0 && h("div", {}, copyButton([...emails].join(", "), "Copy email addresses")),
    orders.map(waitingOrder),
  );
}

function waitingOrder(
  /** @type {any} */ { id, number, status, name, email, units, preorder_date },
) {
  const link = h("a", { href: `#orders/${id}`, target: "_blank" }, `Order ${number}`);
  const facts = [
    plural(units, "unit"),
    `promised ${formatIsoDate(preorder_date)}`,
    status === "unpaid" && status,
    email,
  ];
  const details = h("p", { class: "muted small" }, facts.filter(Boolean).join(" · "));
  return h("div", { class: "wrap-anywhere" }, link, " ", h("bdi", {}, name), details);
}
