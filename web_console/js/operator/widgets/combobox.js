// @ts-check
// A search field that lists its results below itself, following ARIA's combobox pattern.

import { SEARCH_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h, icon, setAttribute, setChildren } from "../../lib/dom.js";
import { TextField } from "./form_dialog.js";
import { attempt } from "./requests.js";

const SEARCH_DELAY_MS = 200;

/**
 * Create the field. `enter` gets the text if Enter is pressed while no result is highlighted.
 * @template Result
 * @param {string} label
 * @param {{ placeholder: string, search: (text: string) => Promise<Result[]>,
 *   describe: (result: Result) => unknown, pick: (result: Result) => void,
 *   enter?: (text: string) => void }} options
 */
export function combobox(label, { placeholder, search, describe, pick, enter }) {
  const attributes = { type: "search", role: "combobox", autocapitalize: "none", placeholder };
  const field = new TextField("", label, { ...attributes, maxlength: SEARCH_CHARACTERS_MAX });
  const { input } = field;
  const id = `${input.id}-list`;
  const list = h("div", { id, class: "suggestions", role: "listbox", "aria-label": label });
  const box = h("div", { class: "with-icon" }, icon("search"), list);
  input.replaceWith(box);
  list.before(input);
  input.setAttribute("aria-controls", id);
  let [active, timer] = [-1, 0];

  function highlight(/** @type {number} */ index) {
    list.children[active]?.removeAttribute("aria-selected");
    active = index;
    list.children[active]?.setAttribute("aria-selected", "true");
    list.children[active]?.scrollIntoView({ block: "nearest" });
    setAttribute(input, "aria-activedescendant", list.children[active]?.id);
  }

  /** Replace the results, and ignore any search that is under way. */
  function show(/** @type {Result[]} */ results = []) {
    clearTimeout(timer);
    timer = 0;
    const options = results.map((result, index) => {
      const onclick = () => {
        field.showValue("");
        show();
        pick(result);
      };
      return h("div", { id: `${id}-${index}`, role: "option", onclick }, describe(result));
    });
    setChildren(list, options);
    input.setAttribute("aria-expanded", results.length > 0);
    highlight(-1);
  }

  function suggest() {
    clearTimeout(timer);
    highlight(-1);
    const own = setTimeout(async () => {
      const showError = () => field.showError("The search failed. Try again.");
      await attempt(async () => {
        const results = await search(input.value.trim());
        if (timer !== own) return;
        show(results);
        field.showError(results.length === 0 && input.value && "Nothing was found.");
      }, showError);
    }, SEARCH_DELAY_MS);
    timer = own;
  }

  input.oninput = input.onclick = suggest;
  input.onblur = () => show();
  list.tabIndex = -1;
  list.onmousedown = (/** @type {Event} */ event) => event.preventDefault(); // Keep the focus.
  input.onkeydown = (/** @type {KeyboardEvent} */ event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const count = list.children.length;
    if (event.isComposing) return;
    if (step) event.preventDefault();
    if (step && count) highlight(Math.max(0, active + step) % count);
    else if (event.key === "Enter" && active >= 0) list.children[active].click();
    else if (event.key === "Enter" && enter && field.value) enter(field.value);
    else if (step || event.key === "Enter") suggest();
    else if (event.key === "Escape") show();
  };
  show();
  return Object.assign(field, { show });
}
