// The parts of the import preview: errors, notices, the product table and the column mapping.

import { UNTRACKED_STOCK } from "../../generated/constants.js";
import { h } from "../lib/dom.js";
import { decimals, formatInteger, formatMoney, plural } from "../lib/format.js";
import { parseAmount } from "../lib/input.js";
import { icon } from "./icons.js";

/** The item fields that a column can be mapped to, with their labels. */
const FIELDS = {
  id: "SKU",
  name: "Name",
  price: "Price",
  compare_at_price: "Compare-at price",
  stock: "Stock",
  track_stock: "Track stock",
  description: "Description",
  category: "Category",
  picture: "Image",
  more_pictures: "More images",
  group: "Variant group",
  option: "Size or colour",
  options: "Named options",
  tax: "Tax",
  tax_class: "Tax class",
  weight_grams: "Weight in grams",
  requires_shipping: "Needs shipping",
  hidden: "Hidden",
};

const OPEN_ROWS_MAX = 20;

const CHANGES = { added: ["New", "accent"], changed: ["Changed", "warn"] };

/** Button labels for alternative interpretations of the file, by option name and value. */
const ALTERNATIVES = {
  prices: { whole: "Yes, 50 means 50.00", cents: "Yes, 50 means 0.50" },
  weights: { kg: "The weights are in kilograms", lb: "The weights are in pounds" },
};

/** Return the label of the button that applies a notice's option, if it has one. */
function optionLabel(name, value) {
  return name === "columns" ? "Use these amounts unconverted" : ALTERNATIVES[name]?.[value];
}

/** Create the list of errors that block the import, with a button to skip their rows. */
export function errorList({ errors, errors_count: count, notices }, preview) {
  const skip = notices.find(({ options = {} }) => options.skip_bad_rows);
  return h(
    "div",
    { class: "notice bad", role: "alert" },
    icon("warning"),
    h(
      "div",
      { class: "stack-s grow" },
      h("p", { class: "title" }, "This file cannot be imported yet. Nothing has been changed."),
      reasonList(errors, count),
      skip &&
        optionButton(count === 1 ? "Skip this row" : "Skip these rows", () =>
          preview(skip.options),
        ),
    ),
  );
}

/** Create the list of rows with errors that the user has chosen to skip. */
export function badRowList({ bad_rows: rows, bad_rows_count: count, imported }) {
  if (!count) return null;
  const title = `${plural(count, "row")} with errors ${imported ? "not imported" : "will be skipped"}`;
  return h(
    "div",
    { class: "notice warn" },
    icon("warning"),
    h(
      "details",
      { class: "grow", open: count <= OPEN_ROWS_MAX },
      h("summary", { class: "title" }, title),
      reasonList(rows, count),
    ),
  );
}

function optionButton(label, onclick) {
  return h("div", {}, h("button", { type: "button", class: "button small", onclick }, label));
}

/** Create the list of the rows and columns that gave no item. */
export function skippedList({
  rows_left_out: rows,
  rows_left_out_count: count,
  columns_left_out: columns,
}) {
  if (!count && !columns.length) return null;
  return h(
    "details",
    { class: "card card-pad" },
    h(
      "summary",
      {},
      [
        "Not used",
        count > 0 && plural(count, "row"),
        columns.length > 0 && plural(columns.length, "column"),
      ]
        .filter(Boolean)
        .join(" · "),
    ),
    h(
      "div",
      { class: "stack-s" },
      count > 0 && reasonList(rows, count),
      columns.length > 0 &&
        h("p", { class: "muted wrap-anywhere" }, `Unrecognised columns: ${columns.join(", ")}`),
    ),
  );
}

function reasonList(list, count) {
  return h(
    "ul",
    { class: "reasons wrap-anywhere" },
    list.map(({ row, column, reason }) =>
      h(
        "li",
        {},
        row !== null && h("strong", {}, `Row ${formatInteger(row)}`),
        column ? `, ${column}: ` : row === null ? "" : ": ",
        reason,
      ),
    ),
    count > list.length &&
      h("li", { class: "muted" }, `and ${formatInteger(count - list.length)} more`),
  );
}

/**
 * Create the import's warnings, each with buttons for any alternative interpretation, followed by
 * a list of its other decisions.
 */
export function importNotices({ notices }, preview) {
  const shown = notices.filter(({ options = {} }) => !options.stock && !options.skip_bad_rows);
  const decisions = shown.filter(({ warning }) => !warning);
  const warning = ({ text, options = {} }) =>
    h(
      "div",
      { class: "notice warn" },
      icon("warning"),
      h(
        "div",
        { class: "stack-s grow wrap-anywhere" },
        h("p", {}, text),
        Object.entries(options)
          .filter(([name, value]) => optionLabel(name, value))
          .map(([name, value]) =>
            optionButton(optionLabel(name, value), () => preview({ [name]: value })),
          ),
      ),
    );
  return [
    shown.filter((notice) => notice.warning).map(warning),
    decisions.length > 0 &&
      h(
        "section",
        { class: "notice", "aria-label": "How the file was read" },
        h(
          "ul",
          { class: "reasons grow wrap-anywhere" },
          decisions.map(({ text }) => h("li", {}, text)),
        ),
      ),
  ];
}

/** Create the preview table of the first items. */
export function itemsTable({ items, added, changed }) {
  if (!items.length) return null;
  const more = added + changed - items.length;
  return h(
    "section",
    { class: "card list", "aria-label": "Products in the file" },
    h(
      "table",
      { class: "table", "aria-label": "Products in the file" },
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          ["Product", "Price", "Stock", "Change"].map((head, index) =>
            h("th", { scope: "col", class: index === 1 || index === 2 ? "num" : null }, head),
          ),
        ),
      ),
      h(
        "tbody",
        {},
        items.map((item) => {
          const { id, name, stock, stock_before: stockBefore, change, hidden } = item;
          const [label, tone] = CHANGES[change];
          return h(
            "tr",
            {},
            h(
              "th",
              { scope: "row", class: "wrap-anywhere" },
              h("bdi", {}, name),
              h("div", { class: "item-id mono" }, id),
            ),
            h("td", { class: "num" }, priceChange(item)),
            h("td", { class: "num" }, stockChange(stockBefore, stock)),
            h(
              "td",
              {},
              h("span", { class: `badge ${tone}` }, label),
              hidden && [" ", h("span", { class: "badge" }, "Hidden")],
            ),
          );
        }),
      ),
    ),
    more > 0 && h("p", { class: "card-pad muted small" }, `and ${plural(more, "more item")}`),
  );
}

function priceChange({ price, price_before: before, compare_at_price: regular }) {
  const format = (amount) => formatMoney(parseAmount(amount, decimals));
  return [
    before && h("span", { class: "muted" }, `${format(before)} → `),
    before ? h("strong", {}, format(price)) : format(price),
    regular && h("div", { class: "muted small" }, `regularly ${format(regular)}`),
  ];
}

function stockChange(before, now) {
  const format = (stock) => (stock === UNTRACKED_STOCK ? "Not tracked" : formatInteger(stock));
  return before === undefined
    ? format(now)
    : [h("span", { class: "muted" }, `${format(before)} → `), h("strong", {}, format(now))];
}

/** Create the checkbox that keeps the current stock, if the file would overwrite it. */
export function keepStockField({ columns, changed }, { columns: mapping = "" }, preview) {
  const kept = parseMapping(mapping).get("stock") === "";
  if (!kept && !(changed && columns.some(({ field }) => field === "stock"))) return null;
  const keep = h("input", {
    type: "checkbox",
    id: "import-keep-stock",
    checked: kept,
    "aria-describedby": "import-keep-stock-hint",
    onchange: () => preview({ columns: withColumn(mapping, "stock", keep.checked ? "" : null) }),
  });
  return h(
    "div",
    {},
    h("label", { class: "check" }, keep, "Keep current stock"),
    h(
      "p",
      { class: "hint", id: "import-keep-stock-hint" },
      kept
        ? "The stock in the file will be ignored."
        : "Unless you tick this, the stock in the file will replace the current stock, and " +
            "units sold since the file was created will be for sale again.",
    ),
  );
}

/**
 * Parse the `columns` option into a map from field to column title. An empty title means no column.
 */
function parseMapping(mapping) {
  return new Map(
    mapping
      .split(",")
      .filter(Boolean)
      .map((each) => each.split("=", 2)),
  );
}

/**
 * Return the `columns` option with `field` mapped to `title`. Null restores automatic detection.
 */
function withColumn(mapping, field, title) {
  const columns = parseMapping(mapping);
  if (title === null) columns.delete(field);
  else columns.set(field, title);
  return [...columns].map((pair) => pair.join("=")).join(",");
}

/** Create the editor for the mapping of columns to fields. */
export function columnMapping(
  { columns, columns_left_out: others, errors_count: errorCount },
  { columns: mapping = "" },
  preview,
) {
  const columnsByField = Map.groupBy(columns, ({ field }) => field);
  const titles = [...new Set([...columns.map(({ title }) => title), ...others])];
  const choice = (field, label) => {
    const used = (columnsByField.get(field) ?? []).map(({ title }) => title);
    const id = `column-${field}`;
    const select = h(
      "select",
      {
        class: "select",
        id,
        onchange: () => preview({ columns: withColumn(mapping, field, select.value) }),
      },
      h("option", { value: "" }, "–"),
      // Several columns can form one field, such as a size and a colour.
      used.length > 1 && h("option", { selected: true, disabled: true }, used.join(" + ")),
      titles.map((title) =>
        h("option", { value: title, selected: used.length === 1 && used[0] === title }, title),
      ),
    );
    return h("div", { class: "field" }, h("label", { for: id }, label), select);
  };
  return h(
    "details",
    { class: "card card-pad", open: errorCount > 0 || Boolean(mapping) },
    h("summary", {}, `Column mapping · ${columns.length} of ${titles.length} mapped`),
    h(
      "div",
      { class: "columns" },
      Object.entries(FIELDS).map(([field, label]) => choice(field, label)),
    ),
  );
}
