// The card for a product's variants, such as sizes or colours.

import { h, setChildren } from "../lib/dom.js";
import { formatInteger, formatMoney } from "../lib/format.js";
import { IdempotencyKeys } from "./idempotency.js";
import { changeItem } from "./item_api.js";
import { ItemField } from "./item_fields.js";
import { itemUrl, variantsOf } from "./item_groups.js";

/** The variants card of the product page. It adds the `option` and `group` fields to the form. */
export class VariantsCard {
  #shownSignature = "";

  /** @param variantOf the id of an existing item, if the new item is a variant of it */
  constructor(model, id, variantOf) {
    Object.assign(this, {
      model,
      id,
      variantOf,
      original: null,
      idempotency: new IdempotencyKeys(),
    });
    const groups = new Set([...model.items.values()].map(({ group }) => group).filter(Boolean));
    this.option = new ItemField("option", "Variant", {
      check: "label",
      placeholder: "M, or blue",
      missing: variantOf && "Enter this variant's size, colour or other option.",
    });
    this.group = new ItemField("group", "Product title", {
      check: "label",
      options: [...groups].sort(),
      missing: variantOf && "Enter a title for the product page.",
      hint:
        "All variants share this title and one page in the shop. Leave it empty to sell " +
        "this variant separately.",
    });
    this.fields = [this.option, this.group];
    this.originalField = h("div", { hidden: true });
    this.variantList = h("div", {});
    this.more = h("p", {});
    this.variantFields = h(
      "div",
      { class: "stack", hidden: true },
      this.option.element,
      this.originalField,
      this.group.element,
    );
    this.element = h(
      "section",
      { class: "card card-pad stack", "aria-label": "Variants" },
      h("h2", { class: "card-title" }, "Variants"),
      this.variantList,
      this.variantFields,
      this.more,
    );
    setChildren(
      this.more,
      id === null
        ? variantOf === null &&
            h(
              "span",
              { class: "muted small" },
              "Does this product come in several sizes or colours? Save the first one, then add " +
                "variants on its page.",
            )
        : h(
            "a",
            { class: "button", href: `#add-item?${new URLSearchParams({ like: id })}` },
            "Add variant",
          ),
    );
    this.more.hidden = variantOf !== null;
  }

  /**
   * Set up the card for a new variant of `original`. If the original has no option yet, ask for
   * one.
   */
  begin(original) {
    this.original = original;
    this.variantFields.hidden = false;
    if (original.option) return;
    this.originalOption = new ItemField(
      "original-option",
      `Existing variant: ${original.name} (${original.id})`,
      {
        check: "label",
        placeholder: "S, or red",
        missing: "Enter the existing variant's size, colour or other option.",
      },
    );
    this.fields.push(this.originalOption);
    this.originalField.hidden = false;
    setChildren(this.originalField, this.originalOption.element);
  }

  /**
   * Return a variant's full name for orders and packing slips, where the group is not shown
   * separately.
   */
  variantName(name) {
    if (this.variantOf === null) return name;
    return [this.group.input.value.trim(), this.option.input.value.trim()]
      .filter(Boolean)
      .join(", ");
  }

  /** Put the original item into the same group as its new variant. */
  async saveOriginal() {
    if (!this.original || (this.original.group && this.original.option)) return;
    const group = this.group.read();
    const option = this.original.option ?? this.originalOption.read();
    const changes = { group, option };
    if (!this.original.option) changes.name = `${this.original.name}, ${option}`;
    try {
      await changeItem(this.original.id, changes, this.idempotency.keyFor(changes).key);
      Object.assign(this.original, changes);
    } catch (error) {
      this.idempotency.recordFailure(error);
      throw error;
    }
  }

  draw() {
    const current = this.original ?? this.model.items.get(this.id);
    const items = current?.group ? variantsOf(this.model.items, current) : [];
    if (this.id !== null)
      this.variantFields.hidden = !current?.group && !this.fields.some(({ touched }) => touched);
    const signature = JSON.stringify(items);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    setChildren(
      this.variantList,
      items.length > 0 &&
        h(
          "ul",
          { class: "size-list" },
          items.map((item) =>
            h(
              "li",
              {},
              item.id === this.id
                ? h("strong", {}, item.option ?? item.name)
                : h("a", { href: itemUrl(item.id) }, item.option ?? item.name),
              h(
                "span",
                { class: "muted" },
                `${formatMoney(item.price)} · ${formatInteger(item.stock)} in stock`,
              ),
            ),
          ),
        ),
    );
  }
}
