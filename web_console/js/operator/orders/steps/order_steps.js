// @ts-check
// Chooses the steps that staff can take on an order, such as packing, shipping and refunding it.

import { REFUND_KEY_SECONDS } from "../../../../generated/constants.js";
import { isBilled, isOverdue } from "../../../lib/invoice_terms.js";
import { allows, amountToPay, isShipped, paymentOf } from "../../../lib/order_state.js";
import { needsRefund, relatedOrderName } from "../order_copies.js";
import {
  doubtfulMatchNumber,
  hadServerError,
  isDisputed,
  isPickup,
  isPreorderHold,
  isToBePaid,
  mayNotBeOwed,
  owesRefund,
} from "../order_labels.js";
import { REMIND } from "../resend_steps.js";
import { isHeldFor, problemHolds } from "../shipping_holds.js";
import { COLLECTED, PACK, PRINT, READY, SHIP, TRACKING, UNPACK } from "./delivery_steps.js";
import { arrivalSteps, releaseStep } from "./hold_steps.js";
import { ANOTHER_PAYMENT, CONFIRM_PAYMENT, EXTEND, MOVE } from "./payment_steps.js";
import { confirmRefundStep, notOwedStep, settleStep } from "./refund_steps.js";
import { acceptProblem, cancelStep, EXCHANGE, REFUND, settleExchange } from "./return_steps.js";

/** @import { Problem } from "../order_copies.js" */

/**
 * `original` is the order's original, if it is loaded. `reload` refreshes the view, and `units` are
 * those that a refund starts with. `isReplacing` means that a successor will follow a cancellation.
 * @typedef {{ key: string, shop: import("../../widgets/shop.js").Shop & { info: Api.ShopInfo },
 *   account: { user: string, isPacker: boolean, hasPermission(name: string): boolean },
 *   reload: () => void, original?: Api.Order, units?: Api.RequestedLine[],
 *   isReplacing?: boolean }} Options
 * @typedef {(updated: Api.Order) => void} Done
 */

/**
 * Starts a step, and passes the updated order to `done`. Without a dialog, it throws any ApiError.
 * @typedef {(order: Api.Order, done: Done, options: Options) => void | Promise<void>} Run
 */

/**
 * A step is a definition that is bound to one order.
 * @typedef {{ name: string, label: string, className?: string, run: Run }} Definition
 * @typedef {{ name: string, label: string, className: string,
 *   run: (done: Done, options: Options) => void | Promise<void> }} Step
 */

const BUTTONS_MAX = 3;

/** The names of the steps that need the permission `payments`. */
const PAYMENT_STEPS = [
  "payment",
  "another-payment",
  "extend",
  "refund",
  "confirm-refund",
  "not-owed",
  "move",
  "exchange",
];

/** The names of the only steps that a packer may take, if the order is not held. */
const PACKER_STEPS = ["packed", "shipped", "open", "tracking", "print"];

/** @type {Definition} */
const COPY = {
  name: "copy",
  label: "Copy to new order",
  run: ({ id }) => location.assign(`#new-order?${new URLSearchParams({ copy: id })}`),
};

/** Return the steps for an order's header: its `buttons`, and `more` for its More menu. */
export function mainSteps(
  /** @type {Api.Order} */ order,
  /** @type {Options["account"]} */ account,
  /** @type {Api.AppTitle[]} */ appTitles = [],
) {
  const [arrival, ...laterArrivals] = account.hasPermission("catalogue") ? arrivalSteps(order) : [];
  const awaited = bindSteps([...awaitedSteps(order), arrival], order, account);
  const isHeld = ["packed", "shipped"].includes(awaited[0]?.name) && problemHolds(order).length > 0;
  const needsChecking = isHeld || isDisputed(order) || doubtfulMatchNumber(order);
  if (awaited.length > 0 && !needsChecking) awaited[0].className = "primary";
  const possible = [...laterArrivals, ...otherSteps(order, appTitles)];
  const others = bindSteps(possible, order, account).filter(
    ({ name }) => !awaited.some((step) => step.name === name),
  );
  const likely = others.filter((step) => isLikelyStep(order, step));
  const buttons = [...awaited, ...likely].slice(0, BUTTONS_MAX);
  return { buttons, more: [...awaited, ...others].filter((step) => !buttons.includes(step)) };
}

/** Return the definitions of the steps that an order waits for, the most urgent one first. */
function awaitedSteps(/** @type {Api.Order} */ order) {
  const { refunds = [] } = order;
  const [pack, handOver] = isPickup(order) ? [READY, COLLECTED] : [PACK, SHIP];
  const steps = [];
  const owed = refunds.find((refund) => isToBePaid(order, refund) && !mayNotBeOwed(order, refund));
  if (owed) steps.push(confirmRefundStep(owed));
  if (paymentOf(order) === "awaited") steps.push(CONFIRM_PAYMENT);
  if (allows(order, "pack")) steps.push(pack);
  if (allows(order, "ship")) steps.push(handOver);
  if ((isShipped(order) && amountToPay(order) > 0) || isOverdue(order)) steps.push(CONFIRM_PAYMENT);
  return steps;
}

/** Return whether one of `otherSteps` is needed often enough to get a button of its own. */
function isLikelyStep(/** @type {Api.Order} */ order, /** @type {Step} */ { name }) {
  if (name === "print") return allows(order, "ship");
  if (name === "exchange") return true;
  if (name === "remind") return isOverdue(order);
  if (name === "refund") return isShipped(order) && !owesRefund(order);
  const apps = (order.held_by ?? []).filter((holder) => !isPreorderHold(holder));
  return apps.length === 1 && name === `release-${apps[0]}`;
}

/** Return the definitions of the steps that are possible, but that the order does not wait for. */
function otherSteps(/** @type {Api.Order} */ order, /** @type {Api.AppTitle[]} */ appTitles) {
  return [
    ...(order.held_by ?? []).map((holder) => releaseStep(order, holder, appTitles)),
    allows(order, "unpack") && UNPACK,
    allows(order, "edit_tracking") && TRACKING,
    PRINT,
    allows(order, "confirm_payment") && CONFIRM_PAYMENT,
    isBilled(order) && Boolean(order.contact?.email) && REMIND,
    order.changes?.some(({ what }) => what === "refund_moved") && ANOTHER_PAYMENT,
    allows(order, "extend_payment") && EXTEND,
    allows(order, "refund") && REFUND,
    allows(order, "exchange") && EXCHANGE,
    COPY,
    allows(order, "cancel") && cancelStep(order),
  ];
}

/** Return the steps for one of an order's refunds. */
export function refundSteps(
  /** @type {Api.Order} */ order,
  /** @type {Api.Refund} */ refund,
  /** @type {Options["account"]} */ account,
) {
  const { status, disputed } = refund;
  // The shop settles or sends a refund itself once a dispute that it knows of has ended.
  const isHeld = status === "pending" && ((disputed && !order.disputes) || isAbandoned(refund));
  const needsSettling = status === "due" || isHeld;
  const steps = [
    isToBePaid(order, refund) ? confirmRefundStep(refund) : needsSettling && settleStep(refund),
    mayNotBeOwed(order, refund) && notOwedStep(refund),
    refund.id === "cancellation" && status === "due" && !order.payment?.provider && MOVE,
  ];
  return bindSteps(steps, order, account);
}

/** Return the steps that resolve an unsettled exchange. */
export function problemSteps(
  /** @type {Api.Order} */ order,
  /** @type {Problem} */ problem,
  /** @type {Options["account"]} */ account,
) {
  const isRefund = needsRefund(problem);
  const label = `${isRefund ? "Refund" : "Cancel"} ${relatedOrderName(problem.target)} …`;
  /** @type {Run} */
  const settle = (_order, _done, options) => settleExchange(problem, options);
  /** @type {Run} */
  const accept = (_order, _done, { reload }) => acceptProblem(problem, reload);
  const steps = [
    { name: isRefund ? "refund" : "settle", label, run: settle },
    { name: "accept", label: "Leave as it is …", run: accept },
  ];
  return bindSteps(steps, order, account);
}

/** Return whether the shop has stopped sending a refund, a day after a server error at Stripe. */
function isAbandoned(/** @type {Api.Refund} */ refund) {
  return hadServerError(refund) && Date.now() / 1000 - refund.at >= REFUND_KEY_SECONDS;
}

/**
 * Turn definitions into the steps that `account` may take. Those that are false are skipped.
 * @param {(Definition | false | undefined)[]} definitions @param {Api.Order} order
 * @param {Options["account"]} account @returns {Step[]}
 */
function bindSteps(definitions, order, account) {
  return definitions
    .flatMap((definition) => definition || [])
    .filter(({ name }) => mayTake(name, order, account))
    .map(({ name, label, className = "", run }) => ({
      name,
      label,
      className,
      run: (done, options) => run(order, done, options),
    }));
}

/** @param {string} step its name @param {Api.Order} order @param {Options["account"]} account */
function mayTake(step, order, account) {
  if (isHeldFor(order, account)) return ["open", "print"].includes(step);
  if (account.isPacker) return PACKER_STEPS.includes(step);
  return account.hasPermission("payments") || !PAYMENT_STEPS.includes(step);
}
