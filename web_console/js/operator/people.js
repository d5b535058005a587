// The place for people: customers, and the staff with what each of them may do.

import { ApiError, api } from "../lib/api.js";
import { announce } from "../lib/announce.js";
import { fill, h } from "../lib/dom.js";
import { toast } from "../lib/toast.js";
import { tidied } from "../lib/typing.js";
import { TextField, ask } from "./ask.js";
import { errorNotice } from "./error_notice.js";
import { findOrders } from "./order_calls.js";
import { isGuest } from "./order_words.js";
import { RIGHTS, rightFields, rightWords, tickedRights } from "./rights.js";
import { searchField, section, table } from "./sections.js";

const FOUND_MAX = 100; // Orders of which the customers are listed.

export function customerAddress(user) {
  return `#people/${encodeURIComponent(user)}`;
}

/** The view. */
export class People {
  title = "People";

  constructor(shop, person) {
    Object.assign(this, { shop, person });
    this.problem = h("div", { role: "alert" });
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      this.#customers(),
      person.isOperator && [this.#staff(), this.#self()],
    );
  }

  draw() {}

  opened() {
    if (!this.search.value && this.person.may("orders")) this.#find();
    if (this.person.isOperator) this.#loadStaff();
  }

  // --- Customers ----------------------------------------------------------------------

  #customers() {
    this.search = searchField(
      this.person.may("orders") ? "Username, name, e-mail or order" : "Username",
    );
    this.find = h("button", { type: "submit", class: "button" }, "Find");
    this.found = h("div", { role: "status" });
    return section(
      "customers",
      "Customers",
      "Their orders, their mail address, and help with a lost password.",
      this.found,
      h(
        "form",
        {
          role: "search",
          onsubmit: (event) => {
            event.preventDefault();
            this.#find();
          },
        },
        this.search,
        this.find,
      ),
    );
  }

  /** Look up who is searched for; nobody: show who has ordered last. */
  async #find() {
    const text = tidied(this.search.value);
    if (!text && !this.person.may("orders")) return;
    this.problem.replaceChildren();
    this.find.setAttribute("aria-busy", "true");
    try {
      const found = await this.#lookUp(text);
      if (text && found.size === 1) location.hash = customerAddress([...found.keys()][0]);
      else this.#showFound(found, text);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.problem, errorNotice(error));
    } finally {
      this.find.removeAttribute("aria-busy");
    }
  }

  /** Customers by username, each with a contact: of that name, or whose orders have the text. */
  async #lookUp(text) {
    const found = new Map();
    try {
      if (text)
        found.set((await api("GET", `/account?${new URLSearchParams({ user: text })}`)).user, {});
    } catch (error) {
      // An address or a whole name is no username.
      if (!["not_found", "bad_request"].includes(error.code)) throw error;
    }
    if (!found.size && this.person.may("orders")) {
      const { orders } = await findOrders({ limit: FOUND_MAX, ...(text && { text }) });
      for (const { user, contact = {} } of orders) {
        if (user && !isGuest(user) && !found.has(user)) found.set(user, contact);
      }
    }
    return found;
  }

  #showFound(found, text) {
    if (!found.size) {
      fill(
        this.found,
        h(
          "p",
          { class: "card-pad muted" },
          !text
            ? "Nobody with an account has ordered yet."
            : [
                "Nobody with an account was found by that. ",
                this.person.may("orders") &&
                  h(
                    "a",
                    { href: `#orders?${new URLSearchParams({ show: "all", find: text })}` },
                    "Search the orders",
                  ),
              ],
        ),
      );
      return;
    }
    fill(
      this.found,
      table(
        "Customers",
        ["Username", "Name", "E-mail"],
        [...found].map(([user, { name, email }]) => [
          h("a", { href: customerAddress(user), dir: "auto" }, user),
          h("bdi", {}, name ?? "–"),
          email ?? "–",
        ]),
      ),
    );
    if (text) announce(`${found.size} people were found.`);
  }

  // --- Staff --------------------------------------------------------------------------

  #staff() {
    this.staff = h("div", {}, h("p", { class: "card-pad muted" }, "Looking for the staff …"));
    this.give = h(
      "button",
      {
        type: "button",
        class: "button primary",
        onclick: () => this.#change(null, ["orders"]),
      },
      "Add somebody …",
    );
    return section(
      "staff",
      "Staff",
      "They log in here with their own account of the shop, and see only what they are there for.",
      this.staff,
      this.give,
    );
  }

  async #loadStaff() {
    try {
      this.#showStaff((await api("GET", "/staff")).staff);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.staff, h("div", { class: "card-pad" }, errorNotice(error)));
    }
  }

  #showStaff(staff) {
    if (!staff.length) {
      fill(
        this.staff,
        h(
          "p",
          { class: "card-pad muted" },
          "You run the shop alone so far. Who packs parcels needs" +
            " “Orders”: they have an account in the shop, and you add them by its username.",
        ),
      );
      return;
    }
    fill(
      this.staff,
      table(
        "Staff",
        ["Username", "May", ""],
        staff.map(({ user, rights }) => [
          h("span", { class: "wrap-anywhere", dir: "auto" }, user),
          rightWords(rights),
          h(
            "div",
            { class: "row-s" },
            h(
              "button",
              {
                type: "button",
                class: "button small",
                "aria-label": `Change the rights of ${user}`,
                onclick: () => this.#change(user, rights),
              },
              "Change …",
            ),
            h(
              "button",
              {
                type: "button",
                class: "button small quiet",
                "aria-label": `Remove ${user} from the staff`,
                onclick: () => this.#dismiss(user),
              },
              "Remove …",
            ),
          ),
        ]),
      ),
    );
  }

  /** Ask what somebody may do; without a user, also who. */
  #change(user, given) {
    const boxes = rightFields(Object.keys(RIGHTS), given);
    const [orders, payments] = boxes;
    // Payments are confirmed where an order is seen.
    payments.input.addEventListener("change", () => {
      orders.input.checked ||= payments.input.checked;
    });
    ask({
      title: user === null ? "Add somebody to the staff" : `What may ${user} do?`,
      fields: [
        user === null &&
          new TextField("user", "Username", {
            hint: "Of their account in the shop. Who has none creates one there first.",
            missing: "Say who it is.",
            spellcheck: "false",
            autocapitalize: "none",
          }),
        ...boxes,
      ].filter(Boolean),
      confirm: user === null ? "Add them" : "Save",
      send: ({ user: typed, ...ticked }, { key }) => {
        const rights = tickedRights(ticked);
        if (!rights.length) throw new ApiError("bad_request", "Tick at least one right.");
        return api("PUT", `/staff/${encodeURIComponent(user ?? tidied(typed))}`, {
          body: { rights },
          key,
        });
      },
      done: ({ staff }) => {
        toast("Saved. They have it when they open this page.");
        this.#showStaff(staff);
        this.give.focus();
      },
    });
  }

  #dismiss(user) {
    ask({
      title: `Remove ${user} from the staff?`,
      says: "They can still shop, but see nothing here any more.",
      confirm: "Remove",
      danger: true,
      send: (_, { key }) =>
        api("PUT", `/staff/${encodeURIComponent(user)}`, { body: { rights: [] }, key }),
      done: ({ staff }) => {
        toast(`${user} is no longer on the staff.`);
        this.#showStaff(staff);
        this.give.focus();
      },
    });
  }

  // --- Oneself ------------------------------------------------------------------------

  #self() {
    const change = h(
      "button",
      {
        type: "button",
        class: "button",
        onclick: () => changePassword(),
      },
      "Change your password …",
    );
    return section(
      "self",
      "You",
      "The operator may do everything: keep that password to yourself.",
      null,
      change,
    );
  }
}

function changePassword() {
  const secret = (name, label, options) =>
    new TextField(name, label, {
      type: "password",
      dir: null,
      autocomplete: "new-password",
      ...options,
    });
  const again = secret("again", "The new one again", { missing: "Type it once more." });
  ask({
    title: "Change your password",
    fields: [
      secret("password", "Your password now", {
        autocomplete: "current-password",
        missing: "Type the password that you log in with.",
      }),
      secret("next", "The new one", {
        missing: "Type a new password.",
        hint: "At least 8 characters; a few words are easy to keep in mind.",
      }),
      again,
    ],
    confirm: "Change it",
    send: ({ password, next, again: repeated }, { key }) => {
      if (next !== repeated)
        throw new ApiError("bad_request", "The new password is not the same both times.");
      return api("POST", "/account/password", { body: { password, new_password: next }, key });
    },
    done: () => toast("Your new password holds from now on. You are logged out everywhere else."),
  });
}
