// The checkout form for the customer's contact details, which are remembered in this browser.

import { api } from "../lib/api.js";
import { h, setChildren } from "../lib/dom.js";
import { EMAIL_INPUT, normaliseEmail } from "../lib/input.js";
import { readStored, writeStored } from "../lib/storage.js";
import { emailError } from "./credentials.js";
import { field } from "./field.js";

const LINE_MAX = 200;
const LINES_MAX = 500;

/** The form's fields in display order, keyed by their names in the checkout's `contact`. */
const FIELDS = {
  name: { label: "Name", missing: "Enter a name.", type: "text", autocomplete: "name" },
  email: {
    label: "Email address",
    missing: "Enter an email address.",
    ...EMAIL_INPUT,
    autocomplete: "email",
  },
  address: {
    label: "Address",
    missing: "Enter an address.",
    hint: "Street, postcode, town and country, as they should appear on the parcel",
    rows: 4,
    autocomplete: "street-address",
  },
  phone: {
    label: "Phone number",
    missing: "Enter a phone number.",
    type: "tel",
    autocomplete: "tel",
  },
  note: { label: "Order note (optional)", rows: 2, autocomplete: "off" },
};

writeStored("contact.null", undefined); // Older releases stored logged-out users' details here.

/** Return the name of the contact field that an error refers to, or null. */
export function contactFieldOf(error) {
  return /^contact\.(\w+)/.exec(error?.message)?.[1] ?? null;
}

/**
 * Create the form with the fields that the shop requires. Guests must always give an email address.
 * Each input is created once and reused, so that updates do not disturb typing.
 */
export function contactForm({ session, settings }) {
  const allFields = new Map(); // Every field created so far, by name.
  let fields = new Map(); // The fields that are currently shown.
  let user = currentUser();
  let prefilled = null; // The user whose account email address was last fetched.
  const inputs = h("div", { class: "contact-fields" });
  const clear = h(
    "button",
    { type: "button", class: "link-button small", onclick: clearDetails },
    "Clear details",
  );
  const storageNote = h(
    "p",
    { class: "small muted" },
    "Saved in this browser for your next order. ",
    clear,
  );
  const element = h(
    "form",
    {
      class: "card",
      id: "contact",
      "aria-labelledby": "contact-title",
      novalidate: true,
      hidden: true,
      // Enter must not place the order. Only the button that shows the total does.
      onsubmit: (event) => event.preventDefault(),
      oninput: (event) => {
        fields.get(event.target.name)?.setError("");
        store();
        updateStorageNote();
      },
    },
    h("div", { class: "card-head" }, h("h2", { id: "contact-title" }, "Your details")),
    h("div", { class: "card-pad stack" }, inputs, storageNote),
  );

  /** Return the user at the checkout, even if their session has expired, or null. */
  function currentUser() {
    return session.user || session.expired;
  }

  const storageKey = () => `contact.${user}`;

  /** Store the details, but only for a known user: otherwise the next customer would see them. */
  function store() {
    if (user !== null) writeStored(storageKey(), readValues());
  }

  /** Show the required fields and those in `extraNames`. New fields get their stored values. */
  function draw(...extraNames) {
    const required = [...settings.ask, ...(user?.startsWith("~") ? ["email"] : []), ...extraNames];
    const names = Object.keys(FIELDS).filter((name) => required.includes(name));
    if (names.join() !== [...fields.keys()].join()) {
      const missing = names.filter((name) => !allFields.has(name));
      for (const name of missing) allFields.set(name, createField(name));
      fields = new Map(names.map((name) => [name, allFields.get(name)]));
      setChildren(
        inputs,
        names.map((name) => allFields.get(name).element),
      );
      restoreValues(missing);
    }
    updateStorageNote();
  }

  /** Fill in the account's email address, unless the field already has a value. */
  async function prefillEmail() {
    const requestedUser = user;
    if (
      !fields.has("email") ||
      requestedUser === null ||
      requestedUser.startsWith("~") ||
      requestedUser === prefilled
    )
      return;
    prefilled = requestedUser;
    try {
      const { email = "" } = await api("GET", "/account");
      const { input } = allFields.get("email");
      if (requestedUser === user && input.value === "") input.value = email;
    } catch {
      // The customer can still type it.
    }
  }

  function createField(name) {
    const { label, hint = null, missing, ...attributes } = FIELDS[name];
    const maxlength = attributes.rows ? LINES_MAX : LINE_MAX;
    return field(
      `contact-${name}`,
      label,
      { name, maxlength, required: missing !== undefined, ...attributes },
      hint,
    );
  }

  function restoreValues(names) {
    const before = user === null ? {} : readStored(storageKey(), {});
    for (const name of names) {
      allFields.get(name).input.value = before[name] ?? "";
      allFields.get(name).setError("");
    }
  }

  function updateStorageNote() {
    storageNote.hidden = Object.keys(readValues()).length === 0;
  }

  /** Return the values of the fields that are not empty. */
  function readValues() {
    const values = {};
    for (const [name, { input }] of fields) {
      // The server accepts no control characters except newlines.
      const text = input.value
        .replace(/\r\n?/g, "\n")
        .replace(/(?!\n)\p{Cc}/gu, " ")
        .trim();
      if (text !== "") values[name] = name === "email" ? normaliseEmail(text) : text;
    }
    return values;
  }

  /**
   * Validate the fields, show their errors and focus the first invalid one. Returns true if all are
   * valid.
   */
  function check() {
    const values = readValues();
    const invalid = [];
    for (const [name, each] of fields) {
      let problem = "";
      if (values[name] === undefined) problem = FIELDS[name].missing ?? "";
      else if (name === "email") problem = emailError(values[name]);
      each.setError(problem);
      if (problem !== "") invalid.push(each);
    }
    invalid[0]?.input.focus();
    return invalid.length === 0;
  }

  function clearDetails() {
    writeStored(storageKey(), undefined);
    restoreValues([...fields.keys()]);
    updateStorageNote();
    fields.values().next().value.input.focus();
  }

  session.subscribe(() => {
    if (currentUser() === user) return;
    // When a guest logs in during checkout, carry over the details that they entered.
    const before = user?.startsWith("~") ? readValues() : {};
    if (user?.startsWith("~")) writeStored(storageKey(), undefined);
    user = currentUser();
    prefilled = null;
    if (user !== null && readStored(storageKey()) === null && Object.keys(before).length > 0)
      writeStored(storageKey(), before);
    restoreValues([...allFields.keys()]);
    draw();
  });
  settings.subscribe(() => draw());
  draw();

  return {
    element,
    check,
    /** The `contact` argument for the checkout, or undefined if the shop requires no fields. */
    get value() {
      return fields.size === 0 ? undefined : readValues();
    },
    /** Show or hide the form. A form without fields is always hidden. */
    show(visible) {
      element.hidden = !visible || fields.size === 0;
      if (visible) prefillEmail();
    },
    /** Show the server's validation error at the field that it refers to. */
    showServerError(error) {
      const name = contactFieldOf(error);
      if (!(name in FIELDS)) return;
      draw(name);
      element.hidden = false;
      const each = fields.get(name);
      each.setError(error.message.replace(/^contact\.\w+/, FIELDS[name].label));
      each.input.focus();
    },
    /** Clear the note after an order, because it applied only to that order. */
    clearNote() {
      if (!fields.has("note")) return;
      fields.get("note").input.value = "";
      store();
    },
  };
}
