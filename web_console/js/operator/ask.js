// A dialog with a form, which stays open until the server has done what it asks for.

import { ApiError } from "../lib/api.js";
import { openDialog } from "../lib/dialog.js";
import { fill, h, setText } from "../lib/dom.js";
import { errorNotice } from "./error_notice.js";
import { Once } from "./once.js";

let count = 0;

/** A labelled line, or lines, of text. */
export class TextField {
  /**
   * @param missing what to say where nothing is typed; without it that is right
   * @param check text -> what else is wrong with it, if anything
   * @param properties of the input besides
   */
  constructor(
    name,
    label,
    { hint = null, missing = null, check = () => null, lines = 1, value = "", ...properties } = {},
  ) {
    const id = `ask-${name}-${(count += 1)}`;
    Object.assign(this, { name, missing, check });
    this.input = h(lines > 1 ? "textarea" : "input", {
      class: "input",
      id,
      name,
      autocomplete: "off",
      dir: "auto",
      rows: lines > 1 ? lines : null,
      "aria-describedby": `${id}-hint ${id}-error`,
      ...properties,
    });
    this.input.value = value;
    this.error = h("p", { class: "field-error", id: `${id}-error` });
    this.element = h(
      "div",
      { class: "field" },
      h("label", { for: id }, label),
      this.input,
      h("p", { class: "hint", id: `${id}-hint` }, hint),
      this.error,
    );
  }

  /** What is typed, undefined for nothing; null where that is wrong, which is said. */
  read() {
    const text = this.input.value.trim();
    const wrong = this.check(text) || (!text && this.missing);
    setText(this.error, wrong || "");
    if (wrong) this.input.setAttribute("aria-invalid", "true");
    else this.input.removeAttribute("aria-invalid");
    return wrong ? null : text || undefined;
  }
}

/** A box to tick. */
export class TickField {
  constructor(name, label, { hint = null, ticked = false } = {}) {
    const id = `ask-${name}-${(count += 1)}`;
    this.name = name;
    this.input = h("input", {
      type: "checkbox",
      id,
      checked: ticked,
      "aria-describedby": hint ? `${id}-hint` : null,
    });
    this.element = h(
      "div",
      {},
      h("label", { class: "check" }, this.input, label),
      hint && h("p", { class: "hint", id: `${id}-hint` }, hint),
    );
  }

  read() {
    return this.input.checked;
  }
}

/**
 * Ask for what has to be known, then do it.
 *
 * @param fields each with name, element, input and read()
 * @param shown what the form has, where that is more than the fields one below the other
 * @param refuse what the button says that does nothing
 * @param send (values, { key, again }) -> a promise of the answer; `again`: it may have
 *   been done already, and the key is the same
 * @param done called with the answer, once the dialog is closed
 */
export function ask({
  title,
  says = null,
  fields = [],
  shown = fields.map(({ element }) => element),
  confirm,
  danger = false,
  refuse = "Cancel",
  send,
  done,
}) {
  const id = `ask-${(count += 1)}`;
  const problem = h("div", { role: "alert" });
  const yes = h(
    "button",
    {
      type: "submit",
      form: id,
      class: `button ${danger ? "danger" : "primary"}`,
    },
    confirm,
  );
  const no = h(
    "button",
    {
      type: "button",
      class: "button",
      onclick: () => dialog.close(),
    },
    refuse,
  );
  const once = new Once();
  let busy = false;
  const submit = async () => {
    const values = Object.fromEntries(fields.map((field) => [field.name, field.read()]));
    const wrong = fields.find(({ name }) => values[name] === null);
    wrong?.input.focus();
    if (wrong || busy) return;
    busy = true;
    yes.setAttribute("aria-busy", "true");
    problem.replaceChildren();
    try {
      const answer = await send(values, once.of(values));
      dialog.close();
      done(answer);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      once.failed(error);
      fill(problem, errorNotice(error));
    } finally {
      busy = false;
      yes.removeAttribute("aria-busy");
    }
  };
  const form = h(
    "form",
    {
      class: "stack",
      id,
      novalidate: true,
      onsubmit: (event) => {
        event.preventDefault();
        submit();
      },
    },
    says && h("p", { class: "muted" }, says),
    shown,
    problem,
  );
  const dialog = openDialog({ title, body: [form], actions: [no, yes] });
  (fields.find(({ input }) => input.type !== "checkbox")?.input ?? (danger ? no : yes)).focus();
}
