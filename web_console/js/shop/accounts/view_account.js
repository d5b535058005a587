// The account page: email address, password, sessions, data download and account deletion.

import { personalDetails } from "../../lib/account_data.js";
import { ApiError, api, newIdempotencyKey } from "../../lib/api.js";
import { openDialog } from "../../lib/dialog.js";
import { loadDocument } from "../../lib/documents.js";
import { h, setChildren } from "../../lib/dom.js";
import { gettext, interpolate, interpolateNodes } from "../../lib/i18n.js";
import { readStored, storedNames, writeStored } from "../../lib/storage.js";
import { toast } from "../../lib/toast.js";
import { emptyState, heading, linkButton, unavailableState } from "../components.js";
import { errorText } from "../error_texts.js";
import { createForm } from "../form.js";
import { orderTitle } from "../order_title.js";
import { listOwnReviews } from "../own_reviews.js";
import { listOwnWithdrawals } from "../own_withdrawals.js";
import { navigate } from "../router.js";
import { emailField, passwordField } from "./credentials.js";
import { withRetry } from "./session.js";

const PAGE_SIZE = 100;

/** Create the view for /#/account. */
export function accountView(shop) {
  const { session } = shop;
  const body = h("div", { class: "stack" });
  const element = h(
    "div",
    { class: "narrow-view" },
    h(
      "div",
      { class: "page-head" },
      heading(gettext("Account")),
      h("a", { class: "orders-link", href: "/#/orders" }, gettext("Your orders")),
    ),
    body,
  );
  let drawnSignature;

  function draw() {
    const signature = JSON.stringify([
      session.user === undefined,
      session.user,
      session.unavailable,
      shop.settings.mail,
    ]);
    if (signature === drawnSignature) return; // Redrawing would discard typed text.
    drawnSignature = signature;
    setChildren(body, content(), keyboardCard(shop));
  }

  function content() {
    if (session.user === undefined)
      return session.unavailable && h("div", { class: "card" }, unavailableState());
    if (!session.user || session.isGuest) {
      return h(
        "div",
        { class: "card" },
        emptyState(
          "user",
          gettext("You are not logged in"),
          gettext("Log in to see your cart and your orders on any device."),
          linkButton("/#/login", gettext("Log in"), "primary"),
          linkButton("/#/register", gettext("Create an account")),
        ),
      );
    }
    const identity = h(
      "dl",
      { class: "facts" },
      h(
        "div",
        {},
        h("dt", {}, gettext("Username")),
        h("dd", { class: "wrap-anywhere" }, session.user),
      ),
    );
    const logOutButton = actionButton(
      gettext("Log out"),
      gettext("You could not be logged out."),
      async () => {
        await session.logOut();
        toast(gettext("You are logged out."));
        navigate("/");
      },
    );
    const summaryCard = (...extraButtons) =>
      h(
        "div",
        { class: "card card-pad row between" },
        identity,
        h("div", { class: "row" }, logOutButton, extraButtons),
      );
    if (session.isOperator)
      return summaryCard(linkButton("/operator", gettext("Open the operator's page")));
    return [
      summaryCard(logOutEverywhereButton(session)),
      h(
        "div",
        { class: "card sections" },
        emailSection(shop.settings),
        passwordSection(),
        downloadSection(session),
        deletionSection(session),
      ),
    ];
  }

  for (const store of [session, shop.settings]) {
    store.subscribe(() => {
      if (element.isConnected) draw();
    });
  }
  return {
    element,
    title: gettext("Account"),
    enter() {
      drawnSignature = null;
      draw();
    },
  };
}

function section(title, ...content) {
  return h(
    "details",
    // compatible: without the name, several sections can be open at once.
    { class: "section", name: "account" },
    h("summary", {}, h("h2", {}, title)),
    h("div", { class: "stack section-body" }, content),
  );
}

/** Create a button that runs `action`. If that fails, a toast shows `failure` and the error. */
function actionButton(label, failure, action) {
  const button = h("button", { type: "button", class: "button", onclick: run }, label);
  async function run() {
    if (button.ariaBusy === "true") return;
    button.ariaBusy = "true";
    try {
      await action();
    } catch (error) {
      toast(`${failure} ${errorText(error)}`);
    }
    button.ariaBusy = null;
  }
  return button;
}

function logOutEverywhereButton(session) {
  return actionButton(
    gettext("Log out everywhere"),
    gettext("You could not be logged out."),
    async () => {
      await session.endSession(() =>
        withRetry(() =>
          api("POST", "/account/sessions/end", { body: {}, key: newIdempotencyKey() }),
        ),
      );
      toast(gettext("You are logged out on all your devices."));
      navigate("/");
    },
  );
}

function emailSection(settings) {
  const email = emailField(
    "account-email",
    settings.mail === false
      ? gettext("Used by the shop to contact you")
      : gettext("Used for order updates and password resets"),
  );
  const currentPassword = passwordField("account-email-password", gettext("Your password"));
  const { element } = createForm({
    fields: [email, currentPassword],
    label: gettext("Save"),
    buttonClass: "",
    failure: gettext("Your email address could not be saved"),
    submit: async (key) => {
      await withRetry(() =>
        api("PATCH", "/account", {
          body: { email: email.value, password: currentPassword.value },
          key,
        }),
      );
      currentPassword.clear();
      toast(
        email.value === "" ? gettext("Email address removed.") : gettext("Email address saved."),
      );
    },
    mapErrors: (error) => wrongPasswordErrors(error, currentPassword),
  });
  const details = section(gettext("Email address"), element);
  details.addEventListener("toggle", async () => {
    if (!details.open || email.value !== "") return;
    const account = await api("GET", "/account").catch(() => ({}));
    if (email.value === "") email.input.value = account.email ?? "";
  });
  return details;
}

function passwordSection() {
  const currentPassword = passwordField("account-password", gettext("Current password"));
  const newPassword = passwordField("account-new-password", gettext("New password"), true);
  const { element } = createForm({
    fields: [currentPassword, newPassword],
    label: gettext("Change password"),
    buttonClass: "",
    failure: gettext("Your password could not be changed"),
    submit: async (key) => {
      const body = { password: currentPassword.value, new_password: newPassword.value };
      await withRetry(() =>
        api("POST", "/account/password", { body: { ...body, refuse_common: true }, key }),
      );
      writeStored("commonPassword", undefined);
      for (const each of [currentPassword, newPassword]) each.clear();
      toast(gettext("Password changed. You have been logged out on your other devices."));
    },
    mapErrors: (error) => wrongPasswordErrors(error, currentPassword),
  });
  return section(gettext("Password"), element);
}

function wrongPasswordErrors({ code }, field) {
  return code === "forbidden" ? [[field, gettext("Incorrect password.")]] : undefined;
}

/** Load the unsubscribe record of each email address in the orders, if it has one. */
async function loadUnsubscribes(orders) {
  // The newest order comes first, so this keeps each address's oldest one.
  const oldest = new Map(orders.map(({ id, contact }) => [contact?.email?.toLowerCase(), id]));
  const records = [];
  for (const [email, id] of oldest) {
    if (!email) continue;
    const { unsubscribe } = await api("GET", `/orders/${encodeURIComponent(id)}/unsubscribe`);
    if (unsubscribe) records.push(unsubscribe);
  }
  return records;
}

/** Load the withdrawals of the orders. A download must not lack any, so all shards must respond. */
async function loadWithdrawals(orders) {
  const found = [];
  for (const { id, access_key: key } of orders) {
    const { withdrawals, missing_shards: missing } = await listOwnWithdrawals(id, key);
    if (missing) throw new ApiError("unavailable", "A shard is not responding.");
    found.push(...withdrawals);
  }
  return found;
}

function downloadSection({ user }) {
  const save = actionButton(
    gettext("Download"),
    gettext("Your data could not be downloaded."),
    async () => {
      const account = personalDetails(await api("GET", "/account"));
      const orders = [];
      for (let next = ""; next !== null;) {
        const before = next && `&before=${encodeURIComponent(next)}`;
        const page = await api("GET", `/orders?limit=${PAGE_SIZE}${before}`);
        if (page.missing_shards) throw new ApiError("unavailable", "Some orders are missing.");
        orders.push(...page.orders.filter((order) => !order.by_link));
        next = page.next;
      }
      const documents = [];
      for (const order of orders) {
        for (const each of order.documents ?? []) documents.push(await loadDocument(order, each));
      }
      const reviews = [];
      for (const { id } of orders) {
        const { products } = await listOwnReviews(id);
        for (const { review } of products) if (review) reviews.push({ order: id, ...review });
      }
      const cart = await api("GET", "/cart");
      const data = { account, cart: cart.items, orders, documents, product_reviews: reviews };
      const unsubscribes = await loadUnsubscribes(orders);
      const withdrawals = await loadWithdrawals(orders);
      const text = JSON.stringify({ ...data, unsubscribes, withdrawals }, null, 2);
      const link = h("a", {
        href: URL.createObjectURL(new Blob([text], { type: "application/json" })),
        download: `${user}.json`,
      });
      link.click();
      setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
    },
  );
  return section(
    gettext("Your data"),
    h(
      "p",
      { class: "muted" },
      gettext("Download your account details, cart and orders as one file."),
    ),
    h("div", {}, save),
  );
}

function deletionSection(session) {
  const open = h(
    "button",
    { type: "button", class: "button danger", onclick: () => confirmDeletion(session) },
    gettext("Delete account…"),
  );
  return section(
    gettext("Delete account"),
    h(
      "p",
      { class: "muted" },
      gettext(
        "You can delete your account once you have no open orders. The shop must keep its order records, but they will no longer be linked to you.",
      ),
    ),
    h("div", {}, open),
  );
}

/** Open a dialog that explains account deletion and asks for the password. */
function confirmDeletion(session) {
  const password = passwordField("delete-password");
  const { element } = createForm({
    fields: [password],
    label: gettext("Permanently delete account"),
    buttonClass: "danger block",
    failure: gettext("Your account could not be deleted"),
    submit: async (key) => {
      const { user } = session;
      await session.endSession(() =>
        withRetry(() => api("DELETE", "/account", { body: { password: password.value }, key })),
      );
      const own = storedNames().filter((name) => name.replace(/^[^.]*[.]?/, "") === user);
      for (const name of own) writeStored(name, undefined);
      dialog.close();
      toast(gettext("Your account has been deleted."));
      navigate("/");
    },
    mapErrors: (error) => wrongPasswordErrors(error, password),
  });
  const consequences = [
    gettext("Your cart and email address will be deleted immediately."),
    gettext("You will no longer be able to view your orders."),
    gettext("This cannot be undone, and your username will become available to others."),
  ];
  const list = h(
    "ul",
    { class: "consequences", "aria-live": "polite" },
    consequences.map((text) => h("li", {}, text)),
  );
  describeKeptOrders().then((text) => text && list.append(h("li", {}, text)));
  const dialog = openDialog({
    title: gettext("Delete your account?"),
    body: [list, element],
    actions: [
      h(
        "button",
        { type: "button", class: "button", onclick: () => dialog.close() },
        gettext("Keep account"),
      ),
    ],
  });
  password.input.focus();
}

/** Resolve to a text that names the orders which a deletion does not erase, if there are any. */
async function describeKeptOrders() {
  const kept = await api("GET", "/account/kept-orders").catch(() => null);
  if (kept === null || kept.missing_shards)
    return gettext("Any orders that you added by their private link are not erased.");
  const { orders } = kept;
  const text = gettext(
    "Orders that you added by their private link are not erased: %(orders)s. To have yours erased, contact the shop.",
  );
  return orders.length > 0 && interpolate(text, { orders: orders.map(orderTitle).join(", ") });
}

function keyboardCard(shop) {
  const keys = h("input", {
    type: "checkbox",
    role: "switch",
    onchange: () => writeStored("keys", keys.checked),
  });
  keys.checked = readStored("keys", true);
  return h(
    "div",
    { class: "card card-pad stack-s" },
    h("h2", {}, gettext("Keyboard")),
    h("label", { class: "switch" }, keys, gettext("Single-key shortcuts")),
    h(
      "p",
      { class: "muted small" },
      interpolateNodes(gettext("Press %(key)s for a list."), { key: h("kbd", {}, "?") }),
      " ",
      h(
        "button",
        { type: "button", class: "link-button", onclick: () => shop.showShortcuts() },
        gettext("Show shortcuts"),
      ),
    ),
  );
}
