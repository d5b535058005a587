// The first place: what has been ordered, what is to be packed, and finding any of it.

import { ApiError } from "../lib/api.js";
import { announce } from "../lib/announce.js";
import { KeyedList, fill, h, setAttribute } from "../lib/dom.js";
import { plural } from "../lib/format.js";
import { Chosen } from "./chosen.js";
import { errorNotice } from "./error_notice.js";
import { exportOrders } from "./export.js";
import { findOrders } from "./order_calls.js";
import { Pages } from "./order_pages.js";
import { OrderRow } from "./order_row.js";
import { FILTERS } from "./order_words.js";
import { picture } from "./pictures.js";
import { searchField } from "./sections.js";

const REFRESH_MS = 15_000; // What other people do to orders is heard of by then;
const NEWS_MS = 1_000; // a new one at once, since it takes stock, which is watched.
const RETRY_MS = 2_000;
const TYPING_MS = 300;
const FIRST = "to-pack";
const AWAY =
  "Orders cannot be listed while a part of the shop does not answer: some would be missing." +
  " They appear here once it is back.";

/** The view. */
export class Orders {
  title = "Orders";
  #revision = null;
  #soon = 0;
  #timer = 0;
  #turn = 0;
  #typing = 0;

  constructor(model, shop, slips) {
    Object.assign(this, { model, shop, slips });
    this.show = FIRST;
    this.text = "";
    this.pages = new Pages();
    this.chips = h(
      "div",
      { class: "chips", role: "group", "aria-label": "Which orders" },
      Object.entries(FILTERS).map(([name, [label]]) =>
        h(
          "a",
          {
            class: "chip",
            href: `#orders?show=${name}`,
            "data-show": name,
          },
          label,
        ),
      ),
    );
    this.search = searchField("Number, name, e-mail or username", () => {
      clearTimeout(this.#typing);
      this.#typing = setTimeout(() => this.#searched(), TYPING_MS);
    });
    this.problem = h("div", { role: "alert" });
    this.chosen = new Chosen(slips, () => this.#load());
    this.#makeTable();
    this.actions = h(
      "button",
      {
        type: "button",
        class: "button",
        onclick: () => exportOrders(this.shop, this.show),
      },
      "Download …",
    );
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      this.chosen.refused,
      h(
        "div",
        { class: "card list" },
        h("div", { class: "list-tools" }, this.chips, this.search),
        this.chosen.element,
        this.table,
        this.none,
      ),
      h("div", { class: "row" }, this.more),
    );
  }

  #makeTable() {
    const heads = ["Choose", "Order", "Placed", "Customer", "Items", "Total", "State"];
    const body = h("tbody", { role: "rowgroup" });
    this.table = h(
      "table",
      { class: "table orders", role: "table", "aria-label": "Orders" },
      h(
        "thead",
        { role: "rowgroup" },
        h(
          "tr",
          { role: "row" },
          heads.map((title, index) =>
            h(
              "th",
              { scope: "col", role: "columnheader", class: title === "Total" ? "num" : null },
              index ? title : h("span", { class: "visually-hidden" }, title),
            ),
          ),
        ),
      ),
      body,
    );
    this.rows = new KeyedList(
      body,
      ({ id }) => id,
      (order) =>
        new OrderRow(order, this.shop, (each, ticked) => this.chosen.choose([each], ticked)),
    );
    this.none = h("div", { class: "empty" });
    this.more = h(
      "button",
      {
        type: "button",
        class: "button",
        hidden: true,
        onclick: () => this.#loadMore(),
      },
      "Show more",
    );
  }

  /** Show what the address says; `query` are its parameters. */
  opened(query) {
    const show = query.get("show");
    this.show = Object.hasOwn(FILTERS, show ?? "") ? show : FIRST;
    this.text = query.get("find") ?? "";
    if (this.search.value.trim() !== this.text) this.search.value = this.text;
    for (const chip of this.chips.children) {
      const current = chip.dataset.show === this.show;
      setAttribute(chip, "aria-current", current && "true");
      if (current && show) chip.scrollIntoView({ block: "nearest", inline: "nearest" });
      chip.href = address(chip.dataset.show, this.text);
    }
    const wanted = JSON.stringify([this.show, this.text]);
    if (wanted !== this.wanted) {
      this.wanted = wanted;
      this.pages = new Pages();
    }
    this.#draw();
    this.#load();
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#load(), REFRESH_MS);
  }

  /** Where what is shown here is found again. */
  get address() {
    return address(this.show, this.text);
  }

  stop() {
    clearInterval(this.#timer);
    clearTimeout(this.#typing);
    this.chosen.stop();
    this.slips.show([]);
  }

  /** Look again soon after stock has changed: somebody may have bought something. */
  draw() {
    const { revision } = this.model.inventory;
    if (revision === this.#revision) return;
    if (this.#revision !== null) this.#lookSoon(NEWS_MS);
    this.#revision = revision;
  }

  #lookSoon(ms) {
    this.#soon ||= setTimeout(() => {
      this.#soon = 0;
      if (this.element.isConnected) this.#load();
    }, ms);
  }

  #searched() {
    const text = this.search.value.trim();
    if (text === this.text) return;
    // Not a new page for each word: it replaces this one.
    history.replaceState(null, "", address(this.show, text));
    this.opened(new URLSearchParams({ show: this.show, find: text }));
  }

  #query(before = null) {
    const [, wanted] = FILTERS[this.show];
    return {
      ...wanted,
      limit: this.pages.size,
      ...(this.text && { text: this.text }),
      ...(before && { before }),
    };
  }

  /** Read the newest orders again; what was read of older ones stays below them. */
  async #load() {
    if (this.chosen.busy || (document.hidden && this.pages.known)) return;
    const turn = (this.#turn += 1);
    const { pages } = this;
    const fresh = await this.#read(this.#query());
    if (turn !== this.#turn) return;
    if (!fresh) {
      this.#lookSoon(RETRY_MS);
      return;
    }
    const news = pages.renew(fresh);
    this.#draw();
    if (news.length && news.length < 10) {
      for (const { id } of news) this.rows.get(id)?.element.classList.add("changed");
      announce(`${plural(news.length, "new order")}.`);
    }
  }

  async #loadMore() {
    const { pages } = this;
    this.more.setAttribute("aria-busy", "true");
    const older = await this.#read(this.#query(pages.next));
    this.more.removeAttribute("aria-busy");
    if (!older || pages !== this.pages) return;
    pages.add(older);
    this.#draw();
    if (this.more.hidden && older.orders.length) this.rows.get(older.orders[0].id).link.focus();
  }

  /** A page of orders; null where there is none, which is said. */
  async #read(query) {
    try {
      await this.shop.ready;
      const page = await findOrders(query);
      this.problem.replaceChildren();
      return page;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.problem, errorNotice(error, { read: true }));
      if (!this.pages.known) {
        fill(
          this.none,
          picture("warning"),
          h("p", {}, error.passing ? AWAY : "Orders cannot be listed."),
        );
      }
      return null;
    }
  }

  #draw() {
    const { known, next } = this.pages;
    // Those of one moment come in any order; early ones have no numbers, and stay last.
    const orders = this.pages.orders.toSorted(
      (one, other) => (other.number ?? 0) - (one.number ?? 0),
    );
    this.rows.show(orders);
    this.more.hidden = next === null;
    this.table.hidden = orders.length === 0;
    this.none.hidden = orders.length > 0;
    if (!orders.length) this.#drawNone(known);
    this.chosen.show(orders, this.rows, next !== null);
  }

  #drawNone(known) {
    const [label] = FILTERS[this.show];
    const elsewhere = this.text && this.show !== "all";
    const words = !known
      ? "Looking for orders …"
      : this.text
        ? `No order${elsewhere ? ` in “${label}”` : ""} has that.`
        : this.show === "all"
          ? "Nobody has ordered anything yet."
          : this.show === FIRST
            ? "Everything is packed."
            : `No order is in “${label}”.`;
    fill(
      this.none,
      picture(known && this.show === FIRST && !this.text ? "check" : "box"),
      h("p", {}, words),
      known && elsewhere
        ? h("a", { class: "button", href: address("all", this.text) }, "Search all orders")
        : null,
    );
  }
}

function address(show, text) {
  return `#orders?${new URLSearchParams({ show, ...(text && { find: text }) })}`;
}
