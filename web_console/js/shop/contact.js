// Who gets an order: what the shop asks for, typed once and kept in this browser alone.

import { api } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { recall, remember } from "../lib/storage.js";
import { EMAIL_INPUT, emailOf } from "../lib/typing.js";
import { emailProblem } from "./credentials.js";
import { field } from "./field.js";

const LINE_MAX = 200;
const LINES_MAX = 500;

/** By the names that they have in a checkout's `contact`, in the order in which they are asked. */
const FIELDS = {
  name: { label: "Name", missing: "Enter a name.", type: "text", autocomplete: "name" },
  email: {
    label: "E-mail address",
    missing: "Enter an e-mail address.",
    ...EMAIL_INPUT,
    autocomplete: "email",
  },
  address: {
    label: "Address",
    missing: "Enter an address.",
    hint: "Street, postcode, town and country, as on a parcel",
    rows: 4,
    autocomplete: "street-address",
  },
  phone: {
    label: "Phone number",
    missing: "Enter a phone number.",
    type: "tel",
    autocomplete: "tel",
  },
  note: { label: "Note to the shop (optional)", rows: 2, autocomplete: "off" },
};

remember("contact.null", undefined); // Earlier pages kept there what anybody had typed.

/** Which field of the contact a refusal names, or null. */
export function fieldOf(error) {
  return /^contact\.(\w+)/.exec(error?.message)?.[1] ?? null;
}

/**
 * The fields that the shop asks for, and of guests always the address for its mail. They are
 * made once and stay where they are, so that nobody is disturbed while typing, whatever is
 * new meanwhile.
 */
export function contactForm({ session, terms }) {
  const made = new Map(); // by name
  let fields = new Map(); // those of them that are asked for
  let user = whose();
  let prefilled = null; // The user whose account was last asked for its e-mail address.
  const inputs = h("div", { class: "contact-fields" });
  const clear = h(
    "button",
    { type: "button", class: "link-button small", onclick: forget },
    "Clear it",
  );
  const kept = h(
    "p",
    { class: "small muted" },
    "Kept in this browser alone, for your next order. ",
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
      // Enter in a field orders nothing: the button does that has the total on it.
      onsubmit: (event) => event.preventDefault(),
      oninput: (event) => {
        fields.get(event.target.name)?.say("");
        keep();
        show();
      },
    },
    h("div", { class: "card-head" }, h("h2", { id: "contact-title" }, "Your details")),
    h("div", { class: "card-pad stack" }, inputs, kept),
  );

  /** Who is at the checkout, also after the session has ended under it; or null. */
  function whose() {
    return session.user || session.expired;
  }

  const place = () => `contact.${user}`;

  /** Of nobody in particular nothing is kept: the next customer would find it. */
  function keep() {
    if (user !== null) remember(place(), typed());
  }

  /** Have a field for each that is asked for, with what was typed before. */
  function draw(...more) {
    const asked = [...terms.ask, ...(user?.startsWith("~") ? ["email"] : []), ...more];
    const names = Object.keys(FIELDS).filter((name) => asked.includes(name));
    if (names.join() !== [...fields.keys()].join()) {
      const missing = names.filter((name) => !made.has(name));
      for (const name of missing) made.set(name, make(name));
      fields = new Map(names.map((name) => [name, made.get(name)]));
      fill(
        inputs,
        names.map((name) => made.get(name).element),
      );
      recollect(missing);
    }
    show();
  }

  /** Put the account's e-mail address into its field, unless something is typed there. */
  async function prefillEmail() {
    const asked = user;
    if (!fields.has("email") || asked === null || asked.startsWith("~") || asked === prefilled)
      return;
    prefilled = asked;
    try {
      const { email = "" } = await api("GET", "/account");
      const { input } = made.get("email");
      if (asked === user && input.value === "") input.value = email;
    } catch {
      // The customer can still type it.
    }
  }

  function make(name) {
    const { label, hint = null, missing, ...attributes } = FIELDS[name];
    const maxlength = attributes.rows ? LINES_MAX : LINE_MAX;
    return field(
      `contact-${name}`,
      label,
      { name, maxlength, required: missing !== undefined, ...attributes },
      hint,
    );
  }

  function recollect(names) {
    const before = user === null ? {} : recall(place(), {});
    for (const name of names) {
      made.get(name).input.value = before[name] ?? "";
      made.get(name).say("");
    }
  }

  function show() {
    kept.hidden = Object.keys(typed()).length === 0;
  }

  /** What the fields hold, without those that are empty. */
  function typed() {
    const found = {};
    for (const [name, { input }] of fields) {
      // Of control characters, the shop takes line ends alone.
      const text = input.value
        .replace(/\r\n?/g, "\n")
        .replace(/[\0-\t\v-\x1f\x7f-\x9f]/g, " ")
        .trim();
      if (text !== "") found[name] = name === "email" ? emailOf(text) : text;
    }
    return found;
  }

  /** Say at each field what is wrong there, and go to the first; whether nothing is. */
  function check() {
    const found = typed();
    const wrong = [];
    for (const [name, each] of fields) {
      let problem = "";
      if (found[name] === undefined) problem = FIELDS[name].missing ?? "";
      else if (name === "email") problem = emailProblem(found[name]);
      each.say(problem);
      if (problem !== "") wrong.push(each);
    }
    wrong[0]?.input.focus();
    return wrong.length === 0;
  }

  function forget() {
    remember(place(), undefined);
    recollect([...fields.keys()]);
    show();
    fields.values().next().value.input.focus();
  }

  session.subscribe(() => {
    if (whose() === user) return;
    // A guest who logs in on the way to an order goes on with what was typed for it.
    const before = user?.startsWith("~") ? typed() : {};
    if (user?.startsWith("~")) remember(place(), undefined);
    user = whose();
    prefilled = null;
    if (user !== null && recall(place()) === null && Object.keys(before).length > 0)
      remember(place(), before);
    recollect([...made.keys()]);
    draw();
  });
  terms.subscribe(() => draw());
  draw();

  return {
    element,
    check,
    /** What a checkout sends; undefined where the shop asks for nothing. */
    get value() {
      return fields.size === 0 ? undefined : typed();
    },
    /** Show the form, or not; where nothing is asked for, there is none. */
    show(wanted) {
      element.hidden = !wanted || fields.size === 0;
      if (wanted) prefillEmail();
    },
    /** Say at its field what the shop had against it. */
    complain(error) {
      const name = fieldOf(error);
      if (!(name in FIELDS)) return;
      draw(name);
      element.hidden = false;
      const each = fields.get(name);
      each.say(error.message.replace(/^contact\.\w+/, FIELDS[name].label));
      each.input.focus();
    },
    /** The order is placed: a note was for that one alone. */
    done() {
      if (!fields.has("note")) return;
      fields.get("note").input.value = "";
      keep();
    },
  };
}
