// A forgotten password: where a link to a new one is asked for, and what it opens.

import { api } from "../lib/api.js";
import { fill, h, setText } from "../lib/dom.js";
import { toast } from "../lib/toast.js";
import { passwordField, usernameField, usernameProblems } from "./credentials.js";
import { formOf } from "./form.js";
import { heading } from "./parts.js";
import { go, route } from "./router.js";
import { insisting } from "./session.js";

/** /#/forgot. */
export function forgotView({ terms }) {
  const username = usernameField("forgot-username");
  const card = h("div", { class: "card card-pad stack-l" });
  const { element: form } = formOf({
    fields: [username],
    label: "Send the link",
    failure: "No link was sent",
    problems: (error) => usernameProblems(username, error),
    submit: async (key) => {
      await insisting(() =>
        api("POST", "/password-reset", { body: { username: username.value }, key }),
      );
      const title = heading("Look into your mail");
      // Whether there is such an account is nobody's business.
      fill(
        card,
        h(
          "div",
          { class: "stack-s" },
          title,
          h(
            "p",
            { class: "muted" },
            "If this account has an e-mail address, a link to a new password is on its way there. It may take some minutes.",
          ),
        ),
        h("p", {}, h("a", { href: "/#/login" }, "Log in")),
      );
      title.focus();
    },
  });
  const way = h("p", { class: "muted" });
  const draw = () => {
    form.hidden = terms.mail === false;
    setText(
      way,
      form.hidden
        ? "This shop sends no mail. Ask it for a link to a new password: it can make one."
        : "We send a link to a new one to the e-mail address of your account.",
    );
  };
  terms.subscribe(draw);
  return {
    element: h("div", { class: "entry" }, card),
    title: "Forgot your password?",
    enter() {
      draw();
      fill(card, h("div", { class: "stack-s" }, heading("Forgot your password?"), way), form);
    },
    focus: () => (form.hidden ? card.querySelector("h1") : username.input).focus(),
  };
}

/** /#/reset/USERNAME/TOKEN, which such a mail leads to. */
export function resetView({ session }) {
  const password = passwordField("reset-password", "New password", true);
  const name = h("strong", { class: "wrap-anywhere" });
  // Read by password managers alone: the password is kept with it.
  const username = h("input", {
    type: "text",
    name: "username",
    autocomplete: "username",
    hidden: true,
    readonly: true,
  });
  const { element: form } = formOf({
    fields: [password],
    label: "Save it and log in",
    failure: "Your password is unchanged",
    submit: async (key) => {
      const [, user, token] = route().path;
      await insisting(() =>
        api("PUT", "/password-reset", {
          body: { username: user, reset_token: token, password: password.value },
          key,
        }),
      );
      go("/#/login", { replace: true });
      toast("Your new password is set.");
      await session.logIn(user, password.value);
      password.clear();
    },
    problems: ({ code }) =>
      code === "not_found"
        ? [[null, "This link is used up or too old. Ask for another one."]]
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
          heading("Choose a new password"),
          h("p", { class: "muted" }, "For ", name, ". You are logged out everywhere else."),
        ),
        form,
        h("p", { class: "muted" }, h("a", { href: "/#/forgot" }, "Ask for another link")),
      ),
    ),
    title: "Choose a new password",
    enter() {
      const [, user] = route().path;
      fill(name, user);
      username.value = user;
      password.clear();
    },
    focus: () => password.input.focus(),
  };
}
