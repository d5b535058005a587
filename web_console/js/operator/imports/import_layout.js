// The owner's choices of what a file means: its sheets, header rows, columns and encoding.

/** The choice for each of several price columns. The server gets them all as `price`. */
export const VARIANT_PRICE = "variant_price";

const AMOUNT = /^\D{0,4}\d[\d.,' ]*\D{0,5}$/;

/** Return the letters of a column: A for position 0, and AA for 26. */
export function columnLetters(position) {
  const rest = Math.floor(position / 26);
  return (rest ? columnLetters(rest - 1) : "") + String.fromCharCode(65 + (position % 26));
}

/**
 * The choices for one file. Whatever the owner has not chosen is left to the server.
 *
 * The methods take sheets from `preview`, which is the server's latest reading of the file.
 */
export class ImportLayout {
  preview = null;
  /** Import options that say how to read the file, such as `encoding` and `prices`. */
  answers = {};
  /**
   * By sheet name: `{ chosen, headerRow, omitRows, corrections, columns }`. `columns` has the
   * position of each field's column, or null if the field is not imported. `name_suffix` has a
   * list of positions. So may `option`, and so has `price` if the prices are those of variants.
   * `ownColumns` lists the columns that were chosen on this sheet, and not on a similar one.
   * `headerFrom` names the sheet on which the header row was chosen.
   * The map is empty until the first choice.
   */
  sheets = new Map();
  /** The titles of the columns that the owner says hold no delivery. They are not remembered. */
  notDeliveries = new Set();
  #lastEdit = null;

  get hasChoices() {
    return this.sheets.size + Object.keys(this.answers).length > 0;
  }

  get chosenSheets() {
    return (this.preview?.sheets ?? []).filter((sheet) => this.isChosen(sheet));
  }

  isChosen(sheet) {
    return this.sheets.get(sheet.name)?.chosen ?? sheet.chosen;
  }

  /** The sheets that are not ticked although they are visible and may list products. */
  get overlookedSheets() {
    const isCandidate = (sheet) => sheet.may_list_products && !sheet.hidden;
    // Until the first choice, the server chooses the sheets, and warns about the others itself.
    if (!this.sheets.size) return [];
    return this.preview.sheets.filter((sheet) => isCandidate(sheet) && !this.isChosen(sheet));
  }

  choose(sheet, chosen) {
    this.#edit(sheet).chosen = chosen;
  }

  /** Choose a sheet's header row, or 0 for none. Sheets that have the same row follow suit. */
  setHeaderRow(sheet, row) {
    this.#dropGuessedSheet(this.preview);
    Object.assign(this.#edit(sheet), { chosen: true, headerRow: row, headerFrom: sheet.name });
    const cells = sheet.rows[row - sheet.first_row];
    for (const other of this.preview.sheets.filter(({ name }) => name !== sheet.name)) {
      const choice = this.#edit(other);
      const index = cells ? other.rows.findIndex((each) => String(each) === String(cells)) : -1;
      if (choice.headerFrom === sheet.name) choice.headerRow = undefined;
      if (index >= 0 && choice.headerRow === undefined) {
        Object.assign(choice, { headerRow: other.first_row + index, headerFrom: sheet.name });
      }
    }
  }

  /** Choose the rows of a sheet that are left out, with a text such as "14, 20-30". */
  setOmittedRows(sheet, text) {
    this.#edit(sheet).omitRows = text;
  }

  omittedRows(sheet) {
    return this.sheets.get(sheet.name)?.omitRows ?? "";
  }

  corrections(sheet) {
    return this.sheets.get(sheet.name)?.corrections ?? [];
  }

  /** Add a correction, which replaces any earlier one of the same cells. */
  addCorrection(sheet, correction) {
    this.removeCorrection(sheet, correction);
    this.#edit(sheet).corrections.push(correction);
  }

  removeCorrection(sheet, correction) {
    const isOther = (each) => cellReference(each) !== cellReference(correction);
    this.#edit(sheet).corrections = this.corrections(sheet).filter(isOther);
  }

  /** Return the positions of the columns that were chosen as the prices of variants. */
  variantColumns(sheet) {
    const price = this.sheets.get(sheet.name)?.columns.price;
    return Array.isArray(price) ? price : [];
  }

  /** Return the ignored columns with amounts that follow a sheet's first price of a variant. */
  furtherPriceColumns(sheet) {
    const chosen = this.variantColumns(sheet);
    const rows = sheet.rows.filter((_, index) => sheet.first_row + index > sheet.header_row);
    return [...sheet.fields.keys()].filter(
      (at) =>
        at > Math.min(...chosen) &&
        !(chosen.includes(at) || sheet.fields[at] || sheet.not_prices.includes(at)) &&
        rows.some((cells) => AMOUNT.test(cells[at])),
    );
  }

  /**
   * Give a column a field, or null for none. Sheets with the same titles follow suit, but are not
   * ticked for it. Return the names of those that are ticked already.
   */
  setField(sheet, position, field) {
    // The arrow keys pass through other fields on their way, which must not take them from their
    // columns for good. So each change of one column starts from the state before the first.
    const last = this.#lastEdit;
    const isRepeated = last?.name === sheet.name && last.position === position;
    const edit = isRepeated
      ? last
      : { name: sheet.name, position, preview: this.preview, before: structuredClone(this.sheets) };
    this.sheets = structuredClone(edit.before);
    const source = edit.preview.sheets.find(({ name }) => name === sheet.name);
    this.#dropGuessedSheet(edit.preview);
    const own = this.#edit(source);
    own.chosen = true;
    own.ownColumns = [...(own.ownColumns ?? []), position];
    assign(own.columns, source.fields, position, field);
    const followers = [];
    for (const other of edit.preview.sheets.filter((each) => each !== source)) {
      const at = this.#sameColumn(source, position, field, other);
      if (at === null) continue;
      const choice = this.#edit(other);
      assign(choice.columns, other.fields, at, field);
      if (choice.chosen) followers.push(other.name);
    }
    this.#lastEdit = edit;
    return followers;
  }

  /** If no sheet is usable, the server's choice is only a guess of where to start. */
  #dropGuessedSheet({ sheets }) {
    if (this.sheets.size) return;
    for (const sheet of sheets) this.#edit(sheet).chosen = sheet.chosen && sheet.usable;
  }

  /** Return the position at which a choice for `source` also applies to `other`, or null. */
  #sameColumn(source, position, field, other) {
    const at = other.hidden ? null : matchingColumn(source, position, other);
    // What the owner has chosen on the other sheet itself stays as it is.
    const { columns, ownColumns = [] } = this.#edit(other);
    const current = field === "option" ? [columns.option].flat() : [columns[field]];
    return [at, ...current].some((each) => ownColumns.includes(each)) ? null : at;
  }

  /** Return the positions of a field's columns, in the order in which they are read. */
  columnsOf(sheet, field) {
    const chosen = [this.sheets.get(sheet.name)?.columns[field]].flat();
    return [...sheet.fields.keys()]
      .filter((at) => sheet.fields[at] === field)
      .sort((a, b) => chosen.indexOf(a) - chosen.indexOf(b));
  }

  get keepsStock() {
    return this.chosenSheets.some(({ name }) => this.sheets.get(name)?.columns.stock === null);
  }

  /** Ignore the stock columns, or use them again. */
  keepStock(keeps) {
    for (const sheet of this.chosenSheets) {
      const choice = this.#edit(sheet);
      const position = keeps ? null : choice.stockColumn;
      choice.stockColumn = keeps ? choice.columns.stock : undefined;
      if (position === undefined) delete choice.columns.stock;
      else choice.columns.stock = position;
    }
  }

  /** Add the column with a title to the stock, and ignore any other column of stock. */
  addStockFrom(title) {
    for (const sheet of this.chosenSheets) {
      const position = sheet.titles.lastIndexOf(title);
      if (position < 0) continue;
      const { columns } = this.#edit(sheet);
      columns.add_stock = position;
      // A new product would otherwise get both the ordered and the delivered units.
      if (sheet.fields.some((field, at) => field === "stock" && at !== position)) {
        columns.stock = null;
      }
    }
  }

  /** Name the price columns, which accepts their amounts even in a foreign currency. */
  confirmPrices() {
    for (const sheet of this.chosenSheets) {
      const position = sheet.fields.indexOf("price");
      if (position >= 0) this.#edit(sheet).columns.price ??= position;
    }
  }

  /** Return a sheet's choices for changing them. From then on, the owner chooses the sheets. */
  #edit({ name }) {
    this.#lastEdit = null;
    for (const sheet of this.preview.sheets) {
      if (!this.sheets.has(sheet.name)) {
        this.sheets.set(sheet.name, { chosen: sheet.chosen, columns: {} });
      }
    }
    return this.sheets.get(name);
  }

  /** Return the query parameters, as pairs. */
  parameters() {
    const answers = Object.entries(this.answers);
    if (!this.sheets.size && !this.notDeliveries.size) return answers;
    const names = this.chosenSheets.map(({ name }) => name);
    const perSheet = (parameter, format) => {
      const values = names.map((name) => format(this.sheets.get(name) ?? { columns: {} }, name));
      const needed = new Set(values).size > 1 ? values : values.slice(0, 1).filter(Boolean);
      return needed.map((value) => [parameter, value]);
    };
    return [
      ...answers,
      ...names.filter((name) => name !== null).map((name) => ["sheet", name]),
      ...perSheet("header_row", ({ headerRow }) => String(headerRow ?? "")),
      ...perSheet("omit_rows", ({ omitRows }) => omitRows ?? ""),
      ...perSheet("columns", ({ columns }, name) =>
        formatColumns({ ...this.#columnsWithoutDelivery(name, columns), ...columns }),
      ),
      ...this.chosenSheets.flatMap((sheet) =>
        this.corrections(sheet).map((each) => ["correct", formatCorrection(sheet, each)]),
      ),
    ];
  }

  /** Return the choices of columns that tell the server of a sheet's `notDeliveries`. */
  #columnsWithoutDelivery(name, chosen) {
    const { titles, fields } = this.preview.sheets.find((sheet) => sheet.name === name);
    const columns = {};
    for (const position of [...this.notDeliveries].map((title) => titles.lastIndexOf(title))) {
      if (fields[position] === "stock" && chosen.stock !== null) columns.stock = position;
      else if (position >= 0 && fields[position] !== "add_stock") columns.add_stock = null;
    }
    return columns;
  }
}

/** Return the position of the column of `other` that is like a column of `source`, or null. */
function matchingColumn(source, position, other) {
  if (String(other.titles) === String(source.titles)) {
    const isAlike = source.header_row > 0 || shapeOf(other) === shapeOf(source);
    return isAlike ? position : null;
  }
  const title = source.titles[position];
  const shared = other.titles.filter((each) => each && source.titles.includes(each));
  const isUnique = shared.filter((each) => each === title).length === 1;
  return isUnique && shared.length > 1 ? other.titles.indexOf(title) : null;
}

/** Record in `columns` that the column at `position` holds `field`, or nothing if that is null. */
function assign(columns, fields, position, field) {
  const price = columns.price === undefined ? fields.indexOf("price") : columns.price;
  const prices = [price].flat().filter((at) => at !== null && at >= 0 && at !== position);
  if (Array.isArray(price)) columns.price = prices.length ? prices : null;
  const detected = [...fields.keys()].filter((at) => fields[at] === "option");
  const option = columns.option === undefined ? detected : columns.option;
  const options = [option ?? []].flat().filter((at) => at !== position);
  if (Array.isArray(columns.option)) columns.option = options.length > 1 ? options : options[0];
  const chosen = Object.keys(columns).find((name) => columns[name] === position);
  const former = chosen ?? fields[position];
  if (chosen) delete columns[chosen];
  const suffixes = (columns.name_suffix ?? []).filter((at) => at !== position);
  if (field === "name_suffix") suffixes.push(position);
  if (suffixes.length) columns.name_suffix = suffixes;
  else delete columns.name_suffix;
  if (field === "name_suffix") return;
  if (field === VARIANT_PRICE) {
    columns.price = [...prices, position].sort((a, b) => a - b);
  } else if (field === "option" && options.length) {
    columns.option = [...options, position].sort((a, b) => a - b);
  } else if (field) {
    columns[field] = position;
  } else if (former && former !== "name_suffix") {
    // Several columns can form one field, such as a size and a colour.
    const others = [...fields.keys()].filter((at) => at !== position && fields[at] === former);
    columns[former] ??= others.length === 1 ? others[0] : null;
  }
}

function cellReference({ position, row, oldText }) {
  return columnLetters(position) + (row ?? `[${oldText.toLowerCase()}]`);
}

function formatCorrection({ name }, correction) {
  const sheet = name === null ? "" : `'${name.replaceAll("'", "''")}'!`;
  return `${sheet}${cellReference(correction)}=${correction.text}`;
}

function formatColumns(columns) {
  // A bare letter could be the title of another column.
  const reference = (position) => (position === null ? "" : `column ${columnLetters(position)}`);
  return Object.entries(columns)
    .map(([field, position]) => `${field}=${[position].flat().map(reference).join("+")}`)
    .join(",");
}

/** Describe a sheet that has no titles: "n" for a column of numbers, "t" for text, "-" for none. */
export function shapeOf({ rows, titles }) {
  const number = /^\P{L}*\d\P{L}*$/u;
  const full = rows.filter((row) => row.filter(Boolean).length > 1);
  const kinds = titles.map((_, position) => {
    const cells = full.map((row) => row[position]).filter(Boolean);
    const numbers = cells.filter((cell) => number.test(cell));
    if (2 * cells.length <= full.length) return "-";
    return 2 * numbers.length > cells.length ? "n" : "t";
  });
  return kinds.join("").replace(/-+$/, "");
}
