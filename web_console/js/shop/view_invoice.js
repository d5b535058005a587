// The page that shows an order's invoice, or the credit note for one of its refunds.

import { h, setChildren, setText } from "../lib/dom.js";
import { gettext } from "../lib/i18n.js";
import { creditNote, hasInvoice, invoice } from "../lib/invoice.js";
import { emptyState, heading, linkButton } from "./components.js";
import { accessKey, fetchOrder, orderUrl } from "./order_api.js";
import { orderTitle } from "./order_labels.js";
import { orderLoader } from "./order_loader.js";
import { currentRoute } from "./router.js";

export function invoiceView(shop) {
  const title = heading("");
  const back = linkButton("/", gettext("Back to the order"), "small");
  const printButton = h(
    "button",
    { type: "button", class: "button primary small", onclick: () => print() },
    gettext("Print or save as PDF"),
  );
  const body = h("div", { class: "stack-l" });
  let order = null;

  async function load(stale) {
    await shop.settings.ready; // The dates are in the shop's time zone.
    try {
      order = await fetchOrder(stale);
    } catch (error) {
      if (error.code !== "not_found" && error.code !== "bad_request") throw error;
      order = null;
    }
    return order ?? "missing";
  }

  /** Create the document that the URL names, or return null if it does not exist. */
  function createDocument() {
    if (order === null) return null;
    const [, , kind, refundId] = currentRoute().path;
    if (kind === "invoice") return hasInvoice(order) ? invoice(order, shop.settings) : null;
    const refund = order.refunds?.find(({ id }) => id === refundId);
    return refund === undefined ? null : creditNote(order, refund, shop.settings);
  }

  function draw() {
    const content = createDocument();
    setText(title, orderTitle(order));
    printButton.hidden = content === null;
    const missing = [gettext("Document not found"), gettext("Check that the link is complete.")];
    setChildren(
      body,
      h("div", { class: "card card-pad document" }, content ?? emptyState("receipt", ...missing)),
    );
    // Browsers name a saved PDF file after the title.
    view.title = body.querySelector("h2").textContent;
    shop.showTitle();
  }

  const loader = orderLoader(shop, body, {
    load,
    draw,
    isPublic: () => Boolean(accessKey()),
    nextDelay: () => null,
  });
  const view = {
    ...loader,
    element: h(
      "div",
      { class: "narrow-view" },
      h("div", { class: "page-head" }, title, h("div", { class: "row-s" }, back, printButton)),
      body,
    ),
    enter() {
      view.title = orderTitle(null);
      setText(title, view.title);
      back.href = orderUrl();
      printButton.hidden = true;
      return loader.enter();
    },
  };
  return view;
}
