// The Books view: a period's tax report and journal, and the files for the accountant.

import { ApiError, api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { downloadFile } from "../../lib/download.js";
import { toast } from "../../lib/toast.js";
import { csvFormatFields } from "../orders/order_export.js";
import { errorNotice } from "../widgets/error_notice.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { Submission } from "../widgets/requests.js";
import { section } from "../widgets/sections.js";
import { lossNotices, noSeriesNotice } from "./books_notices.js";
import { PeriodPicker, periodIn } from "./books_period.js";
import { journalTable, reportTable } from "./books_tables.js";
import { distanceSalesSection, loadDistanceSales } from "./distance_sales.js";
import { loadUninvoicedNotice } from "./uninvoiced_orders.js";

// The report for a year of a large shop takes longer than other calls.
const SHORT_REPORT_ROWS_MAX = 50;
const REPORT_TIMEOUT_MS = 120_000;

/** The Books view. */
export class Books {
  title = "Books";
  #period = null;

  constructor(shop, account) {
    Object.assign(this, { shop, account });
    this.picker = new PeriodPicker((period) => location.replace(booksUrl(period)));
    this.byPlace = new CheckboxField("by_place", "Split by place", {
      hint: "For tax rates by postcode: adds a row for each place that your rate file names.",
    });
    this.byPlace.input.onchange = () => this.opened(new URLSearchParams(this.#period ?? {}));
    this.csvFormat = csvFormatFields("books");
    this.problem = h("div", { role: "alert" });
    this.body = h("div", { class: "stack" });
    this.element = h(
      "div",
      { class: "stack books" },
      h("div", { class: "card card-pad stack" }, this.picker.element, this.byPlace.element),
      this.problem,
      this.body,
    );
  }

  draw() {}

  /** The report's option, if it is on. */
  get #split() {
    return this.byPlace.value ? { by_place: true } : {};
  }

  async opened(query) {
    this.problem.replaceChildren();
    setChildren(this.body, h("p", { class: "muted", role: "status" }, "Loading the books …"));
    await this.shop.ready;
    const today = this.shop.formatDay(new Date());
    const period = periodIn(query, today);
    this.#period = period;
    this.picker.show(period, today);
    const reportQuery = new URLSearchParams({ ...period, ...this.#split });
    try {
      const [report, page, uninvoiced, abroad] = await Promise.all([
        api("GET", `/tax-report?${reportQuery}`, { timeout: REPORT_TIMEOUT_MS }),
        loadJournal(period),
        loadUninvoicedNotice(this.account, () => this.opened(query)),
        loadDistanceSales(this.account),
      ]);
      if (period !== this.#period) return;
      this.#show(report, page, period.until >= today, uninvoiced, abroad);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (period !== this.#period) return;
      setChildren(this.problem, errorNotice(error, { read: true }));
      const retry = this.#button("Try again", () => this.opened(query));
      setChildren(this.body, h("div", {}, retry));
    }
  }

  #show(report, page, isOpen, uninvoiced, abroad) {
    if (!report.keeps_books) {
      setChildren(this.body, noSeriesNotice(this.account));
      return;
    }
    const { rows, lost } = report;
    const isLong = rows.length > SHORT_REPORT_ROWS_MAX; // It would bury the downloads.
    setChildren(
      this.body,
      lossNotices(report),
      uninvoiced,
      isLong && this.#downloads(),
      section(
        "tax-report",
        "Tax report",
        "Invoices less credit notes, by the date of each document." +
          (isOpen ? " This period has not ended, so its figures can still change." : ""),
        rows.length > 0
          ? reportTable("Tax report", rows)
          : h("p", { class: "card-pad muted" }, "No orders were invoiced in this period."),
      ),
      lost.length > 0 &&
        section(
          "lost",
          "Lost documents",
          "These amounts are not included above.",
          reportTable("Lost documents", lost),
        ),
      !isLong && this.#downloads(),
      distanceSalesSection(abroad, this.account),
      section("journal", "Journal", "Every document, oldest first.", this.#journal(page)),
    );
  }

  #downloads() {
    const { separator, decimal } = this.csvFormat;
    const hasPdfs = this.shop.info?.pdf && this.account.hasPermission("orders");
    const csv = () => ({ separator: separator.read(), decimal: decimal.read() });
    const download = (label, path, options = () => ({})) =>
      this.#button(label, async () => {
        const query = new URLSearchParams({ ...this.#period, ...options() });
        const name = await downloadFile(`${path}?${query}`);
        toast(`${name} downloaded.`);
      });
    const reportOptions = () => ({ ...csv(), ...this.#split });
    const report = download("Tax report (CSV)", "/tax-report.csv", reportOptions);
    report.classList.add("primary");
    return section(
      "downloads",
      "Downloads",
      "The files for your accountant.",
      h(
        "div",
        { class: "card-pad stack" },
        h(
          "div",
          { class: "row-s" },
          report,
          download("Journal (CSV)", "/documents.csv", csv),
          hasPdfs && download("All documents (ZIP of PDFs)", "/documents.zip"),
        ),
        separator.element,
        decimal.element,
      ),
    );
  }

  #journal({ documents, next }) {
    if (documents.length === 0)
      return h("p", { class: "card-pad muted" }, "No documents in this period.");
    const period = this.#period;
    const tableOf = (entries) => journalTable(entries, this.account.hasPermission("orders"));
    const table = tableOf(documents);
    let before = next;
    const showMore = async () => {
      const page = await loadJournal(period, { before });
      const rows = [...tableOf(page.documents).tBodies[0].rows];
      table.tBodies[0].append(...rows);
      before = page.next;
      more.hidden = before === null;
      rows[0].tabIndex = -1;
      rows[0].focus();
    };
    const more = h(
      "div",
      { class: "card-pad", hidden: before === null },
      this.#button("Show more", showMore),
    );
    return [table, more];
  }

  /** Create a button that is busy while `action` runs, and shows its error. */
  #button(label, action) {
    const submission = new Submission();
    const onclick = async ({ currentTarget: button }) => {
      if (submission.isBusy) return;
      this.problem.replaceChildren();
      await submission.run(button, action, (error) => {
        setChildren(this.problem, errorNotice(error, { read: true }));
        this.problem.scrollIntoView({ block: "nearest" });
      });
    };
    return h("button", { type: "button", class: "button", onclick }, label);
  }
}

function booksUrl(period) {
  return `#books?${new URLSearchParams(period)}`;
}

function loadJournal(period, cursor = {}) {
  const query = new URLSearchParams({ ...period, ...cursor, oldest_first: true });
  return api("GET", `/documents?${query}`);
}
