// @ts-check
// Keeps an Edit dialog from undoing a change that was saved after it was opened.

import { ApiError } from "../../lib/api.js";

/** The properties of a staff member, a sale or a discount code that no dialog edits. */
const NOT_EDITED = ["user", "sale", "state", "code", "used"];

/**
 * Throw a conflict if an object has been changed or removed since its dialog was opened. The two
 * changes are not merged, because nobody would have checked the resulting terms or permissions.
 *
 * @param {string} subject names the object at the start of a sentence
 * @param {{ opened: object, current: object | undefined, edited: object }} versions
 */
export function rejectStaleEdit(subject, { opened, current, edited }) {
  if (!current)
    throw new ApiError("conflict", `${subject} has been removed meanwhile. Close this dialog.`);
  // The edit may be saved already, if the response to an earlier attempt got lost.
  if ([opened, edited].map(toComparable).includes(toComparable(current))) return;
  const advice = "Close this dialog, and edit again.";
  throw new ApiError("conflict", `${subject} has been changed meanwhile. ${advice}`);
}

/** Return a text that is the same for a request and for the object that it stores. */
function toComparable(/** @type {object} */ object) {
  const entries = Object.entries(object)
    .filter(([name, value]) => !NOT_EDITED.includes(name) && value && value.length !== 0)
    .map(([name, value]) => [name, name === "percent" ? Number(value) : [value].flat().sort()]);
  return JSON.stringify(entries.sort());
}
