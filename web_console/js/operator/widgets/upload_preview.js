// @ts-check
// The steps of an upload that is previewed first: choosing a file, the preview, and errors.

import { ApiError } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { DropZone } from "./drop_zone.js";
import { EncodingChoice } from "./encodings.js";
import { errorNotice } from "./error_notice.js";
import { formatBytes } from "./numbers.js";
import { Submission } from "./requests.js";
import { FILE_TYPES } from "./upload.js";

export class UploadPreview {
  #submission = new Submission();
  #fileName = "";
  #content = new Blob();

  /**
   * @param {object} options
   * @param {string} options.title
   * @param {string} options.hint
   * @param {number} options.bytesMax
   * @param {(content: Blob) => Promise<void>} options.check checks a file with
   *   `encoding.upload`, and calls `show`
   */
  constructor({ title, hint, bytesMax, check }) {
    this.encoding = new EncodingChoice(this.run.bind(this), () => {
      this.preview.hidden = true;
      return check(this.#content);
    });
    /** @param {File} file */
    const open = async (file) => {
      this.preview.hidden = true;
      this.#fileName = file.name;
      this.encoding.reset();
      if (file.size > bytesMax)
        throw new ApiError("too_large", `The file is larger than ${formatBytes(bytesMax)}.`);
      // Drop the file's MIME type, because browsers report many different ones for spreadsheets.
      this.#content = new Blob([file]);
      await check(this.#content);
      this.preview.focus();
    };
    this.zone = new DropZone({
      accept: FILE_TYPES,
      label: "Choose a file",
      onFiles: ([file]) => this.run(this.zone.button, () => open(file)),
      children: [h("p", { class: "title" }, title), h("p", { class: "muted" }, hint)],
    });
    this.problem = h("div", { class: "stack", role: "alert" });
    this.preview = h("section", {
      class: "card card-pad stack",
      "aria-label": "Preview",
      tabindex: -1,
      hidden: true,
    });
    this.elements = [this.zone.element, this.problem, this.preview];
  }

  /** @param {unknown[]} children */
  show(...children) {
    const title = h("h2", { class: "card-title wrap-anywhere" }, this.#fileName);
    setChildren(this.preview, title, this.encoding.notice, ...children);
    this.preview.hidden = false;
  }

  close() {
    this.preview.hidden = true;
    this.zone.button.focus();
  }

  /**
   * Create the button that confirms the preview.
   * @param {string} label
   * @param {() => Promise<void>} action
   */
  confirmButton(label, action) {
    const button = h("button", { type: "button", class: "button primary" }, label);
    button.onclick = () => this.run(button, action);
    return h("div", {}, button);
  }

  /**
   * Run one upload at a time, and show its error.
   * @param {HTMLElement} button
   * @param {() => Promise<void>} action
   */
  async run(button, action) {
    if (this.#submission.isBusy) return;
    this.problem.replaceChildren();
    await this.#submission.run(button, action, (error) => {
      /** @type {Api.TaxRowError[]} */
      const errors = error.details.errors ?? [];
      const texts = errors.map(({ row, reason }) => `Row ${row}: ${reason}`);
      // The message ends with the first error. If there are more, the list has them all.
      const rows = texts.length > 1 ? texts.map((text) => h("li", {}, text)) : [];
      if (rows.length > 0) error.message = error.message.replace(` ${texts[0]}`, "");
      const list = {
        class: "card card-pad stack-s wrap-anywhere row-errors",
        "aria-label": "Errors",
      };
      setChildren(
        this.problem,
        errorNotice(error, { read: this.preview.hidden }),
        this.preview.hidden && this.encoding.notice,
        rows.length > 0 && h("ul", list, rows),
      );
    });
  }
}
