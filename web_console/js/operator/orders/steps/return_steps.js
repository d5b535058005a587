// @ts-check
// The steps that undo a purchase: refunding, exchanging and cancelling. After one order of an
// exchange is undone, they offer to undo the other.

import { NOTE_CHARACTERS_MAX } from "../../../../generated/constants.js";
import { api } from "../../../lib/api.js";
import { formatMoney } from "../../../lib/format.js";
import { allows, isShipped } from "../../../lib/order_state.js";
import { toast } from "../../../lib/toast.js";
import { openFormDialog, TextField } from "../../widgets/form_dialog.js";
import { attempt } from "../../widgets/requests.js";
import { openExchangeDialog } from "../exchanges/exchange_dialog.js";
import { getOrder, updateOrder } from "../order_api.js";
import {
  exchangeNotices,
  exchangeProblems,
  isInExchange,
  needsRefund,
  uncertainUnitsNotice,
} from "../order_copies.js";
import { awaitsLaterPayment, orderName } from "../order_labels.js";
import { Refundable } from "../refund_amounts.js";
import { openRefundDialog, refundRoute } from "../refund_dialog.js";
import { RestockField } from "../restock_field.js";
import { AdditionBox, cancelAdditions, loadAdditions, reportFailures } from "./addition_boxes.js";
import { noteFields, onSuccess } from "./step_forms.js";

/** @import { Definition, Done, Options, Run } from "./order_steps.js" */
/** @import { Problem } from "../order_copies.js" */

/** @type {Definition} */
export const REFUND = {
  name: "refund",
  label: "Refund …",
  run: (order, done, options) =>
    refundUnits(order, withSettlementOffer(order, done, options), options),
};
export const EXCHANGE = { name: "exchange", label: "Exchange …", run: exchange };

/** @param {Api.Order} order @param {Done} done @param {Pick<Options, "units" | "original">} options */
function refundUnits(order, done, { units, original }) {
  const notes = noteFields("Shown on the order's page, and in the refund email.");
  const onRefunded = (/** @type {Api.Order} */ updated) => {
    toast(`Refund of ${formatMoney(updated.refunds?.at(-1)?.amount, order)} recorded.`);
    done(updated);
  };
  openRefundDialog(order, notes, onRefunded, { units, original });
}

/** @type {Run} */
function exchange(order, _, { shop, account }) {
  /** @type {import("../exchanges/exchange_dialog.js").Context["refund"]} */
  const refund = (units, next) => refundUnits(order, next, { units });
  openExchangeDialog(order, { shop, account, refund });
}

/**
 * Wrap `done`, so that it also offers to cancel or refund the other order of an exchange.
 * @param {Api.Order} order @param {Done} done @param {Options} options @returns {Done}
 */
function withSettlementOffer(order, done, options) {
  return async (updated) => {
    done(updated);
    if (!isInExchange(order)) return;
    options.reload();
    // If this fails, the order's page and the order list still show the problem.
    await attempt(async () => {
      const problems = exchangeProblems(await getOrder(order.id));
      const problem = problems.find(({ target }) => target.id !== order.id);
      if (problem) await settleExchange(problem, options);
    });
  };
}

/** Open the dialog that cancels an exchange's free order, or refunds its original. */
export async function settleExchange(
  /** @type {Problem} */ problem,
  /** @type {Options} */ context,
) {
  const { account, reload } = context;
  const order = await getOrder(problem.target.id);
  const { returned, copied_from: originalId } = order.staff_entry ?? {};
  const options = { ...context, original: returned && (await getOrder(originalId)) };
  if (!needsRefund(problem)) {
    await cancel(order, reload, options);
  } else if (allows(order, "refund") && account.hasPermission("payments")) {
    // Only staff know which items of a free order stand for the refunded ones.
    const units = problem.reason === "refund_missing" ? problem.units : [];
    refundUnits(order, withSettlementOffer(order, reload, options), { ...options, units });
  } else {
    const view = () => location.assign(`#orders/${encodeURIComponent(order.id)}`);
    const cause = awaitsLaterPayment(order)
      ? "has no payment to refund yet"
      : "needs a refund by someone with the Payments permission";
    toast(`Order ${orderName(order)} ${cause}.`, ["View order", view]);
  }
}

/** Open the dialog that removes an exchange's warning, and leaves both orders as they are. */
export function acceptProblem(/** @type {Problem} */ { reason, free }, /** @type {Done} */ done) {
  const meta = [["exchange_settled", JSON.stringify(reason)]];
  const path = `/orders/${encodeURIComponent(free.id)}/annotate`;
  openFormDialog({
    title: "Leave this exchange as it is?",
    description: "Only the warning goes away. No money is sent, and no order is cancelled.",
    fields: [
      new TextField("internal_note", "Reason", {
        hint: `It becomes a staff note on order ${orderName(free)}.`,
        missing: "Enter what you have agreed with the customer.",
        maxlength: NOTE_CHARACTERS_MAX,
      }),
    ],
    confirmLabel: "Remove the warning",
    send: (note, { key }) => api("POST", path, { body: { ...note, meta }, key }),
    done,
  });
}

export function cancelStep(/** @type {Api.Order} */ order) {
  const label = isShipped(order) ? "Mark as returned …" : "Cancel order …";
  return { name: "cancel", label, className: "quiet away", run: cancel };
}

/** @type {Run} */
async function cancel(order, done, options) {
  const name = `order ${orderName(order)}`;
  const [title, confirmLabel, outcome] = isShipped(order)
    ? [`Mark ${name} as returned?`, "Mark as returned", "marked as returned"]
    : [`Cancel ${name}?`, "Cancel order", "cancelled"];
  const returned = isShipped(order) || undefined;
  const checked = !returned && !options.isReplacing;
  const boxes = (await loadAdditions(order)).map(
    (each) => new AdditionBox(each, { refund: describeCancellationRefund(each), checked }),
  );
  const finish = onSuccess(order, outcome, withSettlementOffer(order, done, options));
  openFormDialog({
    title,
    notice: [exchangeNotices(order, options.original), uncertainUnitsNotice(order)],
    description: `This cannot be undone. ${describeCancellationRefund(order)}`,
    fields: [
      ...boxes,
      new RestockField("Restock items", order),
      new TextField("reason", "Reason", {
        hint: "Visible to the customer.",
        maxlength: NOTE_CHARACTERS_MAX,
      }),
    ],
    confirmLabel,
    danger: true,
    cancelLabel: "Go back",
    async send({ restock, reason }, submission) {
      const updated = await updateOrder(order, "cancel", { restock, reason, returned }, submission);
      return { updated, failures: await cancelAdditions(boxes, { restock, reason }) };
    },
    done({ updated, failures }) {
      finish(updated);
      if (boxes.some((box) => box.value)) options.reload();
      reportFailures(failures);
    },
  });
}

/** Say how much money cancelling an order refunds, and how. */
function describeCancellationRefund(/** @type {Api.Order} */ order) {
  const { payment, refunds = [] } = order;
  if (order.clearing) return "Stripe cannot stop the payment. If it arrives, you must refund it.";
  if (order.refunding) return "Stripe is already refunding the payment, so it is not sent twice.";
  if (!payment && refunds.length === 0) return "No payment is recorded, so nothing is refunded.";
  const { remainder: amount } = new Refundable(order);
  if (amount === 0) return "No money is left to refund.";
  const returned = returnedByBank(order);
  if (returned > 0) {
    const bank = `The customer's bank has already returned ${formatMoney(returned, order)}`;
    if (returned >= amount) return `${bank}, so no money is sent. This only corrects your books.`;
    return `${bank}, so only the other ${formatMoney(amount - returned, order)} is refunded.`;
  }
  const part = amount < (order.total ?? 0) ? "remaining" : "full";
  return `The customer gets the ${part} ${formatMoney(amount, order)} back. ${refundRoute(order)}`;
}

/** Return the money of lost disputes that no refund accounts for yet. */
function returnedByBank(/** @type {Api.Order} */ { disputes = [], refunds = [] }) {
  const sum = (/** @type {{ amount: number }[]} */ entries) =>
    entries.reduce((total, { amount }) => total + amount, 0);
  const lost = disputes.filter(({ status }) => status === "lost");
  return sum(lost) - sum(refunds.filter(({ disputed }) => disputed));
}
