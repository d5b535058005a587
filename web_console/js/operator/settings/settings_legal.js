// The section of the Settings view for the footer's pages: the shop's own, and links to others.

import {
  HTTP_BODY_BYTES_MAX,
  PAGE_CHARACTERS_MAX,
  SLUG,
  SLUG_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h, icon, setChildren } from "../../lib/dom.js";
import { inLanguage } from "../../lib/i18n.js";
import { pageTitles } from "../../lib/page_titles.js";
import { FieldGroup, FieldList, fieldRow, reportEdit, SelectField } from "../widgets/fields.js";
import { showFieldError, TextField } from "../widgets/form_dialog.js";
import { MARKDOWN_HINT, showPreview } from "../widgets/markdown_preview.js";
import { attempt } from "../widgets/requests.js";
import { linkField } from "./settings_checkout.js";

/** The start of an own page's address, which is also its path in the API. */
const PREFIX = "/pages/";
const TEXT_BYTES_MAX = HTTP_BODY_BYTES_MAX - 1024; // A request also needs room for the title.
const NOT_LOADED = "The text could not be loaded. Reload the page to edit it.";

export function legalSection({ draft }) {
  const pages = new PagesField(draft);
  const accept = new SelectField("accept", "Page that customers must accept at checkout", []);
  return {
    description:
      "Most countries require a legal notice, terms and a privacy policy. Write them here, or " +
      "link to another site. They appear in the shop's footer.",
    fields: [pages, accept],
    content: [pages.element, accept.element],
    update() {
      // A page that was renamed or removed stays selected, so that saving asks for another.
      const names = pages.value.map(({ name }) => name);
      const choices = [...new Set([...names, accept.value].filter(Boolean))];
      accept.setChoices([[undefined, "None"], ...choices.map((name) => [name, name])]);
      accept.element.hidden = choices.length === 0;
      pages.suggest();
    },
    complete: (changes) =>
      changes.pages && { pages: changes.pages.map(({ name, url }) => ({ name, url })) },
    afterSave: (entered) => entered.pages && pages.saveTexts(entered.pages),
  };
}

/** The setting `pages`. In its value, an own page that must be written also has a `text`. */
class PagesField extends FieldList {
  texts = new Map(); // The last known text of each own page, by address.
  unlinked = null; // The stored pages that the saved setting does not name; null until loaded.
  #linked = [];
  #suggestions = h("div", { class: "row-s", role: "group", "aria-label": "Suggested pages" });

  constructor(draft) {
    super("pages", {
      addLabel: "Link to a page",
      removeLabel: "Remove page",
      createRow: (removeButton) => new PageRow(this, removeButton),
    });
    this.draft = draft;
    const write = () => this.add([{ url: PREFIX, text: "" }]);
    this.buttons.prepend(button([icon("plus"), "Write a page"], write));
    this.element.append(this.#suggestions);
  }

  showValue(links) {
    super.showValue(links);
    this.#linked = links.map(({ url }) => url);
    this.loadUnlinked();
  }

  loadUnlinked() {
    api("GET", "/pages").then(
      ({ pages }) => {
        this.unlinked = pages
          .map(({ slug, title }) => ({ name: title, url: PREFIX + slug }))
          .filter(({ url }) => !this.#linked.includes(url));
        this.suggest();
      },
      () => {}, // Only a new address needs the list, and its check tries again.
    );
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
    for (const page of [...(this.unlinked ?? []), ...usual])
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

  /** Write the pages that were edited, and then delete those that lost their link. */
  async saveTexts(links) {
    for (const { name, url, text } of links.filter((link) => link.text !== undefined)) {
      await api("PUT", url, { body: { title: name, text } });
      this.texts.set(url, text);
    }
    const urls = links.map(({ url }) => url);
    for (const url of this.#linked.filter((each) => isOwn(each) && !urls.includes(each)))
      await api("DELETE", url).catch((error) => {
        if (error.code !== "not_found") throw error;
      });
    this.#linked = urls;
  }
}

/** The fields of one page. A row is reused, so it has those of both kinds. */
class PageRow extends FieldGroup {
  #source = {}; // The page as it was before any edits. Its text is missing until it is loaded.

  constructor(list, removeButton) {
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
    const content = h("div", { class: "stack" }, fieldRow(name, link, address), text.element);
    super([name, link, address, text], h("div", { class: "removable" }, content, removeButton));
    Object.assign(this, { list, title: name, link, address, text });
    name.input.addEventListener("input", () => {
      if (this.followsName) address.showValue(addressOf(name.value ?? ""));
    });
    address.input.addEventListener("input", () => {
      this.followsName = false;
    });
  }

  get value() {
    const name = this.title.value;
    if (this.text.element.hidden) return { name, url: this.link.value };
    const page = { name, url: this.address.value };
    return this.#isEdited ? { ...page, text: this.#markdown } : page;
  }

  /** The text, without the control characters that come with pasting from a PDF. */
  get #markdown() {
    return this.text.input.value.replace(/[^\P{Cc}\t\n]/gu, " ");
  }

  get #isEdited() {
    const { name, url, text = "" } = this.#source;
    const isSame =
      name === this.title.value && url === this.address.value && text === this.text.input.value;
    return this.isNew || !isSame;
  }

  /** Show a link. Only a page that is not stored yet comes with a `text`. */
  showValue(page) {
    const own = isOwn(page.url);
    this.isNew = this.followsName = page.text !== undefined;
    this.#source = { text: this.list.texts.get(page.url), ...page };
    super.showValue(this.#source);
    this.link.element.hidden = own;
    this.address.element.hidden = this.text.element.hidden = !own;
    this.text.input.readOnly = this.#source.text === undefined;
    if (own && !this.isNew) this.#load(this.#source);
  }

  async #load(source) {
    let text = "";
    try {
      text = (await api("GET", source.url)).text.replace(/\r\n?/g, "\n"); // As a textarea does.
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.code !== "not_found") {
        if (source === this.#source && source.text === undefined) this.text.showError(NOT_LOADED);
        return;
      }
    }
    this.list.texts.set(source.url, text);
    if (source !== this.#source || this.text.input.value !== (source.text ?? "")) return;
    source.text = text;
    this.text.showValue(text);
    this.text.input.readOnly = false;
    reportEdit(this.element);
  }

  #checkAddress(url) {
    if (!new RegExp(`^${PREFIX}${SLUG}$`).test(url))
      return "Enter an address such as /pages/terms, with only a-z, 0-9 and hyphens in its name.";
    if (!this.isNew && url === this.#source.url) return null;
    if (this.list.unlinked === null) {
      this.list.loadUnlinked();
      return "Could not check whether this address is free. Save again in a moment.";
    }
    const others = this.list.rows.filter((row) => row !== this).map(({ value }) => value);
    const isTaken = [...others, ...this.list.unlinked].some((page) => page.url === url);
    return isTaken && "Another page has this address.";
  }

  #checkText(text) {
    if (!this.#isEdited) return null;
    if (this.#source.text === undefined) return NOT_LOADED;
    if (text === "") return "Write the page's text.";
    const isLong =
      [...this.#markdown].length > PAGE_CHARACTERS_MAX ||
      new Blob([JSON.stringify(this.#markdown)]).size > TEXT_BYTES_MAX;
    return isLong && "This text is too long. Split it into two pages.";
  }

  async #preview() {
    if (this.text.read() === null) return this.text.input.focus();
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
