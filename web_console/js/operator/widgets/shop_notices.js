// @ts-check
// The line under the tabs, which holds every notice that concerns the whole shop.

import { h, setChildren, setText } from "../../lib/dom.js";
import { icon } from "./icons.js";

/**
 * @typedef {object} ShopNotice
 * @property {string} title
 * @property {string | (string | Node)[]} text
 * @property {HTMLElement} [action] a button or a link
 * @property {boolean} [isUrgent] whether money is at risk; the notice then comes first, and is red
 */

/** Shows the title of the most urgent notice and counts the others. A click reveals them all. */
class ShopNotices {
  /** @type {Map<string, ShopNotice[]>} */
  #bySource = new Map();
  #title = h("span", { class: "todo-text" });
  #count = h("span", {});
  #list = h("ul", { class: "todo-details stack" });
  /** @type {HTMLDetailsElement} */
  element = h(
    "details",
    { class: "shop-notices", hidden: true },
    h("summary", { class: "todo-line" }, icon("warning"), this.#title, this.#count),
    this.#list,
  );

  /**
   * Replace the notices of one source.
   * @param {string} source @param {ShopNotice[]} notices
   */
  set(source, notices) {
    // Redrawing the same notices would take the focus from their buttons.
    if (signature(notices) === signature(this.#bySource.get(source) ?? [])) return;
    this.#bySource.set(source, notices);
    this.#draw();
  }

  clear() {
    this.#bySource.clear();
    this.#draw();
  }

  collapse() {
    this.element.open = false;
  }

  #draw() {
    const notices = [...this.#bySource.values()].flat();
    notices.sort(
      (a, b) => Number(!a.isUrgent) - Number(!b.isUrgent) || a.title.localeCompare(b.title),
    );
    this.element.hidden = notices.length === 0;
    this.element.classList.toggle("urgent", Boolean(notices[0]?.isUrgent));
    setText(this.#title, notices[0]?.title ?? "");
    setText(this.#count, notices.length > 1 ? `${notices.length - 1} more` : "");
    setChildren(this.#list, notices.map(listItem));
  }
}

function signature(/** @type {ShopNotice[]} */ notices) {
  return notices.map(({ title, text }) => `${title} ${text}`).join();
}

function listItem(/** @type {ShopNotice} */ { title, text, action }) {
  const description = h("div", {}, h("strong", {}, title), h("p", {}, text));
  return h("li", { class: "row between wrap-anywhere" }, description, action);
}

export const shopNotices = new ShopNotices();
