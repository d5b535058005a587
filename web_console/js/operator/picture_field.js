// An item's picture: chosen, dropped, pasted, or somewhere else on the web.

import { ApiError } from "../lib/api.js";
import { announce } from "../lib/announce.js";
import { fill, h, setText } from "../lib/dom.js";
import { DropZone } from "./drop_zone.js";
import { errorNotice } from "./error_notice.js";
import { pictureUrl } from "./item_calls.js";
import { uploadPhoto } from "./photo.js";
import { picture as icon } from "./pictures.js";

const URL_MAX = 500;

/** A field of an item's form, as those of item_fields.js are. */
export class PictureField {
  name = "picture";
  touched = false;
  #value = "";
  #busy = null;

  constructor() {
    this.image = h("img", {
      alt: "The item's picture",
      hidden: true,
      onerror: () =>
        fill(
          this.problem,
          h("p", { class: "hint wrap-anywhere" }, `No picture can be seen at ${this.image.src}`),
        ),
    });
    this.none = h(
      "p",
      { class: "photo-none muted small" },
      icon("image"),
      h("span", {}, "Drop or paste a photo here."),
    );
    this.zone = new DropZone({
      accept: "image/*",
      label: "Choose a photo",
      taken: (file) => this.take(file),
      children: [this.image, this.none],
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
      "Remove it",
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
      onchange: () => this.#typed(),
    });
    this.error = h("p", { class: "field-error", id: "item-picture-error" });
    this.problem = h("div", { role: "alert" });
    this.address = h(
      "details",
      { class: "picture-address" },
      h("summary", {}, "Or use one from the web"),
      h(
        "div",
        { class: "field" },
        h("label", { for: "item-picture" }, "Address of the picture"),
        this.input,
      ),
    );
    this.element = h(
      "div",
      { class: "stack-s" },
      this.zone.element,
      this.problem,
      this.address,
      this.error,
    );
  }

  follow(value) {
    if (!this.touched) this.#show(value ?? "");
  }

  /** Take a photo from this machine. */
  async take(file) {
    this.problem.replaceChildren();
    this.zone.button.setAttribute("aria-busy", "true");
    const turn = (this.#busy = uploadPhoto(file));
    try {
      const name = await turn;
      if (this.#busy !== turn) return;
      this.#set(name);
      announce("The photo is here. Save to put it into the shop.");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (this.#busy === turn) fill(this.problem, errorNotice(error));
    } finally {
      if (this.#busy === turn) {
        this.#busy = null;
        this.zone.button.removeAttribute("aria-busy");
      }
    }
  }

  read() {
    if (this.#busy) {
      setText(this.error, "The photo is still on its way: wait a moment.");
      return null;
    }
    this.#typed();
    return this.error.textContent ? null : this.#value;
  }

  #typed() {
    const text = this.input.value.trim();
    const wrong = text && !/^https:\/\/[!-~]+$/.test(text);
    this.#say(wrong ? "It must be an address that begins with https://" : "");
    if (wrong) this.address.open = true;
    if (!wrong && text !== (this.#value.includes("://") ? this.#value : "")) this.#set(text);
  }

  #set(value) {
    this.touched = true;
    this.#show(value);
  }

  #show(value) {
    if (value === this.#value) return;
    this.#value = value;
    this.#say("");
    this.problem.replaceChildren();
    this.input.value = value.includes("://") ? value : "";
    if (value) this.image.src = pictureUrl(value);
    this.image.hidden = !value;
    this.none.hidden = Boolean(value);
    this.remove.hidden = !value;
    setText(this.zone.button, value ? "Choose another" : "Choose a photo");
  }

  #say(wrong) {
    setText(this.error, wrong);
    if (wrong) this.input.setAttribute("aria-invalid", "true");
    else this.input.removeAttribute("aria-invalid");
  }
}
