// The page that shows one of an order's invoices or credit notes.

import { documentsOf, loadDocument, NUMBER_POLL_MS, pdfPath } from "../../lib/documents.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { downloadFile } from "../../lib/download.js";
import { gettext } from "../../lib/i18n.js";
import { renderDocument } from "../../lib/invoice.js";
import { toast } from "../../lib/toast.js";
import { emptyState, heading, linkButton } from "../components.js";
import { errorText } from "../error_texts.js";
import { orderTitle } from "../order_title.js";
import { currentRoute } from "../router.js";
import { accessKey, fetchOrder, orderUrl } from "./order_api.js";
import { orderLoader } from "./order_loader.js";

export function invoiceView(shop) {
  const { settings } = shop;
  const title = heading("");
  const back = linkButton("/", gettext("Back to the order"), "small");
  const actions = h("div", { class: "row-s" }, back);
  const body = h("div", { class: "stack-l" });
  let loaded = {}; // The `order`, its document `doc`, and the `sheet` that shows it, where found.

  async function load(stale) {
    const [, , , id] = currentRoute().path;
    await settings.ready;
    try {
      const order = await fetchOrder(shop.session, stale);
      const summary = documentsOf(order, settings).find((each) => each.id === id);
      const doc = summary && (await loadDocument(order, summary, accessKey()));
      loaded = { order, doc, sheet: doc?.date && (await renderDocument(doc, settings)) };
    } catch (error) {
      if (error.code !== "not_found" && error.code !== "bad_request") throw error;
      loaded = {};
    }
    return [loaded.doc?.id, loaded.doc?.date];
  }

  function draw() {
    const { order = null, doc, sheet } = loaded;
    setText(title, orderTitle(order));
    setChildren(actions, back, sheet && buttons(pdfPath(order, doc, settings)));
    setChildren(body, h("div", { class: "card card-pad document" }, sheet ?? placeholder(doc)));
    // Browsers name a saved PDF file after the title.
    view.title = body.querySelector("h2").textContent;
    shop.showTitle();
  }

  const loader = orderLoader(shop, body, {
    load,
    draw,
    isPublic: () => Boolean(accessKey()),
    nextDelay: () => (loaded.doc && !loaded.sheet ? NUMBER_POLL_MS : null),
  });
  const view = {
    ...loader,
    element: h(
      "div",
      { class: "narrow-view" },
      h("div", { class: "page-head" }, title, actions),
      body,
    ),
    enter() {
      view.title = orderTitle(null);
      setText(title, view.title);
      back.href = orderUrl();
      setChildren(actions, back);
      return loader.enter();
    },
  };
  return view;
}

function buttons(pdf) {
  const printButton = (label, className) =>
    h("button", { type: "button", class: `button ${className}`, onclick: () => print() }, label);
  if (pdf === null) return printButton(gettext("Print or save as PDF"), "primary small");
  return [
    printButton(gettext("Print"), "small"),
    h(
      "button",
      { type: "button", class: "button primary small", onclick: (event) => download(event, pdf) },
      gettext("Download PDF"),
    ),
  ];
}

async function download({ currentTarget: button }, pdf) {
  if (button.ariaBusy === "true") return;
  button.ariaBusy = "true";
  try {
    await downloadFile(pdf, accessKey());
  } catch (error) {
    toast(errorText(error));
  }
  button.ariaBusy = null;
}

function placeholder(doc) {
  return doc
    ? emptyState(
        "clock",
        gettext("This document is being prepared"),
        gettext("It will appear here in a moment."),
      )
    : emptyState(
        "receipt",
        gettext("Document not found"),
        gettext("Use the complete link from the newest email about your order."),
      );
}
