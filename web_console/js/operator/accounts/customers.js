// The Customers view: the list of buyers, staff permissions and the operator's password.

import { announce } from "../../lib/announce.js";
import { ApiError, api, BASE } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { normaliseEmail, normaliseText } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { errorNotice } from "../error_notice.js";
import { CheckboxField, openFormDialog, TextField } from "../form_dialog.js";
import { findOrders } from "../orders/order_api.js";
import { isGuest } from "../orders/order_labels.js";
import { searchField, section, table } from "../sections.js";
import { buyerUrl, findBuyers, nullInUpgrade } from "./buyer_api.js";
import { buyerList } from "./buyer_list.js";
import {
  formatPermissions,
  PERMISSIONS,
  permissionFields,
  selectedPermissions,
} from "./permissions.js";

const ORDERS_MAX = 100; // The number of orders that a customer search looks through.

export function customerUrl(user) {
  return `#people/${encodeURIComponent(user)}`;
}

/** The Customers view. */
export class Customers {
  title = "Customers";
  #searches = 0;

  constructor(shop, account) {
    Object.assign(this, { shop, account });
    this.problem = h("div", { role: "alert" });
    if (account.hasPermission("orders")) {
      const href = `${BASE}/buyers.csv`;
      this.actions = h("a", { class: "button", href, download: true }, "Export buyers");
    }
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      this.#customerSection(),
      account.isOperator && [this.#staffSection(), this.#accountSection()],
    );
  }

  draw() {}

  opened() {
    if (this.account.hasPermission("orders")) this.#find();
    if (this.account.isOperator) this.#loadStaff();
  }

  // --- Customers ---------------------------------------------------------------------------------

  #customerSection() {
    this.search = searchField(
      this.account.hasPermission("orders") ? "Name or email" : "Username",
      () => this.search.value || this.#find(),
    );
    this.find = h("button", { type: "submit", class: "button" }, "Search");
    this.results = h("div", { role: "status" });
    this.buyers = h("div", {});
    return section(
      "customers",
      "Customers",
      "Open a customer to see their orders, or to help them with their account.",
      [this.results, this.buyers],
      h(
        "form",
        {
          role: "search",
          onsubmit: (event) => {
            event.preventDefault();
            this.#find(true);
          },
        },
        this.search,
        this.find,
      ),
    );
  }

  /**
   * Run the search. Without a search text, show the customers of the latest orders.
   *
   * @param isSubmitted whether to open a page at once, if it is the only result
   */
  async #find(isSubmitted = false) {
    this.#searches += 1;
    const search = this.#searches;
    const text = normaliseText(this.search.value);
    const seesOrders = this.account.hasPermission("orders");
    if (!text && !seesOrders) return;
    this.problem.replaceChildren();
    this.find.setAttribute("aria-busy", "true");
    try {
      const [page] = await Promise.all([
        seesOrders && findBuyers({ text }).catch(nullInUpgrade),
        this.shop.ready,
      ]);
      const hasBuyers = page?.buyers?.length > 0;
      const customers = await this.#lookUp(text, hasBuyers);
      if (search !== this.#searches) return;
      setChildren(this.buyers, hasBuyers && buyerList(this.shop, text, page));
      if (hasBuyers && customers.size === 0) this.results.replaceChildren();
      else this.#showResults(customers, text);
      if (!isSubmitted || !text) return;
      if (hasBuyers) announce("Customers found.");
      else if (customers.size === 1) location.hash = customerUrl([...customers.keys()][0]);
      // In an upgrade, the list lacks buyers whose own page already works.
      else if (seesOrders && customers.size === 0 && /^\S+@\S+$/.test(text))
        location.hash = buyerUrl(normaliseEmail(text));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(this.problem, errorNotice(error));
    } finally {
      this.find.removeAttribute("aria-busy");
    }
  }

  /**
   * Return contact details by username, for the account named `text`. If neither it nor a buyer was
   * found, search the orders, because an account can order without an email address.
   */
  async #lookUp(text, hasBuyers) {
    const customers = new Map();
    try {
      if (text)
        customers.set(
          (await api("GET", `/account?${new URLSearchParams({ user: text })}`)).user,
          {},
        );
    } catch (error) {
      // The text is not a username. It may be a name or an email address.
      if (!["not_found", "bad_request"].includes(error.code)) throw error;
    }
    if (!customers.size && !hasBuyers && this.account.hasPermission("orders")) {
      const { orders } = await findOrders({ limit: ORDERS_MAX, ...(text && { text }) });
      for (const { user, contact = {} } of orders) {
        if (user && !isGuest(user) && !customers.has(user)) customers.set(user, contact);
      }
    }
    return customers;
  }

  #showResults(customers, text) {
    if (!customers.size) {
      setChildren(
        this.results,
        h(
          "p",
          { class: "card-pad muted" },
          !text
            ? "Customers appear here once they have ordered with an email address or an account."
            : [
                "No customers match your search. ",
                this.account.hasPermission("orders") &&
                  h(
                    "a",
                    { href: `#orders?${new URLSearchParams({ show: "all", find: text })}` },
                    "Search orders",
                  ),
              ],
        ),
      );
      return;
    }
    setChildren(
      this.results,
      table(
        "Customers",
        ["Username", "Name", "Email"],
        [...customers].map(([user, { name, email }]) => [
          h("a", { href: customerUrl(user), dir: "auto" }, user),
          h("bdi", {}, name ?? "–"),
          email ?? "–",
        ]),
      ),
    );
    if (text) announce(`${customers.size} customers found.`);
  }

  // --- Staff -------------------------------------------------------------------------------------

  #staffSection() {
    this.staff = h("div", {}, h("p", { class: "card-pad muted" }, "Loading staff …"));
    this.addButton = h(
      "button",
      {
        type: "button",
        class: "button primary",
        onclick: () => this.#editPermissions(null, ["orders"]),
      },
      "Add staff member …",
    );
    this.requirement = new CheckboxField("required", "Require a second factor", {
      hint: "Staff cannot use their permissions until they have set up an authenticator app.",
      isSwitch: true,
    });
    this.requirement.input.addEventListener("change", () => this.#saveRequirement());
    return section(
      "staff",
      "Staff",
      "Staff log in here with their shop account, and see only what their permissions allow.",
      [this.staff, h("div", { class: "card-pad" }, this.requirement.element)],
      this.addButton,
    );
  }

  async #loadStaff() {
    try {
      const { staff, totp_required: required } = await api("GET", "/staff");
      this.#showStaff(staff);
      this.requirement.showValue(required);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(this.staff, h("div", { class: "card-pad" }, errorNotice(error)));
    }
  }

  async #saveRequirement() {
    const required = this.requirement.value;
    try {
      await api("PUT", "/totp-requirement", { body: { required } });
      toast(required ? "Staff now need a second factor." : "A second factor is now optional.");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.requirement.showValue(!required);
      this.requirement.showError(error.message);
    }
  }

  #showStaff(staff) {
    if (!staff.length) {
      setChildren(
        this.staff,
        h(
          "p",
          { class: "card-pad muted" },
          "No staff yet. To let someone pack orders, add their shop username with the “Orders” " +
            "permission.",
        ),
      );
      return;
    }
    const factors = new Map(staff.map(({ user }) => [user, h("span", {}, "…")]));
    setChildren(
      this.staff,
      table(
        "Staff",
        ["Username", "Permissions", "Second factor", ""],
        staff.map(({ user, rights }) => [
          h("span", { class: "wrap-anywhere", dir: "auto" }, user),
          formatPermissions(rights),
          factors.get(user),
          h(
            "div",
            { class: "row-s" },
            h(
              "button",
              {
                type: "button",
                class: "button small",
                "aria-label": `Edit permissions of ${user}`,
                onclick: () => this.#editPermissions(user, rights),
              },
              "Edit …",
            ),
            h(
              "button",
              {
                type: "button",
                class: "button small quiet",
                "aria-label": `Remove ${user} from the staff`,
                onclick: () => this.#removeStaff(user),
              },
              "Remove …",
            ),
          ),
        ]),
      ),
    );
    this.#showFactors(factors);
  }

  /** Show who has a second factor. Only each account's shard knows, and it may be down. */
  async #showFactors(cells) {
    for (const [user, cell] of cells) {
      if (!this.staff.contains(cell)) return; // A newer list has replaced this one.
      try {
        const { totp } = await api("GET", `/account?${new URLSearchParams({ user })}`);
        cell.className = totp ? "badge ok" : "badge warn";
        cell.textContent = totp ? "On" : "Not set up";
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        cell.textContent = "Unknown";
      }
    }
  }

  /**
   * Open the dialog that sets a user's permissions. If `user` is null, it also asks for the
   * username.
   */
  #editPermissions(user, granted) {
    const boxes = permissionFields(Object.keys(PERMISSIONS), granted);
    const [orders, payments] = boxes;
    // Payments are confirmed on the order page, so they need the orders permission too.
    payments.input.addEventListener("change", () => {
      orders.input.checked ||= payments.input.checked;
    });
    openFormDialog({
      title: user === null ? "Add staff member" : `Permissions of ${user}`,
      fields: [
        user === null &&
          new TextField("user", "Username", {
            hint: "The username of their shop account. They must create an account first.",
            missing: "Enter a username.",
            spellcheck: "false",
            autocapitalize: "none",
          }),
        ...boxes,
      ].filter(Boolean),
      confirmLabel: user === null ? "Add" : "Save",
      send: ({ user: typed, ...ticked }, { key }) => {
        const rights = selectedPermissions(ticked);
        if (!rights.length) throw new ApiError("bad_request", "Select at least one permission.");
        return api("PUT", `/staff/${encodeURIComponent(user ?? normaliseText(typed))}`, {
          body: { rights },
          key,
        });
      },
      done: ({ staff }) => {
        toast("Permissions saved. They apply when the staff member next opens this page.");
        this.#showStaff(staff);
        this.addButton.focus();
      },
    });
  }

  #removeStaff(user) {
    openFormDialog({
      title: `Remove ${user} from the staff?`,
      description: "They can still shop, but will lose access to this page.",
      confirmLabel: "Remove",
      danger: true,
      send: (_, { key }) =>
        api("PUT", `/staff/${encodeURIComponent(user)}`, { body: { rights: [] }, key }),
      done: ({ staff }) => {
        toast(`${user} is no longer on the staff.`);
        this.#showStaff(staff);
        this.addButton.focus();
      },
    });
  }

  // --- The operator's account --------------------------------------------------------------------

  #accountSection() {
    const change = h(
      "button",
      {
        type: "button",
        class: "button",
        onclick: () => changePassword(),
      },
      "Change password …",
    );
    return section(
      "self",
      "Your account",
      "The operator has every permission. Do not share this password.",
      null,
      change,
    );
  }
}

function changePassword() {
  const passwordField = (name, label, options) =>
    new TextField(name, label, {
      type: "password",
      dir: null,
      autocomplete: "new-password",
      ...options,
    });
  const again = passwordField("again", "Confirm new password", {
    missing: "Enter the new password again.",
  });
  openFormDialog({
    title: "Change password",
    fields: [
      passwordField("password", "Current password", {
        autocomplete: "current-password",
        missing: "Enter your current password.",
      }),
      passwordField("next", "New password", {
        missing: "Enter a new password.",
        hint: "At least 8 characters. A phrase of several words is easy to remember.",
      }),
      again,
    ],
    confirmLabel: "Change password",
    send: ({ password, next, again: repeated }, { key }) => {
      if (next !== repeated) throw new ApiError("bad_request", "The new passwords do not match.");
      return api("POST", "/account/password", { body: { password, new_password: next }, key });
    },
    done: () => toast("Password changed. You have been logged out on your other devices."),
  });
}
