// @ts-check
// The cards that the checkout form consists of.

import { h } from "../../lib/dom.js";

/**
 * Create a card of the checkout form. The caller fills its `body`.
 *
 * @param {string} id
 * @param {string} titleText
 */
export function formSection(id, titleText) {
  const title = h("h2", { id: `${id}-title` }, titleText);
  const body = h("div", { class: "card-pad stack-l" });
  const element = h(
    "section",
    { class: "card", id, "aria-labelledby": title.id },
    h("div", { class: "card-head" }, title),
    body,
  );
  return { element, title, body };
}
