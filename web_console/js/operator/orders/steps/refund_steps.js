// @ts-check
// The steps that close a refund: as paid by staff, as settled in another way, or as not owed.

import { formatMoney, isolateText } from "../../../lib/format.js";
import { openFormDialog } from "../../widgets/form_dialog.js";
import { updateOrder } from "../order_api.js";
import { orderName } from "../order_labels.js";
import { internalNoteField, noteFields, onSuccess } from "./step_forms.js";

/** @import { Done, Run } from "./order_steps.js" */

/** Create the step that confirms a refund. */
export function confirmRefundStep(/** @type {Api.Refund} */ refund) {
  /** @type {Run} */
  const run = (order, done) => confirmRefund(order, refund, done);
  return { name: "confirm-refund", label: "Mark as refunded …", run };
}

/** @param {Api.Order} order @param {Api.Refund} refund @param {Done} done */
function confirmRefund(order, { id, amount }, done) {
  const reference = order.payment?.reference;
  const paidWith = reference
    ? `Order ${orderName(order)} was paid with the reference ${isolateText(reference)}. `
    : "";
  openFormDialog({
    title: `Mark ${formatMoney(amount, order)} as refunded?`,
    description: `${paidWith}Send the refund first. This only records it.`,
    fields: noteFields("Shown on the order's page."),
    confirmLabel: "Mark as refunded",
    send: (notes, options) => updateOrder(order, "refund", { ...notes, refund: id }, options),
    done: onSuccess(order, "marked as refunded", done),
  });
}

/** Say when staff may mark a refund as settled. */
function adviceBeforeSettling(
  /** @type {Api.Order} */ { payment },
  /** @type {Api.Refund} */ { disputed },
) {
  if (payment?.test) return "Do not pay: this was a test payment.";
  if (disputed) {
    return "Do not pay. Confirm this once the customer's bank has returned the money to them.";
  }
  return (
    "Confirm this only if Stripe's support has said that the request had no effect, and the " +
    "customer has got the money in another way."
  );
}

/** Create the step that closes a refund after a dispute, a server error or a test payment. */
export function settleStep(/** @type {Api.Refund} */ refund) {
  const { id, amount } = refund;
  /** @type {Run} */
  const run = (order, done) =>
    openFormDialog({
      title: `Mark the refund of ${formatMoney(amount, order)} as settled?`,
      description: adviceBeforeSettling(order, refund),
      fields: noteFields("Shown on the order's page."),
      confirmLabel: "Mark as settled",
      send: (notes, options) => updateOrder(order, "refund", { ...notes, refund: id }, options),
      done: onSuccess(order, "updated", done),
    });
  return { name: "confirm-refund", label: "Mark as settled …", run };
}

export function notOwedStep(/** @type {Api.Refund} */ { id, amount }) {
  /** @type {Run} */
  const run = (order, done) =>
    openFormDialog({
      title: `Mark ${formatMoney(amount, order)} as not owed?`,
      description:
        "No money is sent, and the customer no longer sees this refund. Its credit note stays in " +
        "your books, so tell your accountant that you have kept the money. This cannot be undone.",
      fields: [internalNoteField()],
      confirmLabel: "Mark as not owed",
      send: (note, options) =>
        updateOrder(order, "refund", { ...note, refund: id, not_owed: true }, options),
      done: onSuccess(order, "updated", done),
    });
  return { name: "not-owed", label: "Mark as not owed …", run };
}
