// The card for a product's variants, such as sizes or colours.

import { h, KeyedList, setAttribute, setText } from "../lib/dom.js";
import { formatInteger, formatMoney, plural } from "../lib/format.js";
import { IdempotencyKeys } from "./idempotency.js";
import { changeItem, findItems, isTracked, itemUrl } from "./item_api.js";
import { ItemField } from "./item_fields.js";
import { OptionsField, optionArguments, optionText } from "./options_field.js";
import { Poller } from "./poller.js";

const SUGGESTION_DELAY_MS = 300;

/** The variants card of the product page. It adds the `options` and `group` fields to the form. */
export class VariantsCard {
  /** The number of variants of the product, as far as it is known. */
  count = 0;
  #listedGroup = "";
  #original = null;
  #idempotency = new IdempotencyKeys();
  #suggestionTimer = 0;

  /** @param variantOf the id of an existing item, if the new item is a variant of it */
  constructor(id, variantOf) {
    Object.assign(this, { id, variantOf });
    this.options = new OptionsField();
    this.group = new ItemField("group", "Product title", {
      options: [],
      missing: variantOf && "Enter a title for the product page.",
      hint:
        "All variants share this title and one page in the shop. Leave it empty to sell " +
        "this variant separately.",
    });
    this.group.input.addEventListener("input", () => {
      clearTimeout(this.#suggestionTimer);
      this.#suggestionTimer = setTimeout(() => this.#suggestGroups(), SUGGESTION_DELAY_MS);
    });
    this.fields = [this.options, this.group];
    this.list = h("ul", { class: "size-list", hidden: true });
    this.rows = new KeyedList(
      this.list,
      (item) => item.id,
      (item) => new VariantRow(item.id !== id),
    );
    this.more = h("a", { hidden: true });
    this.poller = new Poller(
      () => findItems({ group: this.#listedGroup }),
      (page) => this.#showVariants(page),
    );
    this.variantFields = h(
      "div",
      { class: "stack", hidden: true },
      this.options.element,
      this.group.element,
    );
    this.element = h(
      "section",
      { class: "card card-pad stack", "aria-label": "Variants" },
      h("h2", { class: "card-title" }, "Variants"),
      this.list,
      this.more,
      this.variantFields,
      variantOf === null && h("p", {}, addVariantPrompt(id)),
    );
  }

  /** Set up the card for a new variant of `original`. */
  begin(original) {
    this.#original = original;
    this.variantFields.hidden = false;
    this.options.requireFor(original);
  }

  /**
   * Return a variant's full name for orders and packing slips, where the group is not shown
   * separately.
   */
  variantName() {
    return [this.group.text, optionText(this.options.pairs)].filter(Boolean).join(", ");
  }

  /** Put the original item into the same group as its new variant. */
  async saveOriginal() {
    const original = this.#original;
    if (!original || (original.group && original.option)) return;
    const changes = { group: this.group.text };
    if (!original.option) {
      const pairs = this.options.originalPairs;
      const name = `${original.name}, ${optionText(pairs)}`;
      Object.assign(changes, { name }, optionArguments(pairs, original));
    }
    try {
      await changeItem(original.id, changes, this.#idempotency.keyFor(changes).key);
    } catch (error) {
      this.#idempotency.recordFailure(error);
      throw error;
    }
  }

  /** List the variants of the product that `item` belongs to, and keep the list up to date. */
  draw(item) {
    const { group = "", option } = this.#original ?? item;
    if (this.id !== null)
      this.variantFields.hidden = !group && !option && !this.fields.some(({ touched }) => touched);
    if (group === this.#listedGroup) return;
    this.#listedGroup = group;
    this.refresh();
  }

  refresh() {
    if (this.#listedGroup) {
      this.poller.start();
    } else {
      this.poller.stop();
      this.#showVariants({ items: [], total: 0 });
    }
  }

  stop() {
    this.#listedGroup = "";
    this.poller.stop();
    clearTimeout(this.#suggestionTimer);
  }

  #showVariants({ items, total }) {
    this.count = total;
    this.rows.show(items);
    this.list.hidden = items.length === 0;
    this.more.hidden = total <= items.length;
    this.more.href = `#items?${new URLSearchParams({ find: this.#listedGroup })}`;
    setText(this.more, `Show all ${plural(total, "variant")}`);
  }

  /** Suggest the titles of other products that match what has been typed. */
  async #suggestGroups() {
    const { text } = this.group;
    if (!text) return;
    const { items } = await findItems({ text, limit: 20 }).catch(() => ({ items: [] }));
    this.group.suggest(new Set(items.map(({ group }) => group).filter(Boolean)));
  }
}

class VariantRow {
  constructor(isLink) {
    this.isLink = isLink;
    this.label = h(isLink ? "a" : "strong", { dir: "auto" });
    this.facts = h("span", { class: "muted" });
    this.element = h("li", {}, this.label, this.facts);
  }

  update(item) {
    setText(this.label, item.option ?? item.name);
    setAttribute(this.label, "href", this.isLink && itemUrl(item.id));
    const stock = isTracked(item) ? `${formatInteger(item.stock)} in stock` : "stock not tracked";
    setText(this.facts, `${formatMoney(item.price)} · ${stock}`);
  }
}

function addVariantPrompt(id) {
  if (id !== null) {
    const href = `#add-item?${new URLSearchParams({ like: id })}`;
    return h("a", { class: "button", href }, "Add variant");
  }
  return h(
    "span",
    { class: "muted small" },
    "Does this product come in several sizes or colours? Save the first one, then add variants " +
      "on its page.",
  );
}
