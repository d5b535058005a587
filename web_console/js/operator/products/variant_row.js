// One variant in the table of the product form: its row, and below it, its details.

import { h, icon, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { formatInteger, formatIsoDate } from "../../lib/format.js";
import { formValues, optionText, variantName } from "../items/item_values.js";
import { fieldRow, reportEdit } from "../widgets/fields.js";
import { showThumbnails } from "./pictures_field.js";

export class VariantRow {
  #columns = null;
  #wasNew = null;

  /** @param onRemove called when the user removes the variant, or takes that back */
  constructor(variant, onRemove) {
    this.variant = variant;
    this.id = h("span", { class: "mono wrap-anywhere" });
    this.thumbnail = h("td", { role: "cell", class: "variant-image" });
    this.detailsButton = h(
      "button",
      {
        type: "button",
        class: "button small quiet",
        "aria-expanded": "false",
        onclick: () => this.#showDetails(this.detailsRow.hidden),
      },
      "Details",
    );
    this.removeButton = h(
      "button",
      { type: "button", class: "button small quiet icon-only", onclick: onRemove },
      icon("trash"),
    );
    this.keepButton = h("button", { type: "button", class: "link-button", onclick: onRemove });
    this.note = h("span", { class: "wrap-anywhere" });
    this.details = h("div", { class: "stack", role: "group" });
    this.mainRow = h("tr", { role: "row", class: "variant-main" });
    this.noteRow = wideRow("variant-note", this.note, " ", this.keepButton);
    this.detailsRow = wideRow("variant-details", this.details);
    this.detailsRow.hidden = true;
    this.element = h("tbody", { role: "rowgroup" }, this.mainRow, this.noteRow, this.detailsRow);
  }

  update(variant) {
    const { options, variants } = variant.product;
    const { columns } = options;
    this.#layOut(columns);
    const number = variants.indexOf(variant) + 1;
    const label = optionText(variant.options) || `variant ${number}`;
    const name = (element, text) => setAttribute(element, "aria-label", text);
    for (const column of columns) {
      const field = variant.optionField(column);
      setText(field.label, column.heading);
      name(field.input, `${column.heading} of variant ${number}`);
    }
    for (const field of [variant.sku, variant.price, variant.stock])
      name(field.input, `${field.label.textContent} of ${label}`);
    name(variant.forSale.input, `Visible: ${label}`);
    name(this.detailsButton, `Details of ${label}`);
    name(this.details, `Details of ${label}`);
    name(this.removeButton, `Remove ${label}`);
    setText(this.id, variant.id);
    showThumbnails(this.thumbnail, variant.shownPictures.slice(0, 1), "small");
    setAttribute(this.element, "data-variant", variant.id);
    // The last variant can only be removed together with its product.
    this.removeButton.hidden = !variants.some((each) => each !== variant && !each.isRemoved);
    this.#drawNote(label);
  }

  /** Say what saving will do beyond what the user has typed. */
  #drawNote(label) {
    const { isRemoved, isNew, name, price, stock, preorderDate, item } = this.variant;
    const isRenamed = !isNew && !name.touched && name.text !== item.name;
    const { stock: units } = formValues(item);
    const withStock = units > 0 ? ` and its stock of ${formatInteger(units)}` : "";
    const notes = isRemoved
      ? [`Saving will remove ${variantName(item)}${withStock}.`]
      : [
          price.hint.textContent,
          preorderDate.text &&
            preorderDate.input.validity.valid &&
            `Pre-order for ${formatIsoDate(preorderDate.text)}.`,
          stock.hint.textContent,
          isRenamed && `New name in carts and orders: ${name.text}`,
        ];
    setText(this.note, notes.filter(Boolean).join(" "));
    setText(this.keepButton, `Keep ${label}`);
    this.mainRow.hidden = isRemoved;
    this.noteRow.hidden = !notes.some(Boolean);
    this.keepButton.hidden = !isRemoved;
    if (isRemoved) this.#showDetails(false);
  }

  #layOut(columns) {
    const { variant } = this;
    const key = columns.map(({ prefix }) => prefix).join();
    if (key === this.#columns && variant.isNew === this.#wasNew) return;
    [this.#columns, this.#wasNew] = [key, variant.isNew];
    const focused = this.mainRow.contains(document.activeElement) && document.activeElement;
    const cell = (name, ...children) =>
      h("td", { role: "cell", class: `variant-${name}` }, children);
    setChildren(
      this.mainRow,
      this.thumbnail,
      columns.map((column) => cell("option", variant.optionField(column).element)),
      cell("sku", variant.isNew ? variant.sku.element : this.id),
      cell("price", variant.price.element),
      cell("stock", variant.stock.element),
      cell("sale", variant.forSale.element),
      cell("tools", this.detailsButton, this.removeButton),
    );
    for (const row of [this.noteRow, this.detailsRow])
      row.firstChild.colSpan = this.mainRow.children.length;
    if (focused) focused.focus();
  }

  /** Open the details if one of their fields is invalid. */
  revealErrors() {
    const { name, usualPrice, gtin, netContent, weight, group, preorderDate } = this.variant;
    const hasError = ({ error }) => error.textContent !== "";
    const isInvalid = [name, usualPrice, gtin, netContent, weight, group, preorderDate].some(
      hasError,
    );
    if (isInvalid || this.details.querySelector(".field-error:not(:empty)"))
      this.#showDetails(true);
  }

  #showDetails(isShown) {
    this.detailsRow.hidden = !isShown;
    this.detailsButton.ariaExpanded = String(isShown);
    if (!isShown || this.details.firstChild) return;
    const { name, usualPrice, gtin, netContent, weight, group, pictures } = this.variant;
    this.details.append(
      this.variant.cancelSale.element,
      fieldRow(this.variant.preorderDate),
      fieldRow(usualPrice, gtin),
      fieldRow(netContent, weight),
      fieldRow(name, group),
      h("div", { class: "field" }, h("p", { class: "label" }, "Pictures"), pictures.element),
    );
    reportEdit(this.element);
  }
}

function wideRow(name, ...children) {
  return h("tr", { role: "row", class: name }, h("td", { role: "cell" }, children));
}
