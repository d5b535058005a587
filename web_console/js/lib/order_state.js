// @ts-check
// Reads an order's `state`, which the server derives. Scripts ask here, and do not test an order's
// `status` or `delivery` themselves.

/** @typedef {{ state?: Api.OrderState | null, status?: string, delivery?: string | null }} Stated */

/**
 * @typedef {"pay" | "confirm_payment" | "extend_payment" | "pack" | "unpack" | "ship"
 *   | "edit_tracking" | "edit" | "refund" | "exchange" | "cancel"} Action
 */

/** @returns {Api.OrderState["stage"]} */
export function stageOf(/** @type {Stated} */ { state, status, delivery }) {
  if (state) return state.stage;
  // A server without `versions.ORDER_STATE` must not make an unpaid order look placed.
  return /** @type {Api.OrderState["stage"]} */ (
    status === "placed" ? (delivery ?? "open") : status
  );
}

/** Return whether an order is paid or, if it is still owed, how it will be. */
export function paymentOf(/** @type {Stated} */ { state }) {
  return state?.payment;
}

/** Return the kind of link to the order that it was copied from, if any. Only staff get it. */
export function linkOf(/** @type {Stated} */ { state }) {
  return state?.link;
}

/** Return whether an order's state allows an action. The user may still lack the right. */
export function allows(/** @type {Stated} */ { state }, /** @type {Action} */ action) {
  return state?.actions?.includes(action) ?? false;
}

export function amountToPay(/** @type {Stated} */ { state }) {
  return state?.to_pay ?? 0;
}

/** Return the units that are left to pack, in the order of the lines. Only staff get them. */
export function unitsToShip(/** @type {Api.Order} */ { lines, state }) {
  const left = new Map(Object.entries(state?.to_ship ?? {}));
  return lines.flatMap(({ item }) => {
    const quantity = left.get(item);
    return quantity ? [{ item, quantity }] : [];
  });
}

export function isCancelled(/** @type {Stated} */ order) {
  return stageOf(order) === "cancelled";
}

/** Return whether an order waits for its payment before it can be packed. */
export function isUnpaid(/** @type {Stated} */ order) {
  return stageOf(order) === "unpaid";
}

/** Return whether an order is confirmed, and not cancelled. It need not be paid. */
export function isPlaced(/** @type {Stated} */ order) {
  return isInPacking(order) || isShipped(order) || stageOf(order) === "returned";
}

/** Return whether an order is placed and unshipped. A hold may still stop it. */
export function isInPacking(/** @type {Stated} */ order) {
  return stageOf(order) === "open" || stageOf(order) === "packed";
}

/** Return whether an order's goods have not left, and it is not cancelled. */
export function isUnshipped(/** @type {Stated} */ order) {
  return isInPacking(order) || isUnpaid(order) || stageOf(order) === "pending";
}

/** Return whether an order's goods have left, and not come back. */
export function isShipped(/** @type {Stated} */ order) {
  return stageOf(order) === "shipped";
}

/** Return whether an order's goods have come back. Cancelling a shipped order means that. */
export function isReturned(/** @type {Stated} */ order) {
  return Boolean(order.state?.has_left) && !isShipped(order);
}

export function isOwedOnDelivery(/** @type {Stated} */ order) {
  return paymentOf(order) === "on_delivery";
}

export function isOwedOnInvoice(/** @type {Stated} */ order) {
  return paymentOf(order) === "on_invoice";
}
