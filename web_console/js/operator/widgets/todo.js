// @ts-check
// The rows of a list of things to do.

import { h } from "../../lib/dom.js";
import { icon } from "./icons.js";

/**
 * @typedef {object} Todo
 * @property {string | Node} title
 * @property {string} text an explanation, which a compact list leaves out on a phone
 * @property {"box" | "shop"} [calmIcon] replaces the warning sign if nothing is wrong
 * @property {string} label says what a click on the row does
 * @property {string} [href] the page that the row links to
 * @property {Node | Node[]} [details] the content that a row without a link reveals
 */

/**
 * Create a row for an element of the class `todo-list`.
 * @param {Todo} todo
 * @returns {HTMLElement}
 */
export function todoRow({ title, text, calmIcon, label, href, details }) {
  const line = h(
    href ? "a" : "summary",
    { class: "todo-line", href },
    h("span", { class: `entry-icon ${calmIcon ? "" : "warn"}` }, icon(calmIcon ?? "warning")),
    h("span", { class: "todo-text" }, h("strong", {}, title), " ", h("small", {}, text)),
    h("span", { class: "todo-label" }, label),
  );
  if (href) return h("div", { class: "todo" }, line);
  const body = h("div", { class: "todo-details stack-s" }, details);
  return h("details", { class: "todo" }, line, body);
}
