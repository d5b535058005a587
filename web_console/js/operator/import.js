// The import of a catalogue: a file, what would come of it, and then that.

import { ApiError } from "../lib/api.js";
import { announce } from "../lib/announce.js";
import { fill, h, setText } from "../lib/dom.js";
import { integer, plural } from "../lib/format.js";
import { DropZone } from "./drop_zone.js";
import { errorNotice } from "./error_notice.js";
import { FILES, importFile, takeBrought } from "./import_file.js";
import { columnsOf, itemsTable, leftOut, noticesOf, stockKept, troubles } from "./import_report.js";
import { ItemField } from "./item_fields.js";
import { Once } from "./once.js";
import { picture } from "./pictures.js";
import { sentence } from "./quorum.js";

/** The view. */
export class ImportPage {
  title = "Import items";
  #file = null;
  #options = {};
  #stock = null; // The field for that of new items, where there is one.
  #turn = 0;
  #once = new Once();

  constructor(model) {
    this.model = model;
    this.lead = h("a", { class: "back-link", href: "#items" }, picture("back"), "Items");
    this.said = h("div", {});
    this.zone = new DropZone({
      accept: FILES,
      label: "Choose a file",
      taken: (file) => this.#take(file),
      children: [this.said],
    });
    this.problem = h("div", { role: "alert" });
    this.report = h("div", { class: "stack" });
    this.element = h(
      "div",
      { class: "stack import" },
      this.zone.element,
      this.problem,
      this.report,
    );
    this.#describe();
  }

  draw() {}

  get unsaved() {
    return this.#file !== null;
  }

  opened() {
    document.addEventListener("paste", this.zone.paste);
    const file = takeBrought();
    if (file) this.#take(file);
  }

  stop() {
    document.removeEventListener("paste", this.zone.paste);
  }

  #describe(report = null) {
    const { name } = this.#file ?? {};
    this.zone.element.classList.toggle("slim", Boolean(name));
    setText(this.zone.button, name ? "Choose another" : "Choose a file");
    fill(
      this.said,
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
                : "Reading it …",
            ),
          ]
        : [
            picture("up"),
            h("h2", {}, "Drop your catalogue here"),
            h(
              "p",
              { class: "muted" },
              "A spreadsheet (CSV, Excel), or what Shopify, WooCommerce or another shop has" +
                " exported. Nothing changes before you have seen what would come of it.",
            ),
          ],
    );
  }

  #take(file) {
    this.#file = file;
    this.#options = {};
    this.zone.element.hidden = false;
    this.#describe();
    this.report.replaceChildren();
    this.#check();
  }

  /** Ask what would come of the file, with what somebody has said of it. */
  async #check(options = {}) {
    this.#options = { ...this.#options, ...options };
    if (!this.#options.columns) delete this.#options.columns;
    const turn = (this.#turn += 1);
    this.report.setAttribute("aria-busy", "true");
    this.problem.replaceChildren();
    try {
      const report = await importFile(this.#file, this.#options);
      if (turn !== this.#turn) return;
      this.#describe(report);
      this.#show(report);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (turn !== this.#turn) return;
      fill(
        this.problem,
        errorNotice(error),
        error.passing &&
          h(
            "button",
            {
              type: "button",
              class: "button",
              onclick: () => this.#check(),
            },
            "Try again",
          ),
      );
    } finally {
      if (turn === this.#turn) this.report.removeAttribute("aria-busy");
    }
  }

  #show(report) {
    const { added, changed, unchanged, removed, errors_count: wrong } = report;
    const count = added + changed;
    const words = [
      [added, "new"],
      [changed, "changed"],
      [unchanged, "as they are"],
      [removed, "removed"],
      [report.rows_left_out_count, "left out"],
    ].filter(([number]) => number > 0);
    const check = (options) => this.#check(options);
    const focused = document.activeElement?.id;
    this.go = h(
      "button",
      {
        type: "button",
        class: "button primary block",
        onclick: () => this.#import(),
      },
      count || !removed ? `Import ${plural(count, "item")}` : `Remove ${plural(removed, "item")}`,
    );
    fill(
      this.report,
      wrong > 0 && troubles(report),
      noticesOf(report, check),
      h(
        "div",
        { class: "two-columns side-first" },
        h(
          "section",
          { class: "card card-pad stack", "aria-label": "What would come of it" },
          h(
            "ul",
            { class: "import-counts" },
            words.map(([number, what]) => h("li", {}, h("strong", {}, integer(number)), what)),
          ),
          this.#stockField(report),
          stockKept(report, this.#options, check),
          this.#replaceField(removed),
          wrong > 0
            ? h(
                "p",
                { class: "muted" },
                "Mend the file, or say which column is which. Then it can come in.",
              )
            : count + removed > 0
              ? this.go
              : h("p", {}, "The shop has all of this already."),
        ),
        h(
          "div",
          {},
          itemsTable(report, this.model.items),
          columnsOf(report, this.#options, check),
          leftOut(report),
        ),
      ),
    );
    if (focused) document.getElementById(focused)?.focus();
    announce(
      wrong
        ? `${plural(wrong, "row")} cannot be read.`
        : `${words.map(([number, what]) => `${integer(number)} ${what}`).join(", ")}.`,
    );
  }

  /** Where the file names none for some new items. */
  #stockField({ notices }) {
    const unstocked = notices.find(({ options = {} }) => options.stock);
    this.#stock = null;
    if (!unstocked && this.#options.stock === undefined) return null;
    const field = new ItemField("stock", "Stock of new items", {
      hint: unstocked ? sentence(unstocked.text) : "Where the file names none.",
      onchange: () => {
        const stock = field.read();
        if (stock !== null) this.#check({ stock });
      },
    });
    field.hint.classList.add("wrap-anywhere");
    field.follow(this.#options.stock ?? 0);
    this.#stock = field;
    return field.element;
  }

  #replaceField(removed) {
    const replace = h("input", {
      type: "checkbox",
      id: "import-replace",
      checked: this.#options.replace === "true",
      onchange: () => this.#check({ replace: String(replace.checked) }),
    });
    return h(
      "div",
      {},
      h("label", { class: "check" }, replace, "Remove what is not in the file"),
      removed > 0 &&
        (replace.checked
          ? h("p", { class: "field-error" }, `${plural(removed, "item")} will go.`)
          : h(
              "p",
              { class: "hint" },
              "A, B and C, which were there to try the shop, go by themselves.",
            )),
    );
  }

  async #import() {
    if (this.go.ariaBusy === "true") return;
    if (this.#stock?.read() === null) {
      this.#stock.input.focus();
      return;
    }
    this.go.ariaBusy = "true";
    this.problem.replaceChildren();
    try {
      const { key } = this.#once.of([this.#turn, this.#options]);
      this.#done(await importFile(this.#file, this.#options, key));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#once.failed(error);
      fill(this.problem, errorNotice(error));
      this.problem.scrollIntoView({ block: "center" });
    } finally {
      this.go.ariaBusy = "false";
    }
  }

  #done({ added, changed, removed }) {
    this.#file = null;
    this.#describe();
    this.zone.element.hidden = true;
    const see = h("a", { class: "button primary", href: "#items" }, "See them");
    const parts = [
      `${integer(added)} new`,
      `${integer(changed)} changed`,
      removed && `${integer(removed)} removed`,
    ];
    fill(
      this.report,
      h(
        "section",
        { class: "card empty", "aria-label": "Imported" },
        picture("check"),
        h(
          "h2",
          {},
          `${plural(added + changed, "item")} ${added + changed === 1 ? "is" : "are"} in the shop.`,
        ),
        h("p", {}, parts.filter(Boolean).join(", ")),
        h(
          "div",
          { class: "row" },
          see,
          h("a", { class: "button", href: "/" }, "To the shop"),
          h(
            "button",
            { type: "button", class: "button quiet", onclick: () => this.zone.button.click() },
            "Import another",
          ),
        ),
      ),
    );
    see.focus();
  }
}
