// The tabs of the operator's page, and the parsing of its URLs.

import { h, setAttribute, setChildren, setText } from "../lib/dom.js";

/** Each tab's title, followed by the permissions that open it. One of them is enough. */
const TABS = {
  sales: ["Overview", "orders"],
  orders: ["Orders", "orders", "packing"],
  items: ["Products", "catalogue"],
  people: ["Customers", "customers"],
  books: ["Books", "payments"],
  discounts: ["Discounts", "catalogue", "settings"],
  settings: ["Settings", "settings"],
  cluster: ["Cluster", "cluster"],
};

/** The views in the Cluster tab. The first is the default. */
const CLUSTER_VIEWS = {
  overview: "Overview",
  replicas: "Replicas",
  charts: "Charts",
  timeline: "Timeline",
};

/** Subpages that have their own URL, and the tab that each belongs to. */
const SUBPAGES = {
  account: "settings",
  "add-item": "items",
  arrange: "items",
  buyers: "people",
  google: "items",
  import: "items",
  "new-order": "orders",
  "product-reviews": "items",
  redirects: "settings",
  "tax-table": "settings",
  tracking: "orders",
  "upload-codes": "discounts",
  withdrawals: "orders",
};

/** The views in the Settings tab that only the operator may open. */
const OPERATOR_VIEWS = ["approve-app", "apps", "programs", "staff"];

/** The only views in the Orders tab that a packer may open. */
const PACKER_VIEWS = ["orders", "tracking"];

/** The link to the Cluster tab opens its first view. */
const ALIASES = { cluster: "overview" };

/** The views that have detail pages, such as `#orders/ID`. */
const DETAIL_VIEWS = ["orders", "items", "people", "buyers", "replicas"];

/** Return the tab that a view belongs to, for an account. */
function tabOf(name, account) {
  if (name === "restore-review") return account.hasPermission("orders") ? "orders" : "books";
  if (OPERATOR_VIEWS.includes(name)) return "settings";
  return Object.hasOwn(CLUSTER_VIEWS, name) ? "cluster" : (SUBPAGES[name] ?? name);
}

/** Parse a URL hash into the view's `name`, the `id` of a detail page (or null) and the `query`. */
function parseHash(hash) {
  // Links in emails have a slash after the `#`, like the shop's own URLs.
  const [path, query = ""] = hash.replace(/^#\/?/, "").split("?", 2);
  const [first, id = ""] = path.split("/", 2);
  const name = first === "buyers" && !id ? "people" : (ALIASES[first] ?? first);
  return {
    name,
    id: id && DETAIL_VIEWS.includes(name) ? safeDecode(id) : null,
    query: new URLSearchParams(query),
  };
}

/** Two rows of links: `nav` holds the tabs, and `subnav` the views of the Cluster tab. */
export class Navigation {
  current = "sales";
  #allowedTabs = [];

  constructor(nav, subnav) {
    Object.assign(this, { nav, subnav });
    this.problemMark = h("span", { class: "tab-mark", hidden: true });
    this.problemText = h("span", { id: "cluster-trouble", hidden: true });
    this.links = new Map(
      Object.entries(TABS).map(([name, [title]]) => [name, link("tab", name, title)]),
    );
    this.links.get("cluster").append(this.problemMark);
    setChildren(
      subnav,
      Object.entries(CLUSTER_VIEWS).map(([name, title]) => link("chip", name, title)),
    );
  }

  /** Show the tabs that `account` may open, and return whether there are any. */
  showTabsFor(account) {
    this.account = account;
    this.#allowedTabs = Object.keys(TABS).filter((name) =>
      TABS[name].slice(1).some((permission) => account.hasPermission(permission)),
    );
    // Everybody needs the Settings tab for their own account.
    this.links.get("settings").href = this.mayOpen("#settings") ? "#settings" : "#account";
    const links = [...this.links.values()].filter(({ hash }) => this.mayOpen(hash));
    setChildren(this.nav, links, this.problemText);
    return this.#allowedTabs.length > 0;
  }

  /** Resolve a URL hash to a route. An unknown or forbidden one leads to the first allowed tab. */
  find(hash) {
    return parseHash(this.mayOpen(hash) ? hash : `#${this.#allowedTabs[0]}`);
  }

  /** Return whether the user may open a URL hash. */
  mayOpen(hash) {
    const { name } = parseHash(hash);
    if (OPERATOR_VIEWS.includes(name)) return this.account.isOperator;
    if (name === "upload-codes") return this.#allowedTabs.includes("settings");
    const tab = tabOf(name, this.account);
    if (tab === "orders" && this.account.isPacker) return PACKER_VIEWS.includes(name);
    return name === "account" || this.#allowedTabs.includes(tab);
  }

  /** Highlight the current view. `isSubpage` is true on a page such as that of one order. */
  show(name, isSubpage) {
    this.current = tabOf(name, this.account);
    this.nav.hidden = false;
    this.subnav.hidden = this.current !== "cluster";
    for (const each of [...this.nav.children, ...this.subnav.children]) {
      const isActive = [name, this.current].includes(each.dataset.view);
      const exact = isActive && !isSubpage && each.dataset.view === name;
      setAttribute(each, "aria-current", isActive && (exact ? "page" : "true"));
      if (isActive) each.scrollIntoView({ block: "nearest", inline: "center" });
    }
  }

  hide() {
    this.nav.hidden = true;
    this.subnav.hidden = true;
  }

  /** Show a problem, given as `[tone, text]`, on the Cluster tab. Null clears it. */
  warn(problem) {
    const [tone, text] = problem ?? ["", ""];
    this.problemMark.hidden = problem === null;
    this.problemMark.dataset.tone = tone;
    setText(this.problemText, text);
    const cluster = this.links.get("cluster");
    setAttribute(cluster, "title", text || null);
    setAttribute(cluster, "aria-describedby", text ? this.problemText.id : null);
  }
}

function link(classes, name, title) {
  return h("a", { class: classes, href: `#${name}`, "data-view": name }, title);
}

function safeDecode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
