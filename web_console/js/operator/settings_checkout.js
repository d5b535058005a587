// The sections of the Settings view for the checkout form and the legal pages.

import { h, setText } from "../lib/dom.js";
import { FieldGroup, FieldList, SelectField } from "./fields.js";
import { CheckboxField, TextField } from "./form_dialog.js";

/** The labels of the details that the checkout can ask for. */
const CONTACT_DETAILS = {
  name: "Name",
  email: "Email address",
  address: "Postal address",
  phone: "Phone number",
  note: "Order note (optional for the customer)",
};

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
    this.boxes = Object.entries(CONTACT_DETAILS).map((entry) => new CheckboxField(...entry));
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

export function legalSection() {
  const pages = new FieldList("pages", {
    addLabel: "Add page",
    removeLabel: "Remove page",
    createRow: pageRow,
  });
  const accept = new SelectField("accept", "Page that customers must accept at checkout", []);
  return {
    title: "Legal pages",
    description:
      "Most countries require a legal notice, terms and a privacy policy. The links appear in " +
      "the shop's footer.",
    fields: [pages, accept],
    content: [pages.element, accept.element],
    update() {
      // A page that was renamed or removed stays selected, so that saving asks for another.
      const names = pages.value.map(({ name }) => name);
      const choices = [...new Set([...names, accept.value].filter(Boolean))];
      accept.setChoices([[undefined, "None"], ...choices.map((name) => [name, name])]);
      accept.element.hidden = choices.length === 0;
    },
  };
}

function pageRow(removeButton) {
  const fields = [
    new TextField("name", "Page name", { placeholder: "Terms", missing: "Enter a name." }),
    linkField("url", "Link", { missing: "Enter the page's address." }),
  ];
  const elements = fields.map(({ element }) => element);
  return new FieldGroup(
    fields,
    h("div", { class: "removable" }, h("div", { class: "field-row" }, elements), removeButton),
  );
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
