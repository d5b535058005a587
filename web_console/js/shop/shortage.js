// An order that was refused, as there was not enough of something.

import { h, icon } from "../lib/dom.js";
import { integer } from "../lib/format.js";

/** What there is not enough of, and what to do about each. */
export function shortage({ cart, inventory }, { details }) {
  const lines = cart.shown();
  const shortages = details.shortages ?? [];
  const unsold = ({ item }) => inventory.loaded && !inventory.items.has(item);
  let title = "Not enough in stock";
  if (shortages.some(unsold))
    title = shortages.every(unsold) ? "No longer sold" : "Not all of it can be had";
  const rows = shortages.map(({ item, wanted, stock }) => {
    const line = lines.find((each) => each.item === item);
    const name = line?.name ?? item;
    const left = line?.stock ?? stock;
    const solved = line === undefined || line.quantity <= left;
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
          solved
            ? line
              ? `Now ${line.quantity}`
              : "Removed"
            : `You wanted ${integer(line?.quantity ?? wanted)}; ${unsold({ item }) ? "it is no longer sold" : left === 0 ? "none is left" : `${integer(left)} left`}`,
        ),
      ),
      solved
        ? h("span", { class: "badge ok" }, icon("check"), "Solved")
        : h(
            "div",
            { class: "row-s" },
            left > 0 &&
              h(
                "button",
                {
                  type: "button",
                  class: "button small",
                  "data-focus": `set ${item}`,
                  "aria-label": `Set ${name} to ${left}`,
                  onclick: () => cart.set(item, left),
                },
                `Set to ${left}`,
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
          "Nothing was ordered. Change these lines, then place the order again.",
        ),
      ),
      h("ul", { class: "shortages", role: "list" }, rows),
    ),
  );
}
