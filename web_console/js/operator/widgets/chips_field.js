// @ts-check
// A form field for several values, which are chosen by name.

import { h, icon, setChildren } from "../../lib/dom.js";
import { normaliseText } from "../../lib/input.js";
import { reportEdit } from "./fields.js";
import { TextField } from "./form_dialog.js";
import { attempt } from "./requests.js";

/** @typedef {[value: string, name: string]} Choice */

const SEARCH_DELAY_MS = 200;
const collator = new Intl.Collator("en", { sensitivity: "base" });

/** A field in which each name that is typed or picked becomes a removable chip. */
export class ChipsField extends TextField {
  /** @type {string[]} */
  chosen = [];
  /** @type {Map<string, string>} The name of every value that has been offered. */
  names = new Map();
  /** @type {Choice[]} */
  #offered = [];
  #timer = 0;

  /**
   * @param {string} name
   * @param {string} label
   * @param {{ noun: string, search?: (text: string) => Promise<Choice[]>, hint?: string,
   *   placeholder?: string }} options `search` finds the choices, unless they are given to `offer`
   */
  constructor(name, label, { noun, search, ...options }) {
    const check = (/** @type {string} */ text) => text && `Choose a ${noun} from the list.`;
    super(name, label, { placeholder: `Add a ${noun}`, check, ...options });
    this.search = search;
    this.chips = h("div", { class: "chips" });
    this.list = h("datalist", { id: `${this.input.id}-options` });
    this.input.setAttribute("list", this.list.id);
    this.input.before(this.chips, this.list);
    this.input.onchange = () => this.addTyped();
    this.input.onfocus = this.input.oninput = () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#search(), SEARCH_DELAY_MS);
    };
    this.input.onkeydown = async (/** @type {KeyboardEvent} */ event) => {
      if (event.key !== "Enter") return;
      event.preventDefault(); // Do not submit the form.
      if (search) await this.#search();
      this.addTyped();
      if (this.input.value) this.read();
    };
  }

  get value() {
    if (this.input.value.trim()) return null;
    return this.chosen.length ? this.chosen : undefined;
  }

  /** @param {string[]} [values] */
  showValue(values) {
    super.showValue("");
    this.chosen = values ?? [];
    this.draw();
  }

  /** @param {Choice[]} choices */
  offer(choices) {
    this.#offered = choices;
    for (const [value, name] of choices) this.names.set(value, name);
    setChildren(
      this.list,
      choices.map(([, name]) => h("option", { value: name })),
    );
  }

  async #search() {
    const text = this.input.value;
    const { search } = this;
    if (!search || this.#offered.some(([, name]) => name === text)) return;
    const showError = () => this.showError("The list could not be loaded. Try again.");
    await attempt(async () => {
      const choices = await search(text.trim());
      if (text === this.input.value) this.offer(choices);
    }, showError);
  }

  /** Add the only choice that the text identifies. "Mug", "M-1" or "Mu" may be "Mug (M-1)". */
  addTyped() {
    const text = normaliseText(this.input.value);
    /** @type {((name: string) => boolean)[]} */
    const tests = [
      (name) => name === this.input.value,
      (name) => collator.compare(name, text) === 0,
      (name) => collator.compare(name.replace(/ \([^(]*\)$/, ""), text) === 0,
      (name) => name.endsWith(`(${text})`),
      (name) => collator.compare(name.slice(0, text.length), text) === 0,
    ];
    const matches = tests
      .map((test) => this.#offered.filter(([, name]) => test(name)))
      .find(({ length }) => length > 0);
    if (!text || matches?.length !== 1) return;
    this.add([matches[0][0]]);
    reportEdit(this.element);
  }

  /** @param {string[]} values */
  add(values) {
    this.showValue([...new Set([...this.chosen, ...values])]);
  }

  /** @param {string[]} values */
  remove(values) {
    this.chosen = this.chosen.filter((each) => !values.includes(each));
  }

  draw() {
    setChildren(
      this.chips,
      this.chosen.map((value) => this.chip(this.names.get(value) ?? value, [value])),
    );
  }

  /**
   * Create a chip that removes some values.
   * @param {string} name
   * @param {string[]} values
   */
  chip(name, values) {
    const onclick = () => {
      this.remove(values);
      this.draw();
      this.input.focus();
      reportEdit(this.element);
    };
    return h(
      "button",
      { type: "button", class: "chip wrap-anywhere", "aria-label": `Remove ${name}`, onclick },
      name,
      icon("close"),
    );
  }
}

/** A field that also takes names which are not in its list. */
export class OpenChipsField extends ChipsField {
  /** Return the values in a text, or an error. @type {(text: string) => string[] | string} */
  parse(text) {
    return [text];
  }

  /** @param {string[]} values */
  showValue(values) {
    if (JSON.stringify(values) === JSON.stringify(this.chosen)) return;
    this.chosen = values;
    this.draw();
  }

  addTyped() {
    const text = this.input.value.replace(/\p{Cc}/gu, " ").trim();
    const result = text && this.parse(text);
    if (typeof result === "string") return this.showError(result);
    super.showValue(this.chosen); // Empty the input.
    this.add(result);
    reportEdit(this.element);
  }

  read() {
    this.addTyped();
    return this.input.value.trim() ? null : this.chosen;
  }
}
