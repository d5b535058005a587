// The notice that lists what has changed since the customer agreed to an order.

import { h, icon } from "../../lib/dom.js";
import { formatInteger, formatMoney } from "../../lib/format.js";
import { gettext, interpolate, pgettext } from "../../lib/i18n.js";

export const CHANGED_ELSEWHERE = gettext(
  "The cart was changed in another window or on another device",
);

/**
 * Create the table of changes, with a button to accept them.
 *
 * @param before the agreed total, or null if it is not known
 */
export function changesNotice(changes, before, after, accept) {
  const differences = changes.filter(({ isDelivery }) => !isDelivery);
  const describeLine = (line, other) => {
    if (line === null) return "–";
    return line.quantity !== (other?.quantity ?? 1)
      ? `${formatInteger(line.quantity)} × ${formatMoney(line.price)}`
      : formatMoney(line.price);
  };
  const rows = differences.map(({ item, name, before: old, now }) =>
    h(
      "tr",
      { "data-item": item },
      h("th", { scope: "row", class: "wrap-anywhere" }, name ?? item),
      h("td", { class: "num" }, h("s", {}, describeLine(old, now))),
      h("td", { class: "num" }, h("strong", {}, describeLine(now, old))),
    ),
  );
  const totals = { before: formatMoney(before), after: formatMoney(after) };
  return h(
    "section",
    { class: "notice warn", "aria-labelledby": "changed-title", id: "changed" },
    icon("alert"),
    h(
      "div",
      { class: "stack grow" },
      h(
        "div",
        {},
        h("h3", { class: "title", id: "changed-title" }, title(differences)),
        h("p", { class: "muted" }, interpolate(explanation(before, after), totals)),
      ),
      rows.length > 0 &&
        h(
          "table",
          { class: "table" },
          h(
            "thead",
            {},
            h(
              "tr",
              {},
              h("th", { scope: "col" }, gettext("Product")),
              h("th", { scope: "col", class: "num" }, pgettext("price", "Old")),
              h("th", { scope: "col", class: "num" }, pgettext("price", "New")),
            ),
          ),
          h("tbody", {}, rows),
        ),
      changes.filter(({ isDelivery }) => isDelivery).map(deliveryChange),
      h(
        "div",
        {},
        h(
          "button",
          {
            type: "button",
            class: "button",
            id: "accept",
            "data-focus": "accept",
            onclick: accept,
          },
          interpolate(buttonText(differences, before, after), totals),
        ),
      ),
    ),
  );
}

function deliveryChange({ name, before, now }) {
  return h(
    "div",
    { class: "wrap-anywhere" },
    h("p", {}, name),
    before && h("p", {}, h("s", {}, before)),
    now && h("p", {}, h("strong", {}, now)),
  );
}

function buttonText(differences, before, after) {
  if (differences.length === 0) return gettext("Accept new details");
  return before === after
    ? gettext("Accept updated cart")
    : gettext("Accept new total of %(after)s");
}

function title(differences) {
  if (differences.length === 0) return gettext("The delivery or payment details have changed");
  // The discount, the shipping and the tax have no item.
  if (differences.every(({ item }) => !item)) return gettext("The total has changed");
  const onlyPrices = differences.every(
    ({ before, now }) => before && now && before.quantity === now.quantity,
  );
  return onlyPrices ? gettext("Prices have changed") : CHANGED_ELSEWHERE;
}

function explanation(before, after) {
  if (before === null) return gettext("Nothing was ordered. The total is now %(after)s.");
  if (before === after) return gettext("Nothing was ordered. The total is still %(after)s.");
  return gettext("Nothing was ordered. The total was %(before)s and is now %(after)s.");
}
