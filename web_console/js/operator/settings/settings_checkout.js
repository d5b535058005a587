// The section of the Settings view for the checkout form.

import { CONTACT_FIELDS, NOTE_CHARACTERS_MAX, QUANTITY_MAX } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { h, setText } from "../../lib/dom.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { integerField, reportEdit } from "../widgets/fields.js";
import { CheckboxField, openFormDialog, TextField } from "../widgets/form_dialog.js";

const EXAMPLE_CONSENT =
  "Email me news, offers and requests to review my purchases. I can unsubscribe at any time.";

export function checkoutSection({ draft }) {
  const ask = new ContactDetailsField();
  const guests = new CheckboxField("guests", "Let customers order without an account");
  const unpaid = integerField("unpaid_pieces", "Limit for unpaid orders", {
    min: 1,
    max: QUANTITY_MAX,
    unit: "units",
    placeholder: "No limit",
    hint: "The most units of a product that one customer can reserve without paying.",
  });
  const consent = new TextField("marketing_consent_text", "Marketing consent", {
    lines: 3,
    maxlength: NOTE_CHARACTERS_MAX,
    hint:
      "The wording of an optional box at the checkout, in your shop's language. The box needs " +
      "the customer's email address. Leave this empty to show no box. To see who has agreed, " +
      "export Marketing consents under Orders.",
  });
  const example = exampleWording(consent);
  const noAddress = warningNotice(
    "Customers cannot give their consent yet",
    "The box needs their email address. Tick it above, under “Ask customers for”.",
  );
  const numbers = h(
    "button",
    { type: "button", class: "button small", onclick: setNextOrderNumber },
    "Set the next order number …",
  );
  return {
    description: "Customers get order confirmations only if you have their email address.",
    fields: [ask, guests, unpaid, consent],
    content: [
      ask.element,
      guests.element,
      unpaid.element,
      h("div", { class: "stack-s" }, consent.element, example, noAddress),
      h("div", {}, numbers),
    ],
    update() {
      example.hidden = Boolean(consent.value);
      noAddress.hidden = !consent.value || draft.ask.includes("email");
      setText(
        ask.hint,
        draft.shipping_methods.length ? "Deliveries always ask for a name and an address." : "",
      );
    },
  };
}

/** Create the example of a consent's wording, with a button that copies it into a field. */
function exampleWording(field) {
  const onclick = () => {
    field.showValue(EXAMPLE_CONSENT);
    field.input.focus();
    reportEdit(field.input);
  };
  return h(
    "p",
    { class: "hint" },
    `For example: “${EXAMPLE_CONSENT}” `,
    h("button", { type: "button", class: "link-button", onclick }, "Use this wording"),
  );
}

function setNextOrderNumber() {
  const missing = "Enter a whole number, such as 1001.";
  openFormDialog({
    title: "Set the next order number",
    description: "Order numbers can only go up, so this cannot be undone.",
    fields: [integerField("number", "Next order number", { min: 1, max: 10 ** 8, missing })],
    confirmLabel: "Set number",
    send: (body, { key }) => api("PUT", "/order-numbers/next", { body, key }).then(() => body),
    done: ({ number }) => toast(`The next order gets the number ${number}.`),
  });
}

/** The setting `ask`, with a checkbox for each detail. */
class ContactDetailsField {
  name = "ask";

  constructor() {
    this.boxes = Object.entries(CONTACT_FIELDS).map(
      ([name, { label, optional }]) =>
        new CheckboxField(name, optional ? `${label} (optional for the customer)` : label),
    );
    this.hint = h("p", { class: "hint" });
    this.element = h(
      "fieldset",
      { class: "field" },
      h("legend", { class: "label" }, "Ask customers for"),
      h(
        "div",
        {},
        this.boxes.map(({ element }) => element),
      ),
      this.hint,
    );
  }

  get value() {
    return this.boxes.filter(({ value }) => value).map(({ name }) => name);
  }

  read() {
    return this.value;
  }

  showValue(names) {
    for (const box of this.boxes) box.showValue(names.includes(box.name));
  }

  find() {}
}

/** Create a field for the address of a web page. */
export function linkField(name, label, options) {
  return new TextField(name, label, {
    inputmode: "url",
    spellcheck: "false",
    placeholder: "https://",
    check: (text) =>
      text && !/^https?:\/\/\S+$/.test(text) && "Enter an address that starts with https://.",
    ...options,
  });
}
