// The notice for a checkout that failed because of insufficient stock.

import { h, icon } from "../lib/dom.js";
import { formatInteger } from "../lib/format.js";

/** List the lines that are short of stock, with buttons to reduce or remove each. */
export function shortageNotice({ cart, inventory }, { details }) {
  const lines = cart.displayLines();
  const shortages = details.shortages ?? [];
  const isDiscontinued = ({ item }) => inventory.isRemoved(item);
  let title = "Not enough in stock";
  if (shortages.some(isDiscontinued))
    title = shortages.every(isDiscontinued) ? "No longer sold" : "Some items are unavailable";
  const rows = shortages.map(({ item, wanted, stock }) => {
    const line = lines.find((each) => each.item === item);
    const name = line?.name ?? item;
    const available = line?.stock ?? stock;
    const resolved = line === undefined || line.quantity <= available;
    return h(
      "li",
      { class: "shortage", "data-item": item },
      h(
        "div",
        { class: "stack-s" },
        h("strong", { class: "wrap-anywhere" }, name),
        h(
          "span",
          { class: "small muted" },
          resolved
            ? line
              ? `Now ${line.quantity}`
              : "Removed"
            : `You requested ${formatInteger(line?.quantity ?? wanted)}; ${isDiscontinued({ item }) ? "it is no longer sold" : available === 0 ? "none left" : `${formatInteger(available)} left`}`,
        ),
      ),
      resolved
        ? h("span", { class: "badge ok" }, icon("check"), "Resolved")
        : h(
            "div",
            { class: "row-s" },
            available > 0 &&
              h(
                "button",
                {
                  type: "button",
                  class: "button small",
                  "data-focus": `set ${item}`,
                  "aria-label": `Set ${name} to ${available}`,
                  onclick: () => cart.set(item, available),
                },
                `Set to ${available}`,
              ),
            h(
              "button",
              {
                type: "button",
                class: "button small",
                "data-focus": `remove ${item}`,
                "aria-label": `Remove ${name}`,
                onclick: () => cart.remove(item),
              },
              "Remove",
            ),
          ),
    );
  });
  return h(
    "section",
    { class: "notice warn", "aria-labelledby": "refused-title", id: "refused" },
    icon("alert"),
    h(
      "div",
      { class: "stack grow" },
      h(
        "div",
        {},
        h("h2", { class: "title", id: "refused-title" }, title),
        h(
          "p",
          { class: "muted" },
          "Nothing was ordered. Update these items, then place the order again.",
        ),
      ),
      h("ul", { class: "shortages", role: "list" }, rows),
    ),
  );
}
