// The page's places and their addresses: the shop's first, and one for the cluster.

import { fill, h, setAttribute, setText } from "../lib/dom.js";

/** Each place, and whose right opens it; null: the operator's alone. */
const PLACES = {
  orders: ["Orders", "orders"],
  items: ["Items", "catalogue"],
  people: ["People", "customers"],
  programs: ["Programs", null],
  cluster: ["Cluster", "cluster"],
};

/** What the cluster's place has; the first is what one sees there first. */
const CLUSTER = {
  overview: "Overview",
  replicas: "Replicas",
  charts: "Charts",
  timeline: "Timeline",
};

/** Views within a place that have an address of their own. */
const WITHIN = { "add-item": "items", import: "items" };

/** Addresses that pages of earlier releases have. */
const FORMER = { inventory: "items", cluster: "overview" };

/** Of these, one can be shown alone: `#orders/ID`. */
const ONE_OF = ["orders", "items", "people", "replicas"];

/** The place that a view is in. */
function placeOf(name) {
  return Object.hasOwn(CLUSTER, name) ? "cluster" : (WITHIN[name] ?? name);
}

/** What a hash says: the view's name, of what it is (or null), and its parameters. */
function addressed(hash) {
  const [path, query = ""] = hash.slice(1).split("?", 2);
  const [first, of = ""] = path.split("/", 2);
  const name = FORMER[first] ?? first;
  return {
    name,
    of: of && ONE_OF.includes(name) ? decoded(of) : null,
    query: new URLSearchParams(query),
  };
}

/** Two rows of links: `nav` to the places, `inner` to what the cluster's has. */
export class Places {
  current = "orders";
  #open = [];

  constructor(nav, inner) {
    Object.assign(this, { nav, inner });
    this.trouble = h("span", { class: "tab-mark", hidden: true });
    this.said = h("span", { id: "cluster-trouble", hidden: true });
    this.links = new Map(
      Object.entries(PLACES).map(([name, [title]]) => [name, link("tab", name, title)]),
    );
    this.links.get("cluster").append(this.trouble);
    fill(
      inner,
      Object.entries(CLUSTER).map(([name, title]) => link("chip", name, title)),
    );
  }

  /** Have the places that somebody may see; says whether there are any. */
  openTo(person) {
    this.#open = Object.keys(PLACES).filter((name) => {
      const [, right] = PLACES[name];
      return right === null ? person.isOperator : person.may(right);
    });
    fill(
      this.nav,
      this.#open.map((name) => this.links.get(name)),
      this.said,
    );
    return this.#open.length > 0;
  }

  /** What an address leads to here: the first place, where it leads nowhere. */
  find(hash) {
    const found = addressed(hash);
    if (this.#open.includes(placeOf(found.name))) return found;
    return addressed(`#${this.#open[0]}`);
  }

  /** Say where the page is; `within`: at one order, item or replica there. */
  show(name, within) {
    this.current = placeOf(name);
    this.nav.hidden = false;
    this.inner.hidden = this.current !== "cluster";
    for (const each of [...this.nav.children, ...this.inner.children]) {
      const here = [name, this.current].includes(each.dataset.view);
      const exact = here && !within && each.dataset.view === name;
      setAttribute(each, "aria-current", here && (exact ? "page" : "true"));
      if (here) each.scrollIntoView({ block: "nearest", inline: "nearest" });
    }
  }

  hide() {
    this.nav.hidden = true;
    this.inner.hidden = true;
  }

  /** Mark the cluster's place with `[tone, words]`, or with null as all right. */
  warn(trouble) {
    const [tone, words] = trouble ?? ["", ""];
    this.trouble.hidden = trouble === null;
    this.trouble.dataset.tone = tone;
    setText(this.said, words);
    const cluster = this.links.get("cluster");
    setAttribute(cluster, "title", words || null);
    setAttribute(cluster, "aria-describedby", words ? this.said.id : null);
  }
}

function link(classes, name, title) {
  return h("a", { class: classes, href: `#${name}`, "data-view": name }, title);
}

function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
