// The page that edits a product or adds a new one.

import { ApiError } from "../lib/api.js";
import { confirmDialog } from "../lib/dialog.js";
import { h, setChildren, setText } from "../lib/dom.js";
import { formatInteger } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { errorNotice } from "./error_notice.js";
import { fieldRow } from "./fields.js";
import { icon } from "./icons.js";
import { IdempotencyKeys } from "./idempotency.js";
import { changeItem, getItem, putItem, removeItem } from "./item_api.js";
import { ItemField, ItemSwitch, readAll, TaxClassField } from "./item_fields.js";
import { itemUrl, newItemId, variantsOf } from "./item_groups.js";
import { PictureField } from "./picture_field.js";
import { VariantsCard } from "./variants_card.js";

/** The values of an item's absent fields, where they are not the empty string. */
const DEFAULTS = { hidden: false, requires_shipping: true, weight_grams: 0 };

/** The view with the product form. */
export class ProductPage {
  title = "Product";
  #item = null;
  #wasListed = false; // Whether the item has appeared in the live inventory.
  #revision = 0; // The inventory revision that includes our last save.
  #busy = false;

  /**
   * @param id the id of the item to edit, or null to add one
   * @param variantOf the id of an existing item, if the new item is a variant of it
   */
  constructor(model, { id = null, variantOf = null, shop, retitle }) {
    Object.assign(this, {
      model,
      id,
      variantOf,
      shop,
      retitle,
      idempotency: new IdempotencyKeys(),
    });
    if (id === null) this.title = variantOf === null ? "Add product" : "Add variant";
    this.backLink = h("a", { class: "back-link", href: "#items" }, icon("back"), "Products");
    this.#makeFields();
    this.problem = h("div", { role: "alert" });
    this.save = h(
      "button",
      { type: "submit", class: "button primary" },
      id === null ? "Add product" : "Save",
    );
    this.form = h(
      "form",
      {
        novalidate: true,
        hidden: true,
        "aria-label": "Product",
        onsubmit: (event) => {
          event.preventDefault();
          this.#submit();
        },
      },
      this.#cards(),
      h(
        "div",
        { class: "dock" },
        this.problem,
        this.save,
        id === null &&
          h(
            "a",
            {
              class: "button",
              href: "#items",
              onclick: () => this.#markSaved(),
            },
            "Cancel",
          ),
      ),
    );
    this.actions = h("div", { class: "row-s", hidden: true }, id !== null && this.#headerActions());
    this.loading = h("p", { class: "muted", role: "status" }, "Loading product …");
    this.element = h("div", { class: "stack" }, this.loading, this.form);
  }

  #makeFields() {
    const { items } = this.model;
    const categories = new Set([...items.values()].map(({ category }) => category).filter(Boolean));
    const text = (name, label, options) => new ItemField(name, label, options);
    this.sku =
      this.id === null
        ? text("id", "SKU", {
            hint: "Your unique code for this product. It cannot be changed later.",
            spellcheck: "false",
            maxlength: 64,
          })
        : null;
    this.name = text("name", "Name", { maxlength: 200 });
    this.price = text("price", "Price");
    this.stock = text("stock", "In stock");
    this.description = text("description", "Description", {
      lines: 5,
      hint: "Shown on the product page.",
    });
    this.category = text("category", "Category", {
      check: "label",
      options: [...categories].sort(),
      hint: "Customers can browse by category.",
    });
    this.taxClass = new TaxClassField(this.shop);
    this.tax = text("tax", "Tax rate (%)", { hint: "Leave empty to use the rate of the class." });
    this.visibility = new ItemSwitch("hidden", "For sale", {
      hint: "When this is off, only you and your staff can see the product.",
      isInverted: true,
    });
    this.shipped = new ItemSwitch("requires_shipping", "Needs shipping", {
      hint: "Turn this off for services and digital goods.",
    });
    this.weight = text("weight_grams", "Weight (grams)", {
      hint: "Counts towards the weight limits of shipping methods.",
    });
    this.picture = new PictureField();
    this.variants = new VariantsCard(this.model, this.id, this.variantOf);
    this.#listFields();
    if (!this.sku) return;
    // Suggest the name and the SKU from other fields until the user edits them.
    const suggest = () => this.#suggest();
    for (const { input } of [this.name, ...this.variants.fields])
      input.addEventListener("input", suggest);
  }

  #listFields() {
    this.fields = [
      this.name,
      this.price,
      this.stock,
      this.sku,
      this.description,
      this.picture,
      ...this.variants.fields,
      this.category,
      this.visibility,
      this.shipped,
      this.weight,
      this.taxClass,
      this.tax,
    ].filter(Boolean);
  }

  #cards() {
    const card = (title, ...children) =>
      h(
        "section",
        {
          class: "card card-pad stack",
          "aria-label": title,
        },
        children,
      );
    const basics = card(
      "Details",
      this.name.element,
      h("div", { class: "two-fields" }, this.price.element, this.stock.element),
      this.sku?.element,
      this.description.element,
    );
    // For a new variant, show the variant fields first.
    const main = [basics, this.variants.element];
    const shippingAndTax = card(
      "Shipping and tax",
      h("h2", { class: "card-title" }, "Shipping and tax"),
      h(
        "div",
        { class: "field-row" },
        h("div", { class: "field" }, this.shipped.element),
        this.weight.element,
      ),
      fieldRow(this.taxClass, this.tax),
    );
    return h(
      "div",
      { class: "two-columns" },
      h(
        "div",
        {},
        this.id === null && this.variantOf !== null ? main.reverse() : main,
        shippingAndTax,
      ),
      h(
        "div",
        {},
        card("Image", h("h2", { class: "card-title" }, "Image"), this.picture.element),
        card("Visibility and category", this.visibility.element, this.category.element),
      ),
    );
  }

  #headerActions() {
    this.shopLink = h(
      "a",
      {
        class: "button",
        href: `/items/${encodeURIComponent(this.id)}`,
        target: "_blank",
        rel: "noopener",
      },
      "View in shop",
    );
    return [
      this.shopLink,
      h(
        "button",
        {
          type: "button",
          class: "button quiet away",
          onclick: () => this.#remove(),
        },
        "Remove product …",
      ),
    ];
  }

  get unsaved() {
    return !this.form.hidden && this.fields.some(({ touched }) => touched);
  }

  opened() {
    document.addEventListener("paste", this.picture.zone.onPaste);
    if (this.#item) return;
    if (this.id === null && this.variantOf === null) this.#show({ price: null, stock: 1 });
    else this.#load();
  }

  stop() {
    document.removeEventListener("paste", this.picture.zone.onPaste);
  }

  async #load() {
    try {
      const item = await getItem(this.id ?? this.variantOf);
      if (this.id === null) this.#prefillVariant(item);
      else this.#show(item);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(
        this.loading,
        error.code === "not_found" ? "Product not found." : errorNotice(error),
      );
    }
  }

  /** Prefill the form from an existing variant, so that only the option is left to enter. */
  #prefillVariant(original) {
    const { id: _, name, option, group = name, stock, ...shared } = original;
    this.variants.begin(original);
    this.#listFields();
    this.#show({ ...shared, name: group, group, stock: 0 });
    this.#suggest();
  }

  #show(item) {
    this.#item = item;
    this.loading.hidden = true;
    this.form.hidden = false;
    this.actions.hidden = false;
    this.#fillFields();
    this.draw();
    if (this.id !== null) {
      this.title = item.name;
      this.retitle();
    } else {
      (this.variantOf === null ? this.name : this.variants.option).input.focus();
    }
  }

  /** Update the unedited fields, because sales and other staff change the item too. */
  draw() {
    if (!this.#item) return;
    if (this.id !== null) this.#syncWithInventory();
    this.taxClass.showValue(this.#item.tax_class); // The shop's classes may have changed.
    this.variants.draw();
  }

  #fillFields() {
    for (const field of this.fields) field.showValue(this.#item[field.name]);
  }

  #syncWithInventory() {
    const { items, inventory } = this.model;
    if (inventory.revision < this.#revision) return; // The watch has not reported our save yet.
    const live = items.get(this.id);
    this.#wasListed ||= live !== undefined;
    this.removed = this.#wasListed && live === undefined;
    if (live) this.#item = { ...live, description: this.#item.description };
    setText(
      this.stock.hint,
      this.removed
        ? "This product has been removed. Saving will add it again."
        : this.stock.touched
          ? `Current stock: ${formatInteger(this.#item.stock)}.`
          : "Updates with each sale until you edit it.",
    );
    this.shopLink.hidden = this.removed || Boolean(this.#item.hidden);
    this.#fillFields();
  }

  #suggest() {
    const { option } = this.variants;
    const name = this.variants.variantName(this.name.input.value.trim());
    if (this.variantOf !== null && !this.name.touched) this.name.input.value = name;
    if (!this.sku.touched) {
      const from = this.variantOf === null ? name : `${this.variantOf} ${option.input.value}`;
      this.sku.input.value = newItemId(from, this.model.items);
    }
  }

  async #submit() {
    const values = readAll(this.fields);
    if (!values || this.#busy) return;
    this.#busy = true;
    this.save.setAttribute("aria-busy", "true");
    this.problem.replaceChildren();
    try {
      if (this.id === null) await this.#add(values);
      else await this.#change(values);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.idempotency.recordFailure(error);
      setChildren(this.problem, errorNotice(error));
    } finally {
      this.#busy = false;
      this.save.removeAttribute("aria-busy");
    }
  }

  async #add({ id, "original-option": _, ...values }) {
    const { key, isRetry } = this.idempotency.keyFor({ id, ...values });
    if (!isRetry && this.model.items.has(id)) {
      throw new ApiError(
        "conflict",
        `A product with the SKU ${id} already exists. Choose another SKU`,
      );
    }
    await this.variants.saveOriginal();
    await putItem(id, withoutEmpty(values), key);
    this.#markSaved();
    toast(`“${values.name}” was added.`, [
      "Add another",
      () => {
        location.hash = "#add-item";
      },
    ]);
    location.replace(itemUrl(id));
  }

  /** Send only the fields that the user has changed. */
  async #change(values) {
    let response = null;
    if (this.removed) {
      response = await putItem(this.id, withoutEmpty(values), this.idempotency.keyFor(values).key);
    } else {
      const changes = Object.fromEntries(
        this.fields
          .filter(
            ({ name, touched }) =>
              touched && values[name] !== (this.#item[name] ?? emptyValue(name)),
          )
          .map(({ name }) => [name, values[name]]),
      );
      if (Object.keys(changes).length) {
        response = await changeItem(this.id, changes, this.idempotency.keyFor(changes).key);
      }
    }
    this.#revision = response?.revision ?? 0;
    this.#item = { ...this.#item, ...values };
    this.#markSaved();
    this.title = values.name;
    this.retitle();
    this.draw();
    toast("Saved.");
  }

  #markSaved() {
    for (const field of this.fields) field.touched = false;
    this.idempotency = new IdempotencyKeys();
  }

  async #remove() {
    const otherVariantCount = variantsOf(this.model.items, this.#item).length - 1;
    const confirmed = await confirmDialog({
      title: `Remove ${this.id}?`,
      text: h(
        "p",
        { class: "muted wrap-anywhere" },
        `${this.#item.name} will be removed from the ` +
          `shop${otherVariantCount > 0 ? ", but its other variants will stay" : ""}. Customers ` +
          "who have it in their cart must remove it before they can check out. Past orders are " +
          "not affected.",
      ),
      confirmLabel: "Remove",
      danger: true,
    });
    if (!confirmed || this.#busy) return;
    try {
      await removeItem(this.id, this.idempotency.keyFor("remove").key);
      this.#markSaved();
      toast(`${this.id} was removed.`);
      location.replace("#items");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.idempotency.recordFailure(error);
      setChildren(this.problem, errorNotice(error));
    }
  }
}

/** Return a new item's values without the fields that have their default. */
function withoutEmpty(values) {
  return Object.fromEntries(
    Object.entries(values).filter(([name, value]) => value !== emptyValue(name)),
  );
}

function emptyValue(name) {
  return DEFAULTS[name] ?? "";
}
