// The pages that request a password reset link and set the new password.

import { api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { gettext, interpolateNodes } from "../../lib/i18n.js";
import { normaliseEmail } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { heading } from "../components.js";
import { createForm } from "../form.js";
import { currentRoute, navigate } from "../router.js";
import { emailError, loginNameField, passwordField, usernameErrors } from "./credentials.js";
import { logIn } from "./login.js";
import { withRetry } from "./session.js";

const NO_MAIL = gettext(
  "This shop does not send email. Contact the shop to get a password reset link.",
);

/** Request a reset link for the accounts that have `name` as their email address or username. */
function requestLink(name, key) {
  const email = normaliseEmail(name);
  const body = emailError(email) === "" ? { email } : { username: name };
  return api("POST", "/password-reset", { body, key });
}

/** Create the view for /#/forgot. */
export function forgotPasswordView({ settings }) {
  const username = loginNameField("forgot-username");
  const card = h("div", { class: "card card-pad stack-l" });
  const { element: form } = createForm({
    fields: [username],
    label: gettext("Send reset link"),
    failure: gettext("The link could not be sent"),
    mapErrors: (error) =>
      error.code === "forbidden" ? [[null, NO_MAIL]] : usernameErrors(username, error),
    submit: async (key) => {
      await withRetry(() => requestLink(username.value, key));
      const title = heading(gettext("Check your email"));
      // The text must not reveal whether the account exists.
      setChildren(
        card,
        h(
          "div",
          { class: "stack-s" },
          title,
          h(
            "p",
            { class: "muted" },
            gettext(
              "If we have found an account with an email address, we have sent it a password reset link. It may take a few minutes to arrive.",
            ),
          ),
        ),
        h("p", {}, h("a", { href: "/#/login" }, gettext("Log in"))),
      );
      title.focus();
    },
  });
  const explanation = h("p", { class: "muted" });
  const draw = () => {
    form.hidden = settings.mail === false;
    setText(
      explanation,
      form.hidden ? NO_MAIL : gettext("We will send a reset link to your account's email address."),
    );
  };
  settings.subscribe(draw);

  function showForm() {
    draw();
    setChildren(
      card,
      h("div", { class: "stack-s" }, heading(gettext("Forgot your password?")), explanation),
      form,
    );
  }

  return {
    element: h("div", { class: "entry" }, card),
    title: gettext("Forgot your password?"),
    enter: showForm,
    focus: () => (form.hidden ? card.querySelector("h1") : username.input).focus(),
  };
}

/** Create the view for /#/reset/USERNAME/TOKEN, the target of the reset link. */
export function resetPasswordView(shop) {
  const password = passwordField("reset-password", gettext("New password"), true);
  const name = h("strong", { class: "wrap-anywhere" });
  // This hidden field tells password managers which account the new password belongs to.
  const username = h("input", {
    type: "text",
    name: "username",
    autocomplete: "username",
    hidden: true,
    readonly: true,
  });
  const { element: form } = createForm({
    fields: [password],
    label: gettext("Save and log in"),
    failure: gettext("Your password could not be changed"),
    submit: async (key) => {
      const [, user, token] = currentRoute().path;
      await withRetry(() =>
        api("PUT", "/password-reset", {
          body: {
            username: user,
            reset_token: token,
            password: password.value,
            refuse_common: true,
          },
          key,
        }),
      );
      toast(gettext("Your password has been changed."));
      try {
        await logIn(shop, { username: user, password: password.value });
        navigate("/", { replace: true });
      } catch {
        navigate("/#/login", { replace: true }); // That page also asks for a second factor.
      }
      password.clear();
    },
    mapErrors: ({ code }) =>
      code === "not_found"
        ? [[null, gettext("This link has expired or was already used. Request a new one.")]]
        : undefined,
  });
  form.prepend(username);
  return {
    element: h(
      "div",
      { class: "entry" },
      h(
        "div",
        { class: "card card-pad stack-l" },
        h(
          "div",
          { class: "stack-s" },
          heading(gettext("Choose a new password")),
          h(
            "p",
            { class: "muted" },
            interpolateNodes(
              gettext("For %(user)s. You will be logged out on your other devices."),
              { user: name },
            ),
          ),
        ),
        form,
        h("p", { class: "muted" }, h("a", { href: "/#/forgot" }, gettext("Request a new link"))),
      ),
    ),
    title: gettext("Choose a new password"),
    enter() {
      const [, user] = currentRoute().path;
      setChildren(name, user);
      username.value = user;
      password.clear();
    },
    focus: () => password.input.focus(),
  };
}
