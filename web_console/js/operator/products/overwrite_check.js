// @ts-check
// Keeps the product form from replacing a colleague's value that the user has never seen.

import { formatMoney, isolateText } from "../../lib/format.js";
import { isSame } from "../items/item_values.js";

/** @typedef {{ name: string, touched: boolean, showError(text: string): void }} Field */

/** Tracks the stored values of some fields, which stop showing them once they are edited. */
export class OverwriteCheck {
  /** @type {Map<Field, { seen: unknown, stored: unknown }>} */
  #values = new Map();

  /** Record a field's stored value. @param {Field} field @param {unknown} stored */
  track(field, stored) {
    const seen = field.touched ? (this.#values.get(field)?.seen ?? stored) : stored;
    this.#values.set(field, { seen, stored });
  }

  /**
   * Return whether the edited values replace only what the user has seen. If not, show the stored
   * values at their fields, so that the next check passes.
   * @param {Record<string, unknown>} edited by field name
   */
  passes(edited) {
    const conflicts = [...this.#values].filter(
      ([{ name }, { seen, stored }]) =>
        name in edited && !isSame(stored, seen) && !isSame(stored, edited[name]),
    );
    for (const [field, { stored }] of conflicts) {
      const value = describe(field.name, stored);
      const change = value ? `changed this to “${isolateText(value)}”` : "changed this";
      field.showError(`Somebody has ${change} meanwhile. Save again to replace their change.`);
      this.#values.set(field, { seen: stored, stored });
    }
    return conflicts.length === 0;
  }
}

/** Return a field's value as text, or "" if it has no such form. */
function describe(/** @type {string} */ name, /** @type {unknown} */ value) {
  if (!value || name === "pictures" || name === "available_from") return "";
  if (typeof value === "number" && name.endsWith("price")) return formatMoney(value);
  if (Array.isArray(value)) return value.join(", ");
  if (typeof value !== "object") return String(value);
  return "text" in value ? String(value.text) : "";
}
