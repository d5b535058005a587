// Lists and loads an order's invoices and credit notes.
//
// An upgraded shop stores none until its owner starts a series of numbers. Until then, they are
// derived from the order, with the ids and numbers under which the shop will store them.

import { api } from "./api.js";
import { isCancelled, stageOf } from "./order_state.js";

/** The interval at which a document is loaded again while it waits for its number. */
export const NUMBER_POLL_MS = 1000;

/**
 * Return an order's documents, oldest first. Each has `id`, `kind` and `total`, and once it is
 * numbered, `number` and `date`.
 *
 * @param shop the response of GET /shop
 */
export function documentsOf(order, shop) {
  return order.documents ?? deriveDocuments(order, shop);
}

/** Resolve to the whole of one of `documentsOf(order)`. It lacks a `date` until it is numbered. */
export async function loadDocument(order, summary, accessKey) {
  return order.documents ? api("GET", documentPath(order, summary), { accessKey }) : summary;
}

/** Return the path of a document's PDF file below /api/v1, or null if it has none. */
export function pdfPath(order, summary, shop) {
  return shop?.pdf && order.documents ? `${documentPath(order, summary)}.pdf` : null;
}

function documentPath(order, { id }) {
  return `/orders/${encodeURIComponent(order.id)}/documents/${id}`;
}

/** Return the invoice that is in force among an order's documents, or undefined. */
export function currentInvoice(documents) {
  return documents.findLast(({ kind }) => kind === "invoice");
}

// --- Orders outside the books --------------------------------------------------------------------

/** Mirrors `store_legacy` in cartnet/shop/orders/invoicing.py. */
function deriveDocuments(order, shop) {
  const { payment, refunds = [] } = order;
  const changes = historyOf(order);
  if (stageOf(order) === "pending" || (isCancelled(order) && !payment && refunds.length === 0))
    return [];
  const index = order.id.split("-").at(-1);
  // The Swedish locale formats dates as ISO 8601.
  const days = new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeZone: shop?.timezone });
  const invoice = {
    id: `${index}-0`,
    kind: "invoice",
    order: order.id,
    order_number: order.number,
    ordered_at: order.placed_at,
    series: "legacy",
    number: String(order.number ?? order.id),
    date: days.format(order.placed_at * 1000),
    language: shop?.language ?? "en",
    timezone: shop?.timezone,
    seller: order.seller ?? shop ?? {},
    buyer: buyerOf(order),
    currency: order.currency,
    decimals: order.decimals,
    total: order.total,
    taxes: byRate(order, order.total),
    lines: order.lines,
    prices_include_tax: order.prices_include_tax,
    discount_code: order.discount_code,
    shipping_price: order.shipping,
    shipping_method: order.shipping_method?.name,
    payment_method: order.payment_method,
    pay_by: order.pay_by ?? order.due_at,
    paid_at: changes.find(({ what }) => what === "paid" || what === "settled")?.at,
    supplied_at: suppliedAt(changes),
    test: payment?.test,
  };
  const creditNotes = refunds.map((refund, position) => ({
    ...invoice,
    id: `${refund.id === "cancellation" ? index : refund.id}-1`,
    kind: "credit_note",
    number: `${invoice.number}-${position + 1}`,
    date: days.format(refund.at * 1000),
    invoice,
    total: refund.amount,
    taxes: byRate(refund, refund.amount),
    lines: refund.lines.map(({ item, quantity, amount }) => ({
      ...order.lines.find((line) => line.item === item),
      quantity,
      total: amount,
    })),
    shipping: refund.shipping,
    fee: refund.fee,
    supplied_at: suppliedAt(changes.filter(({ at }) => at <= refund.at)),
  }));
  return [invoice, ...creditNotes];
}

/** Return an order's changes, after the payment and the handover with which staff entered it. */
function historyOf({ staff_entry: entry, placed_at: at, changes = [] }) {
  const kinds = [entry?.paid_by && "paid", entry?.handed_over && "shipped"];
  return [...kinds.filter(Boolean).map((what) => ({ at, what })), ...changes];
}

function buyerOf({ contact, address, vat_id, billing_address: billing, ...order }) {
  const buyer = { ...contact, postal_address: address, vat_id };
  if (!billing || JSON.stringify(billing) === JSON.stringify(address)) return buyer;
  return {
    ...buyer,
    name: billing.name,
    address: order.billing_label,
    postal_address: billing,
    delivery_address: order.shipping_method?.pickup ? null : address,
  };
}

/** Divide the total of an order or a refund by rate. The part without a rate comes last. */
function byRate({ tax, taxes = [] }, total) {
  const gross = taxes.reduce((rest, each) => rest - each.net - each.tax, total);
  const rest = taxes.reduce((left, each) => left - each.tax, tax ?? 0);
  return gross === 0 ? taxes : [...taxes, { rate: null, net: gross - rest, tax: rest }];
}

/** Return the time of shipment, or null. Marking an order as shipped again keeps it. */
function suppliedAt(changes) {
  let shippedAt = null;
  for (const { what, at } of changes) {
    if (what === "shipped") shippedAt ??= at;
    else if (what === "open" || what === "packed") shippedAt = null;
  }
  return shippedAt;
}
