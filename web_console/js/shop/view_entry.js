// Logging in, and making an account.

import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { recall } from "../lib/storage.js";
import { emailField, passwordField, usernameField, usernameProblems } from "./credentials.js";
import { formOf } from "./form.js";
import { heading } from "./parts.js";
import { go, route } from "./router.js";

const WRONG = "The username or the password is wrong.";

function loginForm({ merging, session }, id, label) {
  const username = usernameField(`${id}-username`);
  const password = passwordField(`${id}-password`);
  const { element } = formOf({
    fields: [username, password],
    label,
    failure: "You are not logged in",
    submit: async () => {
      await merging.during(() => session.logIn(username.value, password.value));
      password.clear();
    },
    problems: (error) =>
      error.code === "unauthenticated" ? [[null, WRONG]] : usernameProblems(username, error),
  });
  return { element, username: username.input, password: password.input };
}

function registerForm({ merging, session, terms }) {
  const username = usernameField("register-username", "A name, or your e-mail address");
  const password = passwordField("register-password", "Password", true);
  const email = emailField(
    "register-email",
    "For a link to a new password, should you forget yours",
  );
  const showEmail = () => {
    email.element.hidden = terms.mail === false; // There would be no mail.
  };
  terms.subscribe(showEmail);
  showEmail();
  const { element } = formOf({
    fields: [username, password, email],
    label: "Create the account",
    failure: "The account was not made",
    submit: async (key) => {
      const account = {
        username: username.value,
        password: password.value,
        ...(email.value && { email: email.value }),
      };
      await merging.during(() => session.register(account, key));
      password.clear();
    },
    problems(error) {
      if (error.code === "username_taken")
        return [[username, "That username is taken. Choose another one."]];
      return usernameProblems(username, error);
    },
  });
  /** A guest has typed an address for an order already. */
  function prefill() {
    if (!session.guest || email.element.hidden || email.input.value !== "") return;
    email.input.value = recall(`contact.${session.user}`, {}).email ?? "";
  }
  return { element, username: username.input, prefill };
}

/** /#/login and /#/register. */
export function entryView(shop, fresh) {
  const { session } = shop;
  const form = fresh ? registerForm(shop) : loginForm(shop, "login", "Log in");
  const other = h("a", {}, fresh ? "Log in" : "Create an account");
  const element = h(
    "div",
    { class: "entry" },
    h(
      "div",
      { class: "card card-pad stack-l" },
      h(
        "div",
        { class: "stack-s" },
        heading(fresh ? "Create an account" : "Log in"),
        h(
          "p",
          { class: "muted" },
          fresh
            ? "For a cart that is the same on all your devices, and for your orders."
            : "Your cart and your orders are waiting.",
        ),
      ),
      form.element,
      h(
        "div",
        { class: "stack-s muted" },
        h("p", {}, fresh ? "You have one already? " : "New here? ", other),
        !fresh && h("p", {}, h("a", { href: "/#/forgot" }, "Forgot your password?")),
      ),
    ),
  );
  session.subscribe(leaveIfIn);

  function leaveIfIn() {
    if (element.isConnected && session.user && !session.guest) go(next(), { replace: true });
  }

  function next() {
    const wanted = route().query.get("next") ?? "";
    return /^[a-z]+$/.test(wanted) ? `/#/${wanted}` : "/";
  }

  return {
    element,
    title: fresh ? "Create an account" : "Log in",
    enter() {
      const query = route().query.get("next");
      other.href = `/#/${fresh ? "login" : "register"}${query ? `?next=${encodeURIComponent(query)}` : ""}`;
      form.prefill?.();
      leaveIfIn();
    },
    focus: () => form.username.focus(),
  };
}

/** The session has ended under an open page: ask for the password where the person is. */
export function askAgain(shop) {
  const { session } = shop;
  const { element, username, password } = loginForm(shop, "again", "Log in and go on");
  username.value = session.expired;
  const dialog = openDialog({
    title: "You have been logged out",
    body: [
      h(
        "p",
        { class: "muted" },
        "Log in again to go on where you were. What you have typed is still there.",
      ),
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
