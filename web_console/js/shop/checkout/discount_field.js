// The checkout's field for a discount code.

import { DISCOUNT_CODE_CHARACTERS_MAX } from "../../../generated/constants.js";
import { announce, announceError } from "../../lib/announce.js";
import { h, icon, setAttribute, setText } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { gettext, interpolate, pgettext } from "../../lib/i18n.js";
import { declineText } from "../error_texts.js";
import { field, textOf } from "../field.js";

/**
 * Create the field. The draft holds the typed text and, separately, the code to price.
 *
 * @param onchoice called after the customer has applied or removed a code
 */
export function discountField(draft, onchoice) {
  const {
    input,
    box,
    setError,
    element: entry,
  } = field("discount-code", gettext("Discount code"), {
    type: "text",
    name: "typed_code",
    maxlength: DISCOUNT_CODE_CHARACTERS_MAX,
    autocomplete: "off",
    autocapitalize: "characters",
    spellcheck: "false",
    oninput: () => setError(""),
  });
  const applyButton = h(
    "button",
    { type: "submit", class: "button" },
    pgettext("discount code", "Apply"),
  );
  const appliedText = h("span", { class: "grow wrap-anywhere" });
  const removeButton = h(
    "button",
    { type: "button", class: "link-button small", onclick: remove },
    gettext("Remove code"),
  );
  const applied = h("p", { class: "applied-code" }, icon("check"), appliedText, removeButton);
  const note = h("p", { class: "hint wrap-anywhere" });
  const element = h("form", { class: "discount", onsubmit: apply }, entry, applied, note);
  box.append(applyButton);
  draft.bind(input);
  draft.subscribe(() => setError(""));
  let acceptedCode;

  function apply(event) {
    event.preventDefault();
    setError(textOf(input) === "" ? gettext("Enter a code.") : "");
    draft.set("discount_code", textOf(input));
    onchoice();
  }

  function remove() {
    clear();
    onchoice();
    input.focus();
  }

  function clear() {
    draft.set("discount_code", "");
    draft.set("typed_code", "");
  }

  return {
    element,
    clear,
    draw(quote) {
      const isWanted = draft.get("discount_code") !== "";
      const hadFocus = entry.contains(document.activeElement);
      acceptedCode = (isWanted && quote?.discount_code) || undefined;
      element.hidden = quote === null || !(quote.has_discount_codes || input.value !== "");
      entry.hidden = acceptedCode !== undefined;
      applied.hidden = acceptedCode === undefined;
      setAttribute(applyButton, "aria-busy", isWanted && "true");
      const notes = acceptedCode === undefined ? [] : [shippingText(quote), skippedText(quote)];
      setText(note, notes.filter(Boolean).join(" "));
      note.hidden = note.textContent === "";
      if (acceptedCode === undefined) return;
      setText(appliedText, interpolate(gettext("%(code)s applied"), { code: acceptedCode }));
      if (!hadFocus) return;
      removeButton.focus();
      announce([appliedText.textContent, note.textContent].filter(Boolean).join(". "));
    },
    /** The `discount_code` argument for the quote, or undefined. */
    get choice() {
      return draft.get("discount_code") || undefined;
    },
    /** The `discount_code` argument for the checkout, or undefined. */
    get value() {
      return acceptedCode;
    },
    /** Point out a code that was typed but never tried, and return the invalid controls. */
    check() {
      if (element.hidden || entry.hidden || textOf(input) === "" || input.ariaInvalid) return [];
      setError(gettext("This code has not been applied yet. Apply it, or order without it."));
      return [input];
    },
    /** Show why the code was refused, stop using it, and return the input. */
    showError(error) {
      const text = declineText(error) ?? gettext("This code is not valid.");
      draft.set("discount_code", "");
      entry.hidden = false;
      setError(text);
      announceError(text);
      return input;
    },
  };
}

/** Return the warning that a quote's code ends free shipping, or "". */
function shippingText({ total, total_without_code: without }) {
  if (without === undefined) return "";
  const warning = gettext("This code takes the order below the minimum for free shipping.");
  if (without >= total) return warning;
  const advice = gettext("Without the code, the total is only %(total)s.");
  return `${warning} ${interpolate(advice, { total: formatMoney(without) })}`;
}

/** Return the sentence that names the reduced items which a quote's code leaves out, or "". */
function skippedText({ lines, reduced_items: ids = [] }) {
  const items = lines.filter(({ item }) => ids.includes(item)).map(({ name }) => name);
  const text = gettext("This code does not apply to reduced items: %(items)s");
  return items.length > 0 ? interpolate(text, { items: items.join(", ") }) : "";
}
