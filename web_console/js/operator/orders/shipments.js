// @ts-check
// The files for a label tool: addresses go out, and tracking numbers come back.

import { SHIPMENT_FILE_BYTES_MAX } from "../../../generated/constants.js";
import { ApiError } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { downloadFile } from "../../lib/download.js";
import { plural } from "../../lib/format.js";
import { isShipped } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { fieldRow, SelectField } from "../widgets/fields.js";
import { CheckboxField, openFormDialog } from "../widgets/form_dialog.js";
import { backLink, table } from "../widgets/sections.js";
import { UploadPreview } from "../widgets/upload_preview.js";
import { findNewestOrders } from "./order_api.js";
import { csvFormatFields } from "./order_export.js";
import { FILTERS, isPickup, listOrders, orderName } from "./order_labels.js";
import { haveSameDestination, loadPartners } from "./order_partners.js";
import { holdWarnings, loadWithdrawalWarnings, partnerWarning } from "./shipping_dialog.js";
import { distinctHolds, holdsOf, problemHolds, textsOf } from "./shipping_holds.js";

const ORDERS_CHECKED_MAX = 1000;

const COLUMNS = { order_column: "Order column", tracking_column: "Tracking number column" };

/** @type {Record<string, string[]>} The tone of each outcome, and its label before and after. */
const OUTCOMES = {
  skip: ["bad", "Skipped", "Skipped"],
  add: ["accent", "Already shipped: adds this number", "Number added"],
  ship: ["ok", "Ready to ship", "Shipped"],
  unchanged: ["", "No change", "No change"],
};

/** Create the checkbox that turns off `skip_warnings`. */
function includeWarningsField(checked = false) {
  return new CheckboxField("includesWarnings", "Include orders with warnings", {
    checked,
    hint: "For example, their customer has withdrawn, or an addition to them is not paid yet.",
  });
}

/**
 * Return the hold for which the server leaves an order out of a file, if there is one.
 * @param {Api.Order} order @param {boolean} includesWarnings
 */
function excludingHold(order, includesWarnings) {
  // Anyone can send an unverified withdrawal, so it must not keep an order from being shipped.
  return (order.shipping_holds ? problemHolds(order) : []).find(
    ({ kind, level, verified }) =>
      level !== "warning" || (!includesWarnings && (kind !== "withdrawal" || verified)),
  );
}

/** Fetch the orders that would share a row of the address file with one of `orders`, by its id. */
async function loadRowPartners(/** @type {Api.Order[]} */ orders) {
  /** @type {Map<string, Api.Order[]>} */
  const partners = new Map();
  for (const order of orders) {
    const all = await loadPartners(order);
    partners.set(
      order.id,
      all.filter((each) => haveSameDestination(order, each)),
    );
  }
  return partners;
}

/**
 * Create the notices about the orders that the address file leaves out, and those that it lists.
 * @param {Api.Order[]} orders @param {boolean} includesWarnings
 * @param {(order: Api.Order) => boolean} waitsForPartner
 */
function addressNotices(orders, includesWarnings, waitsForPartner) {
  const reasonLeftOut = (/** @type {Api.Order} */ order) => {
    const hold = excludingHold(order, includesWarnings);
    if (hold) return textsOf(hold).label;
    if (order.test) return "Test order";
    if (isPickup(order)) return "Pickup";
    if (!includesWarnings && waitsForPartner(order)) return "Waits for an order in the same parcel";
    return order.address || order.contact?.address ? null : "No address";
  };
  const leftOut = orders.filter(reasonLeftOut);
  const sentences = [...new Set(leftOut.map(reasonLeftOut))].map(
    (reason) => `${reason}: ${listOrders(leftOut.filter((o) => reasonLeftOut(o) === reason))}.`,
  );
  const listed = orders.filter((order) => !reasonLeftOut(order));
  const labelled = listed.filter((order) => order.tracking || isShipped(order));
  const title = `The file leaves out ${plural(leftOut.length, "order")}`;
  return [
    leftOut.length > 0 && h("div", { class: "typed" }, warningNotice(title, sentences.join("\n"))),
    holdWarnings(listed),
    labelled.length > 0 &&
      warningNotice(
        "Check before you buy another label",
        `There is already a parcel for ${listOrders(labelled)}.`,
      ),
  ];
}

/**
 * Resolve to a function that opens the dialog which downloads the selected orders or, without any,
 * the orders to pack.
 *
 * @param {Api.Order[]} selected
 * @param {string} method the id of the shipping method that the list is filtered by, if any
 * @param {{ isPacker: boolean }} account
 */
export async function prepareAddressDialog(selected, method, account) {
  const [scope, filter] = selected.length
    ? ["the selected orders", { orders: selected.map(orderName).join() }]
    : [
        `the orders to pack${method && " with this method"} that have no label yet`,
        method ? { shipping_method: method } : {},
      ];
  const [, toPack] = FILTERS["to-pack"];
  const read = selected.length
    ? selected
    : await findNewestOrders(Object.assign({}, toPack, filter), ORDERS_CHECKED_MAX);
  const isPartial = read.length >= ORDERS_CHECKED_MAX && !selected.length;
  const orders = selected.length
    ? read
    : read.filter((order) => (order.test || holdsOf(order).length) && !order.tracking);
  const warnings = [
    await loadWithdrawalWarnings(account, read),
    read.length === 0 &&
      warningNotice(
        "There are no orders to pack",
        "To download the addresses of other orders, such as packed ones, tick them first.",
      ),
    isPartial &&
      warningNotice(
        `These warnings cover only the newest ${plural(read.length, "order")}`,
        "The file leaves out older orders in the same way.",
      ),
  ];
  const { separator, decimal } = csvFormatFields("labels");
  const include = includeWarningsField();
  const partners = await loadRowPartners(orders);
  const waitsForPartner = (/** @type {Api.Order} */ { id }) =>
    (partners.get(id) ?? []).some((partner) => excludingHold(partner, false));
  const hasWarning = orders.some(
    (order) => excludingHold(order, false)?.level === "warning" || waitsForPartner(order),
  );
  include.element.hidden = !(hasWarning || isPartial);
  const notice = h("div", { class: "stack-s", role: "status" });
  const drawNotices = () => {
    setChildren(notice, addressNotices(orders, include.value, waitsForPartner), warnings);
    notice.hidden = !notice.hasChildNodes();
  };
  include.input.onchange = drawNotices;
  drawNotices();
  return () =>
    openFormDialog({
      title: "Download addresses",
      notice,
      description:
        `The file lists ${scope}. It leaves out orders that need no ` +
        "parcel or have no address, and those that are unpaid, cancelled or on hold. It " +
        "includes any amount to collect on delivery. Import it into your label tool.",
      fields: [include, separator, decimal],
      confirmLabel: "Download",
      send({ includesWarnings, ...format }) {
        const query = { ...format, ...filter, collect: true, skip_warnings: !includesWarnings };
        return downloadFile(`/shipments.csv?${new URLSearchParams(query)}`);
      },
      done: (name) => toast(`${name} downloaded.`),
    });
}

/** The view that previews a label tool's export, and ships its orders. */
export class TrackingUpload {
  title = "Upload tracking numbers";
  backLink = backLink("Orders", "#orders");
  file = new UploadPreview({
    title: "Drop your label tool's export here",
    hint: "It needs a column each for the order and the tracking number. You see a preview first.",
    bytesMax: SHIPMENT_FILE_BYTES_MAX,
    check: (content) => this.#send(content, { check: "true", skip_warnings: "true" }),
  });
  element = h("div", { class: "stack" }, this.file.elements);

  constructor(/** @type {{ isPacker: boolean }} */ account) {
    this.account = account;
  }

  draw() {}

  /**
   * Upload the file, and show the report.
   * @param {Blob} content
   * @param {Record<string, string>} query
   * @returns {Promise<void>}
   */
  async #send(content, query) {
    const path = `/shipments.csv?${new URLSearchParams(query)}`;
    /** @type {Api.ShipmentReport & { question?: string }} */
    const report = await this.file.encoding.upload(path, content).catch((error) => {
      if (!(error instanceof ApiError && error.details.columns)) throw error;
      return { ...error.details, question: error.message };
    });
    const orders = plural(report.orders, "order");
    if (report.imported) {
      this.file.show(h("p", {}, `${orders} shipped.`), skippedNotice(report), parcelTable(report));
      this.file.preview.focus();
      return;
    }
    const titles = Object.entries(report.columns).map(([id, title]) => [id, `${id}: ${title}`]);
    const fields = Object.entries(COLUMNS).map(([name, label]) => {
      const field = new SelectField(name, label, [[undefined, "Choose …"], ...titles]);
      field.showValue(report[/** @type {keyof typeof COLUMNS} */ (name)]);
      field.input.onchange = () =>
        this.file.run(field.input, async () => {
          await this.#send(content, { ...query, [name]: field.value ?? "" });
          this.element.querySelector(`select[name=${name}]`)?.focus();
        });
      return field;
    });
    const include = includeWarningsField(query.skip_warnings === "false");
    include.input.onchange = () =>
      this.file.run(include.input, async () => {
        await this.#send(content, { ...query, skip_warnings: String(!include.value) });
        this.file.preview.focus();
      });
    const shipped = ordersToShip(report);
    const warnings = shipped.length > 0 && [
      holdWarnings(shipped),
      partnerWarning(shipped),
      await loadWithdrawalWarnings(this.account),
    ];
    const ship = () => this.#send(content, { ...query, check: "false" });
    const summary = report.orders
      ? "Nothing has changed yet. Check the recipients, because shipping notifies the customers."
      : "This file has nothing to ship.";
    this.file.show(
      fieldRow(...fields),
      skippedNotice(report),
      (report.skipped_warnings > 0 || include.value) && include.element,
      warnings,
      h("p", {}, report.question ?? summary),
      report.orders > 0 && this.file.confirmButton(`Ship ${orders}`, ship),
      parcelTable(report),
    );
  }
}

/** Return the orders that a file ships, as far as its report describes them. */
function ordersToShip(/** @type {Api.ShipmentReport} */ { rows }) {
  const shipping = rows.filter(({ outcome }) => outcome === "ship");
  const byId = new Map(shipping.map((row) => [row.order_id, row]));
  return [...byId.values()].map(({ order, order_id: id, shipping_holds }) => ({
    id: id ?? order,
    number: Number(order) || null,
    shipping_holds,
  }));
}

function skippedNotice(/** @type {Api.ShipmentReport} */ { skipped_warnings: count }) {
  const text = "The rows below give the reasons. Check each order before you ship it.";
  return count > 0 && warningNotice(`${plural(count, "order")} with a warning skipped`, text);
}

/** Return the doubts about a row that is not skipped, or an empty text. */
function describeDoubts(/** @type {Api.Parcel} */ parcel) {
  const holds = parcel.outcome === "ship" ? distinctHolds(parcel) : [];
  const sentences = holds.map((hold) => textsOf(hold).explain("this order"));
  return [parcel.warning, ...sentences].filter(Boolean).join(" ");
}

/** @param {(string | null)[]} texts */
function lines(...texts) {
  return texts.map((text) => text && h("div", { class: "wrap-anywhere" }, h("bdi", {}, text)));
}

/**
 * Create the table of a file's rows, starting with those that need attention.
 * @param {Api.ShipmentReport} report
 */
function parcelTable({ rows, imported }) {
  const cells = Object.entries(OUTCOMES).flatMap(([name, [tone, before, after]]) =>
    rows
      .filter(({ outcome }) => outcome === name)
      .sort((one, other) => Number(!describeDoubts(one)) - Number(!describeDoubts(other)))
      .map((parcel) => [
        h("span", { class: "nowrap" }, `Row ${parcel.row}`),
        lines(parcel.order),
        lines(parcel.order_recipient ?? parcel.customer, parcel.order_postcode),
        lines(parcel.recipient, parcel.postcode),
        h("div", { class: "parcel-number" }, lines(parcel.tracking)),
        h(
          "span",
          {},
          h(
            "span",
            { class: `badge ${describeDoubts(parcel) ? "warn" : tone}` },
            imported ? after : before,
          ),
          " ",
          parcel.reason ?? describeDoubts(parcel),
        ),
      ]),
  );
  const headings = [
    "Row",
    "Order",
    "Recipient in order",
    "Recipient in file",
    "Tracking number",
    "Result",
  ];
  return cells.length > 0 && table("Parcels", headings, cells);
}
