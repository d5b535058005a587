// The fields that belong to one variant of a product, and the changes that they amount to.

import { setText } from "../../lib/dom.js";
import { decimals, formatInteger, formatMoney, plural } from "../../lib/format.js";
import { parseAmount, parseInteger } from "../../lib/input.js";
import {
  GtinField,
  ItemField,
  ItemSwitch,
  PreorderDateField,
  readAll,
} from "../items/item_fields.js";
import {
  changesTo,
  formValues,
  hasOnlyFixedOptions,
  isSame,
  nameFor,
  optionsOf,
  optionText,
  withMainPicture,
} from "../items/item_values.js";
import { areValid } from "../widgets/fields.js";
import { NetContentField } from "./net_content_field.js";
import { CancelSaleField, describeOwnSale } from "./own_sale.js";
import { PicturesField } from "./pictures_field.js";
import { describeConflict, SeenValues } from "./seen_values.js";
import { SkuField } from "./sku_field.js";

let lastId = 0;

/** One variant in the product form. A product without variants has one too. */
export class Variant {
  isRemoved = false; // Whether saving will remove it.
  mainPicture = null; // The picture that has been chosen to come first.
  hasEarlierStock = false; // Whether its stock dates from before a new option, and is unconfirmed.
  seen = new SeenValues();
  #optionFields = new Map(); // By column.
  #pictures = null;
  #stockAtEdit = null; // The stock when the user began to edit it.

  /**
   * @param item the stored item, a copy with an empty `id`, or a new one's fields without any
   * @param product an object with the form's `shop`, `shared` fields, `options` and `variants`
   */
  constructor(item, product) {
    Object.assign(this, { item, product, isNew: !item.id });
    lastId += 1;
    const prefix = `variant-${lastId}`;
    const text = (name, label, options) => new ItemField(name, label, { prefix, ...options });
    this.prefix = prefix;
    this.sku = new SkuField(prefix, () =>
      product.variants.filter((each) => each !== this).map(({ id }) => id),
    );
    this.name = text("name", "Name in carts and orders");
    this.price = text("price", "Price");
    this.usualPrice = text("compare_at_price", "Compare-at price", {
      hint: "A higher price to show struck through.",
    });
    this.cancelSale = new CancelSaleField();
    this.stock = text("stock", "In stock");
    this.stock.input.addEventListener("input", () => {
      this.#stockAtEdit ??= formValues(this.item).stock;
      this.hasEarlierStock = false;
    });
    this.preorderDate = new PreorderDateField(
      prefix,
      "Pre-order date",
      "For goods that are not there yet: the day on which you expect to ship.",
    );
    this.forSale = new ItemSwitch("hidden", "Visible", { isInverted: true });
    this.gtin = new GtinField(prefix);
    this.netContent = new NetContentField(prefix);
    this.weight = text("weight_grams", "Weight (grams)", {
      hint: "Counts towards the weight limits of shipping methods.",
    });
    this.group = text("group", "Group", {
      check: "label",
      hint: "Items with the same group are one product. Leave it empty to sell this separately.",
    });
  }

  get id() {
    return this.isNew ? this.sku.text : this.item.id;
  }

  /** Its own pictures. They are only loaded once the user asks for them. */
  get pictures() {
    this.#pictures ??= new PicturesField(this.prefix);
    return this.#pictures;
  }

  /** Its pictures, before its main picture is moved to the front. */
  get listedPictures() {
    if (this.#pictures?.touched) return this.#pictures.value;
    return this.product.shared.draft.pictures ?? this.#unedited.pictures;
  }

  /** The pictures that it will have once it is saved. */
  get shownPictures() {
    const { shared } = this.product;
    const listed = this.listedPictures;
    if (this.#pictures?.touched) return listed;
    // A colour keeps its main picture when the product's pictures are edited.
    const stored = shared.hasMainPictures && this.#unedited.pictures[0];
    const main = this.mainPicture ?? listed.find((each) => each === stored);
    if (!main) return listed;
    const isOwn = listed.length > 0 && !shared.hasMainPictures;
    return withMainPicture(isOwn ? listed : shared.productPictures, main);
  }

  chooseMainPicture(picture) {
    this.mainPicture = picture;
    if (this.#pictures?.touched) this.pictures.enter(withMainPicture(this.pictures.value, picture));
  }

  get #fields() {
    return [
      ...[this.name, this.price, this.usualPrice, this.stock, this.preorderDate, this.forSale],
      ...[this.gtin, this.netContent, this.weight, this.group, this.cancelSale, this.#pictures],
    ].filter(Boolean);
  }

  get touched() {
    const fields = [this.sku, ...this.#fields, ...this.#optionFields.values()];
    return this.isRemoved || this.mainPicture !== null || fields.some(({ touched }) => touched);
  }

  /** Return the field for its value of an option. */
  optionField(column) {
    if (!this.#optionFields.has(column)) {
      const prefix = `${this.prefix}-${column.prefix}`;
      this.#optionFields.set(column, new ItemField("value", "", { check: "label", prefix }));
    }
    return this.#optionFields.get(column);
  }

  /** Its options, as they are typed. */
  get options() {
    const { columns, touched } = this.product.options;
    const stored = optionsOf(this.item);
    if (!touched && !columns.some((column) => this.optionField(column).touched)) return stored;
    const typed = columns
      .map((column) => [column.text, this.optionField(column).text])
      .filter(([, value]) => value);
    return isSame(typed.toSorted(), stored.toSorted()) ? stored : typed;
  }

  /** Whether saving will give it other options, or create it. */
  get hasNewOptions() {
    return this.isNew || !isSame(this.options, optionsOf(this.item));
  }

  /** True if saving will move the variant to another group. */
  get isLeaving() {
    return this.group.touched && this.group.text !== (this.item.group ?? "");
  }

  /** The values that it has without any edits. A new variant takes the shared ones. */
  get #unedited() {
    const values = formValues(this.item);
    if (this.item.id !== undefined) return values;
    return { ...values, ...this.product.shared.shown, ...this.item };
  }

  /** Update the unedited fields, because sales, other staff and the shared fields change them. */
  draw() {
    const values = { ...this.#unedited, ...this.product.shared.draft };
    values.pictures = this.shownPictures;
    const stored = new Map(values.options);
    for (const column of this.product.options.columns)
      this.optionField(column).showValue(stored.get(column.stored));
    const options = optionText(this.options);
    const named = hasOnlyFixedOptions(this.item) ? optionText(optionsOf(this.item)) : options;
    values.name = nameFor(this.item, values.title, named);
    if (this.isNew) this.sku.follow(values.title, options);
    for (const field of this.#fields) field.showValue(values[field.name]);
    this.seen.follow(this.item, this.#editedNames);
    this.sku.element.hidden = !this.isNew;
    this.group.element.hidden = this.isNew;
    this.stock.element.hidden = !values.track_stock;
    const preorderLabel = this.item.preorder_date ? "Left to order" : "Expected units";
    setText(this.stock.label, this.preorderDate.text ? preorderLabel : "In stock");
    const isRepriced =
      this.price.touched && parseAmount(this.price.text, decimals) !== values.price;
    const isCancelled = isRepriced || this.cancelSale.value;
    const ownSale = describeOwnSale(this.item, isCancelled, this.product.shop);
    setText(this.price.hint, describeReduction(this.item, ownSale));
    const [typed, sold] = [parseInteger(this.stock.text), this.#stockAtEdit - values.stock];
    const hints = [
      this.#changesStock &&
        sold !== 0 &&
        typed !== null &&
        `The stock is now ${formatInteger(values.stock)}, so saving makes it ${formatInteger(Math.max(0, typed - sold))}.`,
      describeWaiting(this.item, this.product.awaited.get(this.item.id)?.units),
    ];
    setText(this.stock.hint, hints.filter(Boolean).join(" "));
  }

  /** Whether the title is edited, and is stored only as its name. */
  get isRetitledByName() {
    return this.product.shared.title.touched && !this.item.title && !this.item.group;
  }

  /** The names of the fields that no longer show its stored values. */
  get #editedNames() {
    const { shared, options } = this.product;
    const fields = [...this.#fields, ...shared.fields].filter(({ touched }) => touched);
    const hasOptions = [options, ...this.#optionFields.values()].some(({ touched }) => touched);
    return [
      ...fields.map(({ name }) => name),
      ...(hasOptions ? ["options"] : []),
      ...(this.isRetitledByName ? ["name"] : []),
      ...(this.mainPicture ? ["pictures"] : []),
    ];
  }

  /** Show a field's new stored value, if the variant has that field. Return whether it has. */
  showConflict(name) {
    const [option] = this.product.options.columns.map((column) => this.optionField(column));
    const field = name === "options" ? option : this.#fields.find((each) => each.name === name);
    field?.showError(describeConflict(name, formValues(this.item)[name]));
    this.seen.accept(name);
    return Boolean(field);
  }

  get #changesStock() {
    return this.#stockAtEdit !== null && !this.isNew && this.item.track_stock !== false;
  }

  /** Return the values of its edited fields. If one is invalid, show the errors and return null. */
  read() {
    const { options, shared } = this.product;
    const isRenamed = this.name.text !== this.item.name && shared.title.text !== "";
    const fields = this.#fields.filter(
      (field) =>
        !field.element.hidden &&
        (field.touched ||
          (field === this.price && this.isNew) ||
          (field === this.name && isRenamed)),
    );
    const values = readAll(fields);
    const others = options.columns.map((column) => this.optionField(column));
    if (!areValid(this.isNew ? [this.sku, ...others] : others) || !values) return null;
    const { compare_at_price: usualPrice, price = this.#unedited.price } = values;
    if (usualPrice > 0 && usualPrice <= price) {
      this.usualPrice.showError("Enter more than the price, or leave this empty.");
      return null;
    }
    return this.hasNewOptions ? { ...values, options: this.options } : values;
  }

  /** Return the API's arguments for its own `values`, and for those of the whole product. */
  changes(values, productValues, leavesProduct) {
    const all = { ...productValues, ...values, pictures: this.shownPictures };
    if (this.isNew) return changesTo({}, { ...pickWritable(this.#unedited), ...all });
    // A variant that leaves its product takes neither the titles nor the old address along.
    if (leavesProduct)
      Object.assign(all, { title: this.item.title && "", seo_title: "", handle: "" });
    if (all.stock === undefined || !this.#changesStock) return changesTo(this.item, all);
    // Send the difference from the stock that the user saw, so that later sales still count.
    const { stock, ...rest } = all;
    const difference = stock - this.#stockAtEdit;
    return { ...changesTo(this.item, rest), ...(difference && { quantity_change: difference }) };
  }

  /** Turn a variant that somebody has removed into a new one with the same values. */
  addAgain() {
    this.sku.input.value = this.item.id;
    this.sku.touched = this.isNew = this.isAddedAgain = true;
  }

  markSaved() {
    this.item = { ...this.item, id: this.id };
    this.isNew = false;
    this.#stockAtEdit = this.mainPicture = null;
    for (const field of [this.sku, ...this.#fields, ...this.#optionFields.values()])
      field.touched = false;
  }
}

/** Warn that the units in waiting orders are no part of the stock. */
function describeWaiting({ preorder_date: date, track_stock: isTracked }, units) {
  if (isTracked === false || !(date || units)) return "";
  if (!units) return "The stock excludes pre-ordered units.";
  return `The stock excludes ${plural(units, "pre-ordered unit")}. Do not add those, or you will oversell.`;
}

/** Say what customers see of a stored item's reduction. */
function describeReduction(item, ownSale) {
  const { price, regular_price: regular, prior_price: prior, hidden } = item;
  const hasPrior = prior !== undefined && !hidden;
  const hasOtherSale = regular !== undefined && price !== item.scheduled_sale?.price;
  return [
    hasOtherSale && `A sale reduces ${formatMoney(regular)} to ${formatMoney(price)}.`,
    ownSale,
    hasPrior &&
      (prior > price
        ? `Customers see the 30-day price of ${formatMoney(prior)} struck through.`
        : `Customers see no reduction, because the 30-day price is ${formatMoney(prior)}.`),
  ]
    .filter(Boolean)
    .join(" ");
}

/** Drop the values that only repeat others in the API's form. */
function pickWritable({ id, option, picture, description_markdown, ...rest }) {
  const { category, extra_categories, ...values } = rest;
  return values;
}
