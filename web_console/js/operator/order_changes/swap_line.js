// @ts-check
// One line of an order in the swap dialog, with the items that could take its place.

import { h, setChildren, setText } from "../../lib/dom.js";
import { formatInteger, formatMoney } from "../../lib/format.js";
import { findWhile, getItems, isTracked } from "../items/item_api.js";
import { describeItem, itemSearch, stockWords } from "../items/item_picker.js";
import { variantName } from "../items/item_values.js";
import { carriedTexts, LineTexts } from "../personal_text/line_texts.js";
import { showReadErrorIn, warningNotice } from "../widgets/error_notice.js";
import { reportEdit } from "../widgets/fields.js";
import { attempt } from "../widgets/requests.js";
import { LeavingUnits } from "./leaving_units.js";

const VARIANTS_LISTED_MAX = 200;

/** @typedef {Api.Item | Api.Product} Item */

/** A line that unfolds to offer its product's other variants, and a search for other products. */
export class SwapLine {
  /** @type {Item | null} The chosen item, or null while the line stays as it is. */
  to = null;
  /** @type {Api.Item | undefined} The ordered item as it is today, once it has been loaded. */
  #ordered;
  /** @type {LineTexts | null} The texts of the new units, if the chosen item takes any. */
  #texts = null;
  #prefilled = ""; // The texts, as JSON, while staff have not changed them.
  /** @type {Map<string, HTMLInputElement>} The radio buttons of the offered items, by id. */
  #radios = new Map();
  #status = h("div", { role: "status" }, h("p", { class: "muted" }, "Loading variants …"));
  #outcome = h("bdi", { class: "swap-outcome" });
  #textArea = h("div", { hidden: true });

  /**
   * @param {Api.ShownLine} line @param {boolean} seesHidden
   * @param {boolean} isOnly whether the order has no other line, so that this one is to be swapped
   */
  constructor(line, seesHidden, isOnly) {
    this.line = line;
    this.seesHidden = seesHidden;
    this.quantity = new LeavingUnits(line, () => this.#onQuantity());
    this.keep = h(
      "button",
      { type: "button", class: "link-button", onclick: () => this.#keep() },
      "Do not swap this item",
    );
    const label = `Item instead of ${line.name}`;
    this.list = h("div", { class: "swap-items", role: "radiogroup", "aria-label": label });
    this.search = itemSearch("Find another product", seesHidden, (item) => this.#pick(item));
    const name = h("strong", {}, `${formatInteger(line.quantity)} × `, h("bdi", {}, line.name));
    const fields = [this.search.element, this.quantity.element, this.#textArea];
    this.element = h(
      "details",
      { class: "swap-line", open: isOnly },
      h("summary", {}, name, this.#outcome),
      h("div", { class: "stack" }, this.#status, this.list, fields, !isOnly && this.keep),
    );
    this.element.addEventListener("toggle", () => this.#loadVariants(), { once: true });
    this.#draw();
  }

  /** The entry for the argument `swaps`, or null if the line stays as it is. */
  get swap() {
    if (!this.to) return null;
    const texts = this.#texts?.texts ?? [];
    const { value: quantity, units, isMixed } = this.quantity;
    const swap = { item: this.line.item, quantity, to: this.to.id, texts };
    // The server knows the old texts if all units leave, or if they keep their texts.
    const areKept = JSON.stringify(texts) === JSON.stringify(this.quantity.texts);
    const isClear = !isMixed || quantity === this.line.quantity || areKept;
    return isClear ? swap : { ...swap, old_texts: units };
  }

  /** Today's prices if they are known to differ, in the form of the refusal `price_differs`. */
  get priceDifference() {
    const [ordered, to] = [this.#ordered, this.to];
    if (!ordered || !to || ordered.price === to.price) return null;
    return { item: ordered.id, to: to.id, price: ordered.price, to_price: to.price };
  }

  /** Show the errors of the fields, and return the first invalid one. */
  findInvalidField() {
    if (!this.to) return undefined;
    const invalidText = this.#texts?.findInvalidField();
    const invalid = this.quantity.findInvalidField() ?? invalidText;
    if (invalid) this.element.open = true;
    return invalid;
  }

  get #advice() {
    return this.line.choice_label
      ? " To change only the choice, close this dialog, and click “Change choice”."
      : "";
  }

  async #loadVariants() {
    await attempt(async () => {
      const { item } = this.line;
      this.#ordered = (await getItems([item], this.seesHidden)).get(item);
      if (this.to) reportEdit(this.element); // The search was faster, so compare the prices now.
      const variants = await findOtherVariants(this.#ordered, this.seesHidden);
      for (const variant of variants) this.#offer(variant);
      if (variants.length > 0) this.#status.remove();
      else setText(this.#status.firstChild, `This product has no other variants.${this.#advice}`);
    }, showReadErrorIn(this.#status));
  }

  /** Add an item to the list unless it is there, and return its radio button. */
  #offer(/** @type {Item} */ item) {
    const listed = this.#radios.get(item.id);
    if (listed) return listed;
    const name = `swap-${this.line.item}`;
    const radio = h("input", { type: "radio", name, oninput: () => this.#choose(item) });
    const price = h("span", { class: "num" }, formatMoney(item.price));
    this.list.append(h("label", {}, radio, describeItem(item, stockNote(item)), price));
    this.#radios.set(item.id, radio);
    return radio;
  }

  #pick(/** @type {Item} */ item) {
    if (item.id === this.line.item) {
      this.search.showError("The order has this item already. Choose another.");
      return;
    }
    const radio = this.#offer(item);
    radio.click();
    radio.focus();
  }

  #choose(/** @type {Item} */ item) {
    const { text_field: field } = item;
    const hadChoices = Boolean(this.to?.text_field?.choices);
    const entered = carriedTexts(this.#texts?.texts ?? [], hadChoices, field);
    this.to = item;
    this.#texts = field ? new LineTexts(item, this.quantity) : null;
    this.#showTexts(entered);
    this.#followQuantity();
  }

  /** Show the new units' texts. Unless staff have entered any, they are the old units' texts. */
  #showTexts(/** @type {Api.LineText[]} */ entered = []) {
    const isChoice = Boolean(this.line.choice_label);
    const texts = this.quantity.isMixed ? this.quantity.texts : (this.line.texts ?? []);
    const ordered = carriedTexts(texts, isChoice, this.to?.text_field);
    const carried = entered.length > 0 ? entered : ordered;
    this.#texts?.showValue(carried.length > 0 ? carried : [{ quantity: 1 }]);
    if (entered.length === 0) this.#prefilled = JSON.stringify(this.#texts?.texts ?? []);
    const dropped = isChoice
      ? warningNotice("A choice is dropped", "The new item does not offer it.")
      : warningNotice("The personal text is dropped", "The new item takes no text.");
    setChildren(this.#textArea, ordered.length < texts.length && dropped, this.#texts?.element);
  }

  #keep() {
    this.to = null;
    for (const radio of this.#radios.values()) radio.checked = false;
    this.#draw();
    this.element.querySelector("summary").focus();
    reportEdit(this.element);
  }

  #onQuantity() {
    const isUnchanged = JSON.stringify(this.#texts?.texts ?? []) === this.#prefilled;
    if (this.quantity.isMixed && isUnchanged) this.#showTexts();
    this.#followQuantity();
  }

  /** Let a single text that all of the line's units share follow the number of swapped units. */
  #followQuantity() {
    const { value: quantity } = this.quantity;
    const [text, ...others] = this.#texts?.texts ?? [];
    const isShared = this.line.texts?.[0].quantity === this.line.quantity;
    if (quantity && text && isShared && others.length === 0)
      this.#texts?.showValue([{ ...text, quantity }]);
    this.#draw();
  }

  #draw() {
    const { to, line, quantity } = this;
    const count = quantity.value ? `${formatInteger(quantity.value)} × ` : "";
    setText(this.#outcome, to ? `→ ${count}${variantName(to)}` : "");
    quantity.element.hidden = !to || line.quantity === 1;
    this.#textArea.hidden = !to || !this.#textArea.hasChildNodes();
    this.keep.hidden = !to;
  }
}

/** Create the note on an item's stock, unless that is not tracked. */
function stockNote(/** @type {Item} */ item) {
  if (!isTracked(item)) return null;
  const count = `${formatInteger(item.stock)} ${stockWords(item)}`;
  return h(
    "span",
    { class: "swap-stock" },
    item.stock > 0 ? count : h("strong", {}, "Out of stock"),
  );
}

/** Fetch the other variants of an item's product, starting with the most similar ones. */
async function findOtherVariants(
  /** @type {Api.Item | undefined} */ item,
  /** @type {boolean} */ all,
) {
  if (!item?.group) return [];
  const query = { group: item.group, all };
  const variants = await findWhile(query, ({ length }) => length < VARIANTS_LISTED_MAX);
  const countDifferences = (/** @type {Item} */ { options }) =>
    Object.entries(options ?? {}).filter(([name, value]) => item.options?.[name] !== value).length;
  return variants
    .filter((variant) => variant.id !== item.id)
    .sort((one, other) => countDifferences(one) - countDifferences(other));
}
