// @ts-check
// The field of the Filters page that merges spellings of an option's name or value.

import { OPTION_ALIASES_MAX } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { h, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { reportEdit, SelectField } from "../widgets/fields.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { attempt, RequestSequence } from "../widgets/requests.js";

const SCOPE =
  "Merging affects only filters and swatches. The search goes by each product's own words.";
const HINT = `${SCOPE} Your products and orders keep their spelling.`;
const CHOICES_LIST = "merge-choices";
const collator = new Intl.Collator("en", { sensitivity: "base" });

/** The setting `option_aliases`, below the merges that the server suggests. */
export class AliasesField {
  name = "option_aliases";
  /** @type {Api.OptionAlias[]} */
  value = [];
  /** @type {Api.OptionAlias[]} */
  #suggested = [];
  #requests = new RequestSequence();
  #suggestions = h("div", { class: "stack-s", role: "group", "aria-label": "Probably the same" });
  #merges = h("div", { class: "stack-s", role: "group", "aria-label": "Merged" });

  /** @param {() => Api.OptionValues[]} options returns the options to offer for a merge by hand */
  constructor(options) {
    const onclick = () => this.#ask(options());
    this.button = h("button", { type: "button", class: "button", onclick }, "Merge by hand");
    this.element = h(
      "div",
      { class: "stack" },
      h(
        "div",
        { class: "field" },
        h("span", { class: "label" }, "Spellings"),
        h("p", { class: "hint" }, HINT),
      ),
      this.#suggestions,
      this.#merges,
      h("div", {}, this.button),
    );
  }

  read() {
    return this.value;
  }

  /** @param {Api.OptionAlias[]} [aliases] */
  showValue(aliases) {
    this.value = aliases ?? [];
    this.#draw();
  }

  /** Return the row of the merge that the server has refused. @param {string[]} path */
  find([index]) {
    const element = this.#merges.querySelectorAll(".row")[Number(index)];
    const showError = (/** @type {string | null} */ text) => {
      setText(element.querySelector(".field-error"), text ?? "");
      setAttribute(element.querySelector("button"), "aria-invalid", text ? "true" : null);
    };
    return element && { element, showError };
  }

  /** Ask for suggestions, which depend on the saved merges. */
  async refresh() {
    const isOutdated = this.#requests.start();
    const found = await attempt(() => api("GET", "/settings/option-aliases/suggestions"));
    if (!found || isOutdated()) return; // Merging by hand still works.
    this.#suggested = found.aliases;
    this.#drawSuggestions();
  }

  #draw() {
    const rows = this.value.map((alias) =>
      row(alias, "is shown as", "Undo", () => this.#edit(this.value.filter((a) => a !== alias))),
    );
    showRows(this.#merges, rows);
    this.button.hidden = this.value.length >= OPTION_ALIASES_MAX;
    this.#drawSuggestions();
  }

  #drawSuggestions() {
    const open = this.button.hidden ? [] : this.#suggested.filter((each) => !this.#has(each));
    const rows = open.map((alias) =>
      row(alias, "looks like", "Merge", () => this.#edit([...this.value, alias])),
    );
    showRows(this.#suggestions, rows);
  }

  /** @param {Api.OptionAlias} alias */
  #has({ option, spelling }) {
    return this.value.some((a) => isSame(a.option, option) && isSame(a.spelling, spelling));
  }

  /** @param {Api.OptionAlias[]} aliases */
  #edit(aliases) {
    const buttons = () => [...this.element.querySelectorAll("button:not([hidden])")];
    const position = Math.max(0, buttons().indexOf(document.activeElement));
    this.showValue(aliases);
    (buttons()[position] ?? buttons().at(-1)).focus();
    reportEdit(this.element);
  }

  /** @param {Api.OptionValues[]} options */
  #ask(options) {
    const names = options.map(({ name }) => name);
    const option = new SelectField("option", "What to merge", [
      [undefined, "Two names of options"],
      ...names.map((name) => [name, `Two values of ${name}`]),
    ]);
    const input = { list: CHOICES_LIST, maxlength: 100, missing: "Enter a name or a value." };
    const spelling = new TextField("spelling", "Spelling", {
      ...input,
      check: (/** @type {string} */ text) =>
        this.#has({ option: option.value, spelling: text, shown_as: "" }) &&
        "This spelling is already merged. Undo that merge first.",
    });
    const shownAs = new TextField("shown_as", "Show it as", {
      ...input,
      check: (/** @type {string} */ text) =>
        text &&
        isSame(text, spelling.value) &&
        "Enter another spelling. Filters already ignore case and accents.",
    });
    const choices = h("datalist", { id: CHOICES_LIST });
    const offer = () => {
      const texts = options.find(({ name }) => name === option.value)?.values ?? names;
      setChildren(
        choices,
        texts.map((value) => h("option", { value })),
      );
    };
    option.input.addEventListener("change", offer);
    offer();
    openFormDialog({
      title: "Merge two spellings",
      description: SCOPE,
      fields: [option, spelling, shownAs],
      content: [option.element, spelling.element, shownAs.element, choices],
      confirmLabel: "Merge",
      send: (alias) => alias,
      done: (alias) => {
        this.showValue([...this.value, alias]);
        reportEdit(this.element);
      },
    });
  }
}

/** @param {string | null} [one] @param {string | null} [other] */
function isSame(one, other) {
  return collator.compare(one ?? "", other ?? "") === 0;
}

/** @param {HTMLElement} group @param {Element[]} rows */
function showRows(group, rows) {
  group.hidden = rows.length === 0;
  setChildren(group, h("p", { class: "muted small" }, group.getAttribute("aria-label")), rows);
}

/** @param {Api.OptionAlias} alias @param {string} verb @param {string} action @param {() => void} onclick */
function row({ option, spelling, shown_as }, verb, action, onclick) {
  const prefix = option ? `${option}: ` : "";
  const text = `${prefix}“${spelling}” ${verb} “${shown_as}”`;
  const label = { "aria-label": `${action}: ${text}` };
  return h(
    "div",
    { class: "row" },
    h("div", { class: "grow wrap-anywhere" }, text, h("p", { class: "field-error" })),
    h("button", { type: "button", class: "button small", ...label, onclick }, action),
  );
}
