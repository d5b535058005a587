// The checkbox with which a customer accepts the shop's terms, if the shop requires that.

import { h, icon, setAttribute, setChildren } from "../lib/dom.js";

/** Create the checkbox. The checkout view reuses it, so that it stays ticked across redraws. */
export function termsCheckbox({ settings }) {
  const input = h("input", {
    type: "checkbox",
    id: "accept-terms",
    required: true,
    "aria-describedby": "accept-error",
    onchange: () => setError(""),
  });
  const link = h("a", { target: "_blank", rel: "noopener" });
  const error = h("p", { class: "field-error", id: "accept-error", hidden: true });
  const element = h(
    "div",
    { class: "stack-s" },
    h("div", { class: "check" }, input, h("label", { for: "accept-terms" }, "I accept: ", link)),
    error,
  );

  function setError(text) {
    setChildren(error, text !== "" && [icon("alert"), text]);
    error.hidden = text === "";
    setAttribute(input, "aria-invalid", text === "" ? null : "true");
  }

  return {
    /** The checkbox, or null if there are no terms to accept. */
    get element() {
      const page = settings.pages.find(({ name }) => name === settings.accept);
      if (page === undefined) return null;
      setChildren(link, page.name);
      link.href = page.url;
      return element;
    },
    /** Return whether the order may be placed. If not, show an error at the checkbox. */
    check() {
      if (this.element === null || input.checked) return true;
      setError(`To place your order, please read and accept: ${settings.accept}.`);
      input.focus();
      return false;
    },
    /** Untick the checkbox, because the terms must be accepted for each order. */
    reset() {
      input.checked = false;
      setError("");
    },
  };
}
