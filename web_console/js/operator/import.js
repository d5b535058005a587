// The product import page: choose a file, preview the changes, then apply them.

import { announce } from "../lib/announce.js";
import { ApiError } from "../lib/api.js";
import { h, setChildren, setText } from "../lib/dom.js";
import { formatInteger, plural } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { DropZone } from "./drop_zone.js";
import { errorNotice } from "./error_notice.js";
import { icon } from "./icons.js";
import { IdempotencyKeys } from "./idempotency.js";
import { FILE_TYPES, importFile, takePendingFile } from "./import_file.js";
import { ImportProgress } from "./import_progress.js";
import {
  badRowList,
  columnMapping,
  errorList,
  importNotices,
  itemsTable,
  keepStockField,
  skippedList,
} from "./import_report.js";
import { ItemField } from "./item_fields.js";
import { formatBytes } from "./numbers.js";
import { capitalise } from "./quorum.js";

const PROGRESS_DELAY_MS = 700;
const LARGE_IMPORT = 10_000; // The number of items from which search takes a while to catch up.

/** The import view. */
export class ImportPage {
  title = "Import products";
  #file = null;
  #options = {};
  #stockInput = null; // The field for the stock of new items, or null if it is not shown.
  #previewId = 0;
  #previewRequest = new AbortController();
  #isImporting = false;
  #idempotency = new IdempotencyKeys();

  constructor() {
    this.backLink = h("a", { class: "back-link", href: "#items" }, icon("back"), "Products");
    this.fileInfo = h("div", {});
    this.zone = new DropZone({
      accept: FILE_TYPES,
      label: "Choose a file",
      onFiles: ([file]) => this.#setFile(file),
      children: [this.fileInfo],
    });
    this.problem = h("div", { role: "alert" });
    this.progress = new ImportProgress();
    this.report = h("div", { class: "stack", tabindex: -1 });
    this.element = h(
      "div",
      { class: "stack import" },
      this.zone.element,
      this.progress.element,
      this.problem,
      this.report,
    );
    this.#describeFile();
  }

  draw() {}

  get unsaved() {
    return this.#file !== null;
  }

  /** The text and button label of the toast for leaving this view, if they are not the usual. */
  get leaveNotice() {
    return this.#isImporting ? ["The import continues.", "Show progress"] : null;
  }

  opened() {
    document.addEventListener("paste", this.zone.onPaste);
    const file = takePendingFile();
    if (file) this.#setFile(file);
  }

  stop() {
    document.removeEventListener("paste", this.zone.onPaste);
  }

  #describeFile(report = null) {
    const { name, size } = this.#file ?? {};
    this.zone.element.classList.toggle("slim", Boolean(name));
    setText(this.zone.button, name ? "Choose another file" : "Choose a file");
    setChildren(
      this.fileInfo,
      name
        ? [
            h("p", { class: "wrap-anywhere" }, h("strong", {}, name)),
            h(
              "p",
              { class: "muted small" },
              report
                ? [report.source && `from ${report.source}`, report.format, report.encoding]
                    .filter(Boolean)
                    .join(" · ")
                : formatBytes(size),
            ),
          ]
        : [
            icon("up"),
            h("h2", {}, "Drop your product file here"),
            h(
              "p",
              { class: "muted" },
              "Use a spreadsheet (CSV or Excel), a product feed, or an export from Shopify, " +
                "WooCommerce or another shop. You can preview the changes before you import.",
            ),
          ],
    );
  }

  #setFile(file) {
    if (this.#isImporting) return;
    this.#file = file;
    this.#options = {};
    this.zone.element.hidden = false;
    this.#describeFile();
    this.report.replaceChildren();
    this.#preview();
  }

  /** Preview the import, with `options` added to the options that the user has already chosen. */
  async #preview(options = {}) {
    this.#options = { ...this.#options, ...options };
    if (!this.#options.columns) delete this.#options.columns;
    this.#previewId += 1;
    const previewId = this.#previewId;
    this.#previewRequest.abort();
    this.#previewRequest = new AbortController();
    const { signal } = this.#previewRequest;
    this.progress.start("This is a preview. Nothing is changed yet.", PROGRESS_DELAY_MS);
    this.report.setAttribute("aria-busy", "true");
    this.problem.replaceChildren();
    try {
      const report = await importFile(this.#file, this.#options, {
        signal,
        onProgress: this.progress.update,
      });
      if (previewId !== this.#previewId) return;
      this.#describeFile(report);
      this.#show(report);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (previewId !== this.#previewId) return;
      setChildren(
        this.problem,
        errorNotice(error, { read: true }),
        error.isTransient &&
          h(
            "button",
            {
              type: "button",
              class: "button",
              onclick: () => this.#preview(),
            },
            "Try again",
          ),
      );
    } finally {
      if (previewId === this.#previewId) {
        this.report.removeAttribute("aria-busy");
        this.progress.stop();
      }
    }
  }

  #show(report) {
    const { added, changed, unchanged, removed, errors_count: errorCount } = report;
    const count = added + changed;
    const counts = [
      [added, "new"],
      [changed, "changed"],
      [unchanged, "unchanged"],
      [removed, "removed"],
      [report.bad_rows_count, "skipped"],
    ].filter(([number]) => number > 0);
    const preview = (options) => this.#preview(options);
    const focused = document.activeElement?.id;
    const hadFocus = this.report.contains(document.activeElement);
    this.importButton = h(
      "button",
      {
        type: "button",
        class: "button primary block",
        onclick: () => this.#import(),
      },
      count || !removed ? `Import ${plural(count, "item")}` : `Remove ${plural(removed, "item")}`,
    );
    setChildren(
      this.report,
      errorCount > 0 && errorList(report, preview),
      badRowList(report),
      importNotices(report, preview),
      h(
        "div",
        { class: "two-columns side-first" },
        h(
          "section",
          { class: "card card-pad stack", "aria-label": "Import preview" },
          h(
            "ul",
            { class: "import-counts" },
            counts.map(([number, label]) =>
              h("li", {}, h("strong", {}, formatInteger(number)), label),
            ),
          ),
          this.#stockField(report),
          keepStockField(report, this.#options, preview),
          this.#replaceField(removed),
          errorCount > 0
            ? h("p", { class: "muted" }, "Fix the file or adjust the column mapping to continue.")
            : count + removed > 0
              ? this.importButton
              : h("p", {}, "Your products already match this file."),
        ),
        h(
          "div",
          {},
          itemsTable(report),
          columnMapping(report, this.#options, preview),
          skippedList(report),
        ),
      ),
    );
    // A button that applies an option disappears, so its place in the page takes the focus.
    if (hadFocus) (document.getElementById(focused) ?? this.report).focus();
    announce(
      errorCount
        ? `${plural(errorCount, "row")} cannot be read.`
        : `${counts.map(([number, label]) => `${formatInteger(number)} ${label}`).join(", ")}.`,
    );
  }

  /** Create the field for the initial stock, if the file has no stock for some new items. */
  #stockField({ notices }) {
    const unstocked = notices.find(({ options = {} }) => options.stock);
    this.#stockInput = null;
    if (!unstocked && this.#options.stock === undefined) return null;
    const field = new ItemField("stock", "Stock for new products", {
      hint: unstocked ? capitalise(unstocked.text) : "Used if the file gives no stock.",
      onchange: () => {
        const stock = field.read();
        if (stock !== null) this.#preview({ stock });
      },
    });
    field.hint.classList.add("wrap-anywhere");
    field.showValue(this.#options.stock ?? 0);
    this.#stockInput = field;
    return field.element;
  }

  #replaceField(removed) {
    const replace = h("input", {
      type: "checkbox",
      id: "import-replace",
      checked: this.#options.replace === "true",
      onchange: () => this.#preview({ replace: String(replace.checked) }),
    });
    return h(
      "div",
      {},
      h("label", { class: "check" }, replace, "Remove products that are not in the file"),
      removed > 0 &&
        (replace.checked
          ? h("p", { class: "field-error" }, `${plural(removed, "item")} will be removed.`)
          : h(
              "p",
              { class: "hint" },
              "The demo products A, B and C will be removed automatically.",
            )),
    );
  }

  async #import() {
    if (this.#isImporting) return;
    if (this.#stockInput?.read() === null) {
      this.#stockInput.input.focus();
      return;
    }
    this.#previewRequest.abort();
    this.#previewId += Number(this.report.ariaBusy === "true"); // Disregard an unfinished preview.
    this.problem.replaceChildren();
    this.#setImporting(true);
    try {
      const { key } = this.#idempotency.keyFor([this.#previewId, this.#options]);
      const onProgress = this.progress.update;
      const report = await importFile(this.#file, this.#options, { key, onProgress });
      this.#setImporting(false);
      this.#showResult(report);
    } catch (error) {
      this.#setImporting(false);
      if (!(error instanceof ApiError)) throw error;
      this.#idempotency.recordFailure(error);
      setChildren(this.problem, errorNotice(error));
      this.importButton.focus({ preventScroll: true });
      this.problem.scrollIntoView({ block: "center" });
    }
  }

  /** Show only the progress while the import runs, because its options can no longer change. */
  #setImporting(isImporting) {
    this.#isImporting = isImporting;
    this.report.ariaBusy = null;
    this.report.hidden = isImporting;
    this.zone.button.hidden = isImporting;
    if (isImporting) {
      this.progress.start("Your shop stays open. All products change at once, at the end.");
      this.progress.element.focus();
    } else {
      this.progress.stop();
    }
  }

  #showResult(report) {
    const { added, changed, removed } = report;
    this.#file = null;
    this.#describeFile();
    this.zone.element.hidden = true;
    const viewLink = h("a", { class: "button primary", href: "#items" }, "View products");
    const parts = [
      `${formatInteger(added)} new`,
      `${formatInteger(changed)} changed`,
      removed && `${formatInteger(removed)} removed`,
    ];
    setChildren(
      this.report,
      h(
        "section",
        { class: "card empty", "aria-label": "Imported" },
        icon("check"),
        h("h2", {}, `${plural(added + changed, "item")} imported.`),
        h("p", {}, parts.filter(Boolean).join(", ")),
        added + changed + removed >= LARGE_IMPORT &&
          h(
            "p",
            { class: "muted" },
            "Lists and search may take a few minutes to show every change.",
          ),
        h(
          "div",
          { class: "row" },
          viewLink,
          h("a", { class: "button", href: "/" }, "View shop"),
          h(
            "button",
            { type: "button", class: "button quiet", onclick: () => this.zone.button.click() },
            "Import another file",
          ),
        ),
      ),
      badRowList(report),
    );
    if (this.element.isConnected) viewLink.focus();
    else toast(`${plural(added + changed, "item")} imported.`);
  }
}
