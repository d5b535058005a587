// The checkbox with which a customer accepts the shop's terms, if the shop requires that.

import { h, setText } from "../../lib/dom.js";
import { gettext, interpolate, interpolateNodes } from "../../lib/i18n.js";
import { errorMessage } from "../field.js";

export function termsCheckbox({ settings }) {
  const input = h("input", {
    type: "checkbox",
    id: "accept-terms",
    required: true,
    "aria-describedby": "accept-error",
    onchange: () => error.set(""),
  });
  const link = h("a", { href: "/", target: "_blank", rel: "noopener" });
  const error = errorMessage("accept-error", input);
  const element = h(
    "div",
    { class: "stack-s" },
    h(
      "div",
      { class: "check" },
      input,
      h(
        "label",
        { for: "accept-terms" },
        interpolateNodes(gettext("I accept: %(page)s"), { page: link }),
      ),
    ),
    error.element,
  );

  return {
    element,
    /** Show the checkbox if there are terms to accept. */
    draw() {
      const page = settings.pages.find(({ name }) => name === settings.accept);
      element.hidden = page === undefined;
      if (page === undefined) return;
      setText(link, page.name);
      link.href = page.url;
    },
    /** Return whether the order may be placed. If not, show an error at the checkbox. */
    check() {
      if (element.hidden || input.checked) return true;
      error.set(
        interpolate(gettext("To place your order, please read and accept: %(page)s."), {
          page: settings.accept,
        }),
      );
      input.focus();
      return false;
    },
    /** Untick the checkbox, because the terms must be accepted for each order. */
    reset() {
      input.checked = false;
      error.set("");
    },
  };
}
