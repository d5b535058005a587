// The section of the Settings view for the footer's pages: the shop's own, and links to others.

import {
  HTTP_BODY_BYTES_MAX,
  PAGE_CHARACTERS_MAX,
  SLUG,
  SLUG_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h, icon, setChildren } from "../../lib/dom.js";
import { inLanguage } from "../../lib/i18n.js";
import { pageTitles } from "../../lib/page_titles.js";
import { FieldGroup, FieldList, fieldRow, reportEdit, SelectField } from "../widgets/fields.js";
import { showFieldError, TextField } from "../widgets/form_dialog.js";
import { MARKDOWN_HINT, showPreview } from "../widgets/markdown_preview.js";
import { attempt, RequestSequence } from "../widgets/requests.js";
import { PageChanges, PREFIX, readPage } from "./page_changes.js";
import { linkField } from "./settings_checkout.js";

const TEXT_BYTES_MAX = HTTP_BODY_BYTES_MAX - 1024; // A request also needs room for the title.
const NOT_LOADED = "The text could not be loaded. Reload the page to edit it.";
const ADDRESS_TAKEN = "Another page has this address.";
const BOTH_EDITED =
  "Someone else has changed this text. Copy what you need from theirs, and choose which to keep.";

/** The key under which an edited link refers to its row. JSON leaves it out. */
const ROW = Symbol("row");

/** The ways to recognise the row of a saved link, best first. */
const ROW_MATCHES = [
  (row, { url }) => row.origin?.url === url,
  (row, { name }) => row.origin?.name === name,
  (row, { url }) => row.value.url === url,
];

export function legalSection({ draft }) {
  const pages = new PagesField(draft);
  const accept = new AcceptField(pages);
  // The pages' contents are no setting, but they are edited, checked and discarded like one.
  const contents = {
    name: "contents",
    element: pages.element,
    get value() {
      return pages.unsavedContents;
    },
    read: () => pages.read(),
    showValue: () => pages.discardContents(),
  };
  let changes;
  return {
    description:
      "Most countries require a legal notice, terms and a privacy policy. Write them here, or " +
      "link to another site. They appear in the shop's footer.",
    fields: [contents, pages, accept],
    content: [pages.element, accept.element],
    update() {
      accept.followPages();
      pages.suggest();
    },
    complete(_, saved) {
      changes = pages.listChanges();
      const menu = changes.updateMenu(saved.menu);
      return { contents: undefined, pages: pages.value, accept: accept.value ?? null, menu };
    },
    async beforeSave(saved) {
      // With outdated links, saving fails anyway, and the form then catches up with them.
      if ((await api("GET", "/settings")).version === saved.version) await changes.prepare();
    },
    async afterSave() {
      await changes.finish();
      for (const edit of changes.edits) edit.editor.markSaved(edit);
    },
  };
}

/** The setting `accept`. It stores a name, but stays with the chosen page if that is renamed. */
class AcceptField extends SelectField {
  #row;

  constructor(pages) {
    super("accept", "Page that customers must accept at checkout", []);
    this.pages = pages;
    this.input.addEventListener("input", () => this.showValue(this.value));
  }

  showValue(name) {
    super.showValue(name);
    const rows = name ? this.pages.rows : [];
    this.#row =
      rows.find(({ value }) => value.name === name) ??
      rows.find(({ origin }) => origin?.name === name);
  }

  followPages() {
    const { rows, value } = this.pages;
    const chosen = this.#row ? rows.find((row) => row === this.#row)?.value.name : this.value;
    const names = [...new Set([...value.map(({ name }) => name), chosen].filter(Boolean))];
    this.setChoices([[undefined, "None"], ...names.map((name) => [name, name])]);
    if (chosen !== this.value) super.showValue(chosen);
    this.element.hidden = names.length === 0;
  }
}

/** The setting `pages`. Its value has only the links, but its rows also edit the texts. */
class PagesField extends FieldList {
  removed = []; // The rows of the stored pages that saving will remove.
  #unlinked = []; // The stored pages that the saved setting does not name.
  #suggestions = h("div", { class: "row-s", role: "group", "aria-label": "Suggested pages" });

  constructor(draft) {
    super("pages", { addLabel: "Link to a page", createRow: () => new PageRow(this) });
    this.draft = draft;
    const write = () => this.add([{ url: PREFIX, text: "" }]);
    this.buttons.prepend(button([icon("plus"), "Write a page"], write));
    this.element.append(this.#suggestions);
  }

  get unsavedContents() {
    const drafts = this.rows.map((row) => row.draft).filter((text) => text !== undefined);
    return { drafts, removed: this.removed.map(({ origin }) => origin.url) };
  }

  discardContents() {
    this.removed = [];
    for (const row of this.rows) row.discardDraft();
  }

  listChanges() {
    const edits = this.rows.filter((row) => row.isChanged).map((row) => row.change);
    const removals = this.removed
      .map(({ change }) => ({ ...change, url: change.origin.url }))
      .filter(({ url }) => !this.value.some((link) => link.url === url));
    return new PageChanges(edits, removals);
  }

  /**
   * Show the saved links, or their merge with the edited ones. A page keeps its row, and thus its
   * draft, even if someone else has renamed, moved or removed it.
   */
  showValue(links, settings) {
    const spare = new Set([...this.rows, ...this.removed]);
    const rows = links.map((link) => link[ROW]);
    for (const row of rows) spare.delete(row);
    for (const matches of ROW_MATCHES)
      for (const [index, link] of links.entries()) {
        rows[index] ??= [...spare].find((row) => matches(row, link));
        spare.delete(rows[index]);
      }
    for (const [index, link] of links.entries()) {
      rows[index] ??= new PageRow(this);
      rows[index].showLink(link, link[ROW] ? rows[index].origin : link);
    }
    const orphans = this.rows.filter((row) => spare.has(row) && row.draft !== undefined);
    this.#arrange([...rows, ...orphans]);
    this.#loadUnlinked(settings.pages);
  }

  #arrange(rows) {
    const isSame = rows.length === this.rows.length && rows.every((r, i) => r === this.rows[i]);
    if (!isSame) this.showRows(rows); // That would take the focus away.
  }

  async askToRemove(row) {
    const isStored = isOwn(row.origin?.url);
    const isAccepted = this.draft.accept && this.draft.accept === row.value.name;
    if (row.origin || row.draft) {
      const lost = isStored ? "its text and its links in the footer and the menu are" : "it is";
      const confirmed = await confirmDialog({
        title: `Remove “${row.value.name ?? row.origin?.name ?? "New page"}”?`,
        text:
          (row.origin
            ? `When you save, ${lost} removed from the shop.`
            : "Its text will be lost.") +
          (isAccepted ? " Customers will no longer have to accept a page at checkout." : ""),
        confirmLabel: "Remove page",
        danger: true,
      });
      if (!confirmed) return;
    }
    if (isStored) this.removed.push(row);
    this.#arrange(this.rows.filter((each) => each !== row));
    this.addButton.focus();
    reportEdit(this.element);
  }

  restore(row) {
    this.removed = this.removed.filter((each) => each !== row);
    this.#arrange([...this.rows, row]);
  }

  async #loadUnlinked(linked) {
    const { pages = [] } = (await attempt(() => api("GET", "/pages"))) ?? {};
    this.#unlinked = pages
      .map(({ slug, title }) => ({ name: title, url: PREFIX + slug }))
      .filter((page) => !linked.some(({ url }) => url === page.url));
    this.suggest();
  }

  /** Offer the stored pages without a link, and the usual titles in the shop's language. */
  async suggest() {
    const { language } = this.draft;
    const titles = await inLanguage(language, pageTitles).catch(pageTitles);
    const usual = titles.map((name, index) => {
      // A title without Latin letters gives no address.
      const url = addressOf(name) === PREFIX ? addressOf(pageTitles()[index]) : addressOf(name);
      return { name, url, text: "" };
    });
    const taken = this.value;
    const offers = [];
    for (const page of [...this.#unlinked, ...usual])
      if (![...taken, ...offers].some(({ name, url }) => name === page.name || url === page.url))
        offers.push(page);
    const state = JSON.stringify(offers);
    if (language !== this.draft.language || state === this.offered) return;
    this.offered = state;
    setChildren(
      this.#suggestions,
      h("span", { class: "muted small" }, "Start with"),
      offers.map((page) => button(page.name, () => this.#startWith(page), "small")),
    );
    this.#suggestions.hidden = offers.length === 0;
  }

  #startWith(page) {
    this.add([page]);
    this.rows.at(-1).text.input.focus();
  }
}

/** The fields of one page, which is either the shop's own or a link to another site. */
class PageRow extends FieldGroup {
  origin; // The page's name and address before the edits, unless it is new.
  #base; // The stored text that the user has seen, once it is loaded.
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

  constructor(list) {
    const name = new TextField("name", "Page name", { missing: "Enter a name." });
    const link = linkField("url", "Link", { missing: "Enter the page's address." });
    const address = new TextField("url", "Address in the shop", {
      spellcheck: "false",
      check: (url) => this.#checkAddress(url),
    });
    const text = new TextField("text", "Text", {
      lines: 10,
      hint: MARKDOWN_HINT,
      check: (markdown) => this.#checkText(markdown),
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
    Object.assign(this, { list, title: name, link, address, text });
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
  showValue(page) {
    if (page.text !== undefined) this.#showStored(page.text);
    this.showLink(page, page.url && page.text === undefined ? page : undefined);
    this.followsName = !this.origin;
  }

  showLink({ name, url }, origin) {
    const own = isOwn(url);
    this.origin = origin;
    this.followsName = false;
    this.title.showValue(name);
    (own ? this.address : this.link).showValue(url);
    this.link.element.hidden = own;
    this.address.element.hidden = this.text.element.hidden = !own;
    this.text.input.readOnly = this.#base === undefined;
    if (own && origin) this.#load(origin.url);
  }

  async #load(url) {
    const isOutdated = this.#loads.start();
    const page = await attempt(() => readPage(url));
    if (isOutdated() || this.#isEdited) return;
    if (page !== undefined) this.#showStored(page?.text ?? "");
    else if (this.#base === undefined) this.text.showError(NOT_LOADED);
  }

  #showStored(text) {
    this.#base = text;
    this.#isEdited = false;
    this.#comparison.hidden = true;
    this.text.showValue(text);
    this.text.input.readOnly = false;
  }

  discardDraft() {
    if (this.#isEdited) this.#showStored(this.#base);
  }

  /** Continue from a change that has been saved completely. */
  markSaved({ name, url, draft }) {
    this.origin = { name, url };
    this.#base = draft ?? this.#base;
    this.#written.clear();
  }

  recordWrite(url, text) {
    this.#written.add(`${url} ${text}`);
  }

  /** Return whether a stored text comes from this row, or belongs to a page that is being removed. */
  mayReplace(url, text) {
    const isRemoved = ({ change }) => change.origin.url === url && change.base === text;
    return this.#written.has(`${url} ${text}`) || this.list.removed.some(isRemoved);
  }

  refuseAddress() {
    this.#refuse("url", ADDRESS_TAKEN);
  }

  refuseText(theirs) {
    this.#theirs.showValue(theirs);
    this.#comparison.hidden = false;
    this.#refuse("text", BOTH_EDITED);
  }

  refuseRemoval(theirs) {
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
  #refuse(name, message) {
    reportEdit(this.element);
    const field = `pages.${this.list.rows.indexOf(this)}.${name}`;
    throw new ApiError("conflict", message, { details: { field } });
  }

  /** End a conflict with the text that will replace the other person's. */
  #resolve(text) {
    this.#showStored(this.#theirs.input.value);
    this.text.showValue(text);
    this.text.input.focus();
    reportEdit(this.text.input);
  }

  #checkAddress(url) {
    if (!new RegExp(`^${PREFIX}${SLUG}$`).test(url))
      return "Enter an address such as /pages/terms, with only a-z, 0-9 and hyphens in its name.";
    // If pages swapped their addresses, a save that fails halfway would lose a text.
    const isTaken = (row) => row !== this && [row.value.url, row.origin?.url].includes(url);
    return this.isChanged && this.list.rows.some(isTaken) && ADDRESS_TAKEN;
  }

  #checkText(text) {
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
    const showError = (error) => {
      showFieldError(this.text, error);
      this.text.input.focus();
    };
    await attempt(async () => {
      const body = { text: this.#markdown };
      showPreview(this.title.value, (await api("POST", "/page-preview", { body })).html);
    }, showError);
  }
}

function button(label, onclick, size = "") {
  return h("button", { type: "button", class: `button ${size}`, onclick }, label);
}

function isOwn(url) {
  return url?.startsWith(PREFIX) ?? false;
}

/** Return the address for a name: /pages/ueber-uns for "Über uns". */
function addressOf(name) {
  const letters = name
    .toLowerCase()
    .replaceAll("ß", "ss")
    .normalize("NFKD")
    .replace(/([aou])\u0308/g, "$1e")
    .replace(/\p{M}/gu, "");
  return PREFIX + (letters.match(/[a-z0-9]+/g) ?? []).join("-").slice(0, SLUG_CHARACTERS_MAX);
}
