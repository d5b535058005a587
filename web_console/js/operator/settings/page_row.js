// @ts-check
// The fields of one of the footer's pages, with the draft of its text and any conflict over it.

import {
  HTTP_BODY_BYTES_MAX,
  PAGE_CHARACTERS_MAX,
  SLUG,
  SLUG_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h, icon } from "../../lib/dom.js";
import { FieldGroup, fieldRow, reportEdit } from "../widgets/fields.js";
import { showFieldError, TextField } from "../widgets/form_dialog.js";
import { MARKDOWN_HINT, showPreview } from "../widgets/markdown_preview.js";
import { attempt, RequestSequence } from "../widgets/requests.js";
import { PREFIX, readPage } from "./page_changes.js";
import { linkField } from "./settings_checkout.js";

/**
 * @typedef {Partial<Api.ShopPage>} Link
 * @typedef {object} PageList the list that a row belongs to
 * @property {PageRow[]} rows
 * @property {PageRow[]} removed the rows of the stored pages that saving will remove
 * @property {(row: PageRow) => void} askToRemove
 * @property {(row: PageRow) => void} restore
 */

const TEXT_BYTES_MAX = HTTP_BODY_BYTES_MAX - 1024; // A request also needs room for the title.
const NOT_LOADED = "The text could not be loaded. Reload the page to edit it.";
const ADDRESS_TAKEN = "Another page has this address.";
const TOO_MANY_PAGES =
  "The shop has too many pages to add or move one. First remove a page, and save only that change.";
const BOTH_EDITED =
  "Someone else has changed this text. Copy what you need from theirs, and choose which to keep.";

/** The key under which an edited link refers to its row. JSON leaves it out. */
export const ROW = Symbol("row");

/** The fields of one page, which is either the shop's own or a link to another site. */
export class PageRow extends FieldGroup {
  /** @type {Link | undefined} The page's name and address before the edits, unless it is new. */
  origin;
  /** @type {string | undefined} The stored text that the user has seen, once it is loaded. */
  #base;
  #isEdited = false;
  #written = new Set(); // The address and text of each write since the last complete save.
  #loads = new RequestSequence();
  #theirs = new TextField("", "Their text", { lines: 10, readonly: true });
  #comparison = h(
    "div",
    { class: "stack-s", hidden: true },
    this.#theirs.element,
    h(
      "div",
      { class: "row-s" },
      button("Keep my text", () => this.#resolve(this.text.input.value), "small"),
      button("Use their text", () => this.#resolve(this.#theirs.input.value), "small"),
    ),
  );

  constructor(/** @type {PageList} */ list) {
    const name = new TextField("name", "Page name", { missing: "Enter a name." });
    const link = linkField("url", "Link", { missing: "Enter the page's address." });
    const address = new TextField("url", "Address in the shop", {
      spellcheck: "false",
      check: (/** @type {string} */ url) => this.#checkAddress(url),
    });
    const text = new TextField("text", "Text", {
      lines: 10,
      hint: MARKDOWN_HINT,
      check: (/** @type {string} */ markdown) => this.#checkText(markdown),
    });
    text.element.append(
      h(
        "div",
        {},
        button("Preview", () => this.#preview(), "small"),
      ),
    );
    const label = { "aria-label": "Remove page", title: "Remove page" };
    const onclick = () => list.askToRemove(this);
    const remove = { type: "button", class: "button quiet icon-only", ...label, onclick };
    const content = h("div", { class: "stack" }, fieldRow(name, link, address), text.element);
    const element = h("div", { class: "removable" }, content, h("button", remove, icon("trash")));
    super([name, link, address, text], element);
    content.append(this.#comparison);
    this.list = list;
    this.title = name;
    this.link = link;
    this.address = address;
    this.text = text;
    name.input.addEventListener("input", () => {
      if (this.followsName) address.showValue(addressOf(name.value ?? ""));
    });
    address.input.addEventListener("input", () => {
      this.followsName = false;
    });
    text.input.addEventListener("input", () => {
      this.#isEdited = text.input.value !== this.#base || this.#written.size > 0;
    });
  }

  get value() {
    const url = (this.#isOwn ? this.address : this.link).value;
    return { name: this.title.value, url, [ROW]: this };
  }

  get #isOwn() {
    return !this.text.element.hidden;
  }

  /** The text, without the control characters that come with pasting from a PDF. */
  get #markdown() {
    return this.text.input.value.replace(/[^\P{Cc}\t\n]/gu, " ");
  }

  /** The text, if it was edited. */
  get draft() {
    return this.#isEdited ? this.#markdown : undefined;
  }

  get isChanged() {
    const { name, url } = this.value;
    return (
      this.#isOwn && (this.#isEdited || name !== this.origin?.name || url !== this.origin?.url)
    );
  }

  get change() {
    return {
      ...this.value,
      origin: this.origin,
      base: this.#base,
      draft: this.draft,
      editor: this,
    };
  }

  /** Show an added page. One that is not stored yet comes with a `text`. */
  showValue(/** @type {Link & { text?: string }} */ page) {
    if (page.text !== undefined) this.#showStored(page.text);
    this.showLink(page, page.url && page.text === undefined ? page : undefined);
    this.followsName = !this.origin;
  }

  /** @param {Link} link @param {Link} [origin] */
  showLink({ name, url }, origin) {
    const own = isOwn(url);
    this.origin = origin;
    this.followsName = false;
    this.title.showValue(name);
    (own ? this.address : this.link).showValue(url);
    this.link.element.hidden = own;
    this.address.element.hidden = this.text.element.hidden = !own;
    this.text.input.readOnly = this.#base === undefined;
    if (own && origin?.url) this.#load(origin.url);
  }

  async #load(/** @type {string} */ url) {
    const isOutdated = this.#loads.start();
    const page = await attempt(() => readPage(url));
    if (isOutdated() || this.#isEdited) return;
    if (page !== undefined) this.#showStored(page?.text ?? "");
    else if (this.#base === undefined) this.text.showError(NOT_LOADED);
  }

  #showStored(/** @type {string} */ text) {
    this.#base = text;
    this.#isEdited = false;
    this.#comparison.hidden = true;
    this.text.showValue(text);
    this.text.input.readOnly = false;
  }

  discardDraft() {
    if (this.#isEdited) this.#showStored(this.#base ?? "");
  }

  /** Continue from a change that has been saved completely. */
  markSaved(/** @type {import("./page_changes.js").Change} */ { name, url, draft }) {
    this.origin = { name, url };
    this.#base = draft ?? this.#base;
    this.#written.clear();
  }

  recordWrite(/** @type {string} */ url, /** @type {string} */ text) {
    this.#written.add(`${url} ${text}`);
  }

  /** Return whether a stored text comes from this row, or belongs to a page that is being removed. */
  mayReplace(/** @type {string} */ url, /** @type {string} */ text) {
    const isRemoved = this.list.removed.some(
      (row) => row.origin?.url === url && row.#base === text,
    );
    return isRemoved || this.#written.has(`${url} ${text}`);
  }

  refuseAddress() {
    this.#refuse("url", ADDRESS_TAKEN);
  }

  refuseExtraPage() {
    this.#refuse("url", TOO_MANY_PAGES);
  }

  refuseText(/** @type {string} */ theirs) {
    this.#theirs.showValue(theirs);
    this.#comparison.hidden = false;
    this.#refuse("text", BOTH_EDITED);
  }

  refuseRemoval(/** @type {string} */ theirs) {
    this.list.restore(this);
    this.#showStored(theirs);
    this.#refuse("text", "Someone else has changed this text. Read it before you remove the page.");
  }

  refuseRevival() {
    this.#base = "";
    this.#isEdited = true;
    this.#refuse("text", "Someone else has removed this page. Save again to bring it back.");
  }

  /** End the attempt to save with an error, which the form shows at a field of this row. */
  #refuse(/** @type {string} */ name, /** @type {string} */ message) {
    reportEdit(this.element);
    const field = `pages.${this.list.rows.indexOf(this)}.${name}`;
    throw new ApiError("conflict", message, { details: { field } });
  }

  /** End a conflict with the text that will replace the other person's. */
  #resolve(/** @type {string} */ text) {
    this.#showStored(this.#theirs.input.value);
    this.text.showValue(text);
    this.text.input.focus();
    reportEdit(this.text.input);
  }

  #checkAddress(/** @type {string} */ url) {
    if (!new RegExp(`^${PREFIX}${SLUG}$`).test(url))
      return "Enter an address such as /pages/terms, with only a-z, 0-9 and hyphens in its name.";
    // If pages swapped their addresses, a save that fails halfway would lose a text.
    const isTaken = (/** @type {PageRow} */ row) =>
      row !== this && [row.value.url, row.origin?.url].includes(url);
    return this.isChanged && this.list.rows.some(isTaken) && ADDRESS_TAKEN;
  }

  #checkText(/** @type {string} */ text) {
    if (!this.isChanged) return null;
    if (this.#base === undefined) return NOT_LOADED;
    if (!this.#comparison.hidden) return BOTH_EDITED;
    if (text === "") return "Write the page's text.";
    const isLong =
      [...this.#markdown].length > PAGE_CHARACTERS_MAX ||
      new Blob([JSON.stringify(this.#markdown)]).size > TEXT_BYTES_MAX;
    return isLong && "This text is too long. Split it into two pages.";
  }

  async #preview() {
    if (this.#comparison.hidden && this.text.read() === null) return this.text.input.focus();
    const showError = (/** @type {ApiError} */ error) => {
      showFieldError(this.text, error);
      this.text.input.focus();
    };
    await attempt(async () => {
      const body = { text: this.#markdown };
      showPreview(this.title.value, (await api("POST", "/page-preview", { body })).html);
    }, showError);
  }
}

/** @param {string | (string | Element)[]} label @param {() => void} onclick */
export function button(label, onclick, size = "") {
  return h("button", { type: "button", class: `button ${size}`, onclick }, label);
}

/** Return whether an address is that of one of the shop's own pages. */
export function isOwn(/** @type {string | undefined} */ url) {
  return url?.startsWith(PREFIX) ?? false;
}

/** Return the address for a name: /pages/ueber-uns for "Über uns". */
export function addressOf(/** @type {string} */ name) {
  const letters = name
    .toLowerCase()
    .replaceAll("ß", "ss")
    .normalize("NFKD")
    .replace(/([aou])\u0308/g, "$1e")
    .replace(/\p{M}/gu, "");
  return PREFIX + (letters.match(/[a-z0-9]+/g) ?? []).join("-").slice(0, SLUG_CHARACTERS_MAX);
}
