// @ts-check
// The frame of the cards on an order's page, and their view of that page.

import { h } from "../../lib/dom.js";

/**
 * The parts of the page that its cards use. `stepButtons` creates a row of buttons that run steps,
 * or returns null if there are none.
 * @typedef {{ shop: import("../widgets/shop.js").Shop,
 *   account: import("./steps/order_steps.js").Options["account"],
 *   stepButtons(steps: object[], className?: string): HTMLElement | null }} Page
 */

/** The classes of a button that looks like a link. */
export const LINK_STYLE = "link-button small";

/**
 * Create a card with a heading.
 * @param {string} name the end of the heading's id
 * @param {string} title
 * @param {...unknown} children
 */
export function card(name, title, ...children) {
  const id = `order-${name}`;
  return h(
    "section",
    { class: "card", "aria-labelledby": id },
    h("header", { class: "card-head" }, h("h2", { id, class: "card-title" }, title)),
    children,
  );
}
