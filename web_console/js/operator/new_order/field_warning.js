// @ts-check
// A warning that comes and goes while staff edit the form of a new order.

import { h, setChildren } from "../../lib/dom.js";
import { warningNotice } from "../widgets/error_notice.js";

/** @typedef {{ title: string, text: string, remedy?: { label: string, apply(): void } }} Problem */

/** The place for a warning beside a field. */
export class FieldWarning {
  element = h("div", { class: "new-warning", role: "status", hidden: true });
  #shown = "";

  /** Show a problem, with a button for any remedy, or remove the warning. */
  show(/** @type {Problem | null} */ problem) {
    // Replacing an unchanged warning would make a screen reader repeat it, and could lose a click.
    const description = JSON.stringify(problem);
    if (description === this.#shown) return;
    this.#shown = description;
    this.element.hidden = !problem;
    const remedy = problem?.remedy;
    const button =
      remedy && h("button", { class: "button small", onclick: remedy.apply }, remedy.label);
    setChildren(this.element, problem && warningNotice(problem.title, problem.text, button));
  }
}
