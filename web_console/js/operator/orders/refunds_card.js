// @ts-check
// The card with an order's refunds, and advice on those that Stripe has not sent.

import { h } from "../../lib/dom.js";
import { formatMoney, isolateText } from "../../lib/format.js";
import { card } from "./order_card.js";
import { listUnits } from "./order_copies.js";
import { hadServerError, mayNotBeOwed, refundLabel } from "./order_labels.js";
import { extraAmountOf } from "./refund_amounts.js";
import { refundSteps } from "./steps/order_steps.js";

/**
 * Create the card, unless the order has no refunds.
 * @param {Api.Order} order
 * @param {import("./order_card.js").Page} page
 */
export function refundsCard(order, { shop, account, stepButtons }) {
  const entries = (order.refunds ?? []).map((refund) => {
    const [label, tone] = refundLabel(order, refund);
    const { reference, failure } = refund;
    return h(
      "li",
      { class: "card-pad stack-s wrap-anywhere" },
      h(
        "p",
        { class: "row-s" },
        h("strong", {}, formatMoney(refund.amount, order)),
        h("span", { class: `badge ${tone}` }, label),
      ),
      h("p", {}, describeRefund(order, refund)),
      h(
        "p",
        { class: "muted small" },
        shop.formatDateTime(refund.at),
        reference && [" · Stripe ", h("bdi", { class: "mono" }, reference)],
      ),
      failure &&
        !(refund.disputed && order.disputes) &&
        !(refund.not_owed || mayNotBeOwed(order, refund)) &&
        h(
          "p",
          { class: refund.status === "done" ? "muted" : "field-error" },
          `Stripe could not send this refund (${isolateText(failure)}). `,
          adviceAfterFailure(order, refund),
        ),
      refund.waiting_reason &&
        h("p", { class: "field-error" }, describeWait(refund.waiting_reason)),
      stepButtons(refundSteps(order, refund, account), "button small"),
    );
  });
  return entries.length > 0 && card("refunds", "Refunds", h("ol", { class: "refunds" }, entries));
}

/**
 * Say what staff should do about a refund that Stripe could not send.
 * @param {Api.Order} order
 * @param {Api.Refund} refund
 */
function adviceAfterFailure({ payment }, { status, failure, disputed }) {
  if (payment?.test && status !== "pending") return "It was a test payment, so do not pay.";
  if (status === "done") return null;
  if (disputed) {
    return (
      "The customer has started a chargeback, so do not pay: they could get the money twice. " +
      "Answer the dispute in Stripe's dashboard. If you win, refund them there. If you lose, " +
      "mark this refund as settled."
    );
  }
  if (status === "due") return "Send the money another way, then mark it as refunded.";
  if (hadServerError({ failure })) {
    return (
      "Stripe may still send it, so do not pay another way. If this lasts, ask Stripe's support " +
      "about the request. If they confirm that it had no effect, refund this amount in Stripe's " +
      "dashboard. If you cannot, you can mark it as settled after a day."
    );
  }
  return "The shop keeps trying, so do not pay another way.";
}

/**
 * Say why a refund waits at Stripe, and what staff can do.
 * @param {string} reason
 */
function describeWait(reason) {
  /** @type {Record<string, string>} */
  const texts = {
    insufficient_funds: "Your balance at Stripe is too low for this refund. Add funds there.",
    requires_action: "Stripe has asked the customer for their bank details, and waits for them.",
  };
  const text = texts[reason] ?? `This refund waits at Stripe (${isolateText(reason)}).`;
  return `${text} Stripe may still send the money, so do not pay another way.`;
}

/**
 * List the parts of a refund, for example "2 × Tea (restocked) · Shipping".
 * @param {Api.Order} order
 * @param {Api.Refund} refund
 */
function describeRefund(order, refund) {
  const { amount, lines, shipping, fee = 0 } = refund;
  if (lines.length === 0 && shipping === 0)
    return amount === order.total ? "The whole payment" : "Part of the payment";
  const extra = extraAmountOf(refund);
  return [
    lines.length > 0 && listUnits(lines, order.lines) + describeRestock(order, refund),
    shipping > 0 && "Shipping",
    fee > 0 && `Return fee of ${formatMoney(fee, order)} kept`,
    extra > 0 && `Extra amount of ${formatMoney(extra, order)}`,
  ]
    .filter(Boolean)
    .join(" · ");
}

/**
 * Say whether a refund's units are back in stock. Its `restock` leaves out exchanged units.
 * @param {Api.Order} order
 * @param {Api.Refund} refund
 */
function describeRestock({ copies = [] }, { lines, restock }) {
  if (restock !== false) return restock ? " (restocked)" : "";
  const returned = copies.flatMap((copy) => (copy.restock_returned && copy.returned) || []);
  return lines.some(({ item }) => returned.some((each) => each.item === item))
    ? " (exchanged units were already restocked by the exchange)"
    : " (not restocked)";
}
