// @ts-check
// The warnings against packing or shipping orders, and the dialog that shows them.

import { api } from "../../lib/api.js";
import { isBilled } from "../../lib/invoice_terms.js";
import { isOwedOnInvoice } from "../../lib/order_state.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { listOrders } from "./order_labels.js";
import { distinctHolds, holdsOf, partnersOf, textsOf } from "./shipping_holds.js";

/** @typedef {import("./shipping_holds.js").Hold} Hold */
/** @typedef {import("./shipping_holds.js").HeldOrder & Parameters<typeof listOrders>[0][0]} Order */

/**
 * Create the warning about a hold that some orders have in common.
 * @param {Hold} hold @param {Order[]} orders
 */
export function holdWarning(hold, orders) {
  const { label, explain } = textsOf(hold);
  const advice = hold.level === "warning" ? "check before you ship" : "do not ship";
  return warningNotice(`${label}: ${advice}`, explain(listOrders(orders)));
}

/**
 * Create a warning for each kind and level of hold that any of the orders has.
 * @param {Order[]} orders
 */
export function holdWarnings(orders) {
  /** @type {Map<string, [Hold, Order[]]>} */
  const groups = new Map();
  for (const order of orders) {
    for (const hold of distinctHolds(order)) {
      const key = `${hold.level} ${hold.kind}`;
      if (!groups.has(key)) groups.set(key, [hold, []]);
      groups.get(key)?.[1].push(order);
    }
  }
  // The levels are in alphabetical order: blocked, manual, warning.
  return [...groups]
    .sort(([one], [other]) => one.localeCompare(other))
    .map(([, group]) => holdWarning(...group));
}

/**
 * Create a warning if any of the orders is to be packed with an order that is not among them.
 * @param {Order[]} orders
 */
export function partnerWarning(orders) {
  const sentences = orders.flatMap((order) => {
    const missing = partnersOf(order).filter(({ id }) => !orders.some((each) => each.id === id));
    return missing.length > 0 ? `Pack ${listOrders([order])} with ${listOrders(missing)}.` : [];
  });
  const title = "An order that belongs in the same parcel is not included";
  return sentences.length > 0 && warningNotice(title, sentences.join(" "));
}

/** Say which of the orders are billed by shipping them, or return "" if none is. */
export function describeBilling(/** @type {Api.Order[]} */ orders) {
  const unbilled = orders.filter((order) => isOwedOnInvoice(order) && !isBilled(order));
  if (unbilled.length === 0) return "";
  return `For ${listOrders(unbilled)}, this issues the invoice and starts the days to pay.`;
}

/**
 * Resolve to the warnings about open withdrawals that are not holds: those that match no order,
 * and those that the server has yet to copy to one of the orders. A packer cannot read them.
 * @param {{ isPacker: boolean }} account @param {Order[]} [orders]
 */
export async function loadWithdrawalWarnings(account, orders = []) {
  if (account.isPacker) return [];
  const named = new Set();
  let [isComplete, before] = [true, ""];
  do {
    const query = new URLSearchParams({ resolved: "false", ...(before && { before }) });
    const page = await attempt(() => api("GET", `/withdrawals?${query}`));
    for (const { order } of page?.withdrawals ?? []) named.add(order ?? null);
    if (!page || page.missing_shards?.length) isComplete = false;
    before = page?.next ?? "";
  } while (before);
  const unmarked = orders.filter(
    (order) => named.has(order.id) && !holdsOf(order).some(({ kind }) => kind === "withdrawal"),
  );
  return [
    unmarked.length > 0 && holdWarning({ kind: "withdrawal", level: "warning" }, unmarked),
    named.has(null) &&
      warningNotice(
        "An open withdrawal is not matched to an order",
        "Before you ship, check it under Orders → More → Withdrawals.",
      ),
    !isComplete &&
      warningNotice("Some withdrawals could not be checked", "Try again before you ship."),
  ];
}

/**
 * Open the dialog that packs or ships orders, with the warnings about their holds.
 *
 * @param {Order[]} orders
 * @param {Parameters<typeof openFormDialog>[0]} form its `notice` follows those warnings
 */
export function openShippingDialog(orders, form) {
  openFormDialog({
    ...form,
    notice: [holdWarnings(orders), form.notice],
    danger: orders.flatMap(holdsOf).some(({ level }) => level !== "warning"),
  });
}
