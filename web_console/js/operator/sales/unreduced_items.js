// @ts-check
// The warning in a sale's preview about the items that will show no reduction.

import { ITEM_IDS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatMoney, plural } from "../../lib/format.js";
import { AffectedItems } from "../products/selection_dialogs.js";
import { warningNotice } from "../widgets/error_notice.js";

const TYPING_PAUSE_MS = 400;

export class UnreducedItems {
  element = h("div", { class: "stack-s", role: "status", hidden: true });
  #query = "";
  #timer = 0;
  #list = new AffectedItems([
    ["Sale", (/** @type {Api.UnreducedItem} */ { price }) => formatMoney(price)],
    [
      "30-day price",
      (/** @type {Api.UnreducedItem} */ item) => formatMoney(item.prior_price ?? null),
    ],
  ]);

  constructor() {
    this.#list.element.setAttribute("aria-label", "Items without a reduction");
  }

  /** @param {object | null} terms the arguments of `put_sale`, or null while some are missing */
  show(terms) {
    const query = JSON.stringify(terms);
    if (query === this.#query) return;
    this.#query = query;
    clearTimeout(this.#timer);
    this.#draw();
    if (!terms) return;
    this.#draw(h("p", { class: "hint" }, "Checking which items will show a reduction …"));
    this.#timer = setTimeout(() => this.#check(terms, query), TYPING_PAUSE_MS);
  }

  /**
   * Go through the catalogue until the list is full.
   * @param {object} terms
   * @param {string} query
   */
  async #check(terms, query) {
    const isWanted = () => query === this.#query && this.element.isConnected;
    if (!isWanted()) return;
    const items = [];
    /** @type {Api.SalePreview["next"] | undefined} */
    let after;
    try {
      do {
        const page = await api("POST", "/sale-preview", { body: { ...terms, after } });
        items.push(...page.items);
        after = page.next;
      } while (after && items.length < ITEM_IDS_MAX && isWanted());
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const text = "It could not be checked which items will show a reduction.";
      if (isWanted()) this.#draw(h("p", { class: "hint warning" }, text));
      return;
    }
    if (!isWanted()) return;
    if (items.length === 0) return this.#draw();
    this.#list.show(items);
    const title = `${after ? "At least " : ""}${plural(items.length, "item")} will show no reduction`;
    const text =
      "Customers pay the sale price, but see no badge. Such an item was at least as cheap at " +
      "some time in the 30 days before, was not visible then, or costs too little to reduce.";
    this.#draw(warningNotice(title, text), this.#list.element);
  }

  /** @param {Element[]} children */
  #draw(...children) {
    setChildren(this.element, children);
    this.element.hidden = children.length === 0;
  }
}
