// @ts-check
// The parts that the dialogs of an order's steps share.

import { NOTE_CHARACTERS_MAX } from "../../../../generated/constants.js";
import { toast } from "../../../lib/toast.js";
import { TextField } from "../../widgets/form_dialog.js";
import { orderName } from "../order_labels.js";

/** @import { Done } from "./order_steps.js" */

/** Create the fields for a message to the customer, which gets the hint, and an internal note. */
export function noteFields(/** @type {string} */ hint) {
  return [messageField(hint), internalNoteField()];
}

/** Create the field for a step's message to the customer. */
export function messageField(/** @type {string} */ hint) {
  return new TextField("note", "Message to the customer", { hint, maxlength: NOTE_CHARACTERS_MAX });
}

export function internalNoteField() {
  return new TextField("internal_note", "Internal note", {
    hint: "Visible only to staff.",
    maxlength: NOTE_CHARACTERS_MAX,
  });
}

/**
 * Wrap `done`, so that a toast such as "Order 12 updated." comes first.
 * @param {Api.Order} order @param {string} outcome @param {Done} done @returns {Done}
 */
export function onSuccess(order, outcome, done) {
  return (updated) => {
    toast(`Order ${orderName(order)} ${outcome}.`);
    done(updated);
  };
}
