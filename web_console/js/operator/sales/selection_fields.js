// @ts-check
// The form fields for the products that a sale or a discount code applies to.

import { CATEGORY_SEPARATOR, SEARCH_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { findItems, getItems, listCategories } from "../items/item_api.js";
import { titleOf, variantName } from "../items/item_values.js";
import { ChipsField } from "../widgets/chips_field.js";
import { SelectField } from "../widgets/fields.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { formatList } from "../widgets/words.js";

/**
 * @typedef {Pick<Api.ListedSale, "categories" | "groups" | "items" | "exclude_reduced">} Selection
 * @typedef {{ categories: string[], groups: string[], items: string[] }} Names
 * @typedef {import("../widgets/chips_field.js").Choice} Choice
 */

const NAMES_SHOWN = 3;
const NO_NAMES = { categories: [], groups: [], items: [] };

export class SelectionFields {
  /**
   * @param {Selection} selection
   * @param {{ all: boolean, reducedHint: string }} options with `all`, hidden items are offered too
   */
  constructor({ categories = [], groups = [], items = [], exclude_reduced }, { all, reducedHint }) {
    // To the server, an empty selection is everything. Nobody should choose that by accident.
    const check = () =>
      this.isEmpty &&
      this.names.fields.every(({ input }) => !input.value) &&
      "Add a category or a product.";
    const scopes = [
      [false, "All products"],
      [true, "Some categories or products"],
    ];
    this.isLimited = new SelectField("scope", "Applies to", scopes, { check });
    this.names = new NameFields(["categories", "Categories"], ["products", "Products"], all);
    const { fields } = this.names;
    this.excludesReduced = new CheckboxField("exclude_reduced", "Leave out reduced products", {
      hint: reducedHint,
      checked: exclude_reduced,
    });
    this.fields = [this.isLimited, ...fields, this.excludesReduced];
    this.names.show({ categories, groups, items });
    this.isLimited.showValue(categories.length + groups.length + items.length > 0);
    const update = () => {
      for (const { element } of fields) element.hidden = !this.isLimited.value;
      this.isLimited.showError(null);
    };
    for (const { element } of this.fields) element.addEventListener("input", update);
    update();
  }

  /** @returns {boolean} whether the user has yet to say which products are meant */
  get isEmpty() {
    return this.isLimited.value && this.names.fields.every(({ chosen }) => chosen.length === 0);
  }

  /** @returns {Required<Selection>} */
  get value() {
    const names = this.isLimited.value ? this.names.value : NO_NAMES;
    return { ...names, exclude_reduced: this.excludesReduced.value };
  }
}

/** A field for categories, and one for products, each of which is a group or an item. */
export class NameFields {
  /**
   * @param {[name: string, label: string]} categories
   * @param {[name: string, label: string]} products
   * @param {boolean} all whether hidden items are offered too
   */
  constructor(categories, products, all) {
    this.categories = new ChipsField(...categories, {
      noun: "category",
      hint: "Each includes its subcategories.",
      search: (text) => findCategories(text, all),
    });
    this.products = new ChipsField(...products, {
      noun: "product",
      placeholder: "Name or SKU",
      search: (text) => findProducts(text, all),
    });
    this.fields = [this.categories, this.products];
  }

  /** @param {Names} names */
  show({ categories, groups, items }) {
    for (const group of groups)
      this.products.names.set(`groups ${group}`, `${group} (all variants)`);
    for (const id of items) this.products.names.set(`items ${id}`, id);
    this.products.showValue([...this.products.names.keys()]);
    this.categories.showValue(categories);
  }

  /** @returns {Names} */
  get value() {
    const chosen = (/** @type {string} */ prefix) =>
      this.products.chosen
        .filter((value) => value.startsWith(prefix))
        .map((value) => value.slice(prefix.length));
    return {
      categories: this.categories.chosen,
      groups: chosen("groups "),
      items: chosen("items "),
    };
  }
}

/** @type {(text: string, all: boolean) => Promise<Choice[]>} */
async function findCategories(text, all) {
  const parent = text.split(CATEGORY_SEPARATOR).slice(0, -1).join(CATEGORY_SEPARATOR);
  const categories = await listCategories({ all, ...(parent && { parent }) });
  return categories.map(({ path }) => [path, path]);
}

/** @type {(text: string, all: boolean) => Promise<Choice[]>} */
async function findProducts(text, all) {
  const { items } = await findItems({ text: text.slice(0, SEARCH_CHARACTERS_MAX), all });
  const choices = new Map();
  for (const item of items) {
    const [title, { group }] = [titleOf(item), item];
    const variants = group === title ? "all variants" : `all variants of ${group}`;
    if (group) choices.set(`groups ${group}`, `${title} (${variants})`);
    choices.set(`items ${item.id}`, `${variantName(item)} (${item.id})`);
  }
  return [...choices];
}

/**
 * Create the hint that describes a selection. A product that has gained variants is selected both
 * as an item and as a group, but is named only once.
 * @param {Selection} selection
 */
export function selectionHint(selection, prefix = "") {
  const { groups = [], items: ids = [] } = selection;
  const describe = (/** @type {string[]} */ items) =>
    prefix + describeSelection({ ...selection, items });
  // The name also identifies an item that its variants have replaced, which no lookup finds.
  const names = groups.map((group) => group.toLowerCase());
  const others = ids.filter((id) => !names.includes(id.toLowerCase()));
  const hint = h("div", { class: "hint wrap-anywhere" }, describe(others));
  if (groups.length > 0)
    attempt(async () => {
      const found = await getItems(others, false);
      setText(hint, describe(others.filter((id) => !groups.includes(found.get(id)?.group ?? ""))));
    });
  return hint;
}

/**
 * Describe a selection, as in "Garden and Kitchen, unless reduced".
 * @param {Selection} selection
 */
export function describeSelection({ categories = [], groups = [], items = [], exclude_reduced }) {
  const names = [...categories, ...groups, ...items];
  const others = names.splice(NAMES_SHOWN);
  if (others.length > 0) names.push(plural(others.length, "other"));
  return (formatList(names) || "All products") + (exclude_reduced ? ", unless reduced" : "");
}
