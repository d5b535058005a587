// @ts-check
// The stored values that the product form has shown, so that a save replaces no others.

import { formatMoney, isolateText } from "../../lib/format.js";
import { withoutSale } from "../items/sale_api.js";

/** @type {Record<string, string[]>} The fields of the form that stand for several of the API's. */
const API_FIELDS = {
  categories: ["category", "extra_categories"],
  description: ["description", "description_markdown"],
  options: ["option", "options"],
  pictures: ["picture", "pictures"],
};

/** Return the name of the form's field that shows one of the API's. */
export function formFieldOf(/** @type {string} */ field) {
  return Object.keys(API_FIELDS).find((name) => API_FIELDS[name].includes(field)) ?? field;
}

const apiFieldsOf = (/** @type {string} */ name) => API_FIELDS[name] ?? [name];

/** An item's values as the user last saw them. A field stops showing its value once it is edited. */
export class SeenValues {
  /** @type {Record<string, unknown>} */
  #seen = {};
  /** @type {Record<string, unknown> | null} */
  #stored = null;

  /** Follow the stored item, except in the form's fields that are `edited`. */
  follow(/** @type {Api.Item} */ item, /** @type {string[]} */ edited) {
    const kept = this.#stored ? edited.flatMap(apiFieldsOf) : [];
    const frozen = Object.fromEntries(kept.map((field) => [field, this.#seen[field]]));
    this.#stored = withoutSale(item);
    this.#seen = { ...this.#stored, ...frozen };
  }

  /** Record that the user has been shown the stored value of one of the form's fields. */
  accept(/** @type {string} */ name) {
    for (const field of apiFieldsOf(name)) this.#seen[field] = this.#stored?.[field];
  }

  /** Return the values that a change replaces. A difference to the stock replaces none. */
  replacedBy(/** @type {Record<string, unknown>} */ { quantity_change: _, ...change }) {
    const fields = Object.keys(change).map(formFieldOf).flatMap(apiFieldsOf);
    return Object.fromEntries(fields.map((field) => [field, this.#seen[field] ?? null]));
  }
}

/** Say that a field of the form has a new stored value. */
export function describeConflict(/** @type {string} */ name, /** @type {unknown} */ stored) {
  const value = describe(name, stored);
  const change = value ? `changed this to “${isolateText(value)}”` : "changed this";
  return `Somebody has ${change} meanwhile. Save again to replace their change.`;
}

/** Return a field's value as text, or "" if it has no such form. */
function describe(/** @type {string} */ name, /** @type {unknown} */ value) {
  if (!value || name === "pictures" || name === "available_from") return "";
  if (typeof value === "number" && name.endsWith("price")) return formatMoney(value);
  if (Array.isArray(value)) return value.join(", ");
  if (typeof value !== "object") return String(value);
  return "text" in value ? String(value.text) : "";
}
