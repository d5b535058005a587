// The login and registration pages.

import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { readStored } from "../lib/storage.js";
import { heading } from "./components.js";
import { emailField, passwordField, usernameErrors, usernameField } from "./credentials.js";
import { createForm } from "./form.js";
import { currentRoute, navigate } from "./router.js";

const WRONG_CREDENTIALS = "Incorrect username or password.";

function loginForm({ cartMerge, session }, id, label) {
  const username = usernameField(`${id}-username`);
  const password = passwordField(`${id}-password`);
  const { element } = createForm({
    fields: [username, password],
    label,
    failure: "Login failed",
    submit: async () => {
      await cartMerge.aroundLogin(() => session.logIn(username.value, password.value));
      password.clear();
    },
    mapErrors: (error) =>
      error.code === "unauthenticated"
        ? [[null, WRONG_CREDENTIALS]]
        : usernameErrors(username, error),
  });
  return { element, username: username.input, password: password.input };
}

function registerForm({ cartMerge, session, settings }) {
  const username = usernameField("register-username", "A name, or your email address");
  const password = passwordField("register-password", "Password", true);
  const email = emailField("register-email", "Used to reset your password if you forget it");
  const showEmail = () => {
    email.element.hidden = settings.mail === false; // A shop that sends no email needs no address.
  };
  settings.subscribe(showEmail);
  showEmail();
  const { element } = createForm({
    fields: [username, password, email],
    label: "Create account",
    failure: "Your account could not be created",
    submit: async (key) => {
      const account = {
        username: username.value,
        password: password.value,
        ...(email.value && { email: email.value }),
      };
      await cartMerge.aroundLogin(() => session.register(account, key));
      password.clear();
    },
    mapErrors(error) {
      if (error.code === "username_taken")
        return [[username, "That username is taken. Choose another one."]];
      return usernameErrors(username, error);
    },
  });
  /** Fill in the email address that a guest has already entered at checkout. */
  function prefill() {
    if (!session.isGuest || email.element.hidden || email.input.value !== "") return;
    email.input.value = readStored(`contact.${session.user}`, {}).email ?? "";
  }
  return { element, username: username.input, prefill };
}

/** Create the view for /#/login, or for /#/register if `isRegistration` is true. */
export function loginView(shop, isRegistration) {
  const { session } = shop;
  const form = isRegistration ? registerForm(shop) : loginForm(shop, "login", "Log in");
  const switchLink = h("a", {}, isRegistration ? "Log in" : "Create an account");
  const element = h(
    "div",
    { class: "entry" },
    h(
      "div",
      { class: "card card-pad stack-l" },
      h(
        "div",
        { class: "stack-s" },
        heading(isRegistration ? "Create an account" : "Log in"),
        h(
          "p",
          { class: "muted" },
          isRegistration
            ? "Keep your cart and your orders on all your devices."
            : "Log in to see your cart and your orders.",
        ),
      ),
      form.element,
      h(
        "div",
        { class: "stack-s muted" },
        h("p", {}, isRegistration ? "Already have an account? " : "New here? ", switchLink),
        !isRegistration && h("p", {}, h("a", { href: "/#/forgot" }, "Forgot your password?")),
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
    title: isRegistration ? "Create an account" : "Log in",
    enter() {
      const query = currentRoute().query.get("next");
      switchLink.href = `/#/${isRegistration ? "login" : "register"}${query ? `?next=${encodeURIComponent(query)}` : ""}`;
      form.prefill?.();
      redirectIfLoggedIn();
    },
    focus: () => form.username.focus(),
  };
}

/** Open a login dialog over the current view after the session has expired. */
export function openLoginDialog(shop) {
  const { session } = shop;
  const { element, username, password } = loginForm(shop, "again", "Log in and continue");
  username.value = session.expired;
  const dialog = openDialog({
    title: "You have been logged out",
    body: [
      h("p", { class: "muted" }, "Log in again to continue. Nothing you entered has been lost."),
      element,
    ],
    actions: [
      h(
        "button",
        { type: "button", class: "button quiet", onclick: () => dialog.close() },
        "Not now",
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
