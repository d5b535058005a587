// A form that shows its errors both at the fields and in a summary that links to them.

import { newIdempotencyKey } from "../lib/api.js";
import { h, icon, setAttribute, setChildren } from "../lib/dom.js";
import { gettext, interpolate } from "../lib/i18n.js";
import { errorText } from "./error_texts.js";

/**
 * Create a form.
 *
 * @param fields fields from field.js; each may have a `check()` that returns an error text or ""
 * @param label the label of the submit button
 * @param failure the title of the error summary
 * @param submit an async function that takes an idempotency key; the key changes only when the user
 *   edits the form
 * @param mapErrors maps an ApiError to `[[field or null, text]]`, or to undefined for the default
 *   text
 */
export function createForm({
  fields,
  label,
  failure,
  submit,
  mapErrors = (_error) => /** @type {unknown} */ (undefined),
  buttonClass = "primary large block",
}) {
  let key = newIdempotencyKey();
  let busy = false;
  const summary = h("div", { tabindex: "-1", class: "summary" });
  const button = h("button", { type: "submit", class: `button ${buttonClass}` }, label);
  const element = h(
    "form",
    {
      class: "stack",
      novalidate: true,
      method: "post",
      oninput: () => {
        key = newIdempotencyKey();
      },
      onsubmit: async (event) => {
        event.preventDefault();
        if (busy || !check()) return;
        busy = true;
        setAttribute(button, "aria-busy", "true");
        try {
          await submit(key);
          setChildren(summary);
        } catch (error) {
          showErrors(mapErrors(error) ?? defaultErrors(error));
        } finally {
          busy = false;
          setAttribute(button, "aria-busy", null);
        }
      },
    },
    summary,
    fields.map((each) => each.element),
    h("div", {}, button),
  );

  function check() {
    const errors = fields
      .map((each) => [each, each.check?.() ?? ""])
      .filter(([, text]) => text !== "");
    showErrors(errors);
    return errors.length === 0;
  }

  function showErrors(errors) {
    for (const each of fields) each.setError(errors.find(([field]) => field === each)?.[1] ?? "");
    if (errors.length === 0) {
      setChildren(summary);
      return;
    }
    const focusHandler = (field) => (event) => {
      event.preventDefault(); // Following the link would change the hash, which is the route.
      field.input.focus();
    };
    const links = errors.map(([field, text]) =>
      h(
        "li",
        {},
        field === null
          ? text
          : h("a", { href: `#${field.input.id}`, onclick: focusHandler(field) }, text),
      ),
    );
    setChildren(
      summary,
      h(
        "div",
        { class: "notice bad", role: "alert" },
        icon("alert"),
        h("div", { class: "stack-s" }, h("p", { class: "title" }, failure), h("ul", {}, links)),
      ),
    );
    summary.focus();
  }

  return { element };
}

function defaultErrors(error) {
  if (!error.isTransient) return [[null, errorText(error)]];
  const { requestId: reference } = error;
  const kept = reference
    ? gettext("Your entries have been kept (reference %(reference)s).")
    : gettext("Your entries have been kept.");
  return [[null, `${errorText(error)} ${interpolate(kept, { reference })}`]];
}
