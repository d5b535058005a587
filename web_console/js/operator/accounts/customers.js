// The Customers view: the list of buyers, and the search for accounts.

import { announce } from "../../lib/announce.js";
import { api, BASE } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { normaliseEmail, normaliseText } from "../../lib/input.js";
import { findOrders } from "../orders/order_api.js";
import { buyerUrl, customerUrl, isGuest } from "../orders/order_labels.js";
import { showErrorIn } from "../widgets/error_notice.js";
import { attemptAsBusy, RequestSequence } from "../widgets/requests.js";
import { searchField, section, table } from "../widgets/sections.js";
import { findBuyers } from "./buyer_api.js";
import { buyerList } from "./buyer_list.js";
import { accountsWith } from "./owners.js";

const ORDERS_MAX = 100; // The number of orders that a customer search looks through.

/** The Customers view. */
export class Customers {
  title = "Customers";
  #searches = new RequestSequence();

  constructor(shop, account) {
    Object.assign(this, { shop, account });
    this.problem = h("div", { role: "alert" });
    if (account.hasPermission("orders")) {
      const href = `${BASE}/buyers.csv`;
      this.actions = h("a", { class: "button", href, download: true }, "Export buyers");
    }
    this.element = h("div", { class: "stack" }, this.problem, this.#customerSection());
  }

  draw() {}

  opened() {
    if (this.account.hasPermission("orders")) this.#find();
  }

  #customerSection() {
    this.search = searchField(
      this.account.hasPermission("orders") ? "Name, email or phone" : "Username",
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
    const isOutdated = this.#searches.start();
    const text = normaliseText(this.search.value);
    const seesOrders = this.account.hasPermission("orders");
    if (!text && !seesOrders) return;
    this.problem.replaceChildren();
    const search = async () => {
      const [page] = await Promise.all([seesOrders && findBuyers({ text }), this.shop.ready]);
      const hasBuyers = page?.buyers?.length > 0;
      const customers = await this.#lookUp(text, hasBuyers);
      if (isOutdated()) return;
      // Accounts that only resemble the text do not keep a single better match from opening.
      const best = [...customers.keys()];
      addAccounts(customers, page);
      const results = best.length > 0 ? best : [...customers.keys()];
      const hasList = hasBuyers || page?.without_email?.length > 0;
      setChildren(this.buyers, hasList && buyerList(this.shop, text, page));
      if (hasList && customers.size === 0) this.results.replaceChildren();
      else this.#showResults(customers, text);
      if (!isSubmitted || !text) return;
      // An account's own orders without an email address are not a further result.
      const [account] = customers.values();
      const isOther = ({ name }) => name !== account?.name;
      if (hasBuyers || page?.without_email?.some(isOther)) announce("Customers found.");
      else if (results.length === 1) location.hash = customerUrl(results[0]);
    };
    await attemptAsBusy(this.find, search, showErrorIn(this.problem));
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
      setChildren(this.results, h("p", { class: "card-pad muted" }, this.#explainNoResults(text)));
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
    if (text) announce(`${plural(customers.size, "customer")} found.`);
  }

  #explainNoResults(text) {
    if (!text)
      return "Customers appear here once they have ordered with an email address or an account.";
    if (this.account.hasPermission("orders"))
      return ["No customers match your search. ", otherPlaces(text)];
    return (
      "No account has this username. To search by name, email address or phone number, " +
      "you also need the permission Orders."
    );
  }
}

/** Add the accounts that a search has found, except those whose address has a row as a buyer. */
function addAccounts(customers, { accounts = [], buyers = [] }) {
  const listed = buyers.flatMap(({ email }) => accountsWith(accounts, email));
  for (const { user, email } of accounts) {
    if (customers.has(user) || !listed.includes(user))
      customers.set(user, { email, ...customers.get(user) });
  }
}

/** Create the links to the other places that may know a text for which no customer was found. */
function otherPlaces(text) {
  const orders = `#orders?${new URLSearchParams({ show: "all", find: text })}`;
  return [
    h("a", { href: orders }, "Search orders"),
    /^\S+@\S+$/.test(text) && [
      ". The address may still have unsubscribed, or sent a withdrawal: ",
      h("a", { href: buyerUrl(normaliseEmail(text)) }, "download or erase that data"),
      ".",
    ],
  ];
}
