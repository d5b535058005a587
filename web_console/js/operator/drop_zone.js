// A place that takes files: chosen, dropped, or pasted.

import { h } from "../lib/dom.js";

/**
 * @param accept what the browser offers to choose from
 * @param label of the button that opens the choice
 * @param taken called with each file
 */
export class DropZone {
  constructor({ accept, label, taken, children = [], ...properties }) {
    this.taken = taken;
    this.input = h("input", {
      type: "file",
      accept,
      class: "visually-hidden",
      tabindex: "-1",
      "aria-hidden": "true",
      onchange: () => {
        this.#take(this.input.files);
        this.input.value = ""; // So that the same file can be chosen again.
      },
    });
    this.button = h(
      "button",
      {
        type: "button",
        class: "button",
        onclick: () => this.input.click(),
      },
      label,
    );
    this.element = h(
      "div",
      {
        class: "drop-zone",
        ...properties,
        ondragover: (event) => {
          if (!event.dataTransfer.types.includes("Files")) return;
          event.preventDefault();
          this.element.classList.add("over");
        },
        ondragleave: (event) => {
          if (!this.element.contains(event.relatedTarget)) this.element.classList.remove("over");
        },
        ondrop: (event) => {
          event.preventDefault();
          this.element.classList.remove("over");
          this.#take(event.dataTransfer.files);
        },
      },
      children,
      this.button,
      this.input,
    );
  }

  /** Take what is pasted anywhere on the page, while this is shown. */
  paste = (event) => {
    if (this.element.isConnected && event.clipboardData.files.length) {
      event.preventDefault();
      this.#take(event.clipboardData.files);
    }
  };

  #take(files) {
    if (files.length) this.taken(files[0]);
  }
}
