// The list of invoices and credit notes on the page of an order, and the steps that write them.

import { ApiError } from "../../lib/api.js";
import {
  currentInvoice,
  documentsOf,
  loadDocument,
  NUMBER_POLL_MS,
  pdfPath,
} from "../../lib/documents.js";
import { h } from "../../lib/dom.js";
import { downloadFile } from "../../lib/download.js";
import { formatMoney } from "../../lib/format.js";
import { documentTitle, formatDate, printDocument, renderDocument } from "../../lib/invoice.js";
import { isOwedOnInvoice, isPlaced, isUnpaid } from "../../lib/order_state.js";
import { sleep } from "../../lib/store.js";
import { toast } from "../../lib/toast.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { updateOrder } from "./order_api.js";
import { orderName } from "./order_labels.js";

const NUMBER_POLLS_MAX = 15;

/**
 * Create the content of an order's card "Documents".
 *
 * @param shop the response of GET /shop
 * @param stepButtons a function that creates the buttons for a list of steps (see order_steps.js)
 */
export function documentList(order, shop, stepButtons) {
  const documents = documentsOf(order, shop);
  const invoice = currentInvoice(documents);
  const canIssue = Boolean(order.documents) && (isUnpaid(order) || isPlaced(order));
  if (invoice === undefined) {
    return h(
      "div",
      { class: "card-pad stack-s" },
      h("p", { class: "muted" }, canIssue ? "No invoice yet." : "This order has no invoice."),
      canIssue && stepButtons([issueStep(order)]),
    );
  }
  const canReplace = canIssue && !order.refunds?.length && Boolean(order.contact);
  const rows = documents.map((each) => {
    const steps = documentSteps(order, each, shop);
    if (each === invoice && canReplace) steps.push(replaceStep(order, invoice));
    return h(
      "li",
      { class: "card-pad stack-s" },
      h(
        "p",
        { class: "document-row" },
        h("strong", {}, documentTitle(each)),
        h(
          "span",
          { class: "muted small" },
          each.date ? formatDate(each.date) : "Gets its number automatically",
          each.kind === "invoice" && each !== invoice && " · Replaced",
        ),
        h("span", { class: "num" }, formatMoney(each.total, order)),
      ),
      stepButtons(steps),
    );
  });
  return h("ol", { class: "documents" }, rows);
}

function step(name, label, run) {
  return { name, label, className: "", run };
}

function documentSteps(order, summary, shop) {
  const pdf = pdfPath(order, summary, shop);
  const print = async () => {
    const doc = await waitForNumber(order, summary);
    try {
      await printDocument(await renderDocument(doc, shop));
    } catch {
      toast("The document could not be prepared. Reload the page and try again.");
    }
  };
  const download = async () => {
    await waitForNumber(order, summary);
    toast(`${await downloadFile(pdf)} downloaded.`);
  };
  return [
    step("print", summary.kind === "invoice" ? "Print invoice" : "Print credit note", print),
    pdf && step("pdf", "Download PDF", download),
  ].filter(Boolean);
}

/**
 * Resolve to a document once it is numbered.
 * @throws ApiError
 */
async function waitForNumber(order, summary) {
  for (let polls = 0; polls < NUMBER_POLLS_MAX; polls += 1) {
    const doc = await loadDocument(order, summary);
    if (doc.date) return doc;
    await sleep(NUMBER_POLL_MS);
  }
  throw new ApiError(
    "unavailable",
    "This document has no number yet, because part of the shop is not responding. Try again later.",
  );
}

function issueStep(order) {
  return invoiceStep(order, "Issue invoice", {
    title: `Issue the invoice for order ${orderName(order)} now?`,
    description:
      "It gets the next number and today's date, and counts in the tax report. If the order is " +
      "cancelled or expires, the shop writes a credit note." +
      (isOwedOnInvoice(order) ? " The customer's days to pay count from today." : ""),
    outcome: "Invoice issued.",
  });
}

function replaceStep(order, invoice) {
  return invoiceStep(order, "Replace invoice", {
    title: `Replace the invoice for order ${orderName(order)}?`,
    description:
      `The shop writes a credit note for ${formatMoney(invoice.total, order)}, and a new invoice ` +
      "with the order's current name and address. No money is refunded.",
    outcome: "Invoice replaced.",
    body: { replace: true },
  });
}

function invoiceStep(order, label, { outcome, body = {}, ...texts }) {
  return step("invoice", `${label} …`, (done) =>
    openFormDialog({
      ...texts,
      confirmLabel: label,
      send: (_, options) => updateOrder(order, "invoice", body, options),
      done: (updated) => {
        toast(outcome);
        done(updated);
      },
    }),
  );
}
