// @ts-check
// The warning that a customer whose data is about to be erased still owes money.
// The server keeps a debtor only for 90 days.

import { formatMoney } from "../../lib/format.js";
import { isBilled } from "../../lib/invoice_terms.js";
import { isOwedOnDelivery, isShipped } from "../../lib/order_state.js";
import { warningNotice } from "../widgets/error_notice.js";
import { attempt } from "../widgets/requests.js";
import { findNewestOrders } from "./order_api.js";
import { orderName } from "./order_labels.js";

const ADVICE =
  "Collect the money first. Otherwise you can erase the data only 90 days after it was due, " +
  "and then only an invoice can tell you who owes it.";

/** Return whether an unpaid order has been shipped or billed. */
export function isDebt(/** @type {Api.Order} */ order) {
  return (isOwedOnDelivery(order) && isShipped(order)) || isBilled(order);
}

export function describeDebt(/** @type {Api.Order} */ order) {
  return `${formatMoney(order.total, order)} for order ${orderName(order)}`;
}

/** Create the warning that names the debts among some orders, or return null. */
export function debtWarning(/** @type {Api.Order[]} */ orders) {
  const debts = orders.filter(isDebt).map(describeDebt);
  if (debts.length === 0) return null;
  return warningNotice(
    "This customer still owes you money",
    `Not paid yet: ${debts.join(", ")}. ${ADVICE}`,
  );
}

/** Create the warning for a customer whose orders could not be read. */
export function possibleDebtWarning() {
  return warningNotice(
    "This customer may still owe you money",
    "Their orders could not be checked. Make sure that none is listed under " +
      "Orders → Pays on delivery or Orders → On invoice.",
  );
}

/**
 * Look up a customer's debts, and resolve to a warning, or to null if there are none.
 *
 * @param {{ user: string } | { buyer: string }} customer
 * @param {(order: Api.Order) => boolean} [willBeErased]
 */
export function loadDebtWarning(customer, willBeErased = () => true) {
  return attempt(async () => {
    const filters = ["owed_on_delivery", "owed_on_invoice"];
    const found = await Promise.all(
      filters.map((filter) => findNewestOrders({ ...customer, [filter]: true }, Infinity)),
    );
    return debtWarning(found.flat().filter(willBeErased));
  }, possibleDebtWarning);
}
