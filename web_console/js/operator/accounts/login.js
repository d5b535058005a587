// The login form, and the page for users who have no staff permissions.

import { OPERATOR } from "../../../generated/constants.js";
import { api, logIn } from "../../lib/api.js";
import { h, setText } from "../../lib/dom.js";
import { normaliseText } from "../../lib/input.js";
import { writeStored } from "../../lib/storage.js";
import { icon } from "../widgets/icons.js";
import { Submission } from "../widgets/requests.js";
import { changePassword } from "./own_account.js";
import { codeField, setUpSecondFactor, turnOffButton } from "./second_factor.js";

const NEW_PASSWORD = {
  title: "You need a new password",
  reason: "Your password is so common that others could guess it. Change it to continue.",
  label: "Change password …",
  start: changePassword,
};
const SECOND_FACTOR = {
  title: "You need a second factor",
  reason: "The owner requires staff to log in with a code from an authenticator app.",
  label: "Set up a second factor …",
  start: setUpSecondFactor,
};
const OTHER_PERMISSIONS = {
  title: "Your permissions have changed",
  reason: "The owner has removed some of your permissions. You can continue with the others.",
  label: "Continue",
  start: (restart) => restart(),
};

/** End the session, and notify the browser's other tabs. */
export async function logOut() {
  try {
    await api("DELETE", "/session");
  } catch (error) {
    if (error.code !== "unauthenticated") throw error;
  }
  writeStored("session", Date.now());
}

/** Create the login form. `onlogin()` is called after a successful login. */
export function loginView(onlogin, expired = false) {
  const username = h("input", {
    class: "input",
    id: "username",
    name: "username",
    value: OPERATOR,
    required: true,
    autocomplete: "username",
    autocapitalize: "none",
    spellcheck: "false",
    "aria-describedby": "username-hint",
  });
  const password = h("input", {
    class: "input",
    id: "password",
    name: "password",
    type: "password",
    autocomplete: "current-password",
    required: true,
    "aria-describedby": "login-error",
  });
  const code = codeField();
  code.element.hidden = true;
  const problem = h("p", { class: "field-error", id: "login-error", role: "alert" });
  const button = h("button", { type: "submit", class: "button primary large block" }, "Log in");
  const showError = (error, user) => {
    const isAboutCode = error.details.reason?.startsWith("code_");
    if (!isAboutCode) setText(problem, loginErrorText(error, user));
    else if (code.element.hidden) code.element.hidden = false;
    else setText(problem, code.value ? error.message : code.missing);
    const input = isAboutCode ? code.input : password;
    input.focus();
    input.select();
  };
  const submission = new Submission();
  const submit = async (event) => {
    event.preventDefault();
    if (submission.isBusy) return;
    const user = normaliseText(username.value);
    const missing = !user ? username : !password.value ? password : null;
    setText(
      problem,
      missing ? `Enter your ${missing === username ? "username" : "password"}.` : "",
    );
    if (missing) {
      missing.focus();
      return;
    }
    const send = async () => {
      await logIn(user, password.value, code.value);
      writeStored("session", Date.now());
      onlogin();
    };
    await submission.run(button, send, (error) => showError(error, user));
  };
  const form = h(
    "form",
    { class: "stack", method: "post", novalidate: true, onsubmit: submit },
    h(
      "div",
      { class: "field" },
      h("label", { for: "username" }, "Username"),
      username,
      h(
        "p",
        { class: "hint", id: "username-hint" },
        "The owner logs in as ",
        h("code", {}, OPERATOR),
        ". Staff use their shop account.",
      ),
    ),
    h("div", { class: "field" }, h("label", { for: "password" }, "Password"), password),
    code.element,
    problem,
    button,
  );
  const element = h(
    "div",
    { class: "gate" },
    h(
      "div",
      { class: "card card-pad stack" },
      h("div", { class: "gate-mark" }, icon("layers")),
      h("h2", {}, "Log in to manage the shop"),
      expired
        ? h("p", { class: "notice warn" }, "Your session has expired. Log in to continue.")
        : null,
      form,
      h(
        "p",
        { class: "hint" },
        "The operator's initial password is in ",
        h("code", {}, "cartnet.ini"),
        " on the server, or else in the file ",
        h("code", {}, "operator-password"),
        " in the data folder.",
      ),
    ),
    h("p", { class: "small" }, h("a", { href: "/" }, "View shop")),
  );
  return { element, focus: () => password.focus() };
}

/**
 * Create the page for a customer, or for staff who must first change their password, set up a second
 * factor, or learn that they have lost a permission. `restart()` is called after that step, or after
 * a logout.
 */
export function noAccessView(account, restart) {
  const { user } = account;
  const step = requiredStep(account);
  const problem = h("p", { class: "field-error", role: "alert" });
  return h(
    "div",
    { class: "gate" },
    h(
      "div",
      { class: "card card-pad stack" },
      h("div", { class: "gate-mark" }, icon("layers")),
      h("h2", {}, step ? step.title : "This page is for staff only"),
      h(
        "p",
        { class: "muted wrap-anywhere" },
        "You are logged in as ",
        h("strong", {}, user),
        step
          ? `. ${step.reason}`
          : ", but this account has no staff permissions. Ask the owner to add your username under " +
              "Settings, Staff. Then reload this page.",
      ),
      step
        ? h(
            "button",
            {
              type: "button",
              class: "button primary large block",
              onclick: () => step.start(restart),
            },
            step.label,
          )
        : h("a", { class: "button primary large block", href: "/" }, "Back to the shop"),
      !step && turnOffButton(),
      h(
        "button",
        {
          type: "button",
          class: "button large block",
          onclick: async () => {
            try {
              await logOut();
              restart();
            } catch (error) {
              setText(problem, loginErrorText(error));
            }
          },
        },
        "Switch account",
      ),
      problem,
      h(
        "p",
        { class: "hint" },
        "All tabs of a browser share one login. To shop and manage the shop at the same time, " +
          "open this page in a private window",
        alternateHostLink(),
        ".",
      ),
    ),
  );
}

function requiredStep({ needsNewPassword, needsSecondFactor, rights }) {
  if (needsNewPassword) return NEW_PASSWORD;
  if (needsSecondFactor) return SECOND_FACTOR;
  return rights.length > 0 ? OTHER_PERMISSIONS : null;
}

/** Offer a link to the other loopback host name, for which the browser keeps a separate session. */
function alternateHostLink() {
  const other = { "127.0.0.1": "localhost", localhost: "127.0.0.1" }[location.hostname];
  if (!other) return null;
  const url = new URL("/operator", location.href);
  url.hostname = other;
  return [
    " or at ",
    h("a", { href: url.href, target: "_blank", rel: "noopener" }, url.href),
    ", which has a separate login",
  ];
}

function loginErrorText(error, user) {
  if (error.code === "unauthenticated") {
    return user === OPERATOR ? "Incorrect operator password." : "Incorrect username or password.";
  }
  if (error.code === "rate_limited") {
    const wait = error.retryAfter ? ` Try again in ${Math.ceil(error.retryAfter)} s.` : "";
    return `Too many attempts.${wait}`;
  }
  if (error.code === "unavailable" && user === OPERATOR) {
    return "The operator cannot log in right now, because the inventory group has no leader.";
  }
  return error.message;
}
