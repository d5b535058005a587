// What several places are built of: cards with a heading, and tables that fit phones.

import { h } from "../lib/dom.js";

/** Where one types what a list should show. */
export function searchField(placeholder, oninput) {
  return h("input", {
    class: "input",
    type: "search",
    "aria-label": "Search",
    autocomplete: "off",
    maxlength: 200,
    placeholder,
    oninput,
  });
}

/** A card; `action` is a button beside its heading. */
export function section(name, title, says, body, action = null) {
  return h(
    "section",
    { class: "card", "aria-labelledby": `${name}-title` },
    h(
      "header",
      { class: "card-head" },
      h(
        "div",
        { class: "grow" },
        h("h2", { id: `${name}-title`, class: "card-title" }, title),
        h("p", { class: "muted small" }, says),
      ),
      action,
    ),
    body,
  );
}

/** A table; each row's first cell names it, and a head without words has buttons below. */
export function table(label, heads, rows) {
  return h(
    "div",
    { class: "table-wrap" },
    h(
      "table",
      { class: "table programs", "aria-label": label },
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          heads.map((head) => (head ? h("th", { scope: "col" }, head) : h("td", {}))),
        ),
      ),
      h(
        "tbody",
        {},
        rows.map(([first, ...rest]) =>
          h(
            "tr",
            {},
            h("th", { scope: "row" }, first),
            rest.map((cell, index) => h("td", { "data-label": heads[index + 1] }, cell)),
          ),
        ),
      ),
    ),
  );
}
