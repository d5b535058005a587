// @ts-check
// The preview of the items in a sale, and of their prices.

import { h, setText } from "../../lib/dom.js";
import { formatMoney, plural } from "../../lib/format.js";
import { findItems, getItems } from "../items/item_api.js";
import { salePrice, withoutSale } from "../items/sale_api.js";
import { AffectedItems } from "../products/selection_dialogs.js";
import { attempt, RequestSequence } from "../widgets/requests.js";
import { isNamed } from "./exclusion_fields.js";

/**
 * @typedef {Required<import("./selection_fields.js").Selection>} Selection
 * @typedef {Pick<Api.FoundItems, "items"> & Partial<Api.FoundItems>} Page
 */

/** A table with the first items of each category and product in a selection. */
export class SalePreview {
  /** @type {Map<string, Promise<Page>>} By query, so that typing causes no further requests. */
  #pages = new Map();
  #percent = "";
  #loads = new RequestSequence();

  constructor() {
    this.summary = h("p", { class: "label", role: "status" });
    this.list = new AffectedItems([
      ["Regular", ({ price }) => formatMoney(price)],
      ["Sale", ({ price }) => formatMoney(this.#percent ? salePrice(price, this.#percent) : null)],
    ]);
    this.element = h("div", { class: "field" }, this.summary, this.list.element);
  }

  /**
   * @param {Selection | null} selection null if nothing has been chosen yet
   * @param {import("./selection_fields.js").Names} excluded
   * @param {string} percent
   */
  async show(selection, excluded, percent) {
    this.#percent = percent;
    const isOutdated = this.#loads.start();
    /** @type {Api.Item[]} */
    let items = [];
    let summary = "The preview could not be loaded.";
    const forgetPages = () => this.#pages.clear();
    await attempt(async () => {
      const pages = selection ? await this.#load(selection) : [];
      const found = new Map(pages.flatMap((page) => page.items).map((item) => [item.id, item]));
      items = [...found.values()].filter((item) => !isNamed(item, excluded)).map(withoutSale);
      if (selection?.exclude_reduced)
        items = items.filter(({ price, compare_at_price: usual }) => (usual ?? 0) <= price);
      const isSample = pages.some(({ next }) => next);
      summary = `Preview: ${isSample ? "the first " : ""}${plural(items.length, "item")}`;
    }, forgetPages);
    if (isOutdated()) return;
    setText(this.summary, summary);
    this.list.show(items);
    this.list.element.hidden = items.length === 0;
  }

  /** @param {Selection} selection */
  #load({ categories, groups, items }) {
    /** @type {{ category?: string, group?: string, ids?: string[] }[]} */
    const queries = [
      ...(items.length > 0 ? [{ ids: items }] : []),
      ...groups.map((group) => ({ group })),
      ...categories.map((category) => ({ category })),
    ];
    const pages = (queries.length > 0 ? queries : [{}]).map((query) => {
      const key = JSON.stringify(query);
      const page = this.#pages.get(key) ?? loadPage(query);
      this.#pages.set(key, page);
      return page;
    });
    return Promise.all(pages);
  }
}

/** @type {(query: { ids?: string[] }) => Promise<Page>} */
async function loadPage(query) {
  return query.ids ? { items: [...(await getItems(query.ids)).values()] } : findItems(query);
}
