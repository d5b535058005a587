// A product's description: plain text, or Markdown with a toolbar and a preview.

import { SEARCHED_DESCRIPTION_CHARACTERS_MAX } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { h, setText } from "../../lib/dom.js";
import { ItemField } from "../items/item_fields.js";
import { errorNotice } from "../widgets/error_notice.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { MARKDOWN_HINT, previewNodes } from "../widgets/markdown_preview.js";

const PREVIEW_DELAY_MS = 300;
const PLAIN_HINT = `Shown on the product page. Search covers the first ${SEARCHED_DESCRIPTION_CHARACTERS_MAX} characters.`;

/** Each match ends before a character that Markdown could take for markup. */
const BEFORE_MARKUP = /^\s*\d+(?=[.)](?:\s|$))|^\s*(?=[-+=#>~])|(?=[\\`*_[\]<|]|&#?\w+;)/gm;

const BOLD = /\*\*.*\*\*/;

/** The buttons. Each changes the selection, including what `before` and `after` find around it. */
const FORMATS = {
  Bold: {
    before: /(\*\*)?$/,
    after: /^(\*\*)?/,
    change: (text) =>
      BOLD.test(text)
        ? text.replaceAll("**", "")
        : (text || "bold text").replace(/^( *(?:- |#+ )?)(.*\S)/gm, "$1**$2**"),
    selects: /^(\**).*?(\**)$/s, // Its groups are what stays unselected afterwards.
  },
  List: {
    before: /^.*$(?!\n)/m,
    after: /^.*/,
    change: (text) =>
      text.replace(/^- /.test(text) ? /^- /gm : /^(?:\\[-*] |(?=.))/gm, (dash) =>
        dash === "- " ? "" : "- ",
      ) || "- ",
    selects: /(.*)()/s,
  },
  Link: {
    change: (text) =>
      (text.trim() ? text : `${text}link text`).replace(/\S(.*\S)?/, "[$&](https://)"),
    selects: /(.*\]\()https:\/\/(.*)/s,
  },
};

/**
 * The description, whose value is `{ text, isMarkdown }`. The checkbox declares that the text is
 * Markdown. A button converts a plain text instead, so that its asterisks and dashes stay visible.
 */
export class DescriptionField extends ItemField {
  #previewed = "";
  #conversion = new Map(); // For undo and redo: whether each of these texts is Markdown.
  #timer = 0;

  constructor() {
    super("description", "Description", { lines: 6 });
    this.formatted = new CheckboxField("formatted", "Format with Markdown");
    this.formatted.input.addEventListener("input", () => {
      this.touched = true;
    });
    this.input.addEventListener("input", ({ inputType }) => {
      const isMarkdown = this.#conversion.get(this.input.value);
      if (inputType?.startsWith("history") && isMarkdown !== undefined)
        this.formatted.showValue(isMarkdown);
    });
    const tools = Object.entries(FORMATS).map(([label, format]) => {
      const onclick = () => this.#format(format);
      return h("button", { type: "button", class: "button small", onclick }, label);
    });
    this.input.before(
      h(
        "div",
        { class: "row between" },
        h("div", { class: "row-s" }, tools),
        this.formatted.element,
      ),
    );
    this.preview = h("section", { class: "prose", dir: "auto", tabindex: "0" });
    this.preview.setAttribute("aria-label", "Preview");
    this.element.append(this.preview);
  }

  showValue({ text, isMarkdown }) {
    super.showValue(text);
    if (!this.touched) this.formatted.showValue(isMarkdown);
    const isFormatted = this.formatted.value;
    this.check = isFormatted ? "description_markdown" : "description";
    setText(this.hint, isFormatted ? MARKDOWN_HINT : PLAIN_HINT);
    const previewed = isFormatted ? this.text : "";
    this.preview.hidden = !previewed;
    if (previewed === this.#previewed) return;
    this.#previewed = previewed;
    clearTimeout(this.#timer);
    if (previewed) this.#timer = setTimeout(() => this.#preview(previewed), PREVIEW_DELAY_MS);
  }

  read() {
    const text = super.read();
    return text === null ? null : { text, isMarkdown: text !== "" && this.formatted.value };
  }

  async #preview(text) {
    const nodes = await api("POST", "/description-preview", { body: { text } }).then(
      ({ html }) => previewNodes(html),
      (error) => [errorNotice(error, { read: true })],
    );
    if (text === this.#previewed) this.preview.replaceChildren(...nodes);
  }

  #format({ before = /$/, after = /^/, change, selects }) {
    const { input } = this;
    const isPlain = !this.formatted.value;
    const { value, selectionStart: from, selectionEnd: to } = isPlain ? escapeMarkup(input) : input;
    const start = from - value.slice(0, from).match(before)[0].length;
    const end = to + value.slice(to).match(after)[0].length;
    const text = change(value.slice(start, end));
    const whole = value.slice(0, start) + text + value.slice(end);
    if (isPlain) this.#conversion.set(input.value, false).set(whole, true);
    this.formatted.showValue(true);
    input.focus();
    const { scrollTop } = input;
    input.select();
    document.execCommand("insertText", false, whole); // Unlike setRangeText, this can be undone.
    const [, head, tail] = text.match(selects);
    input.setSelectionRange(start + head.length, start + text.length - tail.length);
    input.scrollTop = scrollTop;
  }
}

/** Return an input's plain text as Markdown that looks the same, with the selection moved along. */
function escapeMarkup({ value, selectionStart, selectionEnd }) {
  const places = [...value.matchAll(BEFORE_MARKUP)].map((match) => match.index + match[0].length);
  const move = (position) => position + places.filter((place) => place < position).length;
  return {
    value: value.replace(BEFORE_MARKUP, "$&\\"),
    selectionStart: move(selectionStart),
    selectionEnd: move(selectionEnd),
  };
}
