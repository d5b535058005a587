// The tables of the Books view: the tax report and the journal.

import { h } from "../../lib/dom.js";
import { formatMoney, formatPercent } from "../../lib/format.js";
import { documentTitle } from "../../lib/invoice.js";
import { orderName } from "../orders/order_labels.js";

const countryNames = new Intl.DisplayNames("en", { type: "region" });

// A date without a time is parsed as midnight UTC.
const dayFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeZone: "UTC" });

/** Create a table of a tax report's rows, with a total for each currency. */
export function reportTable(label, rows) {
  const totals = new Map();
  for (const row of rows) {
    const key = `${row.currency} ${row.decimals}`;
    const { net = 0, tax = 0 } = totals.get(key) ?? {};
    totals.set(key, { ...row, net: net + row.net, tax: tax + row.tax });
  }
  const totalLabel = ({ currency }) =>
    totals.size > 1 ? `Total in ${currency ?? "no currency"}` : "Total";
  return amountsTable(
    label,
    ["Country", "Rate"],
    rows.map((row) => [[placeName(row), rateName(row)], row]),
    [...totals.values()].map((total) => [[totalLabel(total), ""], total]),
  );
}

/** Create a table of ledger entries. With `linksOrders`, each links to its order. */
export function journalTable(entries, linksOrders) {
  const rows = entries.map((entry) => {
    const order = `Order ${orderName({ id: entry.order, number: entry.order_number })}`;
    const href = linksOrders && !entry.lost && `#orders/${encodeURIComponent(entry.order)}`;
    const sum = (field) => entry.taxes.reduce((total, each) => total + each[field], 0);
    const cells = [
      [
        documentTitle(entry),
        entry.lost && [" ", h("span", { class: "badge bad" }, "Lost")],
        entry.test && [" ", h("span", { class: "badge" }, "Test: not counted")],
      ],
      dayFormat.format(new Date(entry.date)),
      href ? h("a", { href }, order) : order,
    ];
    return [cells, { ...entry, net: sum("net"), tax: sum("tax") }];
  });
  return amountsTable("Journal", ["Document", "Date", "Order"], rows);
}

function placeName({ country, region, tax_place: place }) {
  if (country === null) return "Not recorded";
  return [
    countryNames.of(country),
    [region, place].map((name) => name && [", ", h("bdi", {}, name)]),
  ];
}

function rateName({ rate, tax }) {
  if (rate !== null) return formatPercent(rate);
  // An order from before release 0.6.0 has the amount of its tax, but no rates.
  return tax === 0 ? "No tax" : "Not recorded";
}

/** Create a table that ends in net, tax and gross. A row is its other cells, and its amounts. */
function amountsTable(label, headings, rows, totals = []) {
  const row = ([[first, ...others], amounts]) => {
    const { net, tax } = amounts;
    const figures = Object.entries({ Net: net, Tax: tax, Gross: net + tax });
    return h(
      "tr",
      {},
      h("th", { scope: "row" }, first),
      others.map((cell) => h("td", {}, cell)),
      figures.map(([name, amount]) =>
        h("td", { class: "num", "data-label": name }, formatMoney(amount, amounts)),
      ),
    );
  };
  return h(
    "table",
    { class: "table figures books-table", "aria-label": label },
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        headings.map((title) => h("th", { scope: "col" }, title)),
        ["Net", "Tax", "Gross"].map((title) => h("th", { scope: "col", class: "num" }, title)),
      ),
    ),
    h("tbody", {}, rows.map(row)),
    totals.length > 0 && h("tfoot", {}, totals.map(row)),
  );
}
