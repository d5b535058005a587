// @ts-check
// The files for a label tool: addresses go out, and tracking numbers come back.

import { SHIPMENT_FILE_BYTES_MAX } from "../../../generated/constants.js";
import { ApiError } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { downloadFile } from "../../lib/download.js";
import { plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { fieldRow, SelectField } from "../widgets/fields.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { backLink, table } from "../widgets/sections.js";
import { upload } from "../widgets/upload.js";
import { UploadPreview } from "../widgets/upload_preview.js";
import { csvFormatFields } from "./order_export.js";
import { isBlocked, isDisputed, isPickup, listOrders, orderName } from "./order_labels.js";
import { WithdrawalCheck } from "./withdrawals.js";

const COLUMNS = { order_column: "Order column", tracking_column: "Tracking number column" };
const WITHDRAWN =
  "The customer may have withdrawn. To keep the order back, remove it from the file.";

/** @type {Record<string, string[]>} The tone of each outcome, and its label before and after. */
const OUTCOMES = {
  skip: ["bad", "Skipped", "Skipped"],
  add: ["accent", "Already shipped: adds this number", "Number added"],
  ship: ["ok", "Ready to ship", "Shipped"],
  unchanged: ["", "No change", "No change"],
};

/**
 * Return why the server leaves an order out of the address file, as far as the order shows it.
 * @param {Api.Order} order
 */
function reasonLeftOut(order) {
  const { status, delivery, total, refunds = [] } = order;
  if (status === "cancelled" || delivery === "returned") return "Cancelled or returned";
  if (status === "unpaid") return "Unpaid";
  if (delivery !== "shipped") {
    if (isBlocked(order) || isDisputed(order)) return "On hold";
    if (order.payment?.test) return "Test payment";
    if (order.exchange_problem) return "Unsettled exchange";
    const refunded = refunds.reduce((sum, { amount }) => sum + amount, 0);
    if (total && refunded >= total) return "Refunded";
  }
  if (isPickup(order)) return "Pickup";
  return order.address || order.contact?.address ? null : "No address";
}

/**
 * Create the warning that names the orders which the address file leaves out.
 * @param {Api.Order[]} orders
 */
function leftOutWarning(orders) {
  const sentences = [...new Set(orders.map(reasonLeftOut))].map(
    (reason) => `${reason}: ${listOrders(orders.filter((o) => reasonLeftOut(o) === reason))}.`,
  );
  return warningNotice("Left out of the file", sentences.join(" "));
}

/**
 * Open the dialog that downloads the selected orders or, without any, the orders to pack.
 * @param {Api.Order[]} selected
 * @param {string} method the id of the shipping method that the list is filtered by, if any
 * @param {(Element | false)[]} warnings the warnings against handing over these orders
 */
export function downloadAddresses(selected, method, warnings) {
  const leftOut = selected.filter(reasonLeftOut);
  const count = selected.length - leftOut.length;
  const [scope, filter] = selected.length
    ? [
        count ? plural(count, "selected order") : "no orders",
        { orders: selected.map(orderName).join() },
      ]
    : [
        `the orders to pack${method && " with this method"} that have no label yet`,
        method && { shipping_method: method },
      ];
  const { separator, decimal } = csvFormatFields("labels");
  const labelled = selected.filter((order) => order.tracking || order.delivery === "shipped");
  openFormDialog({
    title: "Download addresses",
    notice: [
      leftOut.length > 0 && leftOutWarning(leftOut),
      ...warnings,
      labelled.length > 0 &&
        warningNotice(
          "Check before you buy another label",
          `There is already a parcel for ${listOrders(labelled)}.`,
        ),
    ],
    description:
      `The file lists ${scope}. It leaves out orders that need no ` +
      "parcel or have no address, and those that are unpaid, cancelled or on hold. It " +
      "includes any amount to collect on delivery. Import it into your label tool.",
    fields: [separator, decimal],
    confirmLabel: "Download",
    send(format) {
      const query = Object.assign(format, filter, { collect: "true" });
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
    check: (content) => this.#send(content, { check: "true" }),
  });
  element = h("div", { class: "stack" }, this.file.elements);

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
    const report = await upload(path, content).catch((error) => {
      if (!(error instanceof ApiError && error.details.columns)) throw error;
      return { ...error.details, question: error.message };
    });
    const orders = plural(report.orders, "order");
    if (report.imported) {
      this.file.show(h("p", {}, `${orders} shipped.`), parcelTable(report));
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
          this.element.querySelectorAll("select")[fields.indexOf(field)].focus();
        });
      return field;
    });
    const { warnings, rows } = await checkWithdrawals(report);
    const ship = async () => {
      if (!(await hasNewWarning(report, warnings)))
        return this.#send(content, { ...query, check: "false" });
      await this.#send(content, query);
      this.file.preview.focus();
      toast("Nothing was shipped, because the preview has a new warning.");
    };
    const summary = report.orders
      ? "Nothing has changed yet. Check the recipients, because shipping notifies the customers."
      : "This file has nothing to ship.";
    this.file.show(
      fieldRow(...fields),
      ...warnings,
      h("p", {}, report.question ?? summary),
      report.orders > 0 && this.file.confirmButton(`Ship ${orders}`, ship),
      parcelTable({ ...report, rows }),
    );
  }
}

/**
 * Check the orders that a file would ship for open withdrawals.
 *
 * Resolve to the warnings for the preview, and to the rows with a warning added to withdrawn ones.
 * @param {Api.ShipmentReport} report
 */
async function checkWithdrawals({ rows }) {
  const orders = new Map(
    rows
      .filter(({ outcome }) => outcome === "ship")
      .map(({ order_id: id, order: number, original_id }) => [id, { id, number, original_id }]),
  );
  if (orders.size === 0) return { warnings: [], rows };
  /** @type {WithdrawalCheck<Pick<Api.Parcel, "original_id">>} */
  const check = new WithdrawalCheck((order) => order.original_id);
  const warnings = await check.loadWarnings([...orders.values()]);
  /** @param {Api.Parcel} row */
  const mark = (row) =>
    row.outcome === "ship" && check.isWithdrawn(orders.get(row.order_id))
      ? { ...row, warning: `${row.warning ?? ""} ${WITHDRAWN}`.trim() }
      : row;
  return { warnings, rows: rows.map(mark) };
}

/**
 * Check the withdrawals again, because one may have arrived while the preview was open.
 * @param {Api.ShipmentReport} report
 * @param {(Element | false | null)[]} shown the preview's warnings
 */
async function hasNewWarning(report, shown) {
  const { warnings } = await checkWithdrawals(report);
  return warnings.some((each) => each && !shown.some((old) => each.isEqualNode(old || null)));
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
      .sort((one, other) => Number(!one.warning) - Number(!other.warning))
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
            { class: `badge ${parcel.warning ? "warn" : tone}` },
            imported ? after : before,
          ),
          " ",
          parcel.reason ?? parcel.warning,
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
