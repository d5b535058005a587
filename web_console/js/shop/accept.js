// The box by which a shopper accepts the shop's terms, where it wants that.

import { fill, h, icon, setAttribute } from "../lib/dom.js";

/** It is made once, so that it stays ticked whatever is drawn anew around it. */
export function acceptBox({ terms }) {
  const input = h("input", {
    type: "checkbox",
    id: "accept-terms",
    required: true,
    "aria-describedby": "accept-error",
    onchange: () => say(""),
  });
  const link = h("a", { target: "_blank", rel: "noopener" });
  const error = h("p", { class: "field-error", id: "accept-error", hidden: true });
  const element = h(
    "div",
    { class: "stack-s" },
    h("div", { class: "check" }, input, h("label", { for: "accept-terms" }, "I accept: ", link)),
    error,
  );

  function say(text) {
    fill(error, text !== "" && [icon("alert"), text]);
    error.hidden = text === "";
    setAttribute(input, "aria-invalid", text === "" ? null : "true");
  }

  return {
    /** The box, or null where there is nothing to accept. */
    get element() {
      const page = terms.pages.find(({ name }) => name === terms.accept);
      if (page === undefined) return null;
      fill(link, page.name);
      link.href = page.url;
      return element;
    },
    /** Whether the order may be placed; says so at the box where not. */
    check() {
      if (this.element === null || input.checked) return true;
      say(`Read and accept this to order: ${terms.accept}.`);
      input.focus();
      return false;
    },
    /** Each order is accepted anew. */
    done() {
      input.checked = false;
      say("");
    },
  };
}
