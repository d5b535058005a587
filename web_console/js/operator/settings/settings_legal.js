// The section of the Settings view for the footer's pages: the shop's own, and links to others.

import { api } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h, icon, setChildren } from "../../lib/dom.js";
import { inLanguage } from "../../lib/i18n.js";
import { pageTitles } from "../../lib/page_titles.js";
import { FieldList, reportEdit, SelectField } from "../widgets/fields.js";
import { attempt } from "../widgets/requests.js";
import { PageChanges, PREFIX } from "./page_changes.js";
import { addressOf, button, isOwn, PageRow, ROW } from "./page_row.js";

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
