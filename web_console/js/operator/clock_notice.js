// The notice that a group's log time is ahead, because the clocks were once wrong.

import { h, setChildren } from "../lib/dom.js";
import { icon } from "./icons.js";
import { formatDuration } from "./numbers.js";

/** A notice that is visible only while a group's log time is ahead of its clocks. */
export class ClockNotice {
  #shownText = "";

  constructor() {
    this.element = h("section", { "aria-labelledby": "clock-title", hidden: true });
  }

  show(groups) {
    const ahead = groups
      .filter((group) => group.ahead_seconds)
      .map((group) => `${group.name} by ${formatDuration(group.ahead_seconds)}`);
    const text = ahead.join(", ");
    if (text === this.#shownText) return;
    this.#shownText = text;
    this.element.hidden = text === "";
    setChildren(
      this.element,
      h(
        "div",
        { class: "notice accent" },
        icon("question"),
        h(
          "p",
          {},
          h("span", { class: "title", id: "clock-title" }, "Log time is ahead of the clocks:"),
          ` ${text}. `,
          "A majority of the clocks were set too far ahead at some point. Sessions and " +
            "idempotency keys still last as long as usual, and dates are correct. No action is " +
            "needed.",
        ),
      ),
    );
  }
}
