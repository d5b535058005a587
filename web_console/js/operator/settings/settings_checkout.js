// The section of the Settings view for the checkout form.

import { CONTACT_FIELDS } from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { CheckboxField, TextField } from "../form_dialog.js";

export function checkoutSection({ draft }) {
  const ask = new ContactDetailsField();
  const guests = new CheckboxField("guests", "Let customers order without an account");
  return {
    title: "Checkout",
    description: "Customers get order confirmations only if you have their email address.",
    fields: [ask, guests],
    content: [ask.element, guests.element],
    update() {
      setText(
        ask.hint,
        draft.shipping_methods.length ? "Deliveries always ask for a name and an address." : "",
      );
    },
  };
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
