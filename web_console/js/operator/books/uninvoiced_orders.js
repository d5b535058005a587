// @ts-check
// The notice about the paid pre-orders that would get their invoice only at shipment.

import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { findOrders } from "../orders/order_api.js";
import { listOrders, orderName } from "../orders/order_labels.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";

const ORDERS_LISTED_MAX = 50;

/**
 * Resolve to a warning about the paid pre-orders without an invoice, or to null if none is found.
 *
 * @param {{ hasPermission(name: string): boolean }} account
 * @param {() => void} onIssued
 */
export async function loadUninvoicedNotice(account, onIssued) {
  if (!account.hasPermission("orders")) return null;
  // This fails during an outage, which must not hide the books.
  /** @type {Api.FoundOrders | undefined} */
  const page = await attempt(() =>
    findOrders({ uninvoiced: true, partial: true, limit: ORDERS_LISTED_MAX }),
  );
  const orders = page?.orders ?? [];
  if (orders.length === 0) return null;
  const links = orders.map((order) =>
    h(
      "a",
      { class: "button small quiet", href: `#orders/${encodeURIComponent(order.id)}` },
      `Order ${orderName(order)} (${formatMoney(order.total, order)})`,
    ),
  );
  const onclick = () => confirmIssue(orders, onIssued);
  const issue = h("button", { type: "button", class: "button small", onclick }, "Issue invoices …");
  return warningNotice(
    "Paid pre-orders have no invoice",
    "They are missing from the tax report until you ship them, but VAT is usually due when an " +
      "advance payment arrives. Ask your accountant in which period to declare them." +
      (page?.next ? ` Only the newest ${orders.length} are listed.` : ""),
    h("div", { class: "stack-s" }, h("div", { class: "row-s" }, links), h("div", {}, issue)),
  );
}

/** @type {(orders: Api.Order[], onIssued: () => void) => void} */
function confirmIssue(orders, onIssued) {
  openFormDialog({
    title: "Issue these invoices now?",
    description:
      `This applies to ${listOrders(orders)}. Each invoice gets the next number and today's ` +
      "date, and counts in the tax report.",
    confirmLabel: "Issue invoices",
    // This is safe to repeat, because an order that has an invoice gets no second one.
    async send() {
      for (const { id } of orders.toReversed())
        await api("POST", `/orders/${encodeURIComponent(id)}/invoice`, { body: {} });
    },
    done() {
      toast("Invoices issued.");
      onIssued();
    },
  });
}
