// @ts-check
// The steps that record or move an order's payment, or give the customer more time to pay.

import { CONTACT_CHARACTERS_MAX } from "../../../../generated/constants.js";
import { ApiError } from "../../../lib/api.js";
import { h, setChildren, setText } from "../../../lib/dom.js";
import { formatMoney } from "../../../lib/format.js";
import { parseInteger } from "../../../lib/input.js";
import { isCancelled } from "../../../lib/order_state.js";
import { warningNotice } from "../../widgets/error_notice.js";
import { integerField } from "../../widgets/fields.js";
import { CheckboxField, openFormDialog, TextField } from "../../widgets/form_dialog.js";
import { updateOrder } from "../order_api.js";
import { orderLink } from "../order_copies.js";
import { defaultReference, doubtfulMatchNumber, orderName } from "../order_labels.js";
import { openAnotherPaymentDialog } from "../unmatched_payments.js";
import { onSuccess } from "./step_forms.js";

/** @import { Definition, Run } from "./order_steps.js" */

const DAY_SECONDS = 24 * 3600;
const EXTENSION_DAYS_MAX = 365;

export const CONFIRM_PAYMENT = { name: "payment", label: "Mark as paid …", run: confirmPayment };
export const EXTEND = { name: "extend", label: "Extend deadline …", run: extendPayment };
export const MOVE = { name: "move", label: "Move payment …", run: movePayment };
/** @type {Definition} */
export const ANOTHER_PAYMENT = {
  name: "another-payment",
  label: "Record another payment …",
  run: (order, _, { account }) => openAnotherPaymentDialog(order, account),
};

/** @type {Run} */
function extendPayment(order, done, { shop }) {
  const deadlineAfter = (/** @type {string} */ text) => {
    const days = parseInteger(text) ?? 0;
    return days >= 1 && days <= EXTENSION_DAYS_MAX
      ? (order.pay_by ?? 0) + days * DAY_SECONDS
      : null;
  };
  const hint = document.createTextNode("");
  const showDeadline = () => {
    const deadline = deadlineAfter(field.input.value);
    setText(hint, deadline ? `The new deadline is ${shop.formatDeadline(deadline)}.` : "");
  };
  const field = new TextField("pay_by", "Additional days", {
    hint,
    value: "7",
    inputmode: "numeric",
    check: (/** @type {string} */ text) =>
      !deadlineAfter(text) && `Enter a number from 1 to ${EXTENSION_DAYS_MAX}.`,
    oninput: showDeadline,
  });
  showDeadline();
  openFormDialog({
    title: `Extend the payment deadline of order ${orderName(order)}`,
    description: "The items stay reserved until the new deadline.",
    fields: [field],
    confirmLabel: "Extend",
    send: ({ pay_by: days }, options) =>
      updateOrder(order, "extend", { pay_by: deadlineAfter(days) }, options),
    done: onSuccess(order, "has a new deadline", done),
  });
}

/** @type {Run} */
function confirmPayment(order, done, { shop }) {
  const notice = h("div", { role: "alert" });
  const another = new CheckboxField("another_payment", "This is another payment, to be refunded");
  const showSuccessor = (/** @type {import("../order_copies.js").RelatedOrder=} */ successor) => {
    notice.hidden = another.element.hidden = !successor;
    if (!successor) return;
    const name = `order ${orderName(successor)}`;
    const text = "The payment belongs there, unless the customer has paid twice.";
    const link = h("p", {}, "View ", orderLink(successor));
    setChildren(notice, warningNotice(`This order was replaced by ${name}`, text, link));
  };
  showSuccessor(order.copies?.find(({ replaces, status }) => replaces && status !== "cancelled"));
  // A colleague may be confirming the same transfer, which must not become money to refund.
  const payment = { amount: order.total, another_payment: false };
  openFormDialog({
    title: `Mark order ${orderName(order)} as paid?`,
    notice,
    description: `Confirm that you have received the full ${formatMoney(order.total, order)}.${
      isCancelled(order)
        ? " The order is cancelled, so it will be listed under “Refund due”, and the customer is " +
          "promised a refund. To deliver after all, click “Copy to new order” instead."
        : ""
    }`,
    fields: [
      new TextField("reference", "Reference", {
        hint:
          "For example, the transaction number or “cash”. Visible to the customer. " +
          "If empty, it names the order.",
        maxlength: CONTACT_CHARACTERS_MAX,
        spellcheck: "false",
      }),
      another,
    ],
    confirmLabel: "Mark as paid",
    async send({ reference, ...values }, options) {
      reference ??= await defaultReference(order, shop);
      const body = { ...payment, reference, ...values };
      return updateOrder(order, "payment", body, options).catch((error) => {
        if (error.details?.reason !== "already_replaced") throw error;
        showSuccessor({ id: error.details.successor, number: error.details.number });
        const problem = "Nothing was recorded. Tick the box only if the customer has paid twice.";
        throw new ApiError("conflict", problem, { details: { field: another.name } });
      });
    },
    done: onSuccess(order, "marked as paid", done),
  });
}

/** @type {Run} */
function movePayment(order, done) {
  const missing = "Enter the number of the new order.";
  const field = integerField("to", "New order's number", { min: 1, max: 10 ** 15, missing });
  const match = doubtfulMatchNumber(order);
  if (match) field.input.value = String(match);
  openFormDialog({
    title: `Move the payment of order ${orderName(order)}`,
    description:
      "Use this if you have recorded the same payment on a new order. This order's refund is then " +
      "closed, and the customer gets no money and no email. This cannot be undone." +
      (match ? "" : " Tell the customer, whom an earlier email may have promised the refund."),
    fields: [field],
    confirmLabel: "Move payment",
    send: ({ to }, options) => updateOrder(order, "move-payment", { to }, options),
    done: onSuccess(order, "needs no refund now", done),
  });
}
