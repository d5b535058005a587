// The pictures of the product form: uploaded photos or URLs, in the shop's order.

import {
  ITEM_PICTURES_MAX,
  PICTURE_CHARACTERS_MAX,
  THUMBNAIL_WIDTHS,
  UPLOADED_PICTURE_BYTES_MAX,
} from "../../../generated/constants.js";
import { announce } from "../../lib/announce.js";
import { ApiError } from "../../lib/api.js";
import { h, KeyedList, setAttribute, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { pictureUrl } from "../items/item_api.js";
import { DropZone } from "../widgets/drop_zone.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { reportEdit } from "../widgets/fields.js";
import { icon } from "../widgets/icons.js";
import { upload } from "../widgets/upload.js";
import { capitalise } from "../widgets/words.js";

const PHOTO_MIB_MAX = UPLOADED_PICTURE_BYTES_MAX / 2 ** 20;
const TOO_MANY = `A product can have at most ${ITEM_PICTURES_MAX} pictures.`;

/** The list of images, with the same interface as the fields in item_fields.js. */
export class PicturesField {
  name = "pictures";
  touched = false;
  #pictures = [];
  #queue = []; // The files that wait to be uploaded. The first one is on its way.
  #dragged = null;

  /** @param prefix the start of its elements' ids */
  constructor(prefix = "item") {
    const id = `${prefix}-picture`;
    this.list = h("ol", { class: "picture-list", "aria-label": "Pictures", hidden: true });
    this.tiles = new KeyedList(
      this.list,
      ({ picture }) => picture,
      ({ picture }) => this.#createTile(picture),
    );
    this.status = h("p", { class: "muted small wrap-anywhere" });
    this.bar = h("progress", { max: 1, "aria-label": "Upload", hidden: true });
    this.zone = new DropZone({
      accept: "image/*",
      label: "Add pictures",
      multiple: true,
      onFiles: (files) => {
        if (this.#queue.length === 0) this.problem.replaceChildren();
        for (const file of files) this.#enqueue(file);
      },
      children: [h("div", { class: "grow" }, this.status, this.bar)],
    });
    this.zone.element.classList.add("slim");
    this.input = h("input", {
      class: "input grow",
      id,
      type: "url",
      inputmode: "url",
      autocomplete: "off",
      placeholder: "https://…",
      "aria-describedby": `${id}-error`,
      maxlength: PICTURE_CHARACTERS_MAX,
      onkeydown: (event) => {
        if (event.key !== "Enter") return;
        event.preventDefault(); // Add the image instead of submitting the form.
        this.#addUrl();
      },
      oninput: () => {
        this.touched = true;
      },
    });
    this.error = h("p", { class: "field-error", id: `${id}-error`, role: "status" });
    this.problem = h("div", { class: "stack-s", role: "alert" });
    this.urlSection = h(
      "details",
      { class: "picture-address" },
      h("summary", {}, "Or use a picture URL"),
      h(
        "div",
        { class: "field" },
        h("label", { for: id }, "Picture URL"),
        h(
          "div",
          { class: "row-s" },
          this.input,
          h("button", { type: "button", class: "button", onclick: () => this.#addUrl() }, "Add"),
        ),
      ),
    );
    this.element = h(
      "div",
      { class: "stack-s pictures" },
      this.list,
      this.zone.element,
      this.problem,
      this.urlSection,
      this.error,
    );
    this.#drawUpload();
  }

  get value() {
    return this.#pictures;
  }

  get isEmpty() {
    return this.#pictures.length + this.#queue.length === 0 && !this.input.value.trim();
  }

  showValue(pictures) {
    if (!this.touched) this.#show(pictures);
  }

  /** Set the images as if the user had chosen them, but without drawing the form. */
  enter(pictures) {
    this.touched = true;
    this.#show(pictures);
  }

  read() {
    if (this.#queue.length) {
      setText(this.error, "The pictures are still uploading. Please wait.");
      return null;
    }
    return this.#addUrl() ? this.#pictures : null;
  }

  get #isFull() {
    return this.#pictures.length + this.#queue.length >= ITEM_PICTURES_MAX;
  }

  #enqueue(file) {
    if (this.#isFull) {
      this.#report(file, new ApiError("too_large", TOO_MANY));
    } else if (file.size > UPLOADED_PICTURE_BYTES_MAX) {
      this.#report(
        file,
        new ApiError("too_large", `A picture can be at most ${PHOTO_MIB_MAX} MiB.`),
      );
    } else {
      this.touched = true;
      this.#queue.push(file);
      this.#drawUpload();
      if (this.#queue.length === 1) this.#uploadQueue();
    }
  }

  /** Upload one file at a time, so that the images keep the order in which they were chosen. */
  async #uploadQueue() {
    const countBefore = this.#pictures.length;
    const onProgress = ({ done, total }) => {
      this.bar.value = total && done / total;
    };
    while (this.#queue.length) {
      const [file] = this.#queue;
      this.bar.value = 0;
      try {
        const { picture, warning } = await upload("/pictures", file, { onProgress });
        this.#set([...this.#pictures, picture]);
        if (warning) this.problem.append(warningNotice(file.name, capitalise(warning)));
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        this.#report(file, error);
      } finally {
        this.#queue.shift();
        this.#drawUpload();
      }
    }
    this.showError("");
    const count = this.#pictures.length - countBefore;
    if (count > 0) announce(`${plural(count, "picture")} uploaded. Save to update the shop.`);
  }

  #report(file, { code, message }) {
    const error = new ApiError(code, `“${file.name}” was not added: ${message}`);
    this.problem.append(errorNotice(error, { read: true }));
    const isTyping = document.activeElement?.matches(":read-write");
    if (!isTyping) this.problem.scrollIntoView({ block: "nearest" });
  }

  #drawUpload() {
    const [file, ...waiting] = this.#queue;
    const more = waiting.length ? ` and ${waiting.length} more` : "";
    setText(this.status, file ? `Uploading ${file.name}${more} …` : "Drop or paste pictures here.");
    this.bar.hidden = !file;
  }

  /** Add the URL that has been typed, if any. Return false if it is refused. */
  #addUrl() {
    const url = this.input.value.trim();
    const isValid = /^https:\/\/[!-~]+$/.test(url);
    const problem = isValid ? this.#isFull && TOO_MANY : "Enter a URL that starts with https://";
    this.showError((url && problem) || "");
    if (!url) return true;
    if (problem) {
      this.urlSection.open = true;
      return false;
    }
    this.input.value = "";
    this.#set([...this.#pictures, url]);
    return true;
  }

  #move(picture, index) {
    if (index < 0 || index >= this.#pictures.length) return;
    this.#set(this.#pictures.filter((each) => each !== picture).toSpliced(index, 0, picture));
    announce(`Moved to position ${index + 1} of ${this.#pictures.length}.`);
  }

  #remove(picture) {
    const index = this.#pictures.indexOf(picture);
    this.#set(this.#pictures.toSpliced(index, 1));
    const next = this.tiles.get(this.#pictures[index] ?? this.#pictures.at(-1));
    (next?.removeButton ?? this.zone.button).focus();
    announce("Picture removed.");
  }

  #set(pictures) {
    this.enter(pictures);
    reportEdit(this.element);
  }

  #show(pictures) {
    this.#pictures = [...new Set(pictures)];
    const count = this.#pictures.length;
    this.tiles.show(this.#pictures.map((picture, index) => ({ picture, index, count })));
    this.list.hidden = count === 0;
  }

  #createTile(picture) {
    const index = () => this.#pictures.indexOf(picture);
    const tile = new PictureTile(
      picture,
      (step) => this.#move(picture, index() + step),
      () => this.#remove(picture),
    );
    const listen = (name, listener) => tile.element.addEventListener(name, listener);
    listen("dragstart", () => {
      this.#dragged = picture;
    });
    listen("dragend", () => {
      this.#dragged = null;
    });
    listen("dragover", (event) => {
      if (this.#dragged !== null) event.preventDefault();
    });
    listen("drop", (event) => {
      event.preventDefault();
      if (this.#dragged !== null) this.#move(this.#dragged, index());
    });
    return tile;
  }

  showError(text) {
    setText(this.error, text);
    setAttribute(this.input, "aria-invalid", text !== "" && "true");
  }
}

/** The thumbnail of one image, with buttons that move and remove it. */
class PictureTile {
  constructor(picture, move, remove) {
    const button = (symbol, onclick) =>
      h("button", { type: "button", class: "button small quiet icon-only", onclick }, symbol);
    const failure = h(
      "p",
      { class: "muted small", title: picture, hidden: true },
      "Cannot be loaded",
    );
    this.image = h("img", {
      src: pictureUrl(picture, THUMBNAIL_WIDTHS.medium),
      draggable: "false",
      onerror: () => {
        this.image.hidden = true;
        failure.hidden = false;
      },
    });
    this.badge = h("span", { class: "badge" }, "Main");
    this.earlierButton = button(icon("back"), () => move(-1));
    this.laterButton = button(icon("arrow"), () => move(1));
    this.removeButton = button(icon("trash"), remove);
    this.element = h(
      "li",
      { draggable: "true" },
      h("div", { class: "picture-frame" }, this.image, failure, this.badge),
      h("div", { class: "picture-tools" }, this.earlierButton, this.laterButton, this.removeButton),
    );
  }

  update({ index, count }) {
    const name = `picture ${index + 1}`;
    setAttribute(this.image, "alt", `Picture ${index + 1} of ${count}`);
    this.badge.hidden = index > 0 || count === 1;
    // A button at the end of the list is only marked as disabled, so that it keeps the focus.
    for (const [button, label, isDisabled] of [
      [this.earlierButton, `Move ${name} earlier`, index === 0],
      [this.laterButton, `Move ${name} later`, index === count - 1],
      [this.removeButton, `Remove ${name}`, false],
    ]) {
      setAttribute(button, "aria-label", label);
      setAttribute(button, "title", label);
      setAttribute(button, "aria-disabled", isDisabled && "true");
    }
  }
}

/** Show pictures in an element, unless it shows them already. */
export function showThumbnails(element, pictures, size) {
  if (element.dataset.shown === pictures.join()) return;
  element.dataset.shown = pictures.join();
  const image = (each) => h("img", { src: pictureUrl(each, THUMBNAIL_WIDTHS[size]), alt: "" });
  element.replaceChildren(...pictures.map(image));
}
