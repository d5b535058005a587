// Renders an invoice or a credit note, as `get_document` returns it. The page must include
// css/invoice.css.

import { CONTACT_FIELDS, THUMBNAIL_WIDTHS } from "../../generated/constants.js";
import { h } from "./dom.js";
import { dateFormat, formatInteger, formatMoney, formatPercent } from "./format.js";
import { gettext, inLanguage, interpolate, locale, pgettext } from "./i18n.js";
import { watchLogo } from "./logo.js";
import { sleep } from "./store.js";

const LOGO_WAIT_MS = 3000;

/**
 * Resolve to the element that shows a numbered document, in the document's own language.
 *
 * @param shop the response of GET /shop, for its logo
 */
export function renderDocument(doc, shop) {
  const isInvoice = doc.kind === "invoice";
  const create = () =>
    h(
      "article",
      { class: "invoice", lang: locale },
      h("div", { class: "invoice-head" }, h("h2", {}, documentTitle(doc)), logo(doc, shop)),
      testPaymentNote(
        { test: doc.test, payment: doc.payment_method?.id === "stripe" ? doc : undefined },
        "invoice-stamp",
      ),
      parties(doc, isInvoice ? invoiceFacts(doc) : creditFacts(doc)),
      isInvoice ? invoiceLines(doc) : creditLines(doc),
      taxTable(doc),
      paragraph(explanation(doc)),
      paragraph(exchangeNote(doc)),
      paragraph(advanceNote(doc)),
      paragraph(doc.untaxed_note),
      isInvoice && paymentTerms(doc),
      paragraph(doc.note),
    );
  return inLanguage(doc.language, create);
}

/** Return a title such as "Invoice R-100". The document may still lack its number. */
export function documentTitle({ kind, number = "" }) {
  const title =
    kind === "invoice" ? gettext("Invoice %(number)s") : gettext("Credit note %(number)s");
  return interpolate(title, { number }).trim();
}

/** Create the note on a test order or a payment in Stripe's test mode, or else return null. */
export function testPaymentNote({ test, payment }, className) {
  if (!payment?.test)
    return test ? h("p", { class: className }, gettext("This is a test order.")) : null;
  return h("p", { class: className }, gettext("Test payment: no money was charged."));
}

/** Return the label of a payment method: the shop's own, or else the usual one. */
export function paymentMethodName(/** @type {Api.PaymentMethod} */ { id, name, dashboard }) {
  const usualNames = {
    stripe: dashboard ? gettext("Online payment") : gettext("Card"),
    bank_transfer: gettext("Bank transfer"),
    on_delivery: gettext("Payment on delivery"),
    outside: gettext("Online payment"),
  };
  return name ?? usualNames[id] ?? id;
}

/** Return the reference for an order's payment, and the sentence that asks for it. */
export function paymentReference({ number, id }) {
  const reference = interpolate(pgettext("payment reference", "order %(number)s"), {
    number: number ?? id,
  });
  const request = interpolate(gettext("Use “%(reference)s” as the payment reference."), {
    reference,
  });
  return { reference, request };
}

/**
 * Return the steps from an order's lines to its total, as pairs of label and amount that add up to
 * the total. The list is empty if the total is simply the sum of the lines.
 */
export function totalParts(order) {
  const { lines, discount = 0, discount_code: code, taxes = [] } = order;
  const shipping = order.staff_entry?.handed_over ? null : order.shipping;
  const parts = [];
  // A code that takes nothing off the lines may still explain the free shipping.
  if (discount > 0 || (code && shipping === 0)) {
    const label = code
      ? interpolate(gettext("Discount (%(code)s)"), { code })
      : gettext("Discount");
    parts.push([label, -discount]);
  }
  if (Number.isInteger(shipping)) parts.push([gettext("Shipping"), shipping]);
  if (order.prices_include_tax === false) {
    for (const { rate, tax } of taxes) {
      parts.push([interpolate(gettext("Tax %(rate)s"), { rate: formatPercent(rate) }), tax]);
    }
  }
  const subtotal = sum(lines.map(({ price, quantity }) => price * quantity));
  return parts.length > 0 ? [[gettext("Subtotal"), subtotal], ...parts] : [];
}

// --- Parts of a document -------------------------------------------------------------------------

/** Documents store no logo, so use today's, unless the shop had another name at the time. */
function logo({ seller }, shop) {
  if (!shop?.logo || seller.name !== shop.name) return null;
  const src = `/pictures/${encodeURIComponent(shop.logo)}?width=${THUMBNAIL_WIDTHS.medium}`;
  return watchLogo(h("img", { class: "logo", src, alt: "" }));
}

function invoiceFacts(doc) {
  return [
    [gettext("Invoice number"), doc.number],
    [gettext("Date"), formatDate(doc.date)],
    ...orderFacts(doc),
    [gettext("Shipping method"), doc.shipping_method],
    [gettext("Payment method"), doc.payment_method && paymentMethodName(doc.payment_method)],
  ];
}

function creditFacts(doc) {
  return [
    [gettext("Credit note number"), doc.number],
    [gettext("Date"), formatDate(doc.date)],
    [gettext("Invoice number"), doc.invoice.number],
    [gettext("Invoice date"), formatDate(doc.invoice.date)],
    ...orderFacts(doc),
  ];
}

function orderFacts(doc) {
  return [
    // In the series `legacy`, the invoice's number is the order's.
    [gettext("Order number"), doc.series !== "legacy" && doc.order_number],
    [gettext("Date of supply"), doc.supplied_at && formatDay(doc.supplied_at, doc)],
  ];
}

function parties({ seller, buyer = {} }, facts) {
  const customer = customerLines({ contact: buyer, address: buyer.postal_address }) || buyer.email;
  const party = (title, lines) => lines && [h("h3", {}, title), paragraph(lines)];
  // Without a VAT ID, the tax number may be one.
  const taxNumberLabel = seller.vat_id
    ? pgettext("not a VAT ID", "Seller's tax number")
    : gettext("Seller's tax number");
  const shownFacts = [
    ...facts,
    [taxNumberLabel, seller.tax_number !== seller.vat_id && seller.tax_number],
    [gettext("Seller's VAT ID"), seller.vat_id],
    [gettext("Customer's VAT ID"), buyer.vat_id],
  ];
  return h(
    "div",
    { class: "invoice-parties" },
    h("p", { class: "invoice-seller", dir: "auto" }, postalLines(seller.name, seller.address)),
    h(
      "div",
      { class: "invoice-buyer" },
      party(gettext("Customer"), customer),
      party(gettext("Shipping address"), buyer.delivery_address && linesOf(buyer.delivery_address)),
    ),
    h(
      "dl",
      {},
      shownFacts
        .filter(([, value]) => value)
        .map(([label, value]) => [h("dt", {}, label), h("dd", {}, h("bdi", {}, value))]),
    ),
  );
}

function linesOf({ name, company, line1, line2, postcode, city, region, country }) {
  // Addresses in these countries always have the fields that their layout uses.
  const places = {
    AU: `${city} ${region} ${postcode}`,
    CA: `${city} ${region} ${postcode}`,
    GB: `${city}\n${postcode}`,
    US: `${city}, ${region} ${postcode}`,
  };
  const place = places[country] ?? [postcode, city, region].filter(Boolean).join(" ");
  return [name, company, line1, line2, place, countryName(country)].filter(Boolean).join("\n");
}

function countryName(code) {
  return new Intl.DisplayNames(locale, { type: "region" }).of(code);
}

/** Return the customer's name and address. */
export function customerLines(order) {
  return postalLines(order.contact?.name, customerAddress(order));
}

/** Return the customer's address. The stored text ends in an English country name. */
export function customerAddress({ contact, address: fields }) {
  const lines = contact?.address;
  if (!lines || !fields || new Intl.Locale(locale ?? "en").language === "en") return lines;
  return lines.replace(/.*$/, countryName(fields.country));
}

/** Join a name and an address, unless the address has the name on one of its lines. */
function postalLines(name, address) {
  const hasName = address?.split("\n").includes(name);
  return [!hasName && name, address].filter(Boolean).join("\n");
}

function invoiceLines(doc) {
  const money = (amount) => formatMoney(amount, doc);
  const taxes = doc.taxes.filter(({ rate }) => rate !== null);
  const hasRates = taxes.length > 0;
  const discount = sum(doc.lines.map((line) => line.discount ?? 0));
  const isHandedOver = doc.shipping_price === 0 && doc.supplied_at === doc.ordered_at;
  const shipping = isHandedOver ? null : doc.shipping_price;
  const parts = totalParts({ ...doc, discount, shipping, taxes });
  return table(
    "invoice-lines",
    [
      gettext("Product"),
      gettext("Quantity"),
      doc.prices_include_tax === false && hasRates ? gettext("Net price") : gettext("Price"),
      hasRates && gettext("Tax rate"),
      gettext("Amount"),
    ],
    doc.lines.map((line) => [
      product(line),
      formatInteger(line.quantity),
      money(line.price),
      hasRates && rateOf(line),
      money(line.price * line.quantity),
    ]),
    [...parts, [gettext("Total"), doc.total]].map(([label, amount]) => [label, money(amount)]),
  );
}

function creditLines(doc) {
  const { lines, taxes, total, shipping = 0, fee = 0 } = doc;
  const money = (amount) => formatMoney(amount, doc);
  const hasRates = taxesOfSale(doc).some(({ rate }) => rate !== null);
  const rest = total + fee - shipping - sum(lines.map((line) => line.total));
  const otherRow = (label, amount) => amount !== 0 && [label, "", hasRates && "", money(amount)];
  return table(
    "invoice-lines",
    [
      gettext("Product"),
      gettext("Quantity"),
      hasRates && gettext("Tax rate"),
      taxes.some(({ tax }) => tax) ? gettext("Amount with tax") : gettext("Amount"),
    ],
    [
      ...lines.map((line) => [
        product(line),
        formatInteger(line.quantity),
        hasRates && rateOf(line),
        money(line.total),
      ]),
      otherRow(gettext("Shipping"), shipping),
      otherRow(gettext("Return fee"), -fee),
      otherRow(rest > 0 ? gettext("Price reduction") : gettext("Refunded earlier"), rest),
    ].filter(Boolean),
    [[gettext("Total credited"), money(total)]],
  );
}

/** Return the taxes that decide the layout. Only a derived credit note knows its invoice's. */
function taxesOfSale(doc) {
  return doc.invoice?.taxes ?? doc.taxes;
}

/** Create the table of net amounts and taxes, or return null if nothing is taxed. */
function taxTable(doc) {
  const isTaxed = taxesOfSale(doc).some(({ rate, tax }) => rate !== null || tax !== 0);
  if (!isTaxed || doc.taxes.length === 0) return null;
  // An order from before release 0.6.0 has the amount of its tax, but no rates.
  const withoutRate = (tax) => (tax === 0 ? gettext("No tax") : gettext("All rates"));
  return table(
    "invoice-taxes",
    [gettext("Tax rate"), gettext("Net"), gettext("Tax"), gettext("Gross")],
    doc.taxes.map(({ rate, net, tax }) => [
      rate === null ? withoutRate(tax) : formatPercent(rate),
      ...[net, tax, net + tax].map((amount) => formatMoney(amount, doc)),
    ]),
  );
}

/** Return the sentence that names the invoice that a document cancels or replaces, or null. */
function explanation({ replaces, cancellation, invoice }) {
  if (!replaces && !cancellation) return null;
  const text = replaces
    ? gettext("This invoice replaces invoice %(number)s of %(date)s.")
    : gettext("This credit note cancels invoice %(number)s of %(date)s.");
  const { number, date } = replaces ?? invoice;
  return interpolate(text, { number, date: formatDate(date) });
}

/** Return the sentence that names the original of an exchange's invoice or order, or null. */
export function exchangeNote({ exchange_for: number }) {
  if (!number) return null;
  return interpolate(gettext("This is an exchange for items of order %(number)s."), { number });
}

/** Return the note that an invoice is for goods that have yet to be supplied, or null. */
function advanceNote({ expected_on: day, overdue }) {
  if (!day) return null;
  if (overdue)
    return gettext(
      "This invoice is for an advance payment. The date of shipment or collection is not fixed yet.",
    );
  const text = gettext(
    "This invoice is for an advance payment. Expected date of shipment or collection, as last stated: %(date)s.",
  );
  return interpolate(text, { date: formatDate(day) });
}

function paymentTerms(doc) {
  const { payment_method: method, pay_by: payBy, paid_at: paidAt } = doc;
  const dated = (message, at) => h("p", {}, interpolate(message, { date: formatDay(at, doc) }));
  if (paidAt) return dated(gettext("Paid on %(date)s."), paidAt);
  const { request } = paymentReference({ number: doc.order_number, id: doc.order });
  return [
    payBy ? dated(gettext("Payment is due by %(date)s."), payBy) : null,
    paragraph(method?.instructions),
    method?.id === "bank_transfer" && h("p", {}, request),
  ];
}

function paragraph(text) {
  return text ? h("p", { dir: "auto" }, text) : null;
}

function product({ item, name }) {
  return [h("bdi", {}, name), h("bdi", { class: "invoice-sku" }, item)];
}

function rateOf({ tax_rate: rate }) {
  return rate ? formatPercent(rate) : "–";
}

/** Create a table. Headings and cells that are false are left out, together with their column. */
function table(className, allHeadings, rows, totals = []) {
  const headings = allHeadings.filter(Boolean);
  const row = ([label, ...cells], colspan = null) =>
    h(
      "tr",
      {},
      h("th", { scope: "row", colspan }, label),
      cells.map((cell) => cell !== false && h("td", {}, cell)),
    );
  const element = h(
    "table",
    { class: className },
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        headings.map((heading) => h("th", { scope: "col" }, heading)),
      ),
    ),
    h(
      "tbody",
      {},
      rows.map((cells) => row(cells)),
    ),
    totals.length > 0 &&
      h(
        "tfoot",
        {},
        totals.map((cells) => row(cells, headings.length - 1)),
      ),
  );
  // On a narrow screen the table scrolls, which must also work with a keyboard.
  return h("div", { class: "invoice-table", tabindex: "0" }, element);
}

/** Format a Unix timestamp in seconds as a date in the time zone of a shop or a document. */
export function formatDay(seconds, owner) {
  const format = dateFormat({ dateStyle: "long", timeZone: owner?.timezone });
  return format.format(new Date(seconds * 1000));
}

/** Format a date such as "2026-12-31". */
export function formatDate(date) {
  return formatDay(Date.parse(date) / 1000, { timezone: "UTC" });
}

function sum(amounts) {
  return amounts.reduce((total, amount) => total + amount, 0);
}

// --- Printing ------------------------------------------------------------------------------------

/**
 * Print an invoice or a credit note instead of the page.
 *
 * It stays in the page, hidden on screen, until the user does something else, because browsers on
 * phones render the preview only after `print()` has returned.
 */
export async function printDocument(content) {
  const image = content.querySelector("img");
  if (image) await Promise.race([image.decode().catch(() => {}), sleep(LOGO_WAIT_MS)]);
  document.querySelector(".printout")?.remove(); // A second click may have come during the wait.
  const printout = h("div", { class: "printout" }, content);
  document.body.append(printout);
  const listeners = new AbortController();
  const remove = () => {
    printout.remove();
    listeners.abort();
  };
  for (const type of ["click", "keydown", "hashchange"]) {
    addEventListener(type, remove, { capture: true, signal: listeners.signal });
  }
  // Browsers name a saved PDF file after the title.
  const pageTitle = document.title;
  document.title = content.querySelector("h2").textContent;
  print();
  document.title = pageTitle;
}

/** Return `[label, value]` for each filled contact field that has no layout of its own. */
export function labelledValues(contact) {
  return Object.entries(CONTACT_FIELDS)
    .filter(([name, field]) => !field.own_layout && contact?.[name])
    .map(([name, { label }]) => [gettext(label), contact[name]]);
}
