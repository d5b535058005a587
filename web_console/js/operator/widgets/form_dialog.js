// A dialog with a form, which stays open until the server has accepted the submission.

import { openDialog } from "../../lib/dialog.js";
import { h, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { errorMessage, errorNotice } from "./error_notice.js";
import { IdempotencyKeys } from "./idempotency.js";
import { Submission } from "./requests.js";

let lastId = 0;

function nextId() {
  lastId += 1;
  return lastId;
}

/** A labelled text input or textarea. */
export class TextField {
  /**
   * @param {string} name
   * @param {string} label
   * @param {Record<string, any>} [options] further attributes of the input, and these:
   *   - `missing`: the error for an empty field; without it, the field is optional
   *   - `check`: a function that returns the error for a text, or null if the text is valid
   *   - `tag`: the input's element, if it is neither an input nor a textarea
   */
  constructor(
    name,
    label,
    {
      hint = null,
      missing = null,
      check = () => null,
      lines = 1,
      value = "",
      tag = lines > 1 ? "textarea" : "input",
      ...properties
    } = {},
  ) {
    const id = `ask-${nextId()}`;
    this.name = name;
    this.missing = missing;
    this.check = check;
    this.input = h(tag, {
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
    this.input.addEventListener("input", () => this.showError(null));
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

  /** The text, or undefined if it is empty. */
  get value() {
    return this.#text || undefined;
  }

  /** The text without the spaces around it, except in a password, where they count. */
  get #text() {
    const { type, value } = this.input;
    return type === "password" ? value : value.trim();
  }

  /** Return the value. If it is invalid, show the error and return null. */
  read() {
    const error = this.check(this.#text) || (this.value === undefined && this.missing);
    this.showError(error);
    return error ? null : this.value;
  }

  showValue(text) {
    if (this.input.value !== text) this.input.value = text ?? "";
    this.showError(null);
  }

  showError(text) {
    showError(this, text);
  }
}

/** A labelled checkbox or switch. */
export class CheckboxField {
  /**
   * @param {string} name
   * @param {string} label
   * @param {{ hint?: string | null, checked?: boolean, isSwitch?: boolean }} [options]
   */
  constructor(name, label, { hint = null, checked = false, isSwitch = false } = {}) {
    const id = `ask-${nextId()}`;
    this.name = name;
    this.input = h("input", {
      type: "checkbox",
      role: isSwitch && "switch",
      id,
      checked,
      "aria-describedby": hint ? `${id}-hint ${id}-error` : `${id}-error`,
      oninput: () => this.showError(null),
    });
    this.error = h("p", { class: "field-error", id: `${id}-error` });
    this.element = h(
      "div",
      {},
      h("label", { class: isSwitch ? "switch" : "check" }, this.input, label),
      hint && h("p", { class: "hint", id: `${id}-hint` }, hint),
      this.error,
    );
  }

  get value() {
    return this.input.checked;
  }

  read() {
    return this.value;
  }

  showValue(checked) {
    this.input.checked = Boolean(checked);
    this.showError(null);
  }

  showError(text) {
    showError(this, text);
  }
}

function showError({ input, error }, text) {
  setText(error, text || "");
  setAttribute(input, "aria-invalid", text ? "true" : null);
}

/** Show an API error at the field that it names, without the field's name in the API. */
export function showFieldError(field, error) {
  field.showError(errorMessage(error, "This").replace(/\.?$/, "."));
}

/**
 * Open a dialog with a form, and submit its values.
 *
 * @param {object} options
 * @param {unknown} options.title
 * @param {unknown} [options.notice] an element that is shown first, such as a warning
 * @param {unknown} [options.description]
 * @param {any[]} [options.fields] objects with `name`, `element`, `input` and `read()`; hidden ones
 *   are not read
 * @param {unknown} [options.content] the form's content, if it needs a layout other than one field
 *   below another
 * @param {string} options.confirmLabel
 * @param {boolean} [options.danger]
 * @param {string} [options.cancelLabel]
 * @param {(values: any, attempt: { key: string, isRetry: boolean }) => unknown} options.send
 *   `isRetry` means that an earlier attempt with the same idempotency key may have succeeded
 * @param {(error: import("../../lib/api.js").ApiError) => boolean} [options.showRefusal] returns
 *   whether it has shown an error in the form's content, so that the dialog need not
 * @param {(response: any) => void} options.done called after the dialog has closed
 */
export function openFormDialog({
  title,
  notice = null,
  description = null,
  fields = [],
  content = fields.map(({ element }) => element),
  confirmLabel,
  danger = false,
  cancelLabel = "Cancel",
  send,
  showRefusal = () => false,
  done,
}) {
  const id = `ask-${nextId()}`;
  const problem = h("div", { role: "alert" });
  const confirmButton = h(
    "button",
    {
      type: "submit",
      form: id,
      class: `button ${danger ? "danger" : "primary"}`,
    },
    confirmLabel,
  );
  const cancelButton = h(
    "button",
    {
      type: "button",
      class: "button",
      onclick: () => dialog.close(),
    },
    cancelLabel,
  );
  const idempotency = new IdempotencyKeys();
  const submission = new Submission();
  const submit = async () => {
    const visible = fields.filter(({ element }) => !element?.hidden);
    const values = Object.fromEntries(visible.map((field) => [field.name, field.read()]));
    const invalid = fields.find(({ name }) => values[name] === null);
    invalid?.input.focus();
    if (invalid) return;
    const sendAndClose = async () => {
      problem.replaceChildren();
      const response = await send(values, idempotency.keyFor(values));
      dialog.close();
      done(response);
    };
    await submission.run(confirmButton, sendAndClose, (error) => {
      idempotency.recordFailure(error);
      if (showRefusal(error)) return;
      const field = visible.find(({ name }) => name === error.details.field);
      if (field?.showError) {
        showFieldError(field, error);
        field.input.focus();
      } else {
        setChildren(problem, errorNotice(error));
        problem.scrollIntoView({ block: "nearest" });
      }
    });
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
    notice,
    description && h("p", { class: "muted" }, description),
    content,
    problem,
  );
  const dialog = openDialog({ title, body: [form], actions: [cancelButton, confirmButton] });
  (
    fields.find(({ input, element }) => input.type !== "checkbox" && !element?.hidden)?.input ??
    (danger ? cancelButton : confirmButton)
  ).focus();
}
