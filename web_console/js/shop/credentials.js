// Who somebody is, and the secret that proves it: the fields of all forms about accounts.

import { h, icon } from "../lib/dom.js";
import { EMAIL_INPUT, emailOf, tidied } from "../lib/typing.js";
import { field } from "./field.js";

const USERNAME_MAX = 64;
const PASSWORD_MIN = 8;
const PASSWORD_MAX = 128;
// Stricter than the shop, which also takes names of a network of its own: of a guest it may
// have nothing else.
const EMAIL = /^[^\s@<>,;:"()[\]\\]{1,64}@(?=[^.]+(\.[^.]+)+$)[^\s@<>,;:"()[\]\\]{1,189}$/;

/** What is wrong with an e-mail address, or "". */
export function emailProblem(text) {
  return EMAIL.test(text) ? "" : "An e-mail address looks like ann@example.org.";
}

/** For formOf: the problems where the shop takes what is in the field for no username. */
export function usernameProblems(username, { code, message }) {
  if (code !== "bad_request" || !message.startsWith("username")) return undefined;
  return [[username, "A username has letters and digits, and no other signs than . _ - + @"]];
}

/** A username; `hint` says what a new one may be. */
export function usernameField(id, hint = null) {
  const attributes = {
    type: "text",
    name: "username",
    autocomplete: "username",
    autocapitalize: "none",
    autocorrect: "off",
    spellcheck: "false",
    maxlength: USERNAME_MAX,
    required: true,
  };
  const made = field(id, "Username", attributes, hint);
  return {
    ...made,
    get value() {
      return tidied(made.input.value);
    },
    check: () => (tidied(made.input.value) === "" ? "Enter a username." : ""),
  };
}

/** A password; a `fresh` one has to be long enough. */
export function passwordField(id, label = "Password", fresh = false) {
  const attributes = {
    type: "password",
    name: fresh ? "new-password" : "password",
    autocomplete: fresh ? "new-password" : "current-password",
    maxlength: PASSWORD_MAX,
    required: true,
  };
  const made = field(id, label, attributes, fresh ? `At least ${PASSWORD_MIN} characters` : null);
  const show = h(
    "button",
    {
      type: "button",
      class: "button quiet small icon-only reveal",
      "aria-label": `Show the ${label.toLowerCase()}`,
      "aria-pressed": "false",
      onclick: () => {
        const shown = made.input.type === "text";
        made.input.type = shown ? "password" : "text";
        show.ariaPressed = String(!shown);
      },
    },
    icon("eye"),
  );
  made.box.append(show);
  return {
    ...made,
    get value() {
      return made.input.value;
    },
    clear() {
      made.input.value = "";
    },
    check() {
      const { length } = made.input.value;
      if (length === 0) return "Enter a password.";
      return fresh && length < PASSWORD_MIN
        ? `A password has at least ${PASSWORD_MIN} characters; this one has ${length}.`
        : "";
    },
  };
}

/** Where an account gets its mail; it may have none. */
export function emailField(id, hint) {
  const made = field(
    id,
    "E-mail address (optional)",
    { ...EMAIL_INPUT, name: "email", autocomplete: "email", maxlength: 200 },
    hint,
  );
  return {
    ...made,
    get value() {
      return emailOf(made.input.value);
    },
    check() {
      const text = emailOf(made.input.value);
      return text === "" ? "" : emailProblem(text);
    },
  };
}
