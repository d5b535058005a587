// One customer: their account, their orders, and help with either.

import { ApiError, api } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { money, plural } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { openDialog } from "../lib/dialog.js";
import { EMAIL_INPUT, emailOf } from "../lib/typing.js";
import { TextField, ask } from "./ask.js";
import { copyButton } from "../lib/copying.js";
import { errorNotice } from "./error_notice.js";
import { findOrders } from "./order_calls.js";
import { badges, orderName } from "./order_words.js";
import { picture } from "./pictures.js";
import { section, table } from "./sections.js";

const ORDERS_SHOWN = 20;

/** The view. */
export class Customer {
  constructor(user, { shop, person }) {
    Object.assign(this, { user, shop, person, title: user });
    this.lead = h("a", { class: "back-link", href: "#people" }, picture("back"), "People");
    this.actions = h("div", { class: "row-s", role: "group", "aria-label": "What to do" });
    this.account = h(
      "div",
      {},
      h("p", { class: "muted", role: "status" }, "Looking for the account …"),
    );
    this.orders = h("div", {});
    this.element = h("div", { class: "stack" }, this.account, this.orders);
  }

  draw() {}

  opened() {
    this.#load();
    if (this.person.may("orders")) this.#loadOrders();
  }

  async #load() {
    try {
      await this.shop.ready;
      this.#show(await api("GET", `/account?${new URLSearchParams({ user: this.user })}`));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(
        this.account,
        error.code === "not_found"
          ? h("p", { class: "notice" }, "There is no account of this name, or not any more.")
          : errorNotice(error),
      );
    }
  }

  #show({ created_at: since, sessions, email = null }) {
    const fact = (label, value) => h("div", {}, h("dt", {}, label), h("dd", {}, value));
    const button = (label, act, look = "") =>
      h(
        "button",
        {
          type: "button",
          class: `button ${look}`,
          onclick: act,
        },
        label,
      );
    fill(
      this.actions,
      button("New password …", () => this.#makeLink()),
      button("Change the e-mail …", () => this.#changeEmail(email)),
      sessions > 0 && button("Log out everywhere …", () => this.#logOut()),
      button("Delete the account …", () => this.#delete(), "quiet away"),
    );
    fill(
      this.account,
      h(
        "section",
        { class: "card card-pad", "aria-label": "Account" },
        h(
          "dl",
          { class: "facts wide customer-facts" },
          fact("E-mail", email ? h("a", { href: `mailto:${email}` }, email) : "none"),
          fact("Customer since", this.shop.when(since)),
          fact("Logged in", sessions ? `on ${plural(sessions, "device")}` : "nowhere"),
        ),
      ),
    );
  }

  async #loadOrders() {
    try {
      await this.shop.ready;
      const { orders, next } = await findOrders({ user: this.user, limit: ORDERS_SHOWN });
      const all = `#orders?${new URLSearchParams({ show: "all", find: this.user })}`;
      fill(
        this.orders,
        section(
          "their-orders",
          "Orders",
          orders.length ? "The newest first." : "Nothing has been ordered yet.",
          orders.length > 0 &&
            table(
              "Orders",
              ["Order", "Placed", "Total", "State"],
              orders.map((order) => [
                h("a", { href: `#orders/${encodeURIComponent(order.id)}` }, orderName(order)),
                this.shop.when(order.placed_at),
                money(order.total, order),
                h("span", { class: "row-s" }, badges(order)),
              ]),
            ),
          next && h("a", { class: "button small", href: all }, "All of them"),
        ),
      );
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.orders, errorNotice(error));
    }
  }

  #changeEmail(email) {
    ask({
      title: `E-mail of ${this.user}`,
      says: "A link for a lost password is sent there. Be sure that it is theirs.",
      fields: [
        new TextField("email", "E-mail", {
          value: email ?? "",
          ...EMAIL_INPUT,
          hint: "Leave it empty where there is none.",
        }),
      ],
      confirm: "Save",
      send: ({ email: typed = "" }, { key }) =>
        api("PATCH", "/account", { body: { user: this.user, email: emailOf(typed) }, key }),
      done: () => this.#did("The address is changed."),
    });
  }

  #logOut() {
    ask({
      title: `Log ${this.user} out everywhere?`,
      says: "For when a device was lost, say. Their cart stays, and they can log in again at once.",
      confirm: "Log them out",
      send: (_, { key }) =>
        api("POST", "/account/sessions/end", { body: { user: this.user }, key }),
      done: () => this.#did(`${this.user} is logged out everywhere.`),
    });
  }

  #makeLink() {
    ask({
      title: `A new password for ${this.user}?`,
      says:
        "You get a link that works once. Pass it on only to somebody of whom you are sure that it" +
        " is them: whoever opens it can set the password. The one they have works until then.",
      confirm: "Make the link",
      send: (_, { key }) => api("POST", "/password-reset/link", { body: { user: this.user }, key }),
      done: (answer) => this.#tellLink(answer),
    });
  }

  #tellLink({ user, token, url }) {
    const link =
      url ?? `${location.origin}/#/reset/${encodeURIComponent(user)}/${encodeURIComponent(token)}`;
    const field = h("input", {
      class: "input mono",
      readonly: true,
      value: link,
      "aria-label": "The link",
      onfocus: () => field.select(),
    });
    const copy = copyButton(link, "Copy", { class: "button primary" });
    const dialog = openDialog({
      title: `A link for ${user}`,
      body: [
        h("p", {}, "It sets a new password, once, within an hour. It is not shown again."),
        field,
      ],
      actions: [
        h(
          "button",
          { type: "button", class: "button", onclick: () => dialog.close() },
          "I have it",
        ),
        copy,
      ],
    });
    dialog.addEventListener("cancel", (event) => event.preventDefault());
    copy.focus();
  }

  #delete() {
    ask({
      title: `Delete the account of ${this.user}?`,
      says:
        "This cannot be undone. Their login, their cart and their mail address are gone, and they are" +
        " logged out. Their orders stay for your books, without the person: names and addresses in" +
        " them go, too. Ship or cancel what is still open first.",
      fields: [
        new TextField("typed", `Type ${this.user} to confirm`, {
          missing: "Type the username: this is for good.",
          spellcheck: "false",
          autocapitalize: "none",
        }),
      ],
      confirm: "Delete the account",
      danger: true,
      refuse: "Keep it",
      send: ({ typed }, { key }) => {
        if (typed !== this.user) throw new ApiError("bad_request", `That is not ${this.user}.`);
        return api("DELETE", "/account", { body: { user: this.user }, key });
      },
      done: () => {
        toast(`The account of ${this.user} is deleted.`);
        location.replace("#people");
      },
    });
  }

  #did(words) {
    toast(words);
    this.#load();
  }
}
