// @ts-check
// Marks several orders as paid in one dialog.

import { CONTACT_CHARACTERS_MAX } from "../../../generated/constants.js";
import { ApiError, api, newIdempotencyKey } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { formatMoney, plural } from "../../lib/format.js";
import { isCancelled, isUnpaid } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { capitalise } from "../widgets/words.js";
import { getOrder } from "./order_api.js";
import {
  awaitsLaterPayment,
  defaultReference,
  displayName,
  listOrders,
  orderName,
  withCompany,
} from "./order_labels.js";

// Stripe and other programs report the payments that they take.
const REPORTED_METHODS = ["stripe", "outside"];

/** Return whether an order waits for a payment that staff confirm, such as a transfer. */
export function awaitsConfirmation(/** @type {Api.Order} */ order) {
  const { payment, total, payment_method: method } = order;
  if (payment || !total || REPORTED_METHODS.includes(method?.id ?? "")) return false;
  return isUnpaid(order) || awaitsLaterPayment(order);
}

/**
 * Open the dialog that marks the selected orders as paid, as far as they await that.
 *
 * @param {Api.Order[]} selected
 * @param {Parameters<typeof defaultReference>[1]} shop
 * @param {(orders: Api.Order[], action: (order: Api.Order) => Promise<unknown>) =>
 *   Promise<unknown[]>} applyToEach lists the failures, and resolves to the other results
 */
export function openPaymentsDialog(selected, shop, applyToEach) {
  const orders = selected.filter(awaitsConfirmation);
  const others = selected.filter((order) => !orders.includes(order));
  const reference = new TextField("reference", "Reference", {
    hint: "Visible to the customers. If empty, each gets its own, which names the order.",
    maxlength: CONTACT_CHARACTERS_MAX,
    spellcheck: "false",
  });
  openFormDialog({
    title: `Mark ${plural(orders.length, "order")} as paid?`,
    notice:
      others.length > 0 &&
      warningNotice(
        `${capitalise(listOrders(others))} will not be changed`,
        "Only open orders that await a transfer or a payment on delivery are included.",
      ),
    description: `Confirm that you have received ${formatSum(orders)} in total.`,
    // As one of `fields`, the reference would get the focus, and a phone's keyboard would open.
    content: [amountsTable(orders), reference.element],
    confirmLabel: "Mark as paid",
    send: () => {
      const typed = reference.value;
      return applyToEach(orders, async (order) =>
        confirmPayment(order, typed ?? (await defaultReference(order, shop))),
      );
    },
    done: (/** @type {unknown[]} */ paid) => {
      if (paid.length > 0) toast(`${plural(paid.length, "order")} marked as paid.`);
    },
  });
}

/** Format the sum of the orders' totals. The shop may have changed its currency between them. */
function formatSum(/** @type {Api.Order[]} */ orders) {
  /** @type {Map<string, Api.Order>} */
  const sums = new Map();
  for (const order of orders) {
    const currency = `${order.currency} ${order.decimals}`;
    sums.set(currency, { ...order, total: (sums.get(currency)?.total ?? 0) + (order.total ?? 0) });
  }
  return [...sums.values()].map((sum) => formatMoney(sum.total, sum)).join(" and ");
}

function amountsTable(/** @type {Api.Order[]} */ orders) {
  const rows = orders.map((order) =>
    h(
      "tr",
      {},
      h("th", { scope: "row" }, orderName(order)),
      h(
        "td",
        { class: "wrap-anywhere", dir: "auto" },
        withCompany(order, order.contact?.name ?? displayName(order.user)),
      ),
      h("td", { class: "num" }, formatMoney(order.total, order)),
    ),
  );
  return h("table", { class: "payment-amounts", "aria-label": "Amounts" }, h("tbody", {}, rows));
}

/**
 * Record the payment of the total that the dialog has shown.
 *
 * The order is read first, because the shop would accept a payment for an expired order, and promise
 * its customer a refund. Trying again is safe, even after a response was lost.
 *
 * @param {Api.Order} shown @param {string} reference
 * @throws {ApiError}
 */
async function confirmPayment(shown, reference) {
  const obstacle = findObstacle(shown, await getOrder(shown.id));
  if (obstacle) throw new ApiError("conflict", obstacle);
  const paid = await api("POST", `/orders/${encodeURIComponent(shown.id)}/payment`, {
    // A colleague may be confirming the same transfer, which must not become money to refund.
    body: { amount: shown.total, reference, another_payment: false },
    key: newIdempotencyKey(),
  });
  if (!isCancelled(paid)) return paid;
  throw new ApiError(
    "conflict",
    "It expired or was cancelled just before its payment was recorded. Open it to refund the " +
      "payment, or to copy it to a new order.",
  );
}

/** Return why an order can no longer be confirmed as it was shown, or null if it can. */
function findObstacle(/** @type {Api.Order} */ shown, /** @type {Api.Order} */ current) {
  if (current.payment) return "It is already marked as paid.";
  if (!awaitsConfirmation(current))
    return "It has expired or was cancelled, so nothing was recorded. Open it to deal with the money.";
  if (current.total === shown.total) return null;
  const [before, now] = [shown, current].map((order) => formatMoney(order.total, order));
  return `Its total has changed from ${before} to ${now}, so nothing was recorded.`;
}
