// The progress bar of an import or of its preview.

import { h, setAttribute, setText } from "../../lib/dom.js";

const STEPS = {
  sending: "Uploading the file",
  waiting: "Waiting for an earlier import to finish",
  reading: "Reading the file",
  comparing: "Comparing the file with your products",
  uploading: "Importing the products",
};

/** A card that names the current step and shows how much of it is done. */
export class ImportProgress {
  #timer = 0;

  constructor() {
    this.step = h("strong", { id: "import-step", role: "status" });
    this.percentage = h("span", { class: "muted", "aria-hidden": "true" });
    this.bar = h("progress", { "aria-labelledby": "import-step" });
    this.note = h("p", { class: "muted small" });
    this.element = h(
      "div",
      { class: "card card-pad stack-s import-progress", tabindex: "-1", hidden: true },
      h("p", { class: "row between" }, this.step, this.percentage),
      this.bar,
      this.note,
    );
  }

  /** Show the card after `delayMs`, so that quick work does not make the page jump. */
  start(note, delayMs = 0) {
    clearTimeout(this.#timer);
    setText(this.note, note);
    this.update({ step: "sending", done: 0, total: 0 });
    const show = () => {
      this.element.hidden = false;
    };
    if (delayMs > 0) this.#timer = setTimeout(show, delayMs);
    else show();
  }

  /** Show a step. A `total` of 0 means that its length is unknown. */
  update = ({ step, done, total }) => {
    const fraction = total > 0 ? Math.min(1, done / total) : null;
    setText(this.step, `${STEPS[step] ?? "Working"} …`);
    setText(this.percentage, fraction === null ? "" : `${Math.floor(100 * fraction)} %`);
    setAttribute(this.bar, "value", fraction);
  };

  stop() {
    clearTimeout(this.#timer);
    this.element.hidden = true;
  }
}
