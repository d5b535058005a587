// The export of orders in a date range as a CSV file.

import { h, setText } from "../../lib/dom.js";
import { downloadFile } from "../../lib/download.js";
import { toast } from "../../lib/toast.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { FILTERS } from "./order_labels.js";

const SEPARATORS = { ";": "Semicolon", ",": "Comma", "\t": "Tab" };
const FILES = {
  orders: "Orders",
  "product-sales": "Products sold",
  buyers: "Buyers",
  "marketing-consents": "Marketing consents",
  unsubscribes: "Unsubscribes",
};
const SOLD_HINT = "Products sold and Buyers count only paid orders.";
/** The hints for the files that go into a mailing tool. */
const MAILING_HINTS = {
  "marketing-consents":
    "Lists the paid or shipped orders whose customers agreed to marketing emails, and have not " +
    "unsubscribed here. Your mailing tool must remember who has unsubscribed there.",
  unsubscribes:
    "Lists the addresses that have unsubscribed here. Unsubscribe them in your mailing tool too.",
};
const LONG_AGO = "2000-01-01";
const DAY_MS = 24 * 3600 * 1000;

/** Open the export dialog, with the order filter `filter` preselected. */
export function exportOrders(shop, filter) {
  const today = shop.formatDay(new Date());
  const monthsStart = `${today.slice(0, 8)}01`;
  const lastMonthsEnd = new Date(Date.parse(monthsStart) - DAY_MS).toISOString().slice(0, 10);
  const days = {
    Today: [today, today],
    Yesterday: Array(2).fill(shop.formatDay(new Date(Date.now() - DAY_MS))),
    "This month": [monthsStart, today],
    "Last month": [`${lastMonthsEnd.slice(0, 8)}01`, lastMonthsEnd],
    "This year": [`${today.slice(0, 5)}01-01`, today],
  };
  const [since, until] = ["From", "To"].map(
    (label, index) =>
      new TextField(["since", "until"][index], label, {
        type: "date",
        value: today,
        max: today,
        missing: "Choose a date.",
        check: (day) =>
          dateError([since, until][index].input) ??
          (day && day < since.input.value ? "The end date is before the start date." : null),
      }),
  );
  const presets = h(
    "div",
    { class: "chips" },
    Object.entries(days).map(([label, [from, to]]) =>
      h(
        "button",
        {
          type: "button",
          class: "chip",
          onclick: () => {
            since.input.value = from;
            until.input.value = to;
          },
        },
        label,
      ),
    ),
  );
  const { decimal, separator } = csvFormatFields("export");
  const filterField = selectField(
    "export-show",
    "show",
    "Orders",
    Object.entries(FILTERS).map(([name, [label]]) => [name, label]),
    filter === "to-pack" ? "all" : filter,
  );
  const rows = selectField(
    "export-rows",
    "file",
    "Rows",
    Object.entries(FILES),
    "orders",
    SOLD_HINT,
  );
  rows.input.onchange = () => {
    filterField.element.hidden = rows.read() !== "orders";
    const mailingHint = MAILING_HINTS[rows.read()];
    decimal.element.hidden = Boolean(mailingHint); // Those files have no amounts.
    // A mailing list of only today's orders would silently leave most customers out.
    if (mailingHint && since.input.value === today) since.input.value = LONG_AGO;
    setText(rows.element.querySelector(".hint"), mailingHint ?? SOLD_HINT);
  };
  openFormDialog({
    title: "Export orders",
    fields: [since, until, rows, filterField, separator, decimal],
    content: [
      presets,
      h("div", { class: "two-fields" }, since.element, until.element),
      rows.element,
      filterField.element,
      separator.element,
      decimal.element,
    ],
    confirmLabel: "Export",
    send: ({ show: selected, file, ...query }) => {
      const filters = file === "orders" ? FILTERS[selected][1] : {};
      return downloadFile(`/${file}.csv?${new URLSearchParams({ ...query, ...filters })}`);
    },
    done: (name) => toast(`${name} downloaded.`),
  });
}

/** Create the fields for a CSV file's `separator` and `decimal` mark. Their ids have a `prefix`. */
export function csvFormatFields(prefix) {
  const { decimal, separator } = localeSeparators();
  const hint = "If your spreadsheet shows everything in one column, try another separator.";
  const choices = Object.entries(SEPARATORS);
  const marks = Object.entries({ ".": "Point (12.50)", ",": "Comma (12,50)" });
  return {
    decimal: selectField(`${prefix}-decimal`, "decimal", "Decimal mark", marks, decimal),
    separator: selectField(
      `${prefix}-separator`,
      "separator",
      "Column separator",
      choices,
      separator,
      hint,
    ),
  };
}

function dateError({ validity, value }) {
  if (validity.badInput) return "Enter a valid date.";
  // Browsers read "24" as the year 24.
  return value.startsWith("0") ? "Enter a four-digit year." : null;
}

/** Return the decimal mark and the CSV separator that suit the browser's locale. */
function localeSeparators() {
  const parts = new Intl.NumberFormat().formatToParts(1.5);
  const decimal = parts.find(({ type }) => type === "decimal").value === "," ? "," : ".";
  // Swiss locales use a decimal point, but Windows still separates their columns with semicolons.
  const swiss = /-(CH|LI)\b/.test(navigator.language);
  return { decimal, separator: decimal === "," || swiss ? ";" : "," };
}

function selectField(id, name, label, options, selected, hint = null) {
  const input = h(
    "select",
    { class: "select", id },
    options.map(([value, text]) => h("option", { value, selected: value === selected }, text)),
  );
  return {
    name,
    input,
    read: () => input.value,
    element: h(
      "div",
      { class: "field" },
      h("label", { for: input.id }, label),
      input,
      hint && h("p", { class: "hint" }, hint),
    ),
  };
}
