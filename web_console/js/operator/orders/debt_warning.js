// @ts-check
// The warning that a customer whose data is about to be erased still owes money.
// The server erases a shipped order even if it has yet to be paid on delivery.

import { formatMoney } from "../../lib/format.js";
import { warningNotice } from "../widgets/error_notice.js";
import { attempt } from "../widgets/requests.js";
import { findNewestOrders } from "./order_api.js";
import { orderName } from "./order_labels.js";

const ADVICE = "Collect the money first. Afterwards, only an invoice can tell you who owes it.";

/** Create the warning that names the shipped ones of some unpaid orders, or return null. */
export function debtWarning(/** @type {Api.Order[]} */ unpaid) {
  const orders = unpaid.filter(({ delivery }) => delivery === "shipped");
  if (orders.length === 0) return null;
  const debts = orders.map(
    (order) => `${formatMoney(order.total, order)} for order ${orderName(order)}`,
  );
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
      "Orders → Pays on delivery.",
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
    const orders = await findNewestOrders({ ...customer, owed_on_delivery: true }, Infinity);
    return debtWarning(orders.filter(willBeErased));
  }, possibleDebtWarning);
}
