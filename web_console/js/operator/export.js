// Orders of some days as a file for a spreadsheet.

import { h } from "../lib/dom.js";
import { toast } from "../lib/toast.js";
import { TextField, ask } from "./ask.js";
import { downloadFile } from "./downloading.js";
import { FILTERS } from "./order_words.js";

const SEPARATORS = { ";": "Semicolon", ",": "Comma", "\t": "Tab" };
const DAY_MS = 24 * 3600 * 1000;

/** Ask for which days, and have the browser keep the file. */
export function exportOrders(shop, show) {
  const today = shop.day(new Date());
  const days = {
    Today: [today, today],
    Yesterday: Array(2).fill(shop.day(new Date(Date.now() - DAY_MS))),
    "This month": [`${today.slice(0, 8)}01`, today],
    "This year": [`${today.slice(0, 5)}01-01`, today],
  };
  const [since, until] = ["From", "To"].map(
    (label, index) =>
      new TextField(["since", "until"][index], label, {
        type: "date",
        value: today,
        max: today,
        missing: "Choose a day.",
        check: (day) =>
          dayProblem([since, until][index].input) ??
          (day && day < since.input.value ? "It is before the first day." : null),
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
  const { decimal, separator } = local();
  const which = choice(
    "show",
    "Orders",
    Object.entries(FILTERS).map(([name, [label]]) => [name, label]),
    show === "to-pack" ? "all" : show,
  );
  const between = choice(
    "separator",
    "Between columns",
    Object.entries(SEPARATORS),
    separator,
    "If all stands in one column, take the other one.",
  );
  ask({
    title: "Download orders",
    fields: [since, until, which, between],
    shown: [
      presets,
      h("div", { class: "two-fields" }, since.element, until.element),
      which.element,
      between.element,
    ],
    confirm: "Download",
    send: ({ show: chosen, ...query }) =>
      downloadFile(
        `/orders.csv?${new URLSearchParams({ ...query, decimal, ...FILTERS[chosen][1] })}`,
      ),
    done: (name) => toast(`${name} is in your downloads.`),
  });
}

function dayProblem({ validity, value }) {
  if (validity.badInput) return "There is no such day.";
  // Browsers take 24 for the year 24.
  return value.startsWith("0") ? "Write the year with four digits." : null;
}

/** How this browser's language writes numbers, and its spreadsheets' files. */
function local() {
  const parts = new Intl.NumberFormat().formatToParts(1.5);
  const decimal = parts.find(({ type }) => type === "decimal").value === "," ? "," : ".";
  // The Swiss write 1.50, but their Windows separates by semicolons all the same.
  const swiss = /-(CH|LI)\b/.test(navigator.language);
  return { decimal, separator: decimal === "," || swiss ? ";" : "," };
}

function choice(name, label, options, chosen, hint = null) {
  const input = h(
    "select",
    { class: "select", id: `export-${name}` },
    options.map(([value, text]) => h("option", { value, selected: value === chosen }, text)),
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
