// The product import page: choose a file, preview the changes, then apply them.

import { announce } from "../../lib/announce.js";
import { ApiError } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { ItemField } from "../items/item_fields.js";
import { DropZone } from "../widgets/drop_zone.js";
import { errorNotice } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { IdempotencyKeys } from "../widgets/idempotency.js";
import { formatBytes } from "../widgets/numbers.js";
import { FILE_TYPES } from "../widgets/upload.js";
import { capitalise } from "../widgets/words.js";
import { importFile, takePendingFile } from "./import_file.js";
import { ImportGrid } from "./import_grid.js";
import { ImportLayout } from "./import_layout.js";
import { ImportMemory } from "./import_memory.js";
import { ImportProgress } from "./import_progress.js";
import {
  badRowList,
  changeCounts,
  columnRequest,
  errorList,
  findStockQuestion,
  firstItem,
  importNotices,
  itemsTable,
  memoryNotice,
  optionField,
  reportSummary,
  rowRemarks,
  skippedList,
  stockQuestion,
  unitQuestion,
  unitRequest,
  withSheetWarning,
} from "./import_report.js";
import { importResult, resultTitle } from "./import_result.js";

const PROGRESS_DELAY_MS = 700;
const LAYOUT_OPTIONS = [
  "encoding",
  "prices",
  "weights",
  "heading_categories",
  "heading_names",
  "keep_repeats",
  "merge_repeats",
  "omit_hidden_rows",
];
const HEADING_OPTIONS = {
  heading_categories: ["Use headings as categories", null],
  heading_names: ["Put headings before the names", "A sheet's name counts as its first heading."],
};
const OFFERED_OPTIONS = {
  all_cells: [
    "Import unedited cells too",
    "This resets stock and other values to those in the export.",
  ],
  content_from_options: [
    "Use the options' amounts as the net content",
    "The shop will then show a price per kilogram or litre. Existing net contents are kept.",
  ],
  create_products: [
    "Create the unknown items as hidden products",
    "They get the supplier's names and prices. Check those before you show them.",
  ],
  ignore_tax: ["Ignore the file's tax", null],
  update_options: [
    "Update the options of existing products",
    "Filter values are replaced, and variants may be renamed. " +
      "An item that is split into variants is hidden.",
  ],
};

/** The import view. */
export class ImportPage {
  title = "Import products";
  #file = null;
  #options = {}; // The options for this import only.
  #layout = new ImportLayout();
  #memory = new ImportMemory();
  #stockInput = null; // The field for the stock of new items, or null if it is not shown.
  #shownLayout = ""; // The parameters of the layout whose report is shown.
  #confirmation = null; // The checkbox that confirms tenfold price changes, if there are any.
  #previewId = 0;
  #previewRequest = new AbortController();
  #isImporting = false;
  #changesNothing = false;
  #idempotency = new IdempotencyKeys();

  constructor(shop) {
    this.shop = shop;
    this.backLink = h("a", { class: "back-link", href: "#items" }, icon("back"), "Products");
    this.fileInfo = h("div", {});
    this.zone = new DropZone({
      accept: FILE_TYPES,
      label: "Choose a file",
      onFiles: ([file]) => this.#setFile(file),
      children: [this.fileInfo],
    });
    this.problem = h("div", { role: "alert" });
    this.grid = new ImportGrid(() => this.#preview());
    this.remembered = h("div", {});
    this.progress = new ImportProgress();
    this.report = h("div", { class: "stack", tabindex: -1 });
    this.element = h(
      "div",
      { class: "stack import" },
      this.zone.element,
      this.grid.element,
      this.remembered,
      this.progress.element,
      this.problem,
      this.report,
    );
    this.#describeFile();
  }

  draw() {}

  get unsaved() {
    return this.#file !== null && !this.#changesNothing;
  }

  /** The text and button label of the toast for leaving this view. */
  get leaveNotice() {
    return this.#isImporting
      ? ["The import continues.", "Show progress"]
      : ["Your file has not been imported yet.", "Show preview"];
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
              "Use any spreadsheet (CSV or Excel), a product feed, or an export from Shopify, " +
                "WooCommerce or another shop. You can preview the changes before you import.",
            ),
          ],
    );
  }

  #setFile(file) {
    if (this.#isImporting) return;
    this.#layout = new ImportLayout();
    this.#memory = new ImportMemory();
    this.#open(file);
  }

  /** Preview a file with the present layout. */
  #open(file) {
    this.#file = file;
    this.#options = {};
    this.zone.element.hidden = false;
    this.#describeFile();
    this.grid.clear();
    this.remembered.replaceChildren();
    this.report.replaceChildren();
    return this.#preview();
  }

  get #parameters() {
    return [...this.#layout.parameters(), ...Object.entries(this.#options)];
  }

  /** The choices that decide which cells are imported, as text. */
  get #chosenLayout() {
    const { all_cells: allCells, signed_stock: signed, same_delivery: isSame } = this.#options;
    return String([this.#layout.parameters(), allCells, signed, isSame]);
  }

  /** Add options to those that the user has already chosen, and preview the result. */
  #choose(options) {
    for (const [name, value] of Object.entries(options)) {
      if (name === "columns") this.#layout.confirmPrices();
      else if (name === "delivery") this.#layout.addStockFrom(value);
      else if (name === "notDelivery") this.#layout.notDeliveries.add(value);
      else if (LAYOUT_OPTIONS.includes(name)) this.#layout.answers[name] = value;
      else this.#options[name] = value;
    }
    this.#preview();
  }

  #forget() {
    const { preview } = this.#layout;
    this.#memory.forget();
    this.#layout = Object.assign(new ImportLayout(), { preview });
    this.#options = {};
    this.remembered.replaceChildren();
    this.grid.scroller.focus();
    toast("Your choices for this list were forgotten.");
    this.#preview();
  }

  async #preview() {
    this.#previewId += 1;
    this.#changesNothing = false;
    const previewId = this.#previewId;
    const layout = this.#layout;
    this.#previewRequest.abort();
    this.#previewRequest = new AbortController();
    const { signal } = this.#previewRequest;
    this.progress.start("This is a preview. Nothing is changed yet.", PROGRESS_DELAY_MS);
    this.report.setAttribute("aria-busy", "true");
    let report = null;
    let error = null;
    const hasNoSheets = layout.sheets.size > 0 && !layout.chosenSheets.length;
    try {
      const onProgress = this.progress.update;
      if (!hasNoSheets)
        report = await importFile(this.#file, this.#parameters, { signal, onProgress });
    } catch (caught) {
      if (!(caught instanceof ApiError)) throw caught;
      error = caught;
    }
    if (previewId !== this.#previewId) return;
    const isFirst = !layout.preview;
    const preview = report?.preview ?? error?.details?.preview;
    layout.preview = preview ?? layout.preview;
    if (isFirst && preview && this.#memory.recall(layout)) return this.#preview();
    this.report.removeAttribute("aria-busy");
    this.progress.stop();
    this.#describeFile(report);
    if (report && layout.hasChoices) this.#memory.save(layout, this.#file.name);
    setChildren(
      this.remembered,
      memoryNotice(this.#memory, layout, this.shop, () => this.#forget()),
    );
    if (report) this.#show(report);
    else this.#showRefusal(error, preview);
  }

  /** Say why there is nothing to import. Without an error, the reason is that no sheet is ticked. */
  #showRefusal(error, preview) {
    const layout = this.#layout;
    const sheets = preview?.sheets ?? [];
    const incomplete = sheets.find(
      ({ chosen, usable, titles }) => chosen && !usable && titles.length,
    );
    const ofSheet = incomplete && sheets.length > 1 ? ` of sheet ${incomplete.name}` : "";
    const orUntick = layout.chosenSheets.length > 1 ? ", or untick it" : "";
    const request = incomplete
      ? `Choose which columns${ofSheet} contain the name and the price${orUntick}.`
      : layout.preview?.sheets.length &&
        !layout.chosenSheets.length &&
        "Tick the sheets to import.";
    const result = request || "This file cannot be imported yet.";
    if (layout.preview) this.grid.show(layout, [], h("strong", {}, result));
    this.report.replaceChildren();
    setChildren(
      this.problem,
      !request && errorNotice(error, { read: true }),
      error?.isTransient &&
        h(
          "button",
          { type: "button", class: "button", onclick: () => this.#preview() },
          "Try again",
        ),
    );
    if (request) announce(request);
  }

  #show(received) {
    const report = withSheetWarning(received, this.#layout.overlookedSheets);
    const { added, changed, removed, errors_count: errorCount } = report;
    const count = added + changed;
    this.#changesNothing = count + removed + errorCount === 0;
    const noChanges = report.notices.some(({ options = {} }) => options.all_cells)
      ? "This file has no new edits, but your products have changed since the export. " +
        "To change them back, tick “Import unedited cells too”."
      : "Importing this file would change nothing.";
    const counts = changeCounts(report);
    const question = findStockQuestion(report);
    const request = columnRequest(report) ?? unitRequest(report) ?? question?.request;
    const summary = request ?? reportSummary(report);
    this.#shownLayout = this.#chosenLayout;
    this.problem.replaceChildren();
    const result = [h("strong", {}, summary), !request && firstItem(report)];
    if (report.preview) this.grid.show(this.#layout, question ? [] : rowRemarks(report), result);
    const preview = (options) => this.#choose(options);
    const focused = document.activeElement?.id;
    const hadFocus = this.report.contains(document.activeElement);
    this.importButton = h(
      "button",
      {
        type: "button",
        class: "button primary block",
        onclick: () => this.#runImport(),
      },
      count || !removed ? `Import ${plural(count, "item")}` : `Remove ${plural(removed, "item")}`,
    );
    setChildren(
      this.report,
      question && stockQuestion(question, preview),
      errorCount > 0 && !question && (unitQuestion(report, preview) ?? errorList(report, preview)),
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
          this.#headingFields(report),
          this.#keepStockField(report),
          this.#signedStockField(),
          this.#offeredFields(report),
          this.#replaceField(report),
          this.#confirmationField(report),
          errorCount > 0 || question
            ? h("p", { class: "muted" }, request ?? "Deal with the errors above to continue.")
            : count + removed > 0
              ? this.importButton
              : h("p", {}, noChanges),
        ),
        h("div", {}, !question && itemsTable(report, this.shop), skippedList(report)),
      ),
    );
    // A button that applies an option disappears, so its place in the page takes the focus.
    if (hadFocus) (document.getElementById(focused) ?? this.report).focus();
    announce(summary);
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
        if (stock !== null) this.#choose({ stock });
      },
    });
    field.hint.classList.add("wrap-anywhere");
    field.showValue(this.#options.stock ?? 0);
    this.#stockInput = field;
    return field.element;
  }

  /** Create the checkboxes for using the file's headings, or the names of its sheets. */
  #headingFields({ notices, source }) {
    const { answers, chosenSheets } = this.#layout;
    const isOffered = (name) =>
      answers[name] === "true" || notices.some(({ options = {} }) => options[name]);
    const hasSheets = !source && chosenSheets.length > 1;
    if (!(hasSheets || Object.keys(HEADING_OPTIONS).some(isOffered))) return null;
    return Object.entries(HEADING_OPTIONS).map(([name, [label, hint]]) =>
      optionField(
        `import-${name}`,
        label,
        answers[name] === "true",
        (checked) => this.#choose({ [name]: String(checked) }),
        hasSheets && hint,
      ),
    );
  }

  #addsStock(columns) {
    const hasAdditions = columns.some(({ field }) => field === "add_stock");
    return hasAdditions || this.#options.signed_stock === "add";
  }

  /** Create the checkbox that keeps the current stock, if the file would overwrite it. */
  #keepStockField({ columns, changed, unchanged, source }) {
    const kept = this.#layout.keepsStock;
    const usesOnlyEdits =
      this.#options.all_cells !== "true" &&
      this.#layout.chosenSheets.every(({ titles }) => titles.includes("export_digest"));
    const usesOnlyChanges =
      this.#options.all_cells !== "true" && ![null, "cartnet", "a product feed"].includes(source);
    const hasStock = columns.some(({ field }) => field === "stock");
    const overwrites = changed > 0 && hasStock && !this.#addsStock(columns);
    if (!(overwrites || (kept && changed + unchanged > 0))) return null;
    const onchange = (checked) => {
      this.#layout.keepStock(checked);
      this.#preview();
    };
    const hint = kept
      ? "The stock in the file will be ignored."
      : usesOnlyEdits
        ? "Tick this to ignore even the stock that you have edited."
        : usesOnlyChanges
          ? "Tick this to ignore even the stock that has changed since your last import."
          : source === "cartnet" && this.#options.all_cells !== "true"
            ? "Unless you tick this, the file can lower the stock, and can raise that of " +
              "products that you have never sold."
            : "Unless you tick this, the stock in the file will replace the current stock, and " +
              "units sold since the file was created will be in stock again.";
    return optionField("import-keep-stock", "Keep current stock", kept, onchange, hint);
  }

  /** Create the checkbox that changes the answer about stock such as +12, once there is one. */
  #signedStockField() {
    const answer = this.#options.signed_stock;
    if (!answer) return null;
    return optionField(
      "import-signed-stock",
      "Add numbers such as +12 to the stock",
      answer === "add",
      (checked) => this.#choose({ signed_stock: checked ? "add" : "set" }),
      "Numbers without a sign replace the stock. If 0 is the only one, it changes nothing.",
    );
  }

  /** Create the checkboxes that are shown only once a notice has offered their option. */
  #offeredFields({ notices }) {
    return Object.entries(OFFERED_OPTIONS)
      .filter(([name]) => this.#options[name] || notices.some(({ options = {} }) => options[name]))
      .map(([name, [label, hint]]) => {
        const onchange = (checked) => this.#choose({ [name]: String(checked) });
        return optionField(`import-${name}`, label, this.#options[name] === "true", onchange, hint);
      });
  }

  /** Create the checkbox without which prices cannot change tenfold. */
  #confirmationField({ notices }) {
    this.#confirmation = notices.some(({ confirm }) => confirm)
      ? h("input", { type: "checkbox", id: "import-confirm", required: true })
      : null;
    const label = "The tenfold price changes are right";
    return this.#confirmation && h("label", { class: "check" }, this.#confirmation, label);
  }

  /** Create the checkbox that removes other products. A delivery never lists all of them. */
  #replaceField({ columns, removed, source }) {
    const isPartial = source === "WordPress" || this.#addsStock(columns);
    if (isPartial && this.#options.replace !== "true") return null;
    const replace = h("input", {
      type: "checkbox",
      id: "import-replace",
      checked: this.#options.replace === "true",
      onchange: () => this.#choose({ replace: String(replace.checked) }),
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

  async #runImport() {
    if (this.#isImporting) return;
    if (this.#stockInput?.read() === null) {
      this.#stockInput.input.focus();
      return;
    }
    // A new choice of columns must not be imported before its result and warnings were shown.
    if (this.#shownLayout !== this.#chosenLayout) return;
    if (this.#confirmation?.reportValidity() === false) return;
    this.#previewRequest.abort();
    this.#previewId += Number(this.report.ariaBusy === "true"); // Disregard an unfinished preview.
    this.problem.replaceChildren();
    this.#setImporting(true);
    try {
      const { key } = this.#idempotency.keyFor([this.#previewId, this.#parameters]);
      const onProgress = this.progress.update;
      const report = await importFile(this.#file, this.#parameters, { key, onProgress });
      this.#setImporting(false);
      this.#showResult(report);
    } catch (error) {
      this.#setImporting(false);
      if (!(error instanceof ApiError)) throw error;
      this.#idempotency.recordFailure(error);
      // A colleague has added the same delivery since the preview.
      const refusal = error.details?.report;
      if (refusal && findStockQuestion(refusal)) return this.#preview();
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
    this.grid.element.hidden = isImporting || !this.#layout.preview;
    this.remembered.hidden = isImporting;
    this.zone.button.hidden = isImporting;
    if (isImporting) {
      this.progress.start("Your shop stays open. All products change at once, at the end.");
      this.progress.element.focus();
    } else {
      this.progress.stop();
      this.dismissReminder?.();
    }
  }

  #showResult(report) {
    const file = this.#file;
    const onMore = async () => {
      await this.#open(file);
      this.grid.scroller.focus();
    };
    this.#file = null;
    this.#describeFile();
    this.zone.element.hidden = true;
    this.grid.clear();
    this.remembered.replaceChildren();
    setChildren(
      this.report,
      importResult(report, this.#layout.chosenSheets, onMore, () => this.zone.button.click()),
    );
    if (this.element.isConnected) this.report.querySelector("a").focus();
    else toast(resultTitle(report));
  }
}
