// A dialog with a form, which stays open until the server has accepted the submission.

import { ApiError } from "../lib/api.js";
import { openDialog } from "../lib/dialog.js";
import { h, setChildren, setText } from "../lib/dom.js";
import { errorNotice } from "./error_notice.js";
import { IdempotencyKeys } from "./idempotency.js";

let lastId = 0;

function nextId() {
  lastId += 1;
  return lastId;
}

/** A labelled text input or textarea. */
export class TextField {
  /**
   * @param missing the error for an empty field; without it, the field is optional
   * @param check a function that returns the error for a text, or null if the text is valid
   * @param properties further attributes of the input
   */
  constructor(
    name,
    label,
    { hint = null, missing = null, check = () => null, lines = 1, value = "", ...properties } = {},
  ) {
    const id = `ask-${name}-${nextId()}`;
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

  /**
   * Return the text, or undefined if it is empty. If it is invalid, show the error and return
   * null.
   */
  read() {
    const text = this.input.value.trim();
    const error = this.check(text) || (!text && this.missing);
    setText(this.error, error || "");
    if (error) this.input.setAttribute("aria-invalid", "true");
    else this.input.removeAttribute("aria-invalid");
    return error ? null : text || undefined;
  }
}

/** A labelled checkbox. */
export class CheckboxField {
  constructor(name, label, { hint = null, checked = false } = {}) {
    const id = `ask-${name}-${nextId()}`;
    this.name = name;
    this.input = h("input", {
      type: "checkbox",
      id,
      checked,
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
 * Open a dialog with a form, and submit its values.
 *
 * @param fields objects with `name`, `element`, `input` and `read()`
 * @param content the form's content, if it needs a layout other than one field below another
 * @param cancelLabel the label of the cancel button
 * @param send an async function of `(values, { key, isRetry })`; `isRetry` means that an earlier
 *   attempt with the same idempotency key may have succeeded
 * @param done called with the response after the dialog has closed
 */
export function openFormDialog({
  title,
  description = null,
  fields = [],
  content = fields.map(({ element }) => element),
  confirmLabel,
  danger = false,
  cancelLabel = "Cancel",
  send,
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
  let busy = false;
  const submit = async () => {
    const values = Object.fromEntries(fields.map((field) => [field.name, field.read()]));
    const invalid = fields.find(({ name }) => values[name] === null);
    invalid?.input.focus();
    if (invalid || busy) return;
    busy = true;
    confirmButton.setAttribute("aria-busy", "true");
    problem.replaceChildren();
    try {
      const response = await send(values, idempotency.keyFor(values));
      dialog.close();
      done(response);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      idempotency.recordFailure(error);
      setChildren(problem, errorNotice(error));
    } finally {
      busy = false;
      confirmButton.removeAttribute("aria-busy");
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
    description && h("p", { class: "muted" }, description),
    content,
    problem,
  );
  const dialog = openDialog({ title, body: [form], actions: [cancelButton, confirmButton] });
  (
    fields.find(({ input }) => input.type !== "checkbox")?.input ??
    (danger ? cancelButton : confirmButton)
  ).focus();
}
