// The page of one customer: their account, their orders and support actions.

import { ApiError, api } from "../../lib/api.js";
import { copyButton } from "../../lib/clipboard.js";
import { openDialog } from "../../lib/dialog.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatMoney, plural } from "../../lib/format.js";
import { EMAIL_INPUT, normaliseEmail } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { getAccount } from "../orders/aliases.js";
import { loadAccountData, saveData } from "../orders/data_files.js";
import { loadDebtWarning, possibleDebtWarning } from "../orders/debt_warning.js";
import { nameOpenOrders } from "../orders/erasure_refusal.js";
import { findOrders } from "../orders/order_api.js";
import { buyerUrl, orderName, statusBadges } from "../orders/order_labels.js";
import { errorNotice, showErrorIn } from "../widgets/error_notice.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { icon } from "../widgets/icons.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { attempt, Submission } from "../widgets/requests.js";
import { section, table } from "../widgets/sections.js";
import { describeKeptOrders } from "./kept_orders.js";

export const ORDERS_MAX = 20;

/** The view of one customer. */
export class CustomerDetail {
  #debtCheck = new Submission();

  constructor(user, { shop, account }) {
    Object.assign(this, { user, shop, account, title: user });
    this.backLink = h("a", { class: "back-link", href: "#people" }, icon("back"), "Customers");
    this.actions = h("div", { class: "row-s", role: "group", "aria-label": "Actions" });
    this.menu = new MoreMenu();
    this.accountCard = h(
      "div",
      {},
      h("p", { class: "muted", role: "status" }, "Loading account …"),
    );
    this.orders = h("div", {});
    this.element = h("div", { class: "stack" }, this.accountCard, this.orders);
  }

  draw() {}

  opened() {
    this.#load();
    if (this.account.hasPermission("orders")) this.#loadOrders();
  }

  async #load() {
    const showError = (error) =>
      setChildren(
        this.accountCard,
        error.code === "not_found"
          ? h("p", { class: "notice" }, "This account does not exist or has been deleted.")
          : errorNotice(error),
      );
    await attempt(async () => {
      await this.shop.ready;
      this.#show(await getAccount(this.user));
    }, showError);
  }

  #show({ user, created_at: since, sessions, email = null }) {
    const fact = (label, value) => h("div", {}, h("dt", {}, label), h("dd", {}, value));
    const button = (label, onclick, className = "") =>
      h(
        "button",
        {
          type: "button",
          class: `button ${className}`,
          onclick,
        },
        label,
      );
    // Staff change their own account as customers do, with their current password.
    const isOwn = user === this.account.user;
    const seesOrders = this.account.hasPermission("orders");
    const newOrderUrl = `#new-order?${new URLSearchParams({ user })}`;
    setChildren(
      this.menu.list,
      !isOwn && button("Change email …", () => this.#changeEmail(email)),
      sessions > 0 && button("Log out everywhere …", () => this.#logOut()),
      seesOrders && button("Download data …", () => this.#download()),
      !isOwn &&
        button(
          "Delete account …",
          () => this.#debtCheck.run(this.actions, () => this.#delete()),
          "away",
        ),
    );
    setChildren(
      this.actions,
      seesOrders && h("a", { class: "button primary", href: newOrderUrl }, "New order"),
      isOwn
        ? h("a", { class: "button", href: "/#/account" }, "Change your password or email")
        : button("Reset password …", () => this.#createResetLink()),
      this.menu.element,
    );
    setChildren(
      this.accountCard,
      h(
        "section",
        { class: "card card-pad stack-s", "aria-label": "Account" },
        h(
          "dl",
          { class: "facts wide customer-facts" },
          fact("Email", email ? h("a", { href: `mailto:${email}` }, email) : "None"),
          fact("Customer since", this.shop.formatDateTime(since)),
          fact("Logged in", sessions ? `On ${plural(sessions, "device")}` : "No"),
        ),
        email &&
          seesOrders &&
          h("p", {}, h("a", { href: buyerUrl(email) }, "All orders and data of this address")),
      ),
    );
  }

  async #loadOrders() {
    await attempt(async () => {
      await this.shop.ready;
      const page = await findOrders({ user: this.user, limit: ORDERS_MAX });
      setChildren(this.orders, ordersSection(this.shop, page, this.user));
    }, showErrorIn(this.orders));
  }

  #changeEmail(email) {
    openFormDialog({
      title: `Change email for ${this.user}`,
      description:
        "Password reset links go to this address, so make sure that it belongs to the customer.",
      fields: [
        new TextField("email", "Email", {
          value: email ?? "",
          ...EMAIL_INPUT,
          hint: "Leave empty to remove the address.",
        }),
      ],
      confirmLabel: "Save",
      send: ({ email: typed = "" }, { key }) =>
        api("PATCH", "/account", { body: { user: this.user, email: normaliseEmail(typed) }, key }),
      done: () => this.#onChanged("Email address changed."),
    });
  }

  #logOut() {
    openFormDialog({
      title: `Log ${this.user} out everywhere?`,
      description:
        "Use this if a device was lost, for example. The customer keeps their cart and can log " +
        "in again.",
      confirmLabel: "Log out everywhere",
      send: (_, { key }) =>
        api("POST", "/account/sessions/end", { body: { user: this.user }, key }),
      done: () => this.#onChanged(`${this.user} was logged out everywhere.`),
    });
  }

  #createResetLink() {
    openFormDialog({
      title: `Reset the password for ${this.user}?`,
      description:
        "This creates a single-use link. Anyone who opens it can set a new password, so verify " +
        "the customer's identity before you share it. The current password works until then.",
      confirmLabel: "Create link",
      send: (_, { key }) => api("POST", "/password-reset/link", { body: { user: this.user }, key }),
      done: (response) => this.#showResetLink(response),
    });
  }

  #showResetLink({ user, token, url }) {
    const link =
      url ?? `${location.origin}/#/reset/${encodeURIComponent(user)}/${encodeURIComponent(token)}`;
    const field = h("input", {
      class: "input mono",
      readonly: true,
      value: link,
      "aria-label": "Password reset link",
      onfocus: () => field.select(),
    });
    const copy = copyButton(link, "Copy", { class: "button primary" });
    const dialog = openDialog({
      title: `Password reset link for ${user}`,
      body: [
        h("p", {}, "The link works once and expires in one hour. It will not be shown again."),
        field,
      ],
      actions: [
        h("button", { type: "button", class: "button", onclick: () => dialog.close() }, "Done"),
        copy,
      ],
    });
    dialog.addEventListener("cancel", (event) => event.preventDefault());
    copy.focus();
  }

  #download() {
    openFormDialog({
      title: `Download the data of ${this.user}?`,
      description:
        "The file has the account's details, cart, orders, invoices, credit notes, withdrawals " +
        "and product reviews, without staff notes. Make sure that the person who asked owns the " +
        "account.",
      confirmLabel: "Download",
      send: () => loadAccountData(this.user),
      done: (data) => saveData(data, this.user),
    });
  }

  async #delete() {
    const [debts, kept] = await Promise.all([
      this.account.hasPermission("orders")
        ? loadDebtWarning({ user: this.user })
        : possibleDebtWarning(),
      describeKeptOrders(this.user),
    ]);
    openFormDialog({
      title: `Delete the account of ${this.user}?`,
      notice: [debts, kept && h("p", { class: "notice" }, kept)],
      description:
        "This cannot be undone. The customer will be logged out, and their login, cart and " +
        "email address deleted. Their orders stay in your records, with names and addresses " +
        "removed. Their product reviews are erased too, within a minute. Ship or cancel any open " +
        "orders first. To also erase the orders that they placed as a guest, and the record that " +
        "they have unsubscribed, use Erase data on the page of their email address instead.",
      fields: [
        new TextField("typed", `Type ${this.user} to confirm`, {
          missing: "Type the username to confirm.",
          spellcheck: "false",
          autocapitalize: "none",
        }),
      ],
      confirmLabel: "Delete account",
      danger: true,
      cancelLabel: "Keep account",
      send: ({ typed }, { key }) => {
        if (typed !== this.user)
          throw new ApiError("bad_request", `The text does not match ${this.user}.`);
        return api("DELETE", "/account", { body: { user: this.user }, key }).catch(nameOpenOrders);
      },
      done: () => {
        toast(`The account of ${this.user} was deleted.`);
        location.replace("#people");
      },
    });
  }

  #onChanged(text) {
    toast(text);
    this.#load();
  }
}

/** Create the card with a page of a customer's orders. A search for `find` lists them all. */
export function ordersSection(shop, { orders, next }, find) {
  const all = `#orders?${new URLSearchParams({ show: "all", find })}`;
  return section(
    "their-orders",
    "Orders",
    orders.length ? "Newest first." : "No orders yet.",
    orders.length > 0 &&
      table(
        "Orders",
        ["Order", "Date", "Total", "Status"],
        orders.map((order) => [
          h("a", { href: `#orders/${encodeURIComponent(order.id)}` }, orderName(order)),
          shop.formatDateTime(order.placed_at),
          formatMoney(order.total, order),
          h("span", { class: "row-s" }, statusBadges(order)),
        ]),
      ),
    next && h("a", { class: "button small", href: all }, "View all orders"),
  );
}
