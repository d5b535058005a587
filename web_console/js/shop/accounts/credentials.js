// The username, password and email fields of the account forms.

import {
  MAIL_ADDRESS_BYTES_MAX,
  PASSWORD_CHARACTERS_MAX,
  PASSWORD_CHARACTERS_MIN,
  USERNAME_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { h, icon } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { gettext, interpolate, ngettext } from "../../lib/i18n.js";
import { EMAIL_INPUT, normaliseEmail, normaliseText } from "../../lib/input.js";
import { field } from "../field.js";

// Stricter than the server, which also accepts domains without a dot. The email address may be the
// only way to reach a guest, so a typo matters.
const EMAIL =
  /^[^\s\p{Cc}@<>,;:"()[\]\\]{1,64}@(?=[^.]+(\.[^.]+)+$)[^\s\p{Cc}@<>,;:"()[\]\\]{1,189}$/u;

export const INVALID_EMAIL = gettext("Enter a valid email address, such as ann@example.org.");

/** Return the validation error for an email address, or "" if it is valid. */
export function emailError(text) {
  return EMAIL.test(text) ? "" : INVALID_EMAIL;
}

/**
 * Map the server's rejection of a username to errors for `createForm`. Returns undefined for other
 * errors.
 */
export function usernameErrors(username, { code, message }) {
  if (code !== "bad_request" || !message.startsWith("username")) return undefined;
  return [[username, gettext("A username can contain only letters, digits and . _ - + @")]];
}

/** Create a username field with an optional `hint`. */
export function usernameField(id, hint = null, label = gettext("Username")) {
  const attributes = {
    type: "text",
    name: "username",
    autocomplete: "username",
    autocapitalize: "none",
    autocorrect: "off",
    spellcheck: "false",
    maxlength: USERNAME_CHARACTERS_MAX,
    required: true,
  };
  const base = field(id, label, attributes, hint);
  return {
    ...base,
    get value() {
      return normaliseText(base.input.value);
    },
    check: () => (normaliseText(base.input.value) === "" ? gettext("Enter a username.") : ""),
  };
}

/** Create a field that takes an email address or a username. */
export function loginNameField(id) {
  const created = usernameField(id, null, gettext("Email address or username"));
  created.input.maxLength = MAIL_ADDRESS_BYTES_MAX;
  return created;
}

/** Create a password field. If `isNew` is true, it enforces the minimum length. */
export function passwordField(id, label = gettext("Password"), isNew = false) {
  const attributes = {
    type: "password",
    name: isNew ? "new-password" : "password",
    autocomplete: isNew ? "new-password" : "current-password",
    maxlength: PASSWORD_CHARACTERS_MAX,
    required: true,
  };
  const base = field(
    id,
    label,
    attributes,
    isNew
      ? interpolate(
          ngettext(
            "At least %(count)s character",
            "At least %(count)s characters",
            PASSWORD_CHARACTERS_MIN,
          ),
          { count: formatInteger(PASSWORD_CHARACTERS_MIN) },
        )
      : null,
  );
  const revealButton = h(
    "button",
    {
      type: "button",
      class: "button quiet small icon-only reveal",
      "aria-label": isNew ? gettext("Show new password") : gettext("Show password"),
      "aria-pressed": "false",
      onclick: () => {
        const shown = base.input.type === "text";
        base.input.type = shown ? "password" : "text";
        revealButton.ariaPressed = String(!shown);
      },
    },
    icon("eye"),
  );
  base.box.append(revealButton);
  return {
    ...base,
    get value() {
      return base.input.value;
    },
    clear() {
      base.input.value = "";
    },
    check() {
      const { length } = base.input.value;
      if (length === 0) return gettext("Enter a password.");
      if (!isNew || length >= PASSWORD_CHARACTERS_MIN) return "";
      return interpolate(
        ngettext(
          "The password must have at least %(count)s character. This one has %(length)s.",
          "The password must have at least %(count)s characters. This one has %(length)s.",
          PASSWORD_CHARACTERS_MIN,
        ),
        { count: formatInteger(PASSWORD_CHARACTERS_MIN), length },
      );
    },
  };
}

/** Create the optional email field of an account. */
export function emailField(id, hint) {
  const base = field(
    id,
    gettext("Email address (optional)"),
    { ...EMAIL_INPUT, name: "email", autocomplete: "email", maxlength: MAIL_ADDRESS_BYTES_MAX },
    hint,
  );
  return {
    ...base,
    get value() {
      return normaliseEmail(base.input.value);
    },
    check() {
      const text = normaliseEmail(base.input.value);
      return text === "" ? "" : emailError(text);
    },
  };
}
