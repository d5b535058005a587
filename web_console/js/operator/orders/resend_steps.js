// @ts-check
// The steps that send an order's confirmation again. Once an invoice is due, it is a reminder.

import { RESENDS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { formatMoney, isolateText } from "../../lib/format.js";
import { isOverdue, remindersOf } from "../../lib/invoice_terms.js";
import { isUnpaid } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { updateOrder } from "./order_api.js";
import { orderName } from "./order_labels.js";
import { openReviewWarning } from "./restore_review.js";

/** @import { Definition, Done, Run } from "./steps/order_steps.js" */

/**
 * The explanations of why a mail is not sent, by reason or error code.
 * @type {Record<string, string>}
 */
const REFUSALS = {
  cancelled: "This order is cancelled, so there is nothing to confirm.",
  erased: "The customer's data has been erased, so the order has no email address.",
  no_email: "This order has no email address. Add one with “Correct details”.",
  mail_off:
    "The shop cannot send this email, because its mail server or its web address is not set up. " +
    "See Settings → Email.",
  too_large:
    `A confirmation or reminder can be sent at most ${RESENDS_MAX} times for one order. ` +
    "Write to the customer yourself.",
};

/** @type {Definition} */
export const REMIND = { name: "remind", label: "Send reminder …", run: remind };

export function resendConfirmation(/** @type {Api.Order} */ order, /** @type {Done} */ done) {
  const mail = isUnpaid(order) ? "request to pay" : "confirmation";
  const title = `Resend the confirmation of order ${orderName(order)}?`;
  openResendDialog(order, done, { mail, title });
}

/** @type {Run} */
function remind(order, done, { shop }) {
  const [total, date] = [formatMoney(order.total, order), shop.formatDate(order.due_at ?? 0)];
  const last = remindersOf(order).at(-1);
  openResendDialog(order, done, {
    mail: "reminder",
    title: `Send a reminder for order ${orderName(order)}?`,
    facts: [
      `${total} ${isOverdue(order) ? "was" : "is"} due on ${date}.`,
      last && `The last reminder was sent on ${shop.formatDate(last.at)}.`,
    ],
    notice: [
      openReviewWarning("A payment may have been lost. Check your bank statement first."),
      openWithdrawalWarning(order),
    ],
  });
}

/** Create a warning that shows only if the order has an open withdrawal. */
function openWithdrawalWarning(/** @type {Api.Order} */ { id }) {
  const notice = warningNotice(
    "This order has an open withdrawal",
    "Deal with it first. Until then, the order's page asks the customer not to pay.",
  );
  notice.hidden = true;
  attempt(async () => {
    const query = new URLSearchParams({ order: id, resolved: "false" });
    const { withdrawals } = await api("GET", `/withdrawals?${query}`);
    notice.hidden = withdrawals.length === 0;
  });
  return notice;
}

/**
 * @param {Api.Order} order @param {Done} done
 * @param {{ mail: string, title: string, facts?: (string | undefined)[], notice?: Node[] }} texts
 */
function openResendDialog(order, done, { mail, title, facts = [], notice }) {
  const email = isolateText(order.contact?.email);
  const sentences = [
    ...facts.filter(Boolean),
    `The ${mail} goes to ${email}. If that address is wrong, use “Correct details” first.`,
  ];
  openFormDialog({
    title,
    notice,
    description: h("span", { class: "wrap-anywhere" }, sentences.join(" ")),
    confirmLabel: "Send email",
    send: (_, options) => updateOrder(order, "confirmation", {}, options).catch(explainRefusal),
    done: (updated) => {
      toast(`The ${mail} is on its way.`);
      done(updated);
    },
  });
}

/** @returns {never} */
function explainRefusal(/** @type {ApiError} */ error) {
  const reason = error.code === "too_large" ? error.code : error.details?.reason;
  throw REFUSALS[reason] ? new ApiError(error.code, REFUSALS[reason]) : error;
}
