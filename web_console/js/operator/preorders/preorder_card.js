// @ts-check
// The card of pre-orders, on a product's page and in the overview.

import { api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatIsoDate, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { itemUrl } from "../items/item_api.js";
import { variantName } from "../items/item_values.js";
import { Poller } from "../widgets/poller.js";
import { todoRow } from "../widgets/todo.js";
import { openArrival, openRelease } from "./arrival_dialog.js";
import { openWaitingCustomers, SILENT_SHARD } from "./waiting_customers.js";

const REFRESH_MS = 30_000;
const TRUNCATED = "Too many items are awaited to count them all. The latest dates are left out.";
const NO_PERMISSION = "Recording the arrival needs the Products and Orders permissions.";

/** @typedef {Api.AwaitedItem & import("./arrival_dialog.js").Entry} Entry */

/** Lists the items that are awaited, in one row for each date, with buttons for the next step. */
export class PreorderCard {
  /** @type {Map<string, Api.AwaitedItem>} The entries of `list_preorders`, by item. */
  awaited = new Map();
  element = h("section", { "aria-label": "Pre-orders", hidden: true });
  onRelease = () => {};
  hasUnsavedEdits = () => false;
  #isPartial = false;
  #isTruncated = false;
  #shownSignature = "";

  /**
   * @param {import("../widgets/shop.js").Shop} shop
   * @param {{ hasPermission(name: string): boolean }} account
   * @param {() => void} onLoad
   */
  constructor(shop, account, onLoad) {
    this.shop = shop;
    this.account = account;
    const store = (/** @type {Api.Preorders} */ { items, missing_shards: missing, truncated }) => {
      this.awaited = new Map(items.map((each) => [each.item, each]));
      this.#isPartial = Boolean(missing?.length);
      this.#isTruncated = Boolean(truncated);
      onLoad();
    };
    const warn = (/** @type {import("../../lib/api.js").ApiError} */ { isTransient }) => {
      this.#isPartial = isTransient;
      onLoad();
    };
    this.poller = new Poller(() => api("GET", "/preorders"), store, warn);
    this.poller.intervalMs = REFRESH_MS;
  }

  /** Load the waiting orders now, and keep them up to date until the poller is stopped. */
  load = async () => {
    if (this.element.isConnected && this.account.hasPermission("orders")) await this.poller.start();
  };

  /** Show the pre-orders among a product's items. @param {Api.Item[]} items */
  showProduct(items) {
    const entries = items.map((item) => ({
      units: 0,
      orders: 0,
      ...this.awaited.get(item.id),
      item: item.id,
      name: variantName(item),
      preorder_date: item.preorder_date ?? null,
      track_stock: item.track_stock,
    }));
    this.#show(
      entries.filter((each) => each.preorder_date || each.orders),
      false,
    );
  }

  /** Show the items that are due, and those that orders wait for although they have no date. */
  showReminders() {
    this.#show([...this.awaited.values()].filter(this.#needsAttention), true);
  }

  #needsAttention = (/** @type {Entry} */ { preorder_date: date }) =>
    !date || date <= this.shop.formatDay(new Date());

  #mayHaveOrders = (/** @type {string} */ item) =>
    this.awaited.has(item) ? Boolean(this.awaited.get(item)?.orders) : this.#isTruncated;

  #show(/** @type {Entry[]} */ entries, /** @type {boolean} */ isOverview) {
    const signature = JSON.stringify([entries, this.#isPartial, this.#isTruncated]);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    this.element.hidden = entries.length === 0 && !(isOverview && this.#isPartial);
    // Without a date, nothing suggests that two items arrive together.
    const rowKey = (/** @type {Entry} */ each) => each.preorder_date || `item ${each.item}`;
    const keys = [...new Set(entries.map(rowKey))];
    const rows = keys.map((key) => entries.filter((each) => rowKey(each) === key));
    const warningClass = isOverview ? "todo todo-details hint warning" : "hint warning";
    this.element.className = isOverview ? "" : "card card-pad stack";
    setChildren(
      this.element,
      !isOverview && h("h2", { class: "card-title" }, "Pre-orders"),
      this.#isPartial && h("p", { class: warningClass }, SILENT_SHARD),
      this.#isTruncated && h("p", { class: warningClass }, TRUNCATED),
      rows.map((row) => this.#row(row, isOverview)),
    );
  }

  #row(/** @type {Entry[]} */ entries, /** @type {boolean} */ isOverview) {
    const [entry] = entries;
    const { preorder_date: date, orders } = entry;
    const isAlone = entries.length === 1;
    const name = isAlone ? entry.name : plural(entries.length, isOverview ? "item" : "variant");
    const ordered = entries.map(({ item }) => item).filter(this.#mayHaveOrders);
    const units = entries.reduce((sum, each) => sum + each.units, 0);
    // One order can wait for several items, so their numbers of orders do not add up.
    const where = isAlone ? plural(orders, "order") : "orders";
    const state = date ? `Expected ${formatIsoDate(date)}` : "No longer a pre-order";
    const badge = h("span", { class: `badge ${this.#needsAttention(entry) ? "warn" : ""}` }, state);
    const notes = [
      units > 0 && `${plural(units, "unit waits", "units wait")} in ${where}. `,
      date &&
        this.#needsAttention(entry) &&
        "The date has come: record the arrival, or enter a new date.",
    ];
    const arrival = isOverview
      ? entries.map((each) =>
          h(
            "a",
            { class: "button small", href: itemUrl(each.item) },
            isAlone ? "Open product" : each.name,
          ),
        )
      : button("Goods have arrived …", () => this.#openArrival(entries));
    const mayEnd = ["orders", "catalogue"].every((right) => this.account.hasPermission(right));
    const buttons = [
      date
        ? mayEnd
          ? arrival
          : NO_PERMISSION
        : button("Release orders …", () =>
            openRelease(entry, () => this.load().then(this.onRelease)),
          ),
      ordered.length > 0 && button("Customers", () => openWaitingCustomers(ordered)),
    ];
    const prefix = date ? "Pre-order due: " : "Orders still wait for ";
    if (isOverview)
      return todoRow({
        title: h("span", {}, prefix, h("bdi", {}, name)),
        text: `${state}. ${notes.filter(Boolean).join("")}`,
        label: "Next steps",
        details: h("div", { class: "row-s" }, buttons),
      });
    return h(
      "div",
      { class: "row between wrap-anywhere", role: "group", "aria-label": name },
      h(
        "div",
        {},
        h("p", { class: "row-s" }, h("bdi", {}, name), badge),
        h("p", { class: "muted small" }, notes),
      ),
      h("div", { class: "row-s" }, buttons),
    );
  }

  #openArrival(/** @type {Entry[]} */ entries) {
    // Saving an edited stock afterwards would correct it a second time.
    if (this.hasUnsavedEdits())
      toast("Save your changes first, or reload the page to discard them.");
    else openArrival(entries, this.#afterArrival, this.load);
  }

  /** Focus the page's heading, because reloading redraws or hides the whole card. */
  #afterArrival = () => {
    document.getElementById("title")?.focus();
    this.load();
  };

  /** List the customers who wait for the items that were just given a new date. */
  async reportNewDates(/** @type {[string, Partial<Api.Item>][]} */ changes) {
    const dated = changes.filter(([, fields]) => "preorder_date" in fields);
    if (dated.length > 0) await this.load();
    const moved = dated.filter(([id, fields]) => fields.preorder_date && this.#mayHaveOrders(id));
    if (moved.length > 0) openWaitingCustomers(moved.map(([id]) => id));
  }
}

function button(/** @type {string} */ label, /** @type {() => void} */ onclick) {
  return h("button", { type: "button", class: "button small", onclick }, label);
}
