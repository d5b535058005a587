// @ts-check
// The checkbox with which a customer consents to marketing mails, in the owner's wording.

import { h, setText } from "../../lib/dom.js";

/**
 * Create the checkbox. It is no part of the draft, because each order asks anew.
 *
 * @param {{ marketing_consent_text?: string | null }} settings
 */
export function consentCheckbox(settings) {
  const input = h("input", { type: "checkbox", id: "marketing-consent", autocomplete: "off" });
  const label = h("span", { class: "typed", dir: "auto" });
  const element = h("label", { class: "check consent", hidden: true }, input, label);

  function reset() {
    input.checked = false;
  }

  return {
    element,
    /**
     * Show the checkbox if the shop asks for consent.
     *
     * @param {boolean} hasEmail whether the form has a field for an email address
     */
    draw(hasEmail) {
      const wording = (hasEmail && settings.marketing_consent_text) || "";
      if (wording !== label.textContent) reset(); // A tick does not cover a new wording.
      setText(label, wording);
      element.hidden = wording === "";
    },
    /** The wording that the customer has ticked, or undefined. */
    get value() {
      return input.checked ? label.textContent : undefined;
    },
    reset,
  };
}
