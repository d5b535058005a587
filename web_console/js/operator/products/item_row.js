// The rows of the product list. An item's stock can be edited in its row.

import { THUMBNAIL_WIDTHS } from "../../../generated/constants.js";
import { announceError } from "../../lib/announce.js";
import { newIdempotencyKey } from "../../lib/api.js";
import { h, setAttribute, setText } from "../../lib/dom.js";
import { formatInteger, formatMoney } from "../../lib/format.js";
import { normaliseText, parseInteger } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { isTracked, itemUrl, pictureUrl } from "../items/item_api.js";
import { stockWords } from "../items/item_picker.js";
import { optionsOf, titleOf, variantName } from "../items/item_values.js";
import { errorMessage } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";

let dismissUndo = () => {}; // Dismisses the undo toast. Only the last change can be undone.

/** Return whether an item's stock has reached the shop's `low_stock` setting. */
function isLowOnStock({ stock }, shop) {
  return stock <= (shop.info?.low_stock ?? 0);
}

/** Return whether an item gets the standard tax rate only because its class has no rate. */
function lacksTaxRate({ tax, tax_class: taxClass }, { info }) {
  return Boolean(taxClass && !tax && info?.tax_rates?.every((rate) => rate.class !== taxClass));
}

/** Return the items' units as texts such as "12 in stock" and "5 left to order". */
function stockTotals(items) {
  const totals = new Map();
  for (const item of items.filter(isTracked)) {
    const words = stockWords(item);
    totals.set(words, (totals.get(words) ?? 0) + item.stock);
  }
  return [...totals].map(([words, units]) => `${formatInteger(units)} ${words}`);
}

/** Create the cell with a row's checkbox. */
function selectCell(checkbox) {
  return h("td", { role: "cell", class: "item-box" }, h("label", { class: "check" }, checkbox));
}

/** The heading row above the variants of one product. */
export class GroupRow {
  constructor(selection) {
    this.selection = selection;
    this.checkbox = h("input", {
      type: "checkbox",
      onchange: () => selection.select(this.members, this.checkbox.checked),
    });
    this.name = h("a", { class: "wrap-anywhere", dir: "auto" });
    this.count = h("span", { class: "muted small" });
    this.element = h(
      "tr",
      { role: "row", class: "group-row" },
      selectCell(this.checkbox),
      h("th", { scope: "rowgroup", role: "rowheader", colspan: 4 }, this.name, " ", this.count),
    );
  }

  update({ members }) {
    const title = titleOf(members[0]);
    const selected = members.filter((item) => this.selection.has(item)).length;
    this.members = members;
    this.checkbox.checked = selected === members.length;
    this.checkbox.indeterminate = selected > 0 && selected < members.length;
    setAttribute(this.checkbox, "aria-label", `Select the variants of ${title}`);
    setText(this.name, title);
    setAttribute(this.name, "href", itemUrl(members[0].id));
    setText(this.count, [`${members.length} variants`, ...stockTotals(members)].join(", "));
  }
}

/**
 * The row of one item. `restock(id, delta, key)` changes its stock and resolves to the updated
 * item.
 */
export class ItemRow {
  #stockAtEdit = null; // The stock when the user began to edit it.
  #pending = false;

  constructor(item, restock, shop, selection) {
    Object.assign(this, { item, restock, shop, selection });
    const { id } = item;
    this.checkbox = h("input", {
      type: "checkbox",
      "aria-label": `Select ${id}`,
      onchange: () => selection.select([this.item], this.checkbox.checked),
    });
    this.options = h("div", { class: "item-options", dir: "auto" });
    this.image = h("img", {
      alt: "",
      hidden: true,
      width: 36,
      height: 36,
      loading: "lazy",
      decoding: "async",
      onerror: () => {
        this.image.hidden = true;
      },
    });
    this.name = h("a", { href: itemUrl(id), dir: "auto" });
    this.hidden = h("span", { class: "badge" }, "Hidden");
    this.waiting = h("span", { class: "badge accent" });
    this.preorder = h("span", { class: "badge accent" }, "Pre-order");
    this.taxWarning = h("span", { class: "badge warn" });
    this.category = h("span", { class: "wrap-anywhere", dir: "auto" });
    this.price = h("span", {});
    this.formerPrice = h("s", { class: "muted small" });
    this.untracked = h("span", { class: "muted small" }, "Not tracked");
    this.stock = h("input", {
      class: "input num",
      inputmode: "numeric",
      autocomplete: "off",
      "aria-label": `Stock of ${id}`,
      title: "Enter the stock, or +12 to add 12 units",
      onbeforeinput: ({ data }) => {
        // A sign begins a change, which must not run into the digits of the stock.
        if (/^[-+−–]/.test(normaliseText(data ?? "")) && this.#stockAtEdit === null)
          this.stock.select();
      },
      oninput: () => {
        this.#stockAtEdit ??= this.item.stock;
      },
      onchange: () => this.#onStockEntered(),
      onkeydown: (event) => {
        if (event.key === "Escape") this.#showStock();
      },
    });
    this.note = h("div", { class: "item-note", hidden: true });
    const cell = (name, ...children) => h("td", { role: "cell", class: `item-${name}` }, children);
    this.element = h(
      "tr",
      { "data-item": id, role: "row" },
      selectCell(this.checkbox),
      h(
        "th",
        { scope: "row", role: "rowheader" },
        h(
          "div",
          { class: "item-what" },
          h("div", { class: "item-thumb" }, icon("box"), this.image),
          h(
            "div",
            { class: "wrap-anywhere" },
            this.name,
            " ",
            this.hidden,
            " ",
            this.waiting,
            " ",
            this.preorder,
            " ",
            this.taxWarning,
            this.options,
            h("div", { class: "item-id mono" }, id),
            this.note,
          ),
        ),
      ),
      cell("category", this.category),
      cell("price num", this.formerPrice, this.price),
      cell("stock num", this.stock, this.untracked),
    );
  }

  update(item) {
    const before = this.item;
    this.item = item;
    setText(this.name, variantName(item));
    const options = optionsOf(item)
      .filter(([name]) => name)
      .map((pair) => pair.join(": "));
    setText(this.options, options.join(" · "));
    this.checkbox.checked = this.selection.has(item);
    this.element.classList.toggle("chosen", this.checkbox.checked);
    const { available_from: time } = item;
    this.waiting.hidden = !time;
    setText(this.waiting, time ? `From ${this.shop.formatDateTime(time)}` : "");
    this.preorder.hidden = !item.preorder_date;
    this.hidden.hidden = !item.hidden;
    this.taxWarning.hidden = !lacksTaxRate(item, this.shop);
    setText(this.taxWarning, this.taxWarning.hidden ? "" : `No tax rate for ${item.tax_class}`);
    this.element.classList.toggle("in-group", Boolean(item.isUnderHeading));
    setText(this.category, [item.category ?? [], item.extra_categories ?? []].flat().join(" · "));
    setText(this.price, formatMoney(item.price));
    const formerPrice = item.regular_price ?? item.compare_at_price;
    this.formerPrice.title = "regular_price" in item ? "Regular price" : "Compare-at price";
    this.formerPrice.hidden = !(formerPrice > item.price);
    setText(this.formerPrice, this.formerPrice.hidden ? "" : formatMoney(formerPrice));
    this.stock.hidden = !isTracked(item);
    this.untracked.hidden = isTracked(item);
    if (this.#stockAtEdit === null) this.#showStock();
    if (before.stock !== item.stock) this.#flash();
    const source = item.picture ? pictureUrl(item.picture, THUMBNAIL_WIDTHS.small) : null;
    if (source !== this.image.getAttribute("src")) {
      setAttribute(this.image, "src", source);
      this.image.hidden = source === null;
    }
  }

  /** Show the item's current stock in the input. */
  #showStock() {
    const { stock } = this.item;
    this.#stockAtEdit = null;
    // Assigning the same value again would clear the user's selection.
    if (this.stock.value !== String(stock)) {
      this.stock.value = stock;
      if (this.stock === document.activeElement) this.stock.select();
    }
    this.stock.dataset.level =
      stock === 0 ? "out" : isLowOnStock(this.item, this.shop) ? "low" : "";
    this.stock.removeAttribute("aria-invalid");
  }

  #flash() {
    this.stock.classList.remove("changed");
    void this.stock.offsetWidth; // Force a reflow to restart the animation.
    this.stock.classList.add("changed");
  }

  /**
   * Send the edit as a difference from the stock that the user saw, so that concurrent sales still
   * count.
   */
  #onStockEntered() {
    const [, sign, digits] = /^([-+−–]?)(.*)$/.exec(normaliseText(this.stock.value));
    const count = parseInteger(digits);
    if (count === null) {
      this.stock.setAttribute("aria-invalid", "true");
      this.#showError("Enter a whole number, or +12 to add 12 units.");
      return;
    }
    const delta =
      sign === "" ? count - (this.#stockAtEdit ?? this.item.stock) : sign === "+" ? count : -count;
    this.#showError(null);
    if (delta !== 0) this.#change(delta);
    else this.#showStock();
  }

  #change(delta) {
    const key = newIdempotencyKey();
    this.#attempt(async () => {
      this.item = (await this.restock(this.item.id, delta, key)) ?? this.item;
      const change = `${delta > 0 ? "+" : "−"}${formatInteger(Math.abs(delta))}`;
      const text = `${variantName(this.item)}: ${change} ${stockWords(this.item)}.`;
      const undo = () => {
        this.stock.focus();
        this.#change(-delta);
      };
      dismissUndo();
      dismissUndo = toast(text, ["Undo", undo]);
    });
  }

  /** Run `write`, marking the row as busy and showing any error in it. */
  async #attempt(write) {
    if (this.#pending) return;
    this.#setPending(true);
    this.#showError(null);
    try {
      await write();
    } catch (error) {
      if (error.code === undefined) throw error;
      const text = error.outcomeUnknown
        ? "The change may not have been saved."
        : errorMessage(error).replace(/\.?$/, ".");
      // Retrying is safe, because `write` reuses its idempotency key.
      this.#showError(
        text,
        error.isTransient
          ? [error.outcomeUnknown ? "Check again" : "Try again", () => this.#attempt(write)]
          : null,
      );
    } finally {
      this.#setPending(false);
      this.#showStock();
    }
  }

  #setPending(pending) {
    this.#pending = pending;
    this.element.classList.toggle("pending", pending);
    this.element.setAttribute("aria-busy", String(pending));
  }

  /** Whether the row has the focus, a pending change or an error, and must stay visible. */
  get isInUse() {
    const { activeElement } = document;
    const hasFocus = this.element.contains(activeElement) && activeElement !== this.checkbox;
    return this.#pending || !this.note.hidden || hasFocus;
  }

  #showError(text, action = null) {
    this.note.hidden = text === null;
    this.note.replaceChildren();
    if (text === null) return;
    announceError(`${this.item.id}: ${text}`);
    this.note.append(icon("warning"), h("span", { class: "wrap-anywhere" }, text));
    if (action) {
      this.note.append(
        h(
          "button",
          {
            type: "button",
            class: "link-button",
            onclick: action[1],
          },
          action[0],
        ),
      );
    }
  }
}
