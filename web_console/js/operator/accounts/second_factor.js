// The dialogs with which the operator and staff turn their second factor on and off.

import { api } from "../../lib/api.js";
import { copyButton } from "../../lib/clipboard.js";
import { openDialog } from "../../lib/dialog.js";
import { h, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { qrCode } from "../../lib/qr_code.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { section } from "../widgets/sections.js";

/** Create the card that turns the second factor on or off. `refresh()` loads its state. */
export function secondFactorCard() {
  const state = h("span", {});
  const button = h("button", { class: "button", hidden: true });
  const refresh = async () => {
    const showError = (error) => setText(state, error.message);
    await attempt(async () => {
      const { enabled, recovery_codes_left: left } = await api("GET", "/account/totp");
      const description =
        `You have ${plural(left, "recovery code")} left. To move to a new phone or get new ` +
        "recovery codes, turn it off and set it up again.";
      const advice = "With a code from your phone, a stolen password is not enough to log in.";
      setText(state, enabled ? `On. ${description}` : `Off. ${advice}`);
      setText(button, enabled ? "Turn off …" : "Set up …");
      button.onclick = () =>
        enabled ? turnOff(description, refresh) : setUpSecondFactor(refresh, refresh);
      button.hidden = false;
    }, showError);
  };
  return { element: section("factor", "Second factor", state, null, button), refresh };
}

/** Create the field for a code. It accepts letters too, because recovery codes have them. */
export function codeField(options = {}) {
  return new TextField("code", "Code", {
    hint: "The six digits from your authenticator app, or a recovery code.",
    missing: "Enter the code.",
    autocomplete: "one-time-code",
    autocapitalize: "none",
    spellcheck: "false",
    maxlength: 64,
    ...options,
  });
}

function passwordField() {
  return new TextField("password", "Current password", {
    type: "password",
    dir: null,
    autocomplete: "current-password",
    missing: "Enter your current password.",
  });
}

/** Return a dialog's `showRefusal` that calls `refresh` if the write may have succeeded anyway. */
function refreshInDoubt(refresh) {
  return ({ outcomeUnknown }) => {
    if (outcomeUnknown) refresh();
    return false;
  };
}

/**
 * Lead the user through the set-up. `done()` is called once they have their recovery codes, and
 * `refresh()` if it is unknown whether the second factor is on.
 */
export function setUpSecondFactor(done, refresh = () => {}) {
  const password = passwordField();
  openFormDialog({
    title: "Set up a second factor",
    description:
      "You will log in with your password and a code from an authenticator app on your phone. " +
      "A stolen password is then not enough to get in.",
    fields: [password],
    content: [
      warningNotice(
        "Scripts will need an API token",
        "Programs that log in with this password will stop working. You will also be logged out " +
          "on your other devices.",
      ),
      password.element,
    ],
    confirmLabel: "Continue",
    send: () => api("POST", "/account/totp", { body: { password: password.input.value } }),
    done: (response) => confirmSecret(response, done, refresh),
  });
}

function confirmSecret({ secret, qr_code: rows }, done, refresh) {
  const code = codeField({ hint: "The six digits that the app shows.", inputmode: "numeric" });
  openFormDialog({
    title: "Scan this with your authenticator app",
    fields: [code],
    content: [
      qrCode(rows, "QR code"),
      h(
        "p",
        { class: "hint" },
        "Or type this key into the app:",
        h("br"),
        h("code", {}, secret.match(/.{4}/g).join(" ")),
      ),
      code.element,
    ],
    confirmLabel: "Turn on",
    send: (body, { key }) => api("POST", "/account/totp/confirm", { body, key }),
    showRefusal: refreshInDoubt(refresh),
    done: (response) => showRecoveryCodes(response.recovery_codes, done),
  });
}

function showRecoveryCodes(codes, onclose) {
  const copy = copyButton(codes.join("\n"), "Copy", { class: "button primary" });
  const dialog = openDialog({
    title: "Save your recovery codes",
    body: [
      h(
        "p",
        {},
        "If you lose your phone, each of these replaces the app's code once. Keep them in a safe " +
          "place. They will not be shown again.",
      ),
      h(
        "ul",
        { class: "recovery-codes mono" },
        codes.map((code) => h("li", {}, code)),
      ),
    ],
    actions: [
      h("button", { type: "button", class: "button", onclick: () => dialog.close() }, "Done"),
      copy,
    ],
    onclose,
  });
  // Ignore Escape, so that the codes are not lost by accident.
  dialog.addEventListener("cancel", (event) => event.preventDefault());
  copy.focus();
}

/** Create a button for former staff, which appears only while their second factor is on. */
export function turnOffButton() {
  const button = h(
    "button",
    { type: "button", class: "button large block", hidden: true },
    "Turn off the second factor …",
  );
  const description = "You will log in with only your password.";
  const refresh = async () => {
    button.hidden = !(await api("GET", "/account/totp").catch(() => null))?.enabled;
  };
  button.addEventListener("click", () => turnOff(description, refresh));
  refresh();
  return button;
}

function turnOff(description, refresh) {
  const password = passwordField();
  openFormDialog({
    title: "Your second factor is on",
    description: `${description} Turning it off logs you out on your other devices.`,
    fields: [password, codeField()],
    confirmLabel: "Turn off",
    danger: true,
    send: ({ code }, { key }) =>
      api("POST", "/account/totp/disable", { body: { password: password.input.value, code }, key }),
    showRefusal: refreshInDoubt(refresh),
    done: () => {
      toast("Your second factor is off.");
      refresh();
    },
  });
}
