// @ts-check
// The name of a line in a cart or an order, with a variant's options on a line of their own.

import { h, setChildren } from "../../lib/dom.js";

const SEPARATORS = [", ", " / ", " - ", " – ", " · "];
const OPENING = " (";

/**
 * Create the element for a line's name. Its item must be watched.
 *
 * @param {import("../items/inventory.js").Inventory} inventory
 * @param {string} id
 * @param {string | null} firstName
 */
export function lineName(inventory, id, firstName) {
  const element = h("span");
  let shown = "";

  function update(name = firstName) {
    const [title, separator, options] = splitLineName(name ?? id, inventory.items.get(id));
    const signature = JSON.stringify([title, separator, options]);
    if (shown === signature) return;
    shown = signature;
    setChildren(
      element,
      title,
      options !== "" && [
        h("span", { class: "visually-hidden" }, separator),
        h("span", { class: "line-options" }, options),
        separator === OPENING && h("span", { class: "visually-hidden" }, ")"),
      ],
    );
  }

  update();
  return { element, update };
}

/**
 * Split a line's name into a title, a separator and the options. The server appends the options in
 * brackets, as in "Shirt (Red / M)", unless the item's name contains them.
 *
 * @param {string} name
 * @param {Partial<Api.Item> | null} [item]
 * @returns {[string, string, string]}
 */
function splitLineName(name, item) {
  const suffix = `${OPENING}${item?.option})`;
  if (item?.option && name.endsWith(suffix))
    return [name.slice(0, -suffix.length), OPENING, item.option];
  const values = Object.values(item?.options ?? {});
  // A space counts only after the product's name, or "Little Red" would lose its last word.
  const atSpaces = splitName(name, values, [...SEPARATORS, " "]);
  const isProductName = atSpaces[0].toLowerCase() === (item?.title || item?.group)?.toLowerCase();
  return isProductName ? atSpaces : splitName(name, values, SEPARATORS);
}

/**
 * Split "Shirt, Red / M" into "Shirt", ", " and "Red / M". No word is added or dropped, because an
 * order keeps the name under which it was placed, while the item's options may change.
 *
 * @param {string} name
 * @param {string[]} values the values of the item's options
 * @param {string[]} separators
 * @returns {[string, string, string]}
 */
function splitName(name, values, separators) {
  for (const value of values) {
    const separator = separators.find((each) => name.endsWith(each + value));
    if (separator === undefined) continue;
    const rest = name.slice(0, -(separator + value).length);
    const others = values.filter((_, n) => n !== values.indexOf(value));
    const [title, first, options] = splitName(rest, others, separators);
    return options === "" ? [rest, separator, value] : [title, first, options + separator + value];
  }
  return [name, "", ""];
}
