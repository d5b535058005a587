// @ts-check
// The texts for the holds that the server lists in an order's `shipping_holds`.

import { gettext } from "../../lib/i18n.js";
import { isReturned, isShipped } from "../../lib/order_state.js";

/**
 * @typedef {{ kind: string, level: string, by?: string | null, order?: string | null,
 *   number?: number | null, verified?: boolean }} Hold
 */
/** @typedef {{ shipping_holds?: Hold[] | null, state?: Api.OrderState | null }} HeldOrder */

/**
 * The texts for one kind of hold.
 *
 * @typedef {object} Texts
 * @property {string} label
 * @property {(orders: string) => string} [explain] takes a text such as "orders 6, 7". A
 *   blocked order needs none, because no dialog offers to ship it. Nor does `ships_with`, which
 *   is shown by naming the partners.
 * @property {() => string} [stamp] replaces the general stamp on a packing slip
 * @property {boolean} [hasOwnBadge] whether the order's status or payment shows the hold already
 */

/**
 * A slip may end up in the parcel, so a dispute and an app's hold have no stamp of their own.
 * @type {Record<string, Texts>}
 */
export const HOLD_TEXTS = {
  pending: { label: "Checkout pending" },
  unpaid: {
    label: "Unpaid",
    stamp: () => gettext("Unpaid: do not ship yet"),
    hasOwnBadge: true,
  },
  cancelled: {
    label: "Cancelled",
    stamp: () => gettext("Cancelled: do not ship"),
    hasOwnBadge: true,
  },
  holder: { label: "On hold", hasOwnBadge: true },
  preorder: {
    label: "Awaiting goods",
    stamp: () => gettext("Pre-order: do not ship yet"),
    hasOwnBadge: true,
  },
  refunding: { label: "Refund pending", hasOwnBadge: true },
  returned: {
    label: "Returned",
    stamp: () => gettext("Returned: do not ship"),
    hasOwnBadge: true,
  },
  disputed: {
    label: "Disputed",
    explain: (orders) => `The payment for ${orders} is disputed.`,
    hasOwnBadge: true,
  },
  test_payment: {
    label: "Test payment",
    explain: (orders) => `No money has arrived for ${orders}.`,
    stamp: () => gettext("Test payment: do not ship"),
    hasOwnBadge: true,
  },
  refunded: {
    label: "Goods refunded",
    explain: (orders) =>
      `You have refunded all items of ${orders}, or the whole payment. Cancelling ends this ` +
      "hold, and refunds whatever is left.",
    stamp: () => gettext("Refunded: do not ship"),
  },
  exchange: {
    label: "Unsettled exchange",
    explain: (orders) => `The items of ${orders}, or those that they replace, have been refunded.`,
    stamp: () => gettext("Refunded: do not ship"),
    hasOwnBadge: true,
  },
  withdrawal: {
    label: "Withdrawal",
    explain: (orders) => `There is an open withdrawal for ${orders}.`,
    stamp: () => gettext("Withdrawn: do not ship"),
  },
  restored: {
    label: "Restored",
    explain: (orders) =>
      `The shop was restored from a backup, so ${orders} may have been shipped, cancelled or ` +
      "refunded already.",
  },
  original_disputed: {
    label: "Original disputed",
    explain: (orders) => `The payment for the items that ${orders} would replace is disputed.`,
  },
  ships_with: { label: "Ships together" },
  unchecked: {
    label: "Holds not checked",
    explain: (orders) => `The holds of ${orders} could not be checked.`,
  },
};

/** @type {Hold} Stands in for the list, which the result of an action on an order lacks. */
const UNCHECKED = { kind: "unchecked", level: "warning" };

/** Return an order's holds, the most serious one first. */
export function holdsOf(/** @type {HeldOrder} */ order) {
  return order.shipping_holds ?? (isShipped(order) ? [] : [UNCHECKED]);
}

/** Return the holds that speak against shipping an order, and do not just name its partners. */
export function problemHolds(/** @type {HeldOrder} */ order) {
  return holdsOf(order).filter(({ kind }) => kind !== "ships_with");
}

/** Return the ids and numbers of an order's partners, which are packed into the same parcel. */
export function partnersOf(/** @type {HeldOrder} */ order) {
  return holdsOf(order).flatMap(({ kind, order: id, number = null }) =>
    kind === "ships_with" && id ? [{ id, number }] : [],
  );
}

/** Return the first of an order's `problemHolds` of each kind. */
export function distinctHolds(/** @type {HeldOrder} */ order) {
  const holds = problemHolds(order);
  return holds.filter((hold) => hold === holds.find(({ kind }) => kind === hold.kind));
}

/**
 * Return whether an account lacks the permission to pass an order's holds.
 * @param {HeldOrder} order @param {{ isPacker: boolean }} account
 */
export function isHeldFor(order, account) {
  return account.isPacker && holdsOf(order).some(({ level }) => level !== "warning");
}

/** Return the texts for a hold. Those of a kind from a later release depend on its level. */
export function textsOf(/** @type {Hold} */ { kind, level }) {
  const name = kind.replaceAll("_", " ");
  return {
    explain: (/** @type {string} */ orders) => `The shop reports “${name}” for ${orders}.`,
    ...(HOLD_TEXTS[kind] ?? { label: level === "warning" ? "Warning" : "Held back" }),
  };
}

/** Return the stamp for an order's packing slip in the current language, if it has a hold. */
export function stampOf(/** @type {HeldOrder} */ order) {
  const [hold] = problemHolds(order);
  if (!hold) return null;
  if (hold.level === "warning") return gettext("Check before shipping");
  const { stamp } = isReturned(order) ? HOLD_TEXTS.returned : textsOf(hold);
  return stamp?.() ?? gettext("On hold: do not ship");
}
