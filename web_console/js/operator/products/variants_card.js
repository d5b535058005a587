// The card of the product form with prices and stock: plain fields, or a table of variants.

import { ITEM_IDS_MAX } from "../../../generated/constants.js";
import { h, icon, KeyedList, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { fieldRow, reportEdit } from "../widgets/fields.js";
import { MainPictures } from "./main_pictures.js";
import { NetContentOffer } from "./net_content_offer.js";
import { StockQuestion } from "./stock_question.js";
import { VariantRow } from "./variant_row.js";
import { VariantTools } from "./variant_tools.js";

export class VariantsCard {
  #single = null; // The variant whose fields are shown without a table.
  #rows = null;
  #headings = "";

  /** @param product the form, with its `shared` fields, `options` and `variants` */
  constructor(product) {
    this.product = product;
    const { shared, options } = product;
    this.tools = new VariantTools();
    this.mainPictures = new MainPictures(product);
    this.stockQuestion = new StockQuestion(product);
    this.netContentOffer = new NetContentOffer(product);
    this.heading = h("h2", { class: "card-title" });
    this.content = h("div", { class: "stack" });
    this.addButton = h(
      "button",
      { type: "button", class: "button", onclick: () => this.#add() },
      icon("plus"),
      "Add variant",
    );
    this.list = h("div", { class: "stack" });
    this.element = h(
      "section",
      { class: "card card-pad stack variants-card" },
      this.heading,
      this.content,
      options.element,
      h("div", { class: "row-s" }, options.shortcuts, options.addButton),
      this.stockQuestion.element,
      this.netContentOffer.element,
      this.mainPictures.element,
      this.list,
    );
    this.tracked = shared.place(shared.tracked);
  }

  draw() {
    const { variants, options } = this.product;
    const isSingle = variants.length === 1 && options.columns.length === 0;
    if (isSingle) this.#drawSingle(variants[0]);
    else this.#drawTable(variants, options);
    this.stockQuestion.draw();
    this.netContentOffer.draw();
    this.mainPictures.draw();
    const title = isSingle ? "Price and stock" : "Variants";
    setText(this.heading, title);
    setAttribute(this.element, "aria-label", title);
    this.list.hidden = isSingle;
    this.addButton.hidden = variants.length >= ITEM_IDS_MAX;
  }

  #drawSingle(variant) {
    const { price, usualPrice, stock, sku, gtin, netContent, weight, name } = variant;
    if (variant !== this.#single) {
      [this.#single, this.#rows] = [variant, null];
      for (const { input } of [sku, price, stock]) input.removeAttribute("aria-label");
      this.nameRow = fieldRow(name);
      setChildren(
        this.content,
        fieldRow(price, usualPrice),
        variant.cancelSale.element,
        h("div", { class: "field-row" }, this.tracked, stock.element),
        fieldRow(variant.preorderDate),
        fieldRow(sku, gtin),
        fieldRow(netContent, weight),
        this.nameRow,
      );
    }
    this.nameRow.hidden = !name.touched && name.text === this.product.shared.title.text;
  }

  #drawTable(variants, options) {
    if (!this.#rows) this.#createTable();
    const headings = ["Picture", ...options.columns.map(({ heading }) => heading), "SKU", "Price"];
    const isTracked = variants.some(({ stock }) => !stock.element.hidden);
    const labels = new Set(variants.map(({ stock }) => stock.label.textContent));
    headings.push(labels.size === 1 ? [...labels][0] : "Stock", "Visible", "Actions");
    if (`${isTracked}${headings}` !== this.#headings) {
      this.#headings = `${isTracked}${headings}`;
      const cells = headings.map((text) => h("th", { scope: "col", role: "columnheader" }, text));
      for (const cell of [cells[0], cells.at(-1)])
        cell.replaceChildren(h("span", { class: "visually-hidden" }, cell.textContent));
      setChildren(this.headRow, cells);
      this.table.classList.toggle("untracked", !isTracked);
    }
    this.element.toggleAttribute("data-few-options", options.columns.length <= 3);
    this.tools.draw(this.product, isTracked);
    this.#rows.show([null, ...variants]);
  }

  #createTable() {
    [this.#single, this.#headings] = [null, ""];
    this.headRow = h("tr", { role: "row" });
    this.table = h("table", { class: "variants", role: "table", "aria-label": "Variants" });
    const head = { element: h("thead", { role: "rowgroup" }, this.headRow), update() {} };
    this.#rows = new KeyedList(
      this.table,
      (variant) => variant,
      (variant) => (variant ? new VariantRow(variant, () => this.#remove(variant)) : head),
    );
    setChildren(this.content, this.tracked);
    setChildren(this.list, this.tools.element, this.table, h("div", {}, this.addButton));
  }

  #add() {
    const { options } = this.product;
    const variant = this.product.addVariant();
    const isFirstOption = options.columns.length === 0;
    if (isFirstOption) options.add();
    reportEdit(this.element);
    const [column] = options.columns;
    (isFirstOption ? column : variant.optionField(column)).input.focus();
  }

  #remove(variant) {
    this.product.toggleRemoval(variant);
    reportEdit(this.element);
    const row = this.#rows?.get(variant);
    (
      row?.[variant.isRemoved ? "keepButton" : "removeButton"] ?? this.product.options.addButton
    ).focus();
  }

  /** Make the fields that have errors visible. */
  revealErrors() {
    for (const variant of this.product.variants) this.#rows?.get(variant).revealErrors();
  }
}
