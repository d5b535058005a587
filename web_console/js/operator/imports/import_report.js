// The parts of the import preview: errors, notices and the product table.

import { UNTRACKED_STOCK } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { decimals, formatInteger, formatMoney, plural } from "../../lib/format.js";
import { parseAmount } from "../../lib/input.js";
import { variantName } from "../items/item_values.js";
import { encodingLabel } from "../widgets/encodings.js";
import { icon } from "../widgets/icons.js";
import { capitalise } from "../widgets/words.js";
import { UNIT_OPTIONS } from "./import_memory.js";

const OPEN_ROWS_MAX = 20;
const NAME_CHARACTERS_MAX = 60;
const RENAME_LABEL = "Import rows with the same SKU as separate products";
const CELL_ADVICE =
  'To say what a cell means, click "Correct cells" below your file. To ignore a column, choose ' +
  '"Not imported" above it.';

const CHANGES = { added: ["New", "accent"], changed: ["Changed", ""] };

/** Button labels for alternative interpretations of the file, by option name and value. */
const ALTERNATIVES = {
  merge_repeats: { true: "Import rows with the same name and price once" },
  omit_hidden_rows: { true: "Leave out the hidden rows" },
  omit_zero_prices: {
    true: "Leave out the rows with a price of 0",
    false: "Give these items away for free",
  },
  prices: { thousands: "Read 1.279 as 1279.00", decimals: "Read 1.279 as 1.28" },
  weights: { kg: "The weights are in kilograms", lb: "The weights are in pounds" },
};

const UNITS = { whole: "They are whole amounts", cents: "They are cents" };

/**
 * The questions about stock that must be answered before an import, by the option of the notice
 * that raises each. `answers` takes all the notices' options, and gives each button's label and
 * options.
 */
const STOCK_QUESTIONS = {
  add_again: {
    request: "Choose whether this is a new delivery.",
    title: "Is this a new delivery?",
    answers: ({ add_again, same_delivery }) => [
      ["New delivery: add everything", { add_again }],
      ["Same delivery: add the difference", { same_delivery }],
    ],
  },
  signed_stock: {
    request: "Choose what a stock with a plus sign means.",
    title: "What does a stock such as +12 mean?",
    text: "Suppliers also write +100 for “over 100”.",
    answers: () => [
      ["Add 12 to the stock", { signed_stock: "add" }],
      ["Set the stock to 12", { signed_stock: "set" }],
    ],
  },
};

/** Return the title of the column that a notice offers to add to the stock, if it does. */
function deliveryTitle({ options = {} }) {
  return /^add_stock=(.+)/.exec(options.columns ?? "")?.[1];
}

/** Return the question whether a column holds a delivery. Each answer names the column. */
function deliveryQuestion(title, columns, hasRepeats) {
  const isStock = columns.some((each) => each.field === "stock" && each.title === title);
  return {
    request: "Choose whether this is a delivery.",
    title: `Is the column “${title}” a delivery?`,
    text:
      "A delivery is added to the stock, and its names and prices apply only to new products. " +
      (hasRepeats ? "Its rows with the same SKU are added up. " : "") +
      `Otherwise the column ${isStock ? "replaces the stock" : "is ignored"}, and the file's ` +
      "names and prices replace yours.",
    answers: [
      ["Add to the stock", { delivery: title }],
      [isStock ? "Replace the stock" : "Ignore the column", { notDelivery: title }],
    ],
  };
}

/** Return the first open question about stock, with its `text` and `answers`, or null. */
export function findStockQuestion({ notices, columns }) {
  const offered = Object.assign({}, ...notices.map(({ options }) => options));
  for (const [name, question] of Object.entries(STOCK_QUESTIONS)) {
    const notice = notices.find(({ options = {} }) => options[name]);
    if (notice) return { text: notice.text, ...question, answers: question.answers(offered) };
  }
  const title = notices.map(deliveryTitle).find(Boolean);
  return title ? deliveryQuestion(title, columns, Boolean(offered.keep_repeats)) : null;
}

/** Create the buttons that answer a question from `findStockQuestion`. */
export function stockQuestion({ title, text, answers }, preview) {
  return h(
    "div",
    { class: "notice warn", role: "alert" },
    icon("warning"),
    h(
      "div",
      { class: "stack-s grow wrap-anywhere" },
      h("p", { class: "title" }, title),
      h("p", {}, text),
      answers.map(([label, options]) => optionButton(label, () => preview(options))),
    ),
  );
}

/** Return the label of the button that applies a notice's option, if it has one. */
function optionLabel(name, value, isQuestion) {
  if (name === "encoding") return `Read it as ${encodingLabel(value)}`;
  if (name === "prices" && !ALTERNATIVES.prices[value]) {
    const action = `${value === "whole" ? "multiply" : "divide"} the prices by ${10 ** decimals}`;
    return isQuestion ? `Yes, ${action}` : capitalise(action);
  }
  // TITLE stands for a column that the owner has to choose in the grid.
  if (name === "columns") return value.endsWith("TITLE") ? null : "Use these amounts unconverted";
  return ALTERNATIVES[name]?.[value];
}

/** Return the request to choose the columns that new items lack, or null if none are missing. */
export function columnRequest({ notices }) {
  const required = /^(name|price)=TITLE/;
  const columns = notices
    .map(({ warning, options = {} }) => (warning ? "" : (options.columns ?? "")))
    .find((each) => required.test(each));
  if (!columns) return null;
  return columns.includes(",")
    ? "Choose which columns contain the name and the price."
    : `Choose which column contains the ${columns.split("=")[0]}.`;
}

/** Return whether a notice is an answer to the question which unit the prices have. */
function isUnitAnswer({ warning, options = {} }) {
  return !warning && options.prices in UNITS;
}

/** Return the request to choose the unit of the prices, or null if it is known. */
export function unitRequest({ notices }) {
  return notices.some(isUnitAnswer) ? "Choose what the prices mean." : null;
}

/** Create the question whether prices are whole amounts or cents, or null if that is known. */
export function unitQuestion({ notices }, preview) {
  const answers = notices.filter(isUnitAnswer);
  if (!answers.length) return null;
  return h(
    "div",
    { class: "notice warn", role: "alert" },
    icon("warning"),
    h(
      "div",
      { class: "stack-s grow wrap-anywhere" },
      h("p", { class: "title" }, "The prices have no decimals. Are they whole amounts or cents?"),
      answers.map(({ text, options }) => [
        h("p", {}, text),
        optionButton(UNITS[options.prices], () => preview(options)),
      ]),
    ),
  );
}

/** Create the list of errors that block the import, with a button to skip their rows. */
export function errorList({ errors, errors_count: count, notices }, preview) {
  const offering = (name) => notices.find(({ options = {} }) => options[name]);
  const [skip, rename] = [offering("skip_bad_rows"), offering("keep_repeats")];
  const request = columnRequest({ notices });
  const [skipOne, skipMany] = rename
    ? ["Skip both rows", "Skip these rows, and the others with their SKUs"]
    : ["Skip this row", "Skip these rows"];
  const skipLabel = count === 1 ? skipOne : skipMany;
  return h(
    "div",
    { class: "notice bad", role: "alert" },
    icon("warning"),
    h(
      "div",
      { class: "stack-s grow" },
      h("p", { class: "title" }, "This file cannot be imported yet. Nothing has been changed."),
      request && h("p", {}, `${request} Use the lists above the columns of your file.`),
      !request && errors.some(({ row, column }) => row && column) && h("p", {}, CELL_ADVICE),
      request && count > 1
        ? h("details", {}, h("summary", {}, plural(count, "error")), reasonList(errors, count))
        : reasonList(errors, count),
      rename && optionButton(RENAME_LABEL, () => preview(rename.options)),
      skip &&
        optionButton(request ? "Only update the products that are in the shop" : skipLabel, () =>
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
        h("p", { class: "muted wrap-anywhere" }, `Columns: ${columns.join(", ")}`),
    ),
  );
}

function reasonList(list, count) {
  return h(
    "ul",
    { class: "reasons wrap-anywhere" },
    list.map(({ row, sheet, column, reason }) =>
      h(
        "li",
        {},
        row !== null && h("strong", {}, `Row ${row}`),
        sheet && [" of ", h("bdi", {}, sheet)],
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
  // These options have controls of their own.
  const shown = notices
    .filter(({ options = {} }) => !(options.stock || options.skip_bad_rows || options.keep_repeats))
    .filter(
      ({ options = {} }) => !(options.signed_stock || options.add_again || options.same_delivery),
    )
    .filter((notice) => !(isUnitAnswer(notice) || deliveryTitle(notice)));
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
        options.prices &&
          text.endsWith("?") &&
          h("p", {}, "If not, do nothing: the prices stay as they are shown."),
        Object.entries(options)
          .filter(([name, value]) => optionLabel(name, value))
          .map(([name, value]) =>
            optionButton(optionLabel(name, value, text.endsWith("?")), () =>
              preview({ [name]: value }),
            ),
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

/** Return a report that warns about sheets that the owner may have forgotten to tick. */
export function withSheetWarning(report, sheets) {
  if (!sheets.length) return report;
  const names = sheets.map(({ name }) => `"${name}"`).join(", ");
  const text =
    `Sheets that are not ticked may list products too: ${names}. ` +
    "Tick each sheet that you want to import.";
  const others = report.notices.filter((each) => !each.text.startsWith("These sheets were left"));
  return { ...report, notices: [{ text, warning: true }, ...others] };
}

/** Create the preview table of the first items. */
export function itemsTable({ items, added, changed }, shop) {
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
          const { id, stock, stock_before: stockBefore, change, hidden } = item;
          const [label, tone] = CHANGES[change];
          return h(
            "tr",
            {},
            h(
              "th",
              { scope: "row", class: "wrap-anywhere" },
              nameChange(item),
              h("div", { class: "item-id mono" }, id),
              item.category &&
                h("div", { class: "muted small" }, "Category: ", h("bdi", {}, item.category)),
              scheduleLines(item, shop).map((line) => h("div", { class: "muted small" }, line)),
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

function nameChange(item) {
  const before = item.name_before;
  return [
    before && h("span", { class: "muted" }, h("bdi", {}, before), " → "),
    h("bdi", {}, variantName(item)),
  ];
}

/** Describe the sale and the time of a drop that the file gives an item. */
function scheduleLines(item, shop) {
  const { sale_price: price, sale_starts_at: start, sale_ends_at: end } = item;
  const when = (words, time) => (time ? `${words} ${shop.formatDeadline(time)}` : "");
  const sale = price && `Sale price ${formatMoney(parseAmount(price, decimals))}`;
  return [
    sale && `${sale}${when(" from", start)}${when(" until", end)}`,
    when("Available from", item.available_from),
  ].filter(Boolean);
}

/** Describe an item's price, and any change to it. */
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

/** Return the rows that give no item, for the grid. */
export function rowRemarks({ errors, bad_rows: badRows, rows_left_out: leftOut }) {
  return [...[...errors, ...badRows].map((remark) => ({ ...remark, isError: true })), ...leftOut];
}

/** Return the counts of a report that are not 0, each with its label. */
export function changeCounts(report) {
  return [
    [report.added, "new"],
    [report.changed, "changed"],
    [report.unchanged, "unchanged"],
    [report.removed, "removed"],
    [report.bad_rows_count, "skipped"],
  ].filter(([number]) => number > 0);
}

/** Sum up a report in a sentence. */
export function reportSummary(report) {
  const { errors_count: errorCount, notices } = report;
  const warnings = notices.filter(({ warning }) => warning).length;
  const parts = [
    errorCount > 0 && plural(errorCount, "error"),
    ...changeCounts(report).map(([number, label]) => `${formatInteger(number)} ${label}`),
    warnings > 0 && plural(warnings, "warning"),
  ];
  return `${parts.filter(Boolean).join(", ")}.`;
}

/** Cut a long text short, and end it with an ellipsis. */
export function shorten(text, length) {
  const characters = [...text];
  return characters.length > length ? `${characters.slice(0, length).join("")}…` : text;
}

/** Describe the first item of a report, which shows at a glance whether the columns are right. */
export function firstItem({ items: [item], columns }) {
  if (!item) return null;
  const price = formatMoney(parseAmount(item.price, decimals));
  return [
    " The first product is ",
    h("bdi", {}, shorten(item.name, NAME_CHARACTERS_MAX)),
    columns.some(({ field }) => field === "price") ? ` at ${price}.` : ".",
  ];
}

/** Create a checkbox for an import option, with an optional hint below it. */
export function optionField(id, label, checked, onchange, hint = null) {
  const box = h("input", {
    type: "checkbox",
    id,
    checked,
    "aria-describedby": hint && `${id}-hint`,
    onchange: () => onchange(box.checked),
  });
  return h(
    "div",
    {},
    h("label", { class: "check" }, box, label),
    hint && h("p", { class: "hint", id: `${id}-hint` }, hint),
  );
}

/** Create the notice that says that the choices were remembered, or will be. */
export function memoryNotice({ recalled, newSheets, isSaved }, layout, shop, onForget) {
  if (!isSaved) return null;
  const hasUnit = UNIT_OPTIONS.some((name) => layout.answers[name] || recalled?.answers?.[name]);
  const sentences = recalled
    ? [
        "This file looks like ",
        h("strong", {}, h("bdi", {}, recalled.fileName)),
        `, so your choices of ${shop.formatDateTime(recalled.savedAt)} were used again.`,
        layout.keepsStock && " The stock in the file is ignored.",
        newSheets.length > 0 && ` Check these new or changed sheets: ${newSheets.join(", ")}.`,
      ]
    : "This browser will remember your choices for the next list with these columns.";
  return h(
    "section",
    { class: "notice import-memory", "aria-label": "Remembered choices" },
    h(
      "p",
      { class: "wrap-anywhere" },
      sentences,
      hasUnit && " An answer about the unit of prices or weights applies to one file only.",
    ),
    h("button", { type: "button", class: "button small", onclick: onForget }, "Forget my choices"),
  );
}
