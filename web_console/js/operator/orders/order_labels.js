// The labels for order statuses, the filters of the order list, and the URLs of customers' pages.

import { ALIAS_PREFIX, GUEST_PREFIX } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { inLanguage } from "../../lib/i18n.js";
import { paymentReference } from "../../lib/invoice.js";
import { isOverdue } from "../../lib/invoice_terms.js";
import {
  allows,
  amountToPay,
  isCancelled,
  isOwedOnDelivery,
  isOwedOnInvoice,
  isPlaced,
  isReturned,
  isShipped,
  isUnpaid,
  paymentOf,
  stageOf,
} from "../../lib/order_state.js";
import { isOwnMethod } from "../../lib/own_method.js";
import { distinctHolds, holdsOf, partnersOf, textsOf } from "./shipping_holds.js";

const PREORDER_HOLDER = "preorder:";
const ORDERS_NAMED_MAX = 20;

/** The filters by their name in the URL, each as `[label, search parameters]`. */
export const FILTERS = {
  "to-pack": ["To pack", { status: "placed", delivery: "open" }],
  packed: ["Packed", { status: "placed", delivery: "packed" }],
  "pay-back": ["Refund due", { any_refund: true }],
  "on-hold": ["On hold", { on_hold: true }],
  unpaid: ["Unpaid", { status: "unpaid" }],
  owed: ["Pays on delivery", { owed_on_delivery: true }],
  "on-invoice": ["On invoice", { owed_on_invoice: true }],
  overdue: ["Overdue", { overdue: true }],
  shipped: ["Shipped", { status: "placed", delivery: "shipped" }],
  cancelled: ["Cancelled", { status: "cancelled" }],
  all: ["All", {}],
};

/** The only filters that a packer may use. */
export const PACKER_FILTERS = ["to-pack", "packed", "on-hold", "shipped", "all"];

/** The filters that many shops never need. They get a tab once they have orders. */
export const RARE_FILTERS = ["on-invoice", "overdue"];

const STAGE_LABELS = {
  pending: ["Pending", ""],
  unpaid: ["Unpaid", ""],
  open: ["To pack", "accent"],
  packed: ["Packed", "accent"],
  shipped: ["Shipped", "ok"],
  returned: ["Returned", ""],
  cancelled: ["Cancelled", ""],
};

/** The labels that replace “Packed” and “Shipped” if the customer collects the order. */
const PICKUP_LABELS = { packed: "Ready to collect", shipped: "Collected" };

/** Return the name for a transfer, which also stands for any method of the shop's own. */
export function transferLabel(/** @type {Api.ShopInfo | null} */ info) {
  const own = info?.payment_methods?.find(isOwnMethod);
  return own ? `${own.name} or transfer` : "Bank transfer";
}

/**
 * Return how an order was paid at the moment when staff entered it, or undefined if it was not.
 * @param {Api.Order} order @param {Api.ShopInfo | null} info
 */
export function paidByLabel({ staff_entry: entry }, info) {
  /** @type {Record<string, string>} */
  const labels = {
    cash: "Cash",
    card: "Card",
    transfer: transferLabel(info),
    other: "Other method",
  };
  return labels[entry?.paid_by ?? ""];
}

/** Return whether the customer collects an order. */
export function isPickup(/** @type {Api.Order} */ { shipping_method: method }) {
  return Boolean(method?.pickup);
}

/** Return `[label, tone]` for an order's status, apart from its holds. */
function stageLabel(order) {
  if (order.payment_action) return STAGE_LABELS.unpaid;
  if (paymentOf(order) === "clearing") return ["Payment clearing", ""];
  if (isShipped(order) && order.staff_entry?.handed_over) return ["Handed over", "ok"];
  const stage = isReturned(order) ? "returned" : stageOf(order);
  const [label, tone] = STAGE_LABELS[stage] ?? STAGE_LABELS.open;
  return [(isPickup(order) && PICKUP_LABELS[stage]) || label, tone];
}

/** Return `[label, tone]` for an order's status. */
function statusLabel(order) {
  const isOpen = stageOf(order) === "open";
  // A test payment stays under “To pack”, so that owners can try packing.
  const holds = holdsOf(order).filter(({ kind, level }) =>
    isOpen ? level !== "warning" && kind !== "test_payment" : level === "blocked",
  );
  return isPlaced(order) && holds.length > 0 ? holdLabel(holds) : stageLabel(order);
}

/** Return `[label, tone]` for some holds. Staff need not act while goods or Stripe are awaited. */
function holdLabel(holds) {
  if (holds.every(({ kind }) => kind === "preorder")) return ["Awaiting goods", ""];
  return ["On hold", holds.some(({ kind }) => kind === "refunding") ? "" : "warn"];
}

/** Return whether a holder in `held_by` stands for a pre-ordered item, and not for an app. */
export function isPreorderHold(holder) {
  return holder.startsWith(PREORDER_HOLDER);
}

/** Return the line whose goods a hold waits for, if it is a pre-order's hold. */
export function awaitedLine({ lines }, holder) {
  return lines.find(({ item }) => holder === PREORDER_HOLDER + item);
}

/** Return whether the customer's bank has taken back an order's payment, or may do so. */
export function isDisputed(/** @type {Api.Order} */ { disputes = [] }) {
  return disputes.some(({ status }) => status !== "won");
}

/** Return whether staff still have to send the customer any money. */
export function owesRefund(/** @type {Api.Order} */ { state }) {
  return Boolean(state?.to_refund);
}

/** Return whether an order is placed, but cannot be refunded until its payment is recorded. */
export function awaitsLaterPayment(/** @type {Api.Order} */ order) {
  return isPlaced(order) && Boolean(order.payment_method) && allows(order, "confirm_payment");
}

/** Return the copies that were given for an order's returned units, including cancelled ones. */
export function exchangesOf(/** @type {Api.Order} */ { copies = [] }) {
  return copies.filter(({ returned }) => returned);
}

/**
 * Describe how an order's status differs between `before` and `after`. Returns null if it is the
 * same, or if holds have only ended.
 */
export function describeChange(before, after, { ignoresTexts = false } = {}) {
  const move = ({ changes }) => changes?.find(({ what }) => what === "refund_moved");
  if (move(after) && !move(before))
    return `must not be refunded, because its payment now pays for order ${move(after).note}`;
  const [state] = stageLabel(after);
  if (state !== stageLabel(before)[0]) return `is now “${state}”`;
  if (isOwedOnInvoice(before) && after.payment) return "is now paid";
  if (after.refunds?.length > (before.refunds?.length ?? 0)) return "has a new refund";
  if (exchangesOf(after).length > exchangesOf(before).length) return "has a new exchange";
  if (after.exchange_problem && !before.exchange_problem) return "is now an unsettled exchange";
  const key = ({ kind, level, by, order }) => JSON.stringify([kind, level, by, order]);
  const added = holdsOf(after).find((hold) => !holdsOf(before).map(key).includes(key(hold)));
  if (added) return `is now marked “${textsOf(added).label}”`;
  const units = ({ lines }) => JSON.stringify(lines.map(({ item, quantity }) => [item, quantity]));
  if (units(after) !== units(before)) return "has other items now";
  const texts = ({ lines }) => JSON.stringify(lines.map((line) => line.texts));
  if (!ignoresTexts && texts(after) !== texts(before)) return "has a new personal text or choice";
  if (owesRefund(after) === owesRefund(before)) return null;
  return owesRefund(after) ? "now needs a refund" : "has already been refunded";
}

function badge(label, tone = "") {
  return h("span", { class: `badge ${tone}` }, label);
}

/** Create the badge that says whether an order is paid, unless its `statusBadges` say so. */
export function paymentBadge(order) {
  const { payment, total } = order;
  if (isUnpaid(order) || amountToPay(order) > 0) return null;
  if (payment?.test || isDisputed(order)) return null;
  if (total === 0) return badge("Nothing to pay");
  if (!payment) return badge("No payment recorded");
  if (isPlaced(order)) return badge("Paid", "ok");
  const refund = order.refunds?.at(-1);
  return refund && !refundBadge(order) ? badge(...refundLabel(order, refund)) : null;
}

/** Create the badges that show an order's status. Amber and red mean that staff must act. */
export function statusBadges(order, account) {
  const isOpen = isPlaced(order) && !isShipped(order);
  const holders = holdsOf(order).filter(({ by }) => by);
  const partners = partnersOf(order);
  return [
    badge(...statusLabel(order)),
    holders.length > 0 && isUnpaid(order) ? badge(...holdLabel(holders)) : null,
    order.test ? badge("Test order") : null,
    order.payment?.test ? badge("Test payment", isOpen ? "warn" : "") : null,
    isOwedOnDelivery(order) ? badge("Pays on delivery", isShipped(order) ? "warn" : "") : null,
    invoiceBadge(order),
    disputeBadge(order),
    refundBadge(order),
    order.exchange_problem ? badge("Unsettled exchange", "bad") : null,
    ...otherHolds(order, account).map((hold) => badge(textsOf(hold).label, "bad")),
    partners.length > 0 ? badge(`Pack with ${listOrders(partners)}`, "warn") : null,
  ];
}

/** Return the holds that nothing else about an order shows, so that they need a badge. */
export function otherHolds(order, account) {
  // A packer does not get the payments, disputes and exchanges that cause the manual holds.
  const isShown = (hold) =>
    textsOf(hold).hasOwnBadge && !(account?.isPacker && hold.level === "manual");
  return distinctHolds(order).filter((hold) => !isShown(hold));
}

function invoiceBadge(order) {
  if (isOverdue(order)) return badge("Overdue", "bad");
  return isOwedOnInvoice(order) ? badge("On invoice") : null;
}

function disputeBadge(order) {
  if (!isDisputed(order)) return null;
  if (order.disputes.every(({ status, inquiry }) => inquiry || status === "won")) {
    return badge("Inquiry", "bad");
  }
  const isOpen = order.disputes.some(({ status }) => status === "open");
  return badge(isOpen ? "Disputed" : "Dispute lost", "bad");
}

/** Return a text such as "order 6" or "orders 6, 7". A long list is cut short. */
export function listOrders(/** @type {Pick<Api.Order, "id" | "number">[]} */ orders) {
  const names = orders.slice(0, ORDERS_NAMED_MAX).map(orderName).join(", ");
  const rest = orders.length - ORDERS_NAMED_MAX;
  const more = rest > 0 ? ` and ${rest} more` : "";
  return `${orders.length > 1 ? "orders" : "order"} ${names}${more}`;
}

function refundBadge(order) {
  const { total, refunds = [] } = order;
  const isOwed = refunds.length > 0 ? refunds.some((r) => isToBePaid(order, r)) : owesRefund(order);
  if (isOwed) return badge(doubtfulMatchNumber(order) ? "Check payment" : "Refund due", "bad");
  if (order.refunding) return badge("Refund pending");
  const held = refunds.find((r) => r.status === "due" || isStuck(r));
  if (held) return badge(...refundLabel(order, held));
  const owed = refunds.filter((refund) => !refund.not_owed);
  if (isCancelled(order) || owed.length === 0) return null;
  if (total === null) return badge("Has a refund"); // A packer gets no amounts.
  const isPartial = owed.reduce((sum, { amount, fee = 0 }) => sum + amount + fee, 0) < total;
  return badge(isPartial ? "Partly refunded" : "Refunded");
}

/**
 * Return whether staff should send the money of a refund. Release 0.6.0 also made refunds of
 * disputed payments and of test payments due.
 */
export function isToBePaid(
  /** @type {Api.Order} */ { payment },
  /** @type {Api.Refund} */ { status, disputed },
) {
  return status === "due" && !disputed && !payment?.test;
}

/** Return whether a refund is due after a lost dispute, so that staff must check if it is owed. */
export function mayNotBeOwed(order, refund) {
  return isToBePaid(order, refund) && order.changes.some(({ what }) => what === "dispute_lost");
}

/** Return the number of the order that may have this order's payment, until staff have decided. */
export function doubtfulMatchNumber(/** @type {Api.Order} */ { payment }) {
  return payment?.matched_by === "amount" && payment.refund === "due" && payment.matched_order;
}

/** Return whether a refund met a server error, after which Stripe may still send it. */
export function hadServerError(/** @type {Pick<Api.Refund, "failure">} */ { failure }) {
  return failure?.startsWith("api_error:") ?? false;
}

/** Return `[label, tone]` for the state of one of an order's refunds. */
export function refundLabel(/** @type {Api.Order} */ { payment, changes = [] }, refund) {
  const { status, failure, disputed, not_owed: isNotOwed } = refund;
  const move = changes.find(({ what }) => what === "refund_moved");
  if (move) return [`Moved to order ${move.note}`, "ok"];
  if (isNotOwed) return ["Not owed", ""];
  if (disputed && status === "done") return ["Settled", "ok"];
  if (payment?.test && (failure || status === "due") && status !== "pending") {
    return ["Nothing to pay", ""];
  }
  if (disputed) return ["Disputed: do not pay", "bad"];
  if (isStuck(refund)) return ["Refund stuck", "bad"];
  return REFUND_LABELS[status];
}

function isStuck({ status, failure, waiting_reason: waitingReason }) {
  return status === "pending" && Boolean(failure || waitingReason);
}

/** The `[label, tone]` of each status of a refund. */
const REFUND_LABELS = {
  due: ["Due", "bad"],
  pending: ["Pending at Stripe", ""],
  done: ["Refunded", "ok"],
};

export function isGuest(user) {
  return user?.startsWith(GUEST_PREFIX) ?? false;
}

/** Return the display name for an order that has no contact name. */
export function displayName(user) {
  // On its own, the prefix stands for a deleted account or an erased guest.
  if (!user || user === GUEST_PREFIX) return "Deleted customer";
  if (user.startsWith(ALIAS_PREFIX)) return "Customer with an account";
  return isGuest(user) ? "Guest" : user;
}

/** Return an order's number, or its id if it comes from an early release and has no number. */
export function orderName(/** @type {Pick<Api.Order, "id" | "number">} */ { number, id }) {
  return String(number ?? id);
}

/**
 * Resolve to the reference that a payment gets unless staff type another. It is the one that the
 * customer is asked to give, in the shop's language.
 *
 * @param {Api.Order} order @param {{ info: { language?: string | null } }} shop
 * @returns {Promise<string>}
 */
export function defaultReference(order, shop) {
  const create = () => paymentReference(order).reference;
  return inLanguage(shop.info.language ?? "en", create).catch(create);
}

/** Put the buyer's company, which a bank statement shows, before the customer's name. */
export function withCompany(/** @type {Api.Order} */ order, /** @type {string} */ name) {
  const company = (order.billing_address ?? order.address)?.company;
  return [...new Set([company, name])].filter(Boolean).join(", ");
}

/** Return the labels of the changes in an order's history, by kind. */
export function changeLabels(order) {
  return {
    ...CHANGE_LABELS,
    ...(isPickup(order) && PICKUP_LABELS),
    ...(isReturned(order) && { cancelled: "Returned" }),
    text_corrected: textWording(order).change,
  };
}

/**
 * Return the wording for correcting an order's personal texts, its choices, or both.
 * @param {{ lines: (Api.Order["lines"][number] & Pick<Api.Item, "text_field">)[] }} order
 */
export function textWording({ lines }) {
  const choices = lines.filter((line) => line.choice_label || line.text_field?.choices);
  if (choices.length === 0)
    return { button: "Correct text", title: "Correct the text", change: "Personal text corrected" };
  if (!lines.some((line) => (line.texts || line.text_field) && !choices.includes(line)))
    return { button: "Change choice", title: "Change the choice", change: "Choice changed" };
  return {
    button: "Change choice or text",
    title: "Change a choice or text",
    change: "Choice or text changed",
  };
}

/**
 * The labels that replace the usual ones for a refund that a dispute holds up or has paid.
 * @type {Record<string, string>}
 */
export const DISPUTED_REFUND_LABELS = {
  refund_pending: "Refund waiting for the dispute",
  refund_done: "Settled by the dispute",
};

/** The usual labels of the changes in an order's history. */
export const CHANGE_LABELS = {
  open: "Marked as unpacked",
  packed: "Packed",
  shipped: "Shipped",
  returned: "Returned",
  cancelled: "Cancelled",
  paid: "Paid",
  refunded: "Refunded",
  refund_due: "Refund due",
  refund_pending: "Refund requested from Stripe",
  refund_done: "Refunded",
  refund_moved: "Payment moved",
  refund_not_owed: "Marked as not owed",
  refunding: "Full refund started in Stripe's dashboard",
  refunding_ended: "Full refund no longer pending",
  clearing: "Payment clearing",
  payment_failed: "Payment failed",
  dispute_open: "Payment disputed",
  dispute_won: "Dispute won",
  dispute_lost: "Dispute lost",
  held: "Put on hold",
  released: "Hold released",
  delayed: "New date announced",
  tracked: "Tracking number added",
  corrected: "Details corrected",
  text_corrected: "Choice or text changed",
  swapped: "Items swapped",
  confirmation_resent: "Confirmation sent again",
  extended: "Payment deadline extended",
  settled: "Paid",
  unpaid: "Awaiting payment",
  placed: "Placed",
};

export function customerUrl(user) {
  return `#people/${encodeURIComponent(user)}`;
}

/** @param {string} email */
export function buyerUrl(email) {
  return `#buyers/${encodeURIComponent(email)}`;
}
