// The checkout's fields for the customer's contact details.

import {
  CONTACT_CHARACTERS_MAX,
  CONTACT_FIELDS,
  NOTE_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { h, KeyedList } from "../../lib/dom.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { EMAIL_INPUT, normaliseEmail } from "../../lib/input.js";
import { emailError, INVALID_EMAIL } from "../accounts/credentials.js";
import { field, textOf } from "../field.js";

/** Texts and attributes that replace the defaults of `describe`. A field needs no entry here. */
const OVERRIDES = {
  name: {
    missing: gettext("Enter a name."),
    autocomplete: "name",
  },
  email: {
    missing: gettext("Enter an email address."),
    ...EMAIL_INPUT,
    autocomplete: "email",
  },
  phone: {
    missing: gettext("Enter a phone number."),
    type: "tel",
    autocomplete: "tel",
  },
  note: { label: gettext("Order note (optional)") },
};

/** Return a field's texts and its input's attributes. Only a required field has `missing`. */
function describe(name) {
  const { label: english, optional, multiline } = CONTACT_FIELDS[name];
  const label = gettext(english);
  return {
    label: optional ? interpolate(gettext("%(label)s (optional)"), { label }) : label,
    missing: optional ? undefined : gettext("Fill in this field."),
    ...(multiline ? { tag: "textarea", rows: 2 } : { type: "text" }),
    maxlength: multiline ? NOTE_CHARACTERS_MAX : CONTACT_CHARACTERS_MAX,
    autocomplete: "off",
    ...OVERRIDES[name],
  };
}

/** Create the fields. Each input is created once, so that updates do not disturb typing. */
export function contactFields(draft) {
  const fields = new Map(
    Object.keys(CONTACT_FIELDS).map((name) => [name, createField(name, draft)]),
  );
  const element = h("div", { class: "contact-fields" });
  const list = new KeyedList(
    element,
    (name) => name,
    (name) => ({ element: fields.get(name).element, update() {} }),
  );
  let shown = [];
  let prefilled = null; // The user whose account's email address was fetched for this visit.
  let accountEmail = "";
  let isEmailChosen = false; // Whether the customer has given an address for this very order.
  const emailInput = fields.get("email").input;
  emailInput.addEventListener("input", () => {
    isEmailChosen = true;
  });

  /** Fill in the account's email address, which replaces one that is left from an earlier order. */
  async function prefillEmail() {
    const { user } = draft;
    if (user === null || draft.isGuest || user === prefilled) return;
    prefilled = user;
    // If this fails, the customer can still type the address.
    const { email } = await api("GET", "/account").catch(() => ({}));
    if (!email || user !== draft.user) return;
    if (accountEmail !== "" && accountEmail !== email) isEmailChosen = false;
    accountEmail = email;
    if (isEmailChosen && emailInput.value !== "") return;
    draft.set("email", "");
    emailInput.value = email;
  }

  function read() {
    const values = {};
    for (const name of shown) {
      const text = textOf(fields.get(name).input);
      if (text !== "") values[name] = name === "email" ? normaliseEmail(text) : text;
    }
    return values;
  }

  draft.subscribe(() => {
    if (draft.user !== prefilled) [prefilled, accountEmail, isEmailChosen] = [null, "", false];
    for (const each of fields.values()) each.setError("");
  });

  return {
    element,
    /** Show the fields with these names. */
    show(names) {
      shown = [...fields.keys()].filter((name) => names.includes(name));
      list.show(shown);
      if (shown.includes("email")) prefillEmail();
    },
    /** The `contact` argument for the checkout, or undefined if no field is shown. */
    get value() {
      return shown.length === 0 ? undefined : read();
    },
    /** Show each field's error, and return the invalid inputs. */
    check() {
      const values = read();
      const invalid = [];
      for (const name of shown) {
        let problem = "";
        if (values[name] === undefined) problem = describe(name).missing ?? "";
        else if (name === "email") problem = emailError(values[name]);
        fields.get(name).setError(problem);
        if (problem !== "") invalid.push(fields.get(name).input);
      }
      return invalid;
    },
    /** Mark a field that the server has refused. Returns its input, or null if it is not shown. */
    showError(name, reason) {
      if (!shown.includes(name)) return null;
      const { input, setError } = fields.get(name);
      const missing = textOf(input) === "" && describe(name).missing;
      const invalid = gettext("The shop cannot accept this entry. Check it.");
      setError(reason || missing || (name === "email" ? INVALID_EMAIL : invalid));
      return input;
    },
    setPhone(text) {
      draft.set("phone", text);
      fields.get("phone").setError("");
    },
    /** Keep the email address that the form has now, instead of the account's. */
    keepEmail() {
      isEmailChosen = true;
    },
    /** Fetch the account's email address again when it is next shown, as it may have changed. */
    expire() {
      prefilled = null;
    },
    /** Forget what applied to one order only: its email address, and fields such as the note. */
    finishOrder() {
      isEmailChosen = false;
      for (const [name, { optional }] of Object.entries(CONTACT_FIELDS))
        if (optional) draft.set(name, "");
    },
  };
}

function createField(name, draft) {
  const { label, missing, ...attributes } = describe(name);
  const created = field(`contact-${name}`, label, {
    name,
    required: missing !== undefined,
    oninput: () => created.setError(""),
    ...attributes,
  });
  draft.bind(created.input);
  return created;
}
