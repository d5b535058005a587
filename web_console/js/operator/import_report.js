// What would come of a catalogue's file, in words and tables.

import { h } from "../lib/dom.js";
import { decimals, integer, money, plural } from "../lib/format.js";
import { amountOf } from "../lib/typing.js";
import { picture } from "./pictures.js";

/** What a column can be. */
const FIELDS = {
  id: "Article number",
  name: "Name",
  price: "Price",
  stock: "Stock",
  description: "Description",
  category: "Category",
  picture: "Picture",
  group: "Group (sizes together)",
  option: "Size or colour",
  tax: "Tax",
  hidden: "Hidden",
};

const CHANGES = { added: ["New", "accent"], changed: ["Changed", "warn"] };

/** What another way to read the file is called. */
const OTHERWISE = {
  prices: { whole: "Yes, 50 means 50.00", cents: "Yes, 50 means 0.50" },
};

/** The label of the button that applies a notice's option, if it has one. */
function optionLabel(name, value) {
  return name === "columns" ? "Use these amounts unconverted" : OTHERWISE[name]?.[value];
}

/** Why the file cannot come in: by row and cause. */
export function troubles({ errors, errors_count: count }) {
  return h(
    "div",
    { class: "notice bad", role: "alert" },
    picture("warning"),
    h(
      "div",
      { class: "grow" },
      h("p", { class: "title" }, "It cannot come in yet, so nothing would change."),
      reasons(errors, count),
    ),
  );
}

/** The rows that would be left out, and why. */
export function leftOut({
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
        "What is left out",
        count > 0 && plural(count, "row"),
        columns.length > 0 && plural(columns.length, "column"),
      ]
        .filter(Boolean)
        .join(" · "),
    ),
    h(
      "div",
      { class: "stack-s" },
      count > 0 && reasons(rows, count),
      columns.length > 0 &&
        h(
          "p",
          { class: "muted wrap-anywhere" },
          `Columns that nobody here knows: ${columns.join(", ")}`,
        ),
    ),
  );
}

function reasons(list, count) {
  return h(
    "ul",
    { class: "reasons wrap-anywhere" },
    list.map(({ row, column, reason }) =>
      h(
        "li",
        {},
        row !== null && h("strong", {}, `Row ${integer(row)}`),
        column ? `, ${column}: ` : row === null ? "" : ": ",
        reason,
      ),
    ),
    count > list.length && h("li", { class: "muted" }, `and ${integer(count - list.length)} more`),
  );
}

/** What the owner should know, with a button for what they may mean otherwise. */
export function noticesOf({ notices }, check) {
  return notices
    .filter(({ options = {} }) => !options.stock)
    .map(({ text, options = {} }) => {
      const others = Object.entries(options).filter(([name, value]) => optionLabel(name, value));
      return h(
        "div",
        { class: `notice ${others.length ? "accent" : ""}` },
        h(
          "div",
          { class: "stack-s grow wrap-anywhere" },
          h("p", {}, text),
          others.map(([name, value]) =>
            h(
              "div",
              {},
              h(
                "button",
                {
                  type: "button",
                  class: "button small",
                  onclick: () => check({ [name]: value }),
                },
                optionLabel(name, value),
              ),
            ),
          ),
        ),
      );
    });
}

/** The first items as they would be; `known` are those of the shop, by their ids. */
export function itemsTable({ items, added, changed }, known) {
  if (!items.length) return null;
  const more = added + changed - items.length;
  return h(
    "section",
    { class: "card list", "aria-label": "Items in the file" },
    h(
      "table",
      { class: "table", "aria-label": "Items in the file" },
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          ["Item", "Price", "Stock", "Change"].map((head, index) =>
            h("th", { scope: "col", class: index === 1 || index === 2 ? "num" : null }, head),
          ),
        ),
      ),
      h(
        "tbody",
        {},
        items.map(({ id, name, price, stock, change, hidden }) => {
          const [word, tone] = CHANGES[change];
          return h(
            "tr",
            {},
            h(
              "th",
              { scope: "row", class: "wrap-anywhere" },
              h("bdi", {}, name),
              h("div", { class: "item-id mono" }, id),
            ),
            h("td", { class: "num" }, money(amountOf(price, decimals))),
            h("td", { class: "num" }, stockChange(known.get(id)?.stock, stock)),
            h(
              "td",
              {},
              h("span", { class: `badge ${tone}` }, word),
              hidden && [" ", h("span", { class: "badge" }, "Hidden")],
            ),
          );
        }),
      ),
    ),
    more > 0 && h("p", { class: "card-pad muted small" }, `and ${plural(more, "more item")}`),
  );
}

function stockChange(before, now) {
  return before === undefined || before === now
    ? integer(now)
    : [h("span", { class: "muted" }, `${integer(before)} → `), h("strong", {}, integer(now))];
}

/** A box that leaves the stock alone, where the file would replace it. */
export function stockKept({ columns, changed }, { columns: said = "" }, check) {
  const kept = columnsSaid(said).get("stock") === "";
  if (!kept && !(changed && columns.some(({ field }) => field === "stock"))) return null;
  const keep = h("input", {
    type: "checkbox",
    id: "import-keep-stock",
    checked: kept,
    "aria-describedby": "import-keep-stock-hint",
    onchange: () => check({ columns: withColumn(said, "stock", keep.checked ? "" : null) }),
  });
  return h(
    "div",
    {},
    h("label", { class: "check" }, keep, "Leave the stock as it is"),
    h(
      "p",
      { class: "hint", id: "import-keep-stock-hint" },
      kept
        ? "The file's stock is left out."
        : "The file's stock replaces today's: what was sold since it was written would be for sale again.",
    ),
  );
}

/** What somebody has said of columns: their titles by field, "" for none. */
function columnsSaid(said) {
  return new Map(
    said
      .split(",")
      .filter(Boolean)
      .map((each) => each.split("=", 2)),
  );
}

/** The same with another title for a field; null: whatever its name tells. */
function withColumn(said, field, title) {
  const columns = columnsSaid(said);
  if (title === null) columns.delete(field);
  else columns.set(field, title);
  return [...columns].map((pair) => pair.join("=")).join(",");
}

/** Which column was taken for what, to be changed. */
export function columnsOf(
  { columns, columns_left_out: others, errors_count: wrong },
  { columns: said = "" },
  check,
) {
  const found = Map.groupBy(columns, ({ field }) => field);
  const titles = [...new Set([...columns.map(({ title }) => title), ...others])];
  const choice = (field, label) => {
    const used = (found.get(field) ?? []).map(({ title }) => title);
    const id = `column-${field}`;
    const select = h(
      "select",
      {
        class: "select",
        id,
        onchange: () => check({ columns: withColumn(said, field, select.value) }),
      },
      h("option", { value: "" }, "–"),
      // Several may make one: a size and a colour.
      used.length > 1 && h("option", { selected: true, disabled: true }, used.join(" + ")),
      titles.map((title) =>
        h("option", { value: title, selected: used.length === 1 && used[0] === title }, title),
      ),
    );
    return h("div", { class: "field" }, h("label", { for: id }, label), select);
  };
  return h(
    "details",
    { class: "card card-pad", open: wrong > 0 || Boolean(said) },
    h("summary", {}, `Which column is what · ${columns.length} of ${titles.length} are known`),
    h(
      "div",
      { class: "columns" },
      Object.entries(FIELDS).map(([field, label]) => choice(field, label)),
    ),
  );
}
