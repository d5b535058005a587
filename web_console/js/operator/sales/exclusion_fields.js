// @ts-check
// The form fields for the products that a sale leaves out.

import { CATEGORY_SEPARATOR } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { NameFields, selectionHint } from "./selection_fields.js";

/** @typedef {import("./selection_fields.js").Names} Names */

/** @type {["categories", "groups", "items"]} */
const KINDS = ["categories", "groups", "items"];

/** @type {(sale: Api.ListedSale | null) => Names} */
const exclusionsOf = (sale) => ({
  categories: sale?.excluded_categories ?? [],
  groups: sale?.excluded_groups ?? [],
  items: sale?.excluded_items ?? [],
});

/** Create a hint such as "Except Vouchers", or return null if the sale excludes nothing. */
export function exclusionsHint(/** @type {Api.ListedSale} */ sale) {
  const names = exclusionsOf(sale);
  return KINDS.some((kind) => names[kind].length > 0) ? selectionHint(names, "Except ") : null;
}

/** The fields of a running sale hold only additions, because it cannot lose an exclusion. */
export class ExclusionFields {
  #names = new NameFields(
    ["excluded_categories", "Except these categories"],
    ["excluded_items", "Except these products"],
    true,
  );
  fields = this.#names.fields;

  /** @param {Api.ListedSale | null} sale */
  constructor(sale) {
    const isRunning = sale?.state === "running";
    this.stored = exclusionsOf(sale);
    this.kept = exclusionsOf(isRunning ? sale : null);
    if (!isRunning) this.#names.show(this.stored);
    const kept = KINDS.flatMap((kind) => this.kept[kind]).join(", ");
    this.note = h(
      "p",
      { class: "hint wrap-anywhere", hidden: !isRunning },
      "Once you save, the sale ends for these exceptions, and they cannot rejoin it.",
      kept && ` Already left out: ${kept}.`,
    );
  }

  /** @returns {Names} */
  get names() {
    const { categories, groups, items } = this.#names.value;
    return {
      categories: [...this.kept.categories, ...categories],
      groups: [...this.kept.groups, ...groups],
      items: [...this.kept.items, ...items],
    };
  }

  /** The arguments of `put_sale`. Unused lists are omitted. */
  get value() {
    const { names, stored } = this;
    const used = KINDS.filter((kind) => names[kind].length + stored[kind].length > 0);
    return Object.fromEntries(used.map((kind) => [`excluded_${kind}`, names[kind]]));
  }
}

/**
 * Return whether an item is among some categories, groups and items.
 * @param {Api.Item} item
 * @param {Names} names
 */
export function isNamed({ id, group, category, extra_categories }, names) {
  const levels = (/** @type {string} */ path) =>
    path.split(CATEGORY_SEPARATOR).map((level) => level.trim());
  const paths = [category ?? "", ...(extra_categories ?? [])].flatMap((path) =>
    levels(path).map((_, at, all) => all.slice(0, at + 1).join(CATEGORY_SEPARATOR)),
  );
  return (
    names.items.includes(id) ||
    names.groups.includes(group ?? "") ||
    paths.some((path) => names.categories.includes(path))
  );
}
