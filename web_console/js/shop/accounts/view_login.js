// The login and registration pages.

import { api } from "../../lib/api.js";
import { openDialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { readStored } from "../../lib/storage.js";
import { heading } from "../components.js";
import { errorText } from "../error_texts.js";
import { field } from "../field.js";
import { createForm } from "../form.js";
import { currentRoute, navigate, urlFor } from "../router.js";
import {
  emailField,
  loginNameField,
  passwordField,
  usernameErrors,
  usernameField,
} from "./credentials.js";
import { logIn, register } from "./login.js";

const WRONG_CREDENTIALS = gettext("Incorrect email address, username or password.");
const SEVERAL_ACCOUNTS = gettext("Several accounts have this email address. Enter your username.");
const UNREACHABLE = gettext(
  "The password is wrong, or your account cannot be reached at the moment. Try again later.",
);
const WRONG_CODE = gettext("This code is wrong or was already used.");

function loginForm(shop, id, label) {
  const username = loginNameField(`${id}-username`);
  const password = passwordField(`${id}-password`);
  const code = field(
    `${id}-code`,
    gettext("Code from your authenticator app, or a recovery code"),
    { name: "code", autocomplete: "one-time-code", autocapitalize: "none", maxlength: 64 },
  );
  code.element.hidden = true;
  const { element } = createForm({
    fields: [username, password, code],
    label,
    failure: gettext("Login failed"),
    submit: async () => {
      const typed = code.input.value.trim() || undefined;
      await logIn(shop, { username: username.value, password: password.value, code: typed });
      password.clear();
      code.input.value = "";
      code.element.hidden = true;
      if (!readStored("commonPassword")) return;
      // Staff must change such a password, which the operator's page makes them do.
      const { rights, withheld } = await api("GET", "/session/rights").catch(() => ({}));
      if (rights?.length || withheld) location.assign("/operator");
    },
    mapErrors(error) {
      if (error.code !== "unauthenticated") return usernameErrors(username, error);
      if (error.details.reason === "accounts_unreachable") return [[null, UNREACHABLE]];
      if (error.details.reason === "several_accounts") return [[username, SEVERAL_ACCOUNTS]];
      if (!error.details.reason?.startsWith("code_")) return [[null, WRONG_CREDENTIALS]];
      if (error.details.reason !== "code_required") return [[code, WRONG_CODE]];
      code.element.hidden = false;
      code.input.focus();
      return [];
    },
  });
  return { element, username: username.input, password: password.input };
}

function registerForm(shop) {
  const { session, settings } = shop;
  const username = usernameField("register-username", gettext("A name, or your email address"));
  const password = passwordField("register-password", gettext("Password"), true);
  const email = emailField(
    "register-email",
    gettext("Used to reset your password if you forget it"),
  );
  let prefilled = null;
  const showEmail = () => {
    email.element.hidden = settings.mail === false; // A shop that sends no email needs no address.
  };
  settings.subscribe(showEmail);
  showEmail();
  const { element } = createForm({
    fields: [username, password, email],
    label: gettext("Create account"),
    failure: gettext("Your account could not be created"),
    submit: async (key) => {
      const account = {
        username: username.value,
        password: password.value,
        ...(email.value && { email: email.value }),
      };
      await register(shop, account, key, { isEmailPrefilled: email.value === prefilled });
      password.clear();
    },
    mapErrors(error) {
      if (error.code === "username_taken") return [[username, errorText(error)]];
      if (error.details?.reason === "common_password") return [[password, errorText(error)]];
      return usernameErrors(username, error);
    },
  });
  /** Fill in the email address that a guest has already entered at checkout. */
  function prefill() {
    if (!session.isGuest || email.element.hidden || email.input.value !== "") return;
    email.input.value = readStored(`contact.${session.user}`, {}).email ?? "";
    prefilled = email.value;
  }
  return { element, username: username.input, prefill };
}

export function loginView(shop) {
  return entryView(shop, false);
}

export function registerView(shop) {
  return entryView(shop, true);
}

/** Create the view for /#/login, or for /#/register if `isRegistration` is true. */
function entryView(shop, isRegistration) {
  const { session } = shop;
  const form = isRegistration ? registerForm(shop) : loginForm(shop, "login", gettext("Log in"));
  const switchLink = h("a", {}, isRegistration ? gettext("Log in") : gettext("Create an account"));
  const element = h(
    "div",
    { class: "entry" },
    h(
      "div",
      { class: "card card-pad stack-l" },
      h(
        "div",
        { class: "stack-s" },
        heading(isRegistration ? gettext("Create an account") : gettext("Log in")),
        h(
          "p",
          { class: "muted" },
          isRegistration
            ? gettext("Keep your cart and your orders on all your devices.")
            : gettext("Log in to see your cart and your orders."),
        ),
      ),
      form.element,
      h(
        "div",
        { class: "stack-s muted" },
        h(
          "p",
          {},
          isRegistration ? gettext("Already have an account?") : gettext("New here?"),
          " ",
          switchLink,
        ),
        !isRegistration &&
          h("p", {}, h("a", { href: "/#/forgot" }, gettext("Forgot your password?"))),
        // Guests have no account page, so they need this link here.
        h("p", { class: "orders-link" }, h("a", { href: "/#/orders" }, gettext("Your orders"))),
      ),
    ),
  );
  session.subscribe(redirectIfLoggedIn);

  function redirectIfLoggedIn() {
    if (element.isConnected && session.user && !session.isGuest)
      navigate(nextUrl(), { replace: true });
  }

  function nextUrl() {
    const target = currentRoute().query.get("next") ?? "";
    return /^[a-z]+$/.test(target) ? `/#/${target}` : "/";
  }

  return {
    element,
    title: isRegistration ? gettext("Create an account") : gettext("Log in"),
    enter() {
      const { query } = currentRoute();
      const carried = { next: query.get("next"), keep: query.get("keep") };
      switchLink.href = urlFor([isRegistration ? "login" : "register"], carried);
      form.prefill?.();
      redirectIfLoggedIn();
    },
    focus: () => form.username.focus(),
  };
}

/** Open a login dialog over the current view after the session has expired. */
export function openLoginDialog(shop) {
  const { session } = shop;
  const { element, username, password } = loginForm(shop, "again", gettext("Log in and continue"));
  username.value = session.expired;
  const dialog = openDialog({
    title: gettext("You have been logged out"),
    body: [
      h(
        "p",
        { class: "muted" },
        gettext("Log in again to continue. Nothing you entered has been lost."),
      ),
      element,
    ],
    actions: [
      h(
        "button",
        { type: "button", class: "button quiet", onclick: () => dialog.close() },
        gettext("Not now"),
      ),
    ],
  });
  password.focus();
  const stop = session.subscribe(() => {
    if (session.user) {
      stop();
      dialog.close();
    }
  });
  return dialog;
}
