// What is left of clocks that were wrong.

import { fill, h } from "../lib/dom.js";
import { duration } from "./numbers.js";
import { picture } from "./pictures.js";

/** A notice while groups' log time is ahead of their clocks; otherwise nothing. */
export class ClockNotice {
  #said = "";

  constructor() {
    this.element = h("section", { "aria-labelledby": "clock-title", hidden: true });
  }

  show(groups) {
    const ahead = groups
      .filter((group) => group.ahead_seconds)
      .map((group) => `${group.name} by ${duration(group.ahead_seconds)}`);
    const said = ahead.join(", ");
    if (said === this.#said) return;
    this.#said = said;
    this.element.hidden = said === "";
    fill(
      this.element,
      h(
        "div",
        { class: "notice accent" },
        picture("question"),
        h(
          "p",
          {},
          h("span", { class: "title", id: "clock-title" }, "Log time is ahead of the clocks:"),
          ` ${said}. `,
          "Most clocks were wrong once. Sessions and keys last as long as ever, and dates are " +
            "right: nothing needs to be done.",
        ),
      ),
    );
  }
}
