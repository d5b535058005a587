// @ts-check
// The card of the Discounts view that lists the running, scheduled and ended sales.

import { h, setChildren } from "../../lib/dom.js";
import { toast } from "../../lib/toast.js";
import { listSales } from "../items/sale_api.js";
import { errorNotice } from "../widgets/error_notice.js";
import { Poller } from "../widgets/poller.js";
import { section, table } from "../widgets/sections.js";
import { exclusionsHint } from "./exclusion_fields.js";
import { editSale, removeSale } from "./sale_dialogs.js";
import { selectionHint } from "./selection_fields.js";

/** Each state's `[tone, label]`. */
const STATES = {
  running: ["ok", "Running"],
  scheduled: ["accent", "Scheduled"],
  ended: ["", "Ended"],
};

export class Sales {
  /** @type {Api.ListedSales} */
  #list = { sales: [] };

  /** @param {import("../widgets/shop.js").Shop} shop */
  constructor(shop) {
    this.shop = shop;
    const onclick = () => this.#edit(null);
    this.create = h(
      "button",
      { type: "button", class: "button primary", disabled: true, onclick },
      "Create sale …",
    );
    this.problem = h("div", { role: "alert" });
    this.card = h("div", { class: "list" }, h("p", { class: "card-pad muted" }, "Loading sales …"));
    const note = "A sale takes a percentage off for a time, and keeps your regular prices.";
    const card = section("sales", "Sales", note, this.card, this.create);
    this.element = h("div", { class: "stack" }, this.problem, card);
    this.poller = new Poller(
      () => shop.ready.then(listSales),
      (/** @type {Api.ListedSales} */ list) => this.#show(list),
      (error) => this.problem.firstChild ?? this.problem.append(errorNotice(error, { read: true })),
    );
  }

  opened() {
    this.poller.start();
  }

  stop() {
    this.poller.stop();
  }

  /** @param {Api.ListedSale | null} sale */
  #edit(sale) {
    editSale(this.shop, sale, this.#list, { done: this.#saved, reload: this.#reload });
  }

  #saved = () => {
    toast("Saved.");
    this.create.focus();
    this.#reload();
  };

  #reload = () => {
    if (this.element.isConnected) this.poller.start();
  };

  /** @param {Api.ListedSales} list */
  #show(list) {
    this.problem.replaceChildren();
    // An unchanged table is kept, and with it the focus.
    if (!this.create.disabled && JSON.stringify(list) === JSON.stringify(this.#list)) return;
    this.#list = list;
    this.create.disabled = false;
    const rows = list.sales.toReversed().map((sale) => this.#row(sale));
    setChildren(
      this.card,
      rows.length > 0
        ? table("Sales", ["Name", "Reduction", "State", "Starts", "Ends", ""], rows)
        : h("p", { class: "card-pad muted" }, "No sales yet."),
    );
  }

  /** @param {Api.ListedSale} sale */
  #row(sale) {
    const [tone, state] = STATES[sale.state];
    /** @type {(label: string, onclick: () => void) => Element} */
    const button = (label, onclick) =>
      h(
        "button",
        { type: "button", class: "button small", "aria-label": `${label} ${sale.sale}`, onclick },
        `${label} …`,
      );
    return [
      h("bdi", { class: "wrap-anywhere" }, sale.sale),
      [`${Number(sale.percent)} % off`, selectionHint(sale), exclusionsHint(sale)],
      h("span", { class: `badge ${tone}` }, state),
      this.shop.formatDateTime(sale.starts_at),
      sale.ends_at ? this.shop.formatDateTime(sale.ends_at) : "No end",
      sale.state !== "ended" &&
        h(
          "div",
          { class: "row-s" },
          button("Edit", () => this.#edit(sale)),
          button(sale.state === "running" ? "End" : "Remove", () => removeSale(sale, this.#saved)),
        ),
    ];
  }
}
