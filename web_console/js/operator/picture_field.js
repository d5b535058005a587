// The image field of the product form. It accepts an uploaded photo or a URL.

import { announce } from "../lib/announce.js";
import { ApiError } from "../lib/api.js";
import { h, setChildren, setText } from "../lib/dom.js";
import { DropZone } from "./drop_zone.js";
import { errorNotice } from "./error_notice.js";
import { icon } from "./icons.js";
import { pictureUrl } from "./item_api.js";
import { uploadPhoto } from "./photo.js";

const URL_MAX = 500;

/** The image field, with the same interface as the fields in item_fields.js. */
export class PictureField {
  name = "picture";
  touched = false;
  #value = "";
  #upload = null;

  constructor() {
    this.image = h("img", {
      alt: "Product image",
      hidden: true,
      onerror: () =>
        setChildren(
          this.problem,
          h(
            "p",
            { class: "hint wrap-anywhere" },
            `No image could be loaded from ${this.image.src}`,
          ),
        ),
    });
    this.placeholder = h(
      "p",
      { class: "photo-none muted small" },
      icon("image"),
      h("span", {}, "Drop or paste a photo here."),
    );
    this.zone = new DropZone({
      accept: "image/*",
      label: "Choose a photo",
      onFile: (file) => this.uploadFile(file),
      children: [this.image, this.placeholder],
    });
    this.remove = h(
      "button",
      {
        type: "button",
        class: "button quiet",
        hidden: true,
        onclick: () => {
          this.#set("");
          this.zone.button.focus();
        },
      },
      "Remove image",
    );
    this.zone.button.after(this.remove);
    this.input = h("input", {
      class: "input",
      id: "item-picture",
      type: "url",
      inputmode: "url",
      autocomplete: "off",
      placeholder: "https://…",
      "aria-describedby": "item-picture-error",
      maxlength: URL_MAX,
      onchange: () => this.#readUrl(),
    });
    this.error = h("p", { class: "field-error", id: "item-picture-error" });
    this.problem = h("div", { role: "alert" });
    this.urlSection = h(
      "details",
      { class: "picture-address" },
      h("summary", {}, "Or use an image URL"),
      h("div", { class: "field" }, h("label", { for: "item-picture" }, "Image URL"), this.input),
    );
    this.element = h(
      "div",
      { class: "stack-s" },
      this.zone.element,
      this.problem,
      this.urlSection,
      this.error,
    );
  }

  showValue(value) {
    if (!this.touched) this.#show(value ?? "");
  }

  /** Upload a local photo and use it as the image. */
  async uploadFile(file) {
    this.problem.replaceChildren();
    this.zone.button.setAttribute("aria-busy", "true");
    const upload = uploadPhoto(file);
    this.#upload = upload;
    try {
      const name = await upload;
      if (this.#upload !== upload) return;
      this.#set(name);
      announce("Photo uploaded. Save to show it in the shop.");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (this.#upload === upload) setChildren(this.problem, errorNotice(error));
    } finally {
      if (this.#upload === upload) {
        this.#upload = null;
        this.zone.button.removeAttribute("aria-busy");
      }
    }
  }

  read() {
    if (this.#upload) {
      setText(this.error, "The photo is still uploading. Please wait.");
      return null;
    }
    this.#readUrl();
    return this.error.textContent ? null : this.#value;
  }

  #readUrl() {
    const text = this.input.value.trim();
    const invalid = text && !/^https:\/\/[!-~]+$/.test(text);
    this.#setError(invalid ? "Enter a URL that starts with https://" : "");
    if (invalid) this.urlSection.open = true;
    if (!invalid && text !== (this.#value.includes("://") ? this.#value : "")) this.#set(text);
  }

  #set(value) {
    this.touched = true;
    this.#show(value);
  }

  #show(value) {
    if (value === this.#value) return;
    this.#value = value;
    this.#setError("");
    this.problem.replaceChildren();
    this.input.value = value.includes("://") ? value : "";
    if (value) this.image.src = pictureUrl(value);
    this.image.hidden = !value;
    this.placeholder.hidden = Boolean(value);
    this.remove.hidden = !value;
    setText(this.zone.button, value ? "Choose another" : "Choose a photo");
  }

  #setError(text) {
    setText(this.error, text);
    if (text) this.input.setAttribute("aria-invalid", "true");
    else this.input.removeAttribute("aria-invalid");
  }
}
