// The notices on an order's page about holds, disputes, and payments and refunds that take days.

import { h, icon } from "../../lib/dom.js";
import { formatIsoDate, formatMoney, plural } from "../../lib/format.js";
import { isOverdue } from "../../lib/invoice_terms.js";
import {
  isCancelled,
  isOwedOnInvoice,
  isPlaced,
  isUnpaid,
  paymentOf,
} from "../../lib/order_state.js";
import { isOwnMethod } from "../../lib/own_method.js";
import { warningNotice } from "../widgets/error_notice.js";
import { holderName } from "./app_titles.js";
import { doubtfulMatchNumber, mayNotBeOwed } from "./order_labels.js";
import { holdsOf } from "./shipping_holds.js";

/** Create the notices about an order's payment that staff must see before they act. */
export function paymentNotices(order, shop, appTitles) {
  const disputes = (order.disputes ?? []).filter(({ status }) => status !== "won");
  return [
    holdNotice(order, appTitles),
    delayNotice(order),
    refundingNotice(order),
    notOwedNotice(order),
    doublePaymentNotice(order),
    disputes.map((each) => disputeNotice(order, each, shop)),
  ];
}

/** Say until when an order waits for its payment and for pre-ordered goods, if it does. */
export function describeWaiting(/** @type {Api.Order} */ order, shop) {
  const { pay_by: payBy, lines, changes } = order;
  const announced = (changes ?? []).filter((change) => change.ships_on).at(-1);
  const dates = lines.filter(({ waiting }) => waiting).map((line) => line.preorder_date);
  const sentences = [
    paymentOf(order) === "awaited" && payBy && `Payment is due by ${shop.formatDeadline(payBy)}.`,
    dates.length > 0 &&
      `The whole order waits for goods promised for ${formatIsoDate(dates.sort().at(-1))}.`,
    dates.length > 0 &&
      announced &&
      `At the last announcement, it was expected to ship on ${formatIsoDate(announced.ships_on)}.`,
  ];
  return sentences.filter(Boolean).join(" ");
}

/** Say when an order is due, or return null unless it is owed on invoice. */
export function describeInvoiceTerm(order, shop) {
  if (!isOwedOnInvoice(order)) return null;
  if (!order.due_at)
    return `Payment is due ${plural(order.invoice_days, "day")} after you ship or invoice it.`;
  const due = isOverdue(order) ? "Payment was due" : "Payment is due";
  return `${due} on ${shop.formatDate(order.due_at)}.`;
}

/** Create a notice about something that needs no action by staff. */
function neutralNotice(title, text) {
  const content = h("div", {}, h("p", { class: "title" }, title), h("p", {}, text));
  return h("div", { class: "notice" }, icon("info"), content);
}

function holdNotice(order, appTitles) {
  const holders = holdsOf(order).flatMap(({ kind, by }) =>
    kind === "holder" ? [holderName(order, by, appTitles)] : [],
  );
  return (
    holders.length > 0 &&
    warningNotice(
      `Put on hold by ${holders.join(", ")}`,
      "The order cannot be packed or shipped until each hold is released, by its app or by you.",
    )
  );
}

function refundingNotice({ refunding }) {
  return (
    refunding &&
    neutralNotice(
      "Stripe is refunding this order",
      "A full refund from Stripe's dashboard is pending, so do not ship. If it succeeds, the order " +
        "is cancelled. If it fails, you can ship again.",
    )
  );
}

function notOwedNotice(order) {
  if (!order.refunds?.some((refund) => mayNotBeOwed(order, refund))) return null;
  const cause = order.disputes.some(({ status }) => status === "lost")
    ? "The bank took back less than you refunded. If the customer disputed the whole payment, " +
      "only the exchange rate has changed, and they have all their money back."
    : "The bank has reversed the lost dispute, and returned the money to you. If you entered the " +
      "refund only to book the loss, the money is yours.";
  return warningNotice(
    "Check whether you owe this refund",
    `${cause} In that case, mark the refund as not owed. Otherwise send it, and mark it as refunded.`,
  );
}

function doublePaymentNotice(order) {
  const number = doubtfulMatchNumber(order);
  const isOwn = isOwnMethod(order.payment_method);
  const source = isOwn ? "the payments that you received" : "your bank statement";
  return (
    number &&
    warningNotice(
      "Has the customer paid twice?",
      `Order ${number}, which replaced this one, is marked as paid with the same amount. Check ` +
        `${source}. If the money arrived only once, click “Move payment”. Otherwise refund ` +
        "this payment. The customer has had no email about it.",
    )
  );
}

function delayNotice(order) {
  const { clearing, payment_action: action, changes = [] } = order;
  if (action) {
    return neutralNotice(
      action.kind === "voucher"
        ? "The customer has a voucher to pay"
        : "The customer has to complete the payment at Stripe",
      "Do not ship yet. The order moves to “To pack” when the money arrives.",
    );
  }
  if (clearing) {
    return neutralNotice(
      "The payment is clearing",
      isCancelled(order)
        ? "Stripe cannot stop it. If the money arrives, the order will be listed under “Refund due”."
        : "The customer has chosen a method that takes days, such as a direct debit. Do not ship " +
            "yet. The order moves to “To pack” when the money arrives.",
    );
  }
  return (
    isUnpaid(order) &&
    changes.some(({ what }) => what === "payment_failed") &&
    neutralNotice(
      "The payment has failed",
      "No money has arrived. The customer can pay again on the order's page. If they do not, the " +
        "order is cancelled at its deadline. Stripe's dashboard shows the reason.",
    )
  );
}

function disputeNotice(order, { id, amount, status, reason, inquiry, due_by: dueBy }, shop) {
  const money = formatMoney(amount, order);
  const details = `Reason: ${(reason ?? "unknown").replaceAll("_", " ")} (${id}).`;
  if (status === "open") {
    const next = dueBy
      ? `Respond in Stripe's dashboard by ${shop.formatDeadline(dueBy)}.`
      : "Follow it in Stripe's dashboard.";
    if (inquiry) {
      return warningNotice(
        `The customer's bank is asking about ${money}`,
        `${inquiryAdvice(order, next)} ${details}`,
      );
    }
    return warningNotice(
      `The customer disputes ${money}`,
      `${next} Do not ship, and do not send the customer any money. ${details}`,
    );
  }
  const refunded = (order.refunds ?? []).reduce((sum, refund) => sum + refund.amount, 0);
  const next =
    isPlaced(order) && refunded < Math.min(amount, order.total)
      ? "Ask the customer to pay again, or cancel or refund the order to correct your books. " +
        "The dispute counts towards that refund, so the money is not sent twice."
      : "Do not send that money again.";
  return warningNotice(`The customer's bank has taken back ${money}`, `${next} ${details}`);
}

function inquiryAdvice({ total, refunds = [] }, howToRespond) {
  const sum = (entries) => entries.reduce((all, { amount }) => all + amount, 0);
  if (sum(refunds.filter(({ failure, disputed }) => !failure && !disputed)) >= total) {
    return "Your full refund ends this inquiry. Check in Stripe's dashboard that it needs no response.";
  }
  // A cancellation keeps return fees, so it would not refund the whole payment.
  const refund =
    sum(refunds) < total && !refunds.some(({ fee }) => fee)
      ? "cancel the order or refund all of it"
      : "refund all of the payment there";
  return `${howToRespond} Or ${refund}, which ends this inquiry without a dispute fee. Partial refunds wait. Do not ship.`;
}
