// The page that edits a product or adds a new one.

import {
  ITEM_ID_CHARACTERS_MAX,
  SEARCHED_DESCRIPTION_CHARACTERS_MAX,
} from "../../generated/constants.js";
import { ApiError } from "../lib/api.js";
import { confirmDialog } from "../lib/dialog.js";
import { h, setChildren, setText } from "../lib/dom.js";
import { formatInteger } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { errorNotice } from "./error_notice.js";
import { fieldRow } from "./fields.js";
import { icon } from "./icons.js";
import { IdempotencyKeys } from "./idempotency.js";
import {
  changeItem,
  getItem,
  getItems,
  isTracked,
  itemUrl,
  listCategories,
  putItem,
  removeItem,
} from "./item_api.js";
import { ItemField, ItemSwitch, readAll, TaxClassField } from "./item_fields.js";
import { LiveItems } from "./live_items.js";
import { idFromName, unusedId } from "./new_item_id.js";
import { optionsOf, optionText } from "./options_field.js";
import { PicturesField, picturesOf } from "./pictures_field.js";
import { VariantsCard } from "./variants_card.js";

const SKU_CHECK_DELAY_MS = 300;

/** The values of an item's absent fields, where they are not the empty string. */
const DEFAULTS = {
  compare_at_price: 0,
  hidden: false,
  requires_shipping: true,
  track_stock: true,
  weight_grams: 0,
};

/** The view with the product form. */
export class ProductPage {
  title = "Product";
  #item = null;
  #wasListed = false; // Whether the watch has reported the item.
  #skuTimer = 0;
  #revision = 0; // The inventory revision that includes our last save.
  #busy = false;

  /**
   * @param id the id of the item to edit, or null to add one
   * @param variantOf the id of an existing item, if the new item is a variant of it
   */
  constructor(socket, { id = null, variantOf = null, shop, retitle }) {
    Object.assign(this, {
      id,
      variantOf,
      shop,
      retitle,
      idempotency: new IdempotencyKeys(),
    });
    if (id === null) this.title = variantOf === null ? "Add product" : "Add variant";
    this.backLink = h("a", { class: "back-link", href: "#items" }, icon("back"), "Products");
    this.live = new LiveItems(socket, () => this.draw());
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
    this.removedNotice = h(
      "p",
      { class: "notice warn", role: "status", hidden: true },
      "This product has been removed. Saving will add it again.",
    );
    this.element = h("div", { class: "stack" }, this.loading, this.removedNotice, this.form);
  }

  #makeFields() {
    const text = (name, label, options) => new ItemField(name, label, options);
    this.sku =
      this.id === null
        ? text("id", "SKU", {
            hint: "Your unique code for this product. It cannot be changed later.",
            spellcheck: "false",
            maxlength: ITEM_ID_CHARACTERS_MAX,
          })
        : null;
    this.name = text("name", "Name");
    this.price = text("price", "Price");
    this.compareAtPrice = text("compare_at_price", "Compare-at price", {
      hint: "For a sale: the higher price to show struck through.",
    });
    this.tracked = new ItemSwitch("track_stock", "Track stock", {
      hint: "Turn this off for goods that never run out.",
    });
    this.tracked.input.addEventListener("change", () => this.draw());
    this.stock = text("stock", "In stock");
    this.description = text("description", "Description", {
      lines: 5,
      hint: `Shown on the product page. Search covers the first ${SEARCHED_DESCRIPTION_CHARACTERS_MAX} characters.`,
    });
    this.category = text("category", "Category", {
      options: [],
      hint: "Garden > Chairs is a subcategory of Garden.",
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
    this.pictures = new PicturesField();
    this.variants = new VariantsCard(this.id, this.variantOf);
    if (!this.sku) return;
    // Suggest the name and the SKU from other fields until the user edits them.
    for (const { element } of [this.name, ...this.variants.fields])
      element.addEventListener("input", () => this.#suggest());
  }

  /** The fields that apply to the product. */
  get fields() {
    return [
      this.name,
      this.price,
      this.compareAtPrice,
      this.tracked,
      this.tracked.read() && this.stock,
      this.sku,
      this.description,
      this.pictures,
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
      h("div", { class: "two-fields" }, this.price.element, this.compareAtPrice.element),
      h("div", { class: "two-fields" }, this.tracked.element, this.stock.element),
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
        card("Images", h("h2", { class: "card-title" }, "Images"), this.pictures.element),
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
    document.addEventListener("paste", this.pictures.zone.onPaste);
    if (this.id !== null) this.live.watch([this.id]);
    this.#suggestCategories();
    if (this.#item) return;
    if (this.id === null && this.variantOf === null) this.#show({ price: null, stock: 1 });
    else this.#load();
  }

  stop() {
    document.removeEventListener("paste", this.pictures.zone.onPaste);
    clearTimeout(this.#skuTimer);
    this.live.stop();
    this.variants.stop();
  }

  async #suggestCategories() {
    const categories = await listCategories().catch(() => []);
    this.category.suggest(categories.map(({ path }) => path));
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

  /** Prefill the form from an existing variant, so that only the options are left to enter. */
  #prefillVariant(original) {
    const { id: _, name, group = name, ...shared } = original;
    const optionNames = original.options ? Object.keys(original.options) : [""];
    const options = Object.fromEntries(optionNames.map((optionName) => [optionName, ""]));
    this.variants.begin(original);
    this.#show({ ...shared, name: group, group, options, stock: 0 });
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
      (this.variantOf === null ? this.name : this.variants.options).input.focus();
    }
  }

  /** Update the unedited fields, because sales and other staff change the item too. */
  draw() {
    if (!this.#item) return;
    if (this.id !== null) this.#syncWithInventory();
    this.stock.element.hidden = !this.tracked.read();
    this.taxClass.showValue(this.#item.tax_class); // The shop's classes may have changed.
    if (this.element.isConnected) this.variants.draw(this.#item);
  }

  #fillFields() {
    const values = formValues(this.#item);
    for (const field of [...this.fields, this.stock]) field.showValue(values[field.name]);
  }

  #syncWithInventory() {
    const live = this.live.get(this.id);
    if (live === undefined || this.live.revision < this.#revision) return; // Wait for the watch.
    this.#wasListed ||= live !== null;
    this.removed = this.#wasListed && live === null;
    if (live) this.#item = { ...live, description: this.#item.description };
    setText(
      this.stock.hint,
      this.stock.touched
        ? `Current stock: ${formatInteger(formValues(this.#item).stock)}.`
        : "Updates with each sale until you edit it.",
    );
    this.removedNotice.hidden = !this.removed;
    this.shopLink.hidden = this.removed || Boolean(this.#item.hidden);
    this.#fillFields();
  }

  #suggest() {
    if (this.variantOf !== null && !this.name.touched)
      this.name.input.value = this.variants.variantName();
    if (this.sku.touched) return;
    this.sku.input.value = this.#skuStem();
    clearTimeout(this.#skuTimer);
    this.#skuTimer = setTimeout(() => this.#makeSkuUnique(), SKU_CHECK_DELAY_MS);
  }

  #skuStem() {
    if (this.variantOf === null) return idFromName(this.name.text);
    return idFromName(`${this.variantOf} ${optionText(this.variants.options.pairs)}`);
  }

  /** Add a number to the suggested SKU if another product has it. */
  async #makeSkuUnique() {
    clearTimeout(this.#skuTimer);
    this.#skuTimer = 0;
    const stem = this.#skuStem();
    if (!stem) return;
    const id = await unusedId(stem).catch(() => stem);
    if (!this.sku.touched && stem === this.#skuStem()) this.sku.input.value = id;
  }

  /** Return the form's values. If one is invalid, show why and return null. */
  #read() {
    const values = readAll(this.fields);
    if (!values) return null;
    const { compare_at_price: formerPrice, price } = values;
    if (!this.compareAtPrice.touched || formerPrice === 0 || formerPrice > price) return values;
    this.compareAtPrice.showError("Enter more than the price, or leave this empty.");
    this.compareAtPrice.input.focus();
    return null;
  }

  /** Return the API's arguments that give `item` the values of `fields`. */
  #toArguments(fields, values, item) {
    const parts = fields.map(
      (field) =>
        field.toArguments?.(values[field.name], item) ?? { [field.name]: values[field.name] },
    );
    return Object.assign({}, ...parts);
  }

  /** Return the arguments that create the item, without the fields that have their default. */
  #toNewItem(values) {
    const given = Object.entries(this.#toArguments(this.fields, values, {})).filter(
      ([name, value]) => name !== "id" && value !== emptyValue(name),
    );
    return { stock: 0, ...Object.fromEntries(given) };
  }

  async #submit() {
    if (this.#busy) return;
    this.#busy = true;
    this.save.setAttribute("aria-busy", "true");
    this.problem.replaceChildren();
    try {
      if (this.#skuTimer) await this.#makeSkuUnique();
      const values = this.#read();
      if (!values) return;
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

  async #add(values) {
    const { id } = values;
    const { key, isRetry } = this.idempotency.keyFor(values);
    if (!isRetry && (await getItems([id])).has(id)) {
      throw new ApiError(
        "conflict",
        `A product with the SKU ${id} already exists. Choose another SKU`,
      );
    }
    await this.variants.saveOriginal();
    await putItem(id, this.#toNewItem(values), key);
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
      const { key } = this.idempotency.keyFor(values);
      response = await putItem(this.id, this.#toNewItem(values), key);
    } else {
      const current = formValues(this.#item);
      const changed = this.fields.filter(
        ({ name, touched }) =>
          touched &&
          JSON.stringify(values[name]) !== JSON.stringify(current[name] ?? emptyValue(name)),
      );
      const changes = this.#toArguments(changed, values, this.#item);
      if (Object.keys(changes).length) {
        response = await changeItem(this.id, changes, this.idempotency.keyFor(changes).key);
      }
    }
    this.#revision = response?.revision ?? 0;
    const saved = response?.items.find(({ id }) => id === this.id) ?? this.#item;
    this.#item = { ...saved, description: values.description };
    this.#markSaved();
    this.title = values.name;
    this.retitle();
    this.draw();
    this.variants.refresh();
    toast("Saved.");
  }

  #markSaved() {
    for (const field of [...this.fields, this.stock]) field.touched = false;
    this.idempotency = new IdempotencyKeys();
  }

  async #remove() {
    const confirmed = await confirmDialog({
      title: `Remove ${this.id}?`,
      text: h(
        "p",
        { class: "muted wrap-anywhere" },
        `${this.#item.name} will be removed from the ` +
          `shop${this.variants.count > 1 ? ", but its other variants will stay" : ""}. Customers ` +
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

/** Return the values of the form's fields for an item. */
function formValues(item) {
  const stock = isTracked(item) ? item.stock : 0;
  return { ...item, stock, options: optionsOf(item), pictures: picturesOf(item) };
}

function emptyValue(name) {
  return DEFAULTS[name] ?? "";
}
