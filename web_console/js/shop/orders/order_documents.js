// The card that lists an order's invoices and credit notes.

import { currentInvoice, documentsOf } from "../../lib/documents.js";
import { h } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { gettext, pgettext } from "../../lib/i18n.js";
import { documentTitle, formatDate } from "../../lib/invoice.js";
import { orderUrl } from "./order_api.js";

/** Create the card, or return null if the order has no documents. */
export function documentsCard(order, settings) {
  const documents = documentsOf(order, settings);
  const isReplaced = (each) => each.kind === "invoice" && each !== currentInvoice(documents);
  const rows = documents.map((each) =>
    h(
      "li",
      { class: "document-row" },
      h(
        "a",
        { href: orderUrl("documents", each.id), "data-focus": `document ${each.id}` },
        documentTitle(each),
      ),
      h(
        "span",
        { class: "small muted" },
        each.date && formatDate(each.date),
        isReplaced(each) && ` · ${pgettext("invoice", "Replaced")}`,
      ),
      h("span", { class: "num" }, formatMoney(each.total, order)),
    ),
  );
  if (rows.length === 0) return null;
  return h(
    "section",
    { class: "card order-past", id: "documents", "aria-labelledby": "documents-title" },
    h("div", { class: "card-head" }, h("h2", { id: "documents-title" }, gettext("Documents"))),
    h("ul", { class: "card-pad stack", role: "list" }, rows),
  );
}
