// One's own account: where its mail goes, its password, its sessions, and its end.

import { api, newKey } from "../lib/api.js";
import { openDialog } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { recall, remember } from "../lib/storage.js";
import { toast } from "../lib/toast.js";
import { emailField, passwordField } from "./credentials.js";
import { formOf } from "./form.js";
import { empty, heading, linkButton, unreachable, wordsOf } from "./parts.js";
import { go } from "./router.js";
import { insisting } from "./session.js";

const PAGE_ORDERS = 100;

/** /#/account. */
export function accountView(shop) {
  const { session } = shop;
  const body = h("div", { class: "stack" });
  const element = h(
    "div",
    { class: "narrow-view" },
    h("div", { class: "page-head" }, heading("Account")),
    body,
  );
  let drawn;

  function draw() {
    const picture = JSON.stringify([
      session.user === undefined,
      session.user,
      session.away,
      shop.terms.mail,
    ]);
    if (picture === drawn) return; // What is being typed stays.
    drawn = picture;
    fill(body, content(), keyboard(shop));
  }

  function content() {
    if (session.user === undefined)
      return session.away && h("div", { class: "card" }, unreachable());
    if (!session.user || session.guest) {
      return h(
        "div",
        { class: "card" },
        empty(
          "user",
          "You are not logged in",
          "With an account, your cart and your orders are on all your devices.",
          linkButton("/#/login", "Log in", "primary"),
          linkButton("/#/register", "Create an account"),
        ),
      );
    }
    const who = h(
      "dl",
      { class: "facts" },
      h("div", {}, h("dt", {}, "Username"), h("dd", { class: "wrap-anywhere" }, session.user)),
    );
    const out = actionButton("Log out", "You are still logged in.", async () => {
      await session.logOut();
      toast("You are logged out.");
      go("/");
    });
    const first = (...more) =>
      h("div", { class: "card card-pad row between" }, who, h("div", { class: "row" }, out, more));
    if (session.operates) return first(linkButton("/operator", "The operator's page"));
    return [
      first(everywhere(session)),
      h(
        "div",
        { class: "card sections" },
        mail(shop.terms),
        password(),
        data(session),
        ending(session),
      ),
    ];
  }

  for (const store of [session, shop.terms]) {
    store.subscribe(() => {
      if (element.isConnected) draw();
    });
  }
  return {
    element,
    title: "Account",
    enter() {
      drawn = null;
      draw();
    },
  };
}

function section(title, ...content) {
  return h(
    "details",
    { class: "section", name: "account" },
    h("summary", {}, h("h2", {}, title)),
    h("div", { class: "stack section-body" }, content),
  );
}

/** A button that does something that may fail, which is said with `failure`. */
function actionButton(label, failure, act) {
  const button = h("button", { type: "button", class: "button", onclick: run }, label);
  async function run() {
    if (button.ariaBusy === "true") return;
    button.ariaBusy = "true";
    try {
      await act();
    } catch (error) {
      toast(`${failure} ${wordsOf(error)}`);
    }
    button.ariaBusy = null;
  }
  return button;
}

function everywhere(session) {
  return actionButton("Log out everywhere", "You are still logged in.", async () => {
    await session.leave(() =>
      insisting(() => api("POST", "/account/sessions/end", { body: {}, key: newKey() })),
    );
    toast("You are logged out on all your devices.");
    go("/");
  });
}

function mail(terms) {
  const email = emailField(
    "account-email",
    terms.mail === false
      ? "Where the shop can reach you"
      : "For news of your orders, and for a new password, should you forget yours",
  );
  const proof = passwordField("account-email-password", "Your password");
  const { element } = formOf({
    fields: [email, proof],
    label: "Save",
    look: "",
    failure: "The address was not saved",
    submit: async (key) => {
      await insisting(() =>
        api("PATCH", "/account", { body: { email: email.value, password: proof.value }, key }),
      );
      proof.clear();
      toast(email.value === "" ? "The address is removed." : "The address is saved.");
    },
    problems: (error) => wrongPassword(error, proof),
  });
  const made = section("E-mail address", element);
  made.addEventListener("toggle", async () => {
    if (!made.open || email.value !== "") return;
    const account = await api("GET", "/account").catch(() => ({}));
    if (email.value === "") email.input.value = account.email ?? "";
  });
  return made;
}

function password() {
  const before = passwordField("account-password", "Present password");
  const fresh = passwordField("account-new-password", "New password", true);
  const { element } = formOf({
    fields: [before, fresh],
    label: "Change the password",
    look: "",
    failure: "Your password is unchanged",
    submit: async (key) => {
      await insisting(() =>
        api("POST", "/account/password", {
          body: { password: before.value, new_password: fresh.value },
          key,
        }),
      );
      for (const each of [before, fresh]) each.clear();
      toast("Your password is changed. On other devices you are logged out.");
    },
    problems: (error) => wrongPassword(error, before),
  });
  return section("Password", element);
}

function wrongPassword({ code }, field) {
  return code === "forbidden" ? [[field, "This is not your password."]] : undefined;
}

function data({ user }) {
  const save = actionButton("Download it", "It could not be put together.", async () => {
    const account = await api("GET", "/account");
    const orders = [];
    for (let next = ""; next !== null; ) {
      const page = await api(
        "GET",
        `/orders?limit=${PAGE_ORDERS}${next && `&before=${encodeURIComponent(next)}`}`,
      );
      orders.push(...page.orders);
      next = page.next;
    }
    const cart = await api("GET", "/cart");
    const text = JSON.stringify({ account, cart: cart.items, orders }, null, 2);
    const link = h("a", {
      href: URL.createObjectURL(new Blob([text], { type: "application/json" })),
      download: `${user}.json`,
    });
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  });
  return section(
    "What the shop knows of you",
    h("p", { class: "muted" }, "Your account, your cart and all your orders, as one file."),
    h("div", {}, save),
  );
}

function ending(session) {
  const open = h(
    "button",
    { type: "button", class: "button danger", onclick: () => askToDelete(session) },
    "Delete the account…",
  );
  return section(
    "Delete the account",
    h(
      "p",
      { class: "muted" },
      "Once nothing that you have ordered is under way. Your orders stay with the shop, which has to keep them; they do not lead to you any more.",
    ),
    h("div", {}, open),
  );
}

/** Say what comes of it, and ask for the password. */
function askToDelete(session) {
  const password = passwordField("delete-password");
  const { element } = formOf({
    fields: [password],
    label: "Delete the account for good",
    look: "danger block",
    failure: "The account is still there",
    submit: async (key) => {
      const { user } = session;
      await session.leave(() =>
        insisting(() => api("DELETE", "/account", { body: { password: password.value }, key })),
      );
      remember(`contact.${user}`, undefined);
      dialog.close();
      toast("Your account is deleted.");
      go("/");
    },
    problems: (error) => wrongPassword(error, password),
  });
  const comes = [
    "Your cart and your address for mail are gone at once.",
    "You can look up your orders here no more.",
    "Nobody can bring the account back. Somebody else may take its name.",
  ];
  const dialog = openDialog({
    title: "Delete your account?",
    body: [
      h(
        "ul",
        { class: "consequences" },
        comes.map((words) => h("li", {}, words)),
      ),
      element,
    ],
    actions: [
      h("button", { type: "button", class: "button", onclick: () => dialog.close() }, "Keep it"),
    ],
  });
  password.input.focus();
}

function keyboard(shop) {
  const keys = h("input", {
    type: "checkbox",
    role: "switch",
    onchange: () => remember("keys", keys.checked),
  });
  keys.checked = recall("keys", true);
  return h(
    "div",
    { class: "card card-pad stack-s" },
    h("h2", {}, "Keyboard"),
    h("label", { class: "switch" }, keys, "Shortcuts of a single key"),
    h(
      "p",
      { class: "muted small" },
      "Press ",
      h("kbd", {}, "?"),
      " for a list. ",
      h(
        "button",
        { type: "button", class: "link-button", onclick: () => shop.showShortcuts() },
        "Show the list",
      ),
    ),
  );
}
