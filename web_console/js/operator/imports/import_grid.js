// The first rows of a file, with the choices of its sheets, header row, encoding and fields.

import { h, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { parseInteger } from "../../lib/input.js";
import { encodingLabel } from "../widgets/encodings.js";
import { correctionItem, openCorrectionDialog } from "./import_corrections.js";
import { columnLetters, VARIANT_PRICE } from "./import_layout.js";
import { shorten } from "./import_report.js";

/** The labels of the fields that a column can hold, in the order in which they are offered. */
const FIELD_LABELS = {
  name: "Name",
  price: "Price",
  id: "SKU",
  stock: "Stock",
  add_stock: "Add stock",
  category: "Category",
  description: "Description",
  option: "Size or colour",
  [VARIANT_PRICE]: "Price of a variant",
  name_suffix: "Add to name",
  sale_price: "Sale price",
  compare_at_price: "Compare-at price",
  visible: "Visible (yes or no)",
  hidden: "Hidden (yes or no)",
  extra_categories: "More categories",
  brand: "Brand",
  gtin: "GTIN or EAN",
  net_content: "Net content",
  preorder_date: "Pre-order date",
  text_field: "Text field",
  variant_position: "Variant position",
  picture: "Picture",
  more_pictures: "More pictures",
  group: "Variant group",
  title: "Product title",
  options: "Named options",
  handle: "Handle in the old shop",
  description_markdown: "Description in Markdown",
  tax: "Tax rate",
  tax_class: "Tax class",
  weight_grams: "Weight",
  requires_shipping: "Needs shipping",
  shipping_class: "Shipping class",
  lead_days: "Extra working days",
  filter_values: "Filter values",
  seo_title: "SEO title",
  seo_description: "SEO description",
  scheduled_sale: "Sale with dates",
  available_from: "Available from",
  track_stock: "Track stock",
};

const HINT = "Choose above each column what it contains.";
const HINTS = {
  option: "You can choose several columns, such as one for the size and one for the colour.",
  name_suffix: "Columns are added to the name in the order in which you choose them.",
  [VARIANT_PRICE]: "Each column of prices gives a variant, which is named after its title.",
};

const ROWS_ABOVE_START = 2; // The number of rows in view above the header or the first product.
const ROW_LABEL_CHARACTERS = 32;
const HEADER_ROW_MAX = 1000;
const OTHER_ROW = "other";
const SHEETS_FOR_TICK_ALL = 3; // The number of sheets from which all can be ticked at once.

/** The card that shows a file as a grid. Its controls stay in place while the preview changes. */
export class ImportGrid {
  #onChange;
  #layout = null;
  #remarks = [];
  #sheetName; // The name of the sheet in view, or undefined before the first preview.
  #drawn = {}; // What each part was last built from.
  #sheetItems = [];
  #selects = [];
  #rows = new Map();

  /** @param onChange called when the owner has changed the layout */
  constructor(onChange) {
    this.#onChange = onChange;
    this.sheets = h("ul", { class: "import-sheets", "aria-label": "Sheets to import" });
    this.headerRow = h("select", {
      class: "select",
      id: "import-header-row",
      onchange: () => {
        this.rowNumberField.hidden = this.headerRow.value !== OTHER_ROW;
        if (this.rowNumberField.hidden) this.#setHeaderRow(Number(this.headerRow.value));
      },
    });
    this.rowNumber = h("input", {
      class: "input",
      id: "import-row-number",
      inputmode: "numeric",
      autocomplete: "off",
      onchange: () => {
        const row = parseInteger(this.rowNumber.value);
        const isValid = row >= 1 && row <= HEADER_ROW_MAX;
        const advice = `Enter a row number from 1 to ${HEADER_ROW_MAX}.`;
        this.rowNumber.setCustomValidity(isValid ? "" : advice);
        if (this.rowNumber.reportValidity()) this.#setHeaderRow(row);
      },
    });
    this.rowNumberField = labelled("Row number", this.rowNumber);
    this.omittedRows = h("input", {
      class: "input",
      id: "import-omitted-rows",
      placeholder: "such as 14, 20-30, 500-",
      autocomplete: "off",
      onchange: () => {
        this.#layout.setOmittedRows(this.#sheet, this.omittedRows.value.trim());
        this.#onChange();
      },
    });
    this.morePrices = smallButton("", () => {
      const sheet = this.#sheet;
      for (const position of this.#layout.furtherPriceColumns(sheet)) {
        this.#layout.setField(sheet, position, VARIANT_PRICE);
      }
      this.scroller.focus({ preventScroll: true });
      this.#onChange();
    });
    this.encoding = h("select", {
      class: "select",
      id: "import-encoding",
      onchange: () => {
        this.#layout.answers.encoding = this.encoding.value;
        this.#onChange();
      },
    });
    this.headerRowField = labelled("Header row", this.headerRow);
    this.encodingField = labelled("Encoding", this.encoding);
    this.hint = h("p", { class: "muted small", role: "status" });
    this.scroller = h("div", {
      class: "import-grid",
      role: "group",
      "aria-label": "Rows of the file",
      tabindex: 0,
    });
    this.extent = h("p", { class: "muted small wrap-anywhere" });
    this.expander = smallButton("", () => {
      this.scroller.classList.toggle("expanded");
      this.#updateExtent(this.#sheet);
      this.scroller.scrollIntoView({ block: "nearest" });
    });
    this.correctButton = smallButton("Correct cells", () => this.#correct(this.#firstError));
    this.corrections = h("ul", { class: "import-extent", "aria-label": "Corrections" });
    this.result = h("p", { class: "import-result wrap-anywhere" });
    this.element = h(
      "section",
      { class: "card import-table", "aria-labelledby": "import-table-title", hidden: true },
      h(
        "div",
        { class: "card-pad stack-s" },
        h(
          "div",
          { class: "import-toolbar" },
          h("div", {}, h("h2", { id: "import-table-title" }, "Your file"), this.hint),
          this.headerRowField,
          this.rowNumberField,
          labelled("Rows to leave out", this.omittedRows),
          this.encodingField,
        ),
        this.sheets,
      ),
      this.scroller,
      h(
        "div",
        { class: "import-extent" },
        this.extent,
        this.morePrices,
        this.correctButton,
        this.expander,
      ),
      this.corrections,
      this.result,
    );
  }

  clear() {
    this.element.hidden = true;
    this.#sheetName = undefined;
    this.#drawn = {};
    this.scroller.classList.remove("expanded");
  }

  /**
   * Show the layout's preview.
   * @param remarks rows that give no item: `{ row, column, sheet, reason, isError }`
   * @param result one line about the result of the choices
   */
  show(layout, remarks, result) {
    this.#layout = layout;
    this.#remarks = remarks;
    setChildren(this.result, result);
    const { sheets } = layout.preview;
    this.element.hidden = !sheets.length;
    if (!sheets.length) return;
    if (!this.#sheet) {
      const chosen = layout.chosenSheets;
      this.#view(chosen.find(({ usable }) => !usable) ?? chosen[0] ?? sheets[0]);
    }
    this.#draw();
  }

  get #sheet() {
    return this.#layout.preview.sheets.find(({ name }) => name === this.#sheetName);
  }

  get #sheetRemarks() {
    return this.#remarks.filter(({ sheet }) => (sheet ?? this.#sheetName) === this.#sheetName);
  }

  /** The first cell with an error in the sheet in view, or else the first column. */
  get #firstError() {
    const { row, column } = this.#sheetRemarks.find(({ isError }) => isError) ?? {};
    const isColumn = (title, at) => column === title || column === `column ${columnLetters(at)}`;
    return { position: Math.max(0, this.#sheet.titles.findIndex(isColumn)), row };
  }

  #view(sheet) {
    this.#sheetName = sheet.name;
    setText(this.hint, HINT);
  }

  #draw() {
    const { sheets, encoding, encodings } = this.#layout.preview;
    const sheet = this.#sheet;
    if (this.#isNew("sheets", sheets.length)) this.#buildSheets(sheets);
    this.#updateSheets(sheets);
    this.headerRowField.hidden = sheet.first_row === 0; // A feed's titles are not among its rows.
    const omitted = this.#layout.omittedRows(sheet);
    if (this.#isNew("omitted", [sheet.name, omitted])) this.omittedRows.value = omitted;
    this.encodingField.hidden = !encoding;
    const names = [...new Set([...encodings, encoding])].filter(Boolean);
    if (this.#isNew("encodings", names))
      setChildren(
        this.encoding,
        names.map((n) => option(n, encodingLabel(n))),
      );
    this.encoding.value = encoding;
    const isNewTable = this.#isNew("table", [sheet.name, sheet.rows]);
    if (isNewTable) this.#buildTable(sheet);
    this.#updateTable(sheet);
    this.#updateExtent(sheet);
    const corrections = this.#layout.corrections(sheet);
    if (this.#isNew("corrections", [sheet.name, corrections])) this.#listCorrections(corrections);
    const first = firstProductRow(sheet);
    if (this.#isNew("start", [sheet.name, sheet.header_row, first]) || isNewTable) {
      this.#scrollToStart(sheet, first);
    }
  }

  /** Return whether a part has to be built again, because its `source` has changed. */
  #isNew(part, source) {
    const before = this.#drawn[part];
    this.#drawn[part] = JSON.stringify(source);
    return this.#drawn[part] !== before;
  }

  #buildSheets(sheets) {
    this.#sheetItems = sheets.map((sheet) => {
      const box = h("input", {
        type: "checkbox",
        "aria-label": `Import sheet ${sheet.name}`,
        onchange: () => {
          this.#layout.choose(sheet, box.checked);
          if (box.checked) this.#view(sheet);
          this.#draw();
          this.#onChange();
        },
      });
      const note = h("span", { class: "badge" });
      const onclick = () => {
        this.#view(sheet);
        this.#draw();
      };
      const button = h("button", { type: "button", onclick }, h("bdi", {}, sheet.name), " ", note);
      return { box, button, note, element: h("li", {}, h("label", {}, box), button) };
    });
    this.sheets.hidden = sheets.length === 1 && !sheets[0].hidden;
    setChildren(
      this.sheets,
      this.#sheetItems.map(({ element }) => element),
      sheets.length >= SHEETS_FOR_TICK_ALL &&
        h(
          "li",
          { class: "actions" },
          smallButton("Tick all", () => this.#chooseAll(true)),
          smallButton("Untick all", () => this.#chooseAll(false)),
        ),
    );
  }

  #chooseAll(chosen) {
    for (const sheet of this.#layout.preview.sheets) {
      if (!(chosen && sheet.hidden)) this.#layout.choose(sheet, chosen);
    }
    this.#draw();
    this.#onChange();
  }

  #updateSheets(sheets) {
    for (const [index, sheet] of sheets.entries()) {
      const { box, button, note } = this.#sheetItems[index];
      box.checked = this.#layout.isChosen(sheet);
      const isIncomplete = box.checked && !sheet.usable;
      setAttribute(button, "aria-pressed", String(sheet.name === this.#sheetName));
      setText(note, isIncomplete ? "Choose columns" : sheet.hidden ? "Hidden" : "");
      note.classList.toggle("warn", isIncomplete);
      note.hidden = !note.textContent;
    }
  }

  #buildTable(sheet) {
    const offered = [...this.#layout.preview.fields, VARIANT_PRICE];
    const fields = [...new Set([...Object.keys(FIELD_LABELS), ...offered])].filter((field) =>
      offered.includes(field),
    );
    this.#selects = sheet.titles.map((_, position) => this.#fieldSelect(position, fields));
    const rows = sheet.rows
      .map((cells, index) => [sheet.first_row + index, cells])
      .filter(([, cells]) => cells.some(Boolean));
    this.#rows = new Map(rows.map(([number, cells]) => [number, this.#row(number, cells)]));
    setChildren(
      this.headerRow,
      option(0, "None"),
      rows.map(([number, cells]) => option(number, `Row ${number}: ${rowLabel(cells)}`)),
      option(OTHER_ROW, "Another row …"),
    );
    const heads = this.#selects.map((select, position) =>
      h(
        "th",
        { scope: "col", class: sheet.rows.some((cells) => cells[position]) ? null : "blank" },
        h("div", { class: "letter" }, columnLetters(position)),
        select,
      ),
    );
    setChildren(
      this.scroller,
      h(
        "table",
        { "aria-label": "First rows of the file" },
        h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "Row"), heads)),
        h("tbody", {}, [...this.#rows.values()]),
      ),
    );
  }

  #fieldSelect(position, fields) {
    const onchange = ({ target }) => {
      const others = this.#layout.setField(this.#sheet, position, target.value || null);
      const applied = others.length > 0 && `Also applied to ${others.join(", ")}.`;
      setText(this.hint, applied || HINTS[target.value] || HINT);
      this.#onChange();
    };
    return h(
      "select",
      { class: "select", onchange },
      option("", "Not imported"),
      fields.map((field) => option(field, FIELD_LABELS[field] ?? field)),
      h("option", { value: "currency", hidden: true, disabled: true }, "Currency"),
    );
  }

  #row(number, cells) {
    // This is a shortcut for the mouse. The list "Header row" does the same.
    const button = h(
      "button",
      {
        type: "button",
        tabindex: -1,
        title: `Use row ${number} as the header row`,
        onclick: () => this.#setHeaderRow(number),
      },
      number,
    );
    return h(
      "tr",
      {},
      h("th", { scope: "row" }, button),
      cells.map((cell, position) => {
        const ondblclick = () => this.#correct({ position, row: number });
        return h("td", { dir: "auto", title: cell.length > 20 && cell, ondblclick }, cell);
      }),
    );
  }

  #updateTable(sheet) {
    const { header_row: headerRow, fields, titles } = sheet;
    const isChosen = this.#layout.isChosen(sheet);
    const variantColumns = this.#layout.variantColumns(sheet);
    const isListed = headerRow === 0 || this.#rows.has(headerRow);
    this.headerRow.value = isListed ? headerRow : OTHER_ROW;
    this.rowNumber.value = headerRow || "";
    this.rowNumber.setCustomValidity("");
    this.rowNumberField.hidden = isListed && document.activeElement !== this.rowNumber;
    for (const [position, select] of this.#selects.entries()) {
      const label = [`Column ${columnLetters(position)}`, titles[position]].filter(Boolean);
      setAttribute(select, "aria-label", label.join(", "));
      select.value = variantColumns.includes(position) ? VARIANT_PRICE : (fields[position] ?? "");
      select.disabled = fields[position] === "currency";
      select.parentElement.classList.toggle("used", isChosen && fields[position] !== null);
    }
    const remarks = this.#sheetRemarks;
    for (const [number, row] of this.#rows) {
      const remark = isChosen && remarks.find((each) => each.row === number);
      const isLeftOut = !isChosen || number < headerRow || remark;
      row.className =
        number === headerRow ? "titles" : remark?.isError ? "error" : isLeftOut ? "left-out" : "";
      setAttribute(row, "title", remark ? `Not imported: ${remark.reason}` : null);
      for (const [position, field] of fields.entries()) {
        row.cells[position + 1].classList.toggle("used", field !== null);
      }
    }
  }

  /** Say which columns are used and how far the grid goes, since it may have no scroll bars. */
  #updateExtent(sheet) {
    const letters = (...fields) =>
      fields.flatMap((field) => this.#layout.columnsOf(sheet, field)).map(columnLetters);
    const used = Object.entries(FIELD_LABELS)
      .map(([field, label]) => [
        label,
        field === "name" ? letters(field, "name_suffix") : letters(field),
        field,
      ])
      .filter(([, columns, field]) => columns.length && field !== "name_suffix")
      .map(
        ([label, columns, field]) => `${label}: ${columns.join(field === "price" ? ", " : " + ")}`,
      );
    const { scrollWidth, clientWidth, scrollHeight, clientHeight, classList } = this.scroller;
    const last = columnLetters(Math.max(0, sheet.titles.length - 1));
    setChildren(
      this.extent,
      used.length > 0 && `${used.join(" · ")}. `,
      scrollWidth > clientWidth && `Scroll sideways for the columns up to ${last}.`,
    );
    const further = this.#layout.furtherPriceColumns(sheet).map(columnLetters);
    const range = further.length > 3 ? `${further[0]} to ${further.at(-1)}` : further.join(", ");
    setText(this.morePrices, `Add the prices in ${range} as variants`);
    this.morePrices.hidden = !further.length;
    const isExpanded = classList.contains("expanded");
    setText(this.expander, isExpanded ? "Show fewer rows" : "Show more rows");
    this.expander.hidden = !isExpanded && scrollHeight <= clientHeight;
  }

  /** Scroll to the header row, or on to the first product if that would be out of view. */
  #scrollToStart({ header_row: headerRow }, firstProduct) {
    const headHeight = this.scroller.querySelector("thead").offsetHeight;
    this.scroller.style.setProperty("--head-height", `${headHeight}px`);
    const offsetAbove = (number) => {
      const above = [...this.#rows.keys()].filter((each) => each < number);
      const top = this.#rows.get(above.at(-ROWS_ABOVE_START));
      return top ? top.offsetTop - headHeight : 0;
    };
    this.scroller.scrollTop = 0; // The header row is sticky, so its offset depends on this.
    const [header, product] = [offsetAbove(headerRow), offsetAbove(firstProduct)];
    const isFar = product - header > (this.scroller.clientHeight - headHeight) / 2;
    this.scroller.scrollTop = isFar ? product : header;
  }

  #correct(cell) {
    const sheet = this.#sheet;
    openCorrectionDialog(sheet, this.#layout.corrections(sheet), cell, (correction) => {
      this.#layout.addCorrection(sheet, correction);
      this.#onChange();
    });
  }

  #listCorrections(corrections) {
    const undo = (correction) => {
      this.#layout.removeCorrection(this.#sheet, correction);
      this.correctButton.focus();
      this.#onChange();
    };
    this.corrections.hidden = !corrections.length;
    setChildren(
      this.corrections,
      corrections.map((each) => correctionItem(each, () => undo(each))),
    );
  }

  #setHeaderRow(number) {
    this.#layout.setHeaderRow(this.#sheet, number);
    this.#onChange();
  }
}

/** Return the number of the first row that has a name and a price, or 0 if there is none. */
function firstProductRow({ rows, fields, first_row: firstRow, header_row: headerRow }) {
  const [name, price] = [fields.indexOf("name"), fields.indexOf("price")];
  const index = rows.findIndex(
    (cells, at) => firstRow + at > headerRow && cells[name] && /\d/.test(cells[price] ?? ""),
  );
  return index < 0 ? 0 : firstRow + index;
}

function smallButton(label, onclick) {
  return h("button", { type: "button", class: "button small", onclick }, label);
}

function option(value, label) {
  return h("option", { value }, label);
}

function labelled(label, control) {
  return h("div", { class: "field" }, h("label", { for: control.id }, label), control);
}

function rowLabel(cells) {
  return shorten(cells.filter(Boolean).join(" · "), ROW_LABEL_CHARACTERS);
}
