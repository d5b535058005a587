// @ts-check
// The More menu, which holds the actions that a page needs less often.

import { h, isRendered } from "../../lib/dom.js";

const WINDOW_MARGIN_PIXELS = 8;

let menuCount = 0;

/**
 * A button that reveals a list of ordinary buttons and links.
 *
 * It follows WAI-ARIA's disclosure pattern, so its actions keep their roles and Tab reaches them.
 * The arrow keys, Home, End and Escape work as in a menu. A menu without visible actions is hidden.
 */
export class MoreMenu {
  /**
   * @param {HTMLElement[]} actions the buttons and links, which may have the attribute `hidden`
   * @param {{ label?: string, small?: boolean }} [options] `label` is the name that screen readers
   *   say. Give one that starts with "More" if the page has a second menu.
   */
  constructor(actions = [], { label, small = false } = {}) {
    menuCount += 1;
    /** @type {HTMLElement} */
    this.list = h("div", { class: "more-list", id: `more-${menuCount}`, hidden: true }, actions);
    /** @type {HTMLButtonElement} */
    this.button = h(
      "button",
      {
        type: "button",
        class: small ? "button small" : "button",
        "aria-label": label,
        "aria-expanded": "false",
        "aria-controls": this.list.id,
        onclick: () => (this.list.hidden ? this.#open() : this.#close()),
      },
      "More",
    );
    /** @type {HTMLElement} */
    this.element = h("div", { class: "more-menu" }, this.button, this.list);
    this.element.addEventListener("keydown", (event) => this.#onKey(event));
    // Move the focus before the action runs, so that a dialog returns it to a visible button.
    this.list.addEventListener("click", () => this.#closeAndFocus(), { capture: true });
  }

  #open() {
    this.list.hidden = false;
    this.button.setAttribute("aria-expanded", "true");
    // Align the list with the button's right edge, unless it would then leave the window.
    const overflow = this.list.offsetWidth - this.button.getBoundingClientRect().right;
    this.list.style.right = `${-Math.max(0, overflow + WINDOW_MARGIN_PIXELS)}px`;
    this.button.focus(); // Safari does not focus a button that is clicked.
    this.list.scrollIntoView({ block: "nearest" });
    addEventListener("pointerdown", this.#closeIfOutside);
    addEventListener("keyup", this.#closeIfOutside);
    addEventListener("hashchange", this.#close);
  }

  #close = () => {
    this.list.hidden = true;
    this.button.setAttribute("aria-expanded", "false");
    removeEventListener("pointerdown", this.#closeIfOutside);
    removeEventListener("keyup", this.#closeIfOutside);
    removeEventListener("hashchange", this.#close);
  };

  #closeAndFocus() {
    this.button.focus({ preventScroll: true });
    this.#close();
  }

  /** @param {Event} event */
  #closeIfOutside = (event) => {
    if (!event.composedPath().includes(this.element)) this.#close();
  };

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (this.list.hidden && event.key === "ArrowDown") this.#open();
    if (this.list.hidden) return;
    const actions = /** @type {HTMLElement[]} */ (
      [...this.list.querySelectorAll("a, button:enabled")].filter(isRendered)
    );
    const current = actions.findIndex((action) => action.matches(":focus"));
    const next = {
      ArrowDown: (current + 1) % actions.length,
      ArrowUp: Math.max(current, 0) - 1,
      Home: 0,
      End: -1,
    }[event.key];
    if (next !== undefined) actions.at(next)?.focus();
    else if (event.key === "Escape") this.#closeAndFocus();
    else return;
    event.preventDefault();
  }
}
