// The Orders view: the list of orders, with filters, search and bulk actions.

import { announce } from "../../lib/announce.js";
import { ApiError } from "../../lib/api.js";
import { h, KeyedList, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { printDocument } from "../../lib/invoice.js";
import { removeConsentByAddress } from "../product_reviews/consent_removal.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { SelectField } from "../widgets/fields.js";
import { FilterTabs } from "../widgets/filter_tabs.js";
import { icon } from "../widgets/icons.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { attempt, attemptAsBusy, RequestSequence } from "../widgets/requests.js";
import { searchField } from "../widgets/sections.js";
import { openWithdrawalsNotice } from "../withdrawals/withdrawals.js";
import { countOrders, findAllOrders, findOrders } from "./order_api.js";
import { UnsettledExchanges } from "./order_copies.js";
import { exportOrders } from "./order_export.js";
import { FILTERS, PACKER_FILTERS, RARE_FILTERS } from "./order_labels.js";
import { OrderPages } from "./order_pages.js";
import { OrderRow } from "./order_row.js";
import { OrderSelection, printButton } from "./order_selection.js";
import { pickList } from "./pick_list.js";
import { prepareAddressDialog } from "./shipments.js";
import { backlogNotice, heldBackNotice } from "./undelivered_mail.js";
import { UnmatchedPayments } from "./unmatched_payments.js";

const REFRESH_MS = 15_000; // The polling interval, which picks up changes by other staff.
// The delay before reloading after a stock change, which may be a new order.
const STOCK_CHANGE_DELAY_MS = 1_000;
const RETRY_MS = 2_000;
const SEARCH_DELAY_MS = 300;
const DEFAULT_FILTER = "to-pack";
const PHONE = matchMedia("(max-width: 39.99rem)");
const UNIX_TIME = /^\d{1,11}$/;
const REFUND_FILTER = "pay-back";
// In the other tabs, orders are ticked because of their money, which partners do not share.
const PACKING_FILTERS = [DEFAULT_FILTER, "packed", "all"];
const PACKER_SCOPE = "You can see only the orders to pack, and those shipped in the last week.";
const UNAVAILABLE =
  "Orders cannot be listed because part of the shop is not responding. They will appear when it " +
  "is back.";

/** The Orders view. */
export class Orders {
  title = "Orders";
  #revision = null;
  #reloadTimer = 0;
  #timer = 0;
  #loads = new RequestSequence();
  #countLoads = new RequestSequence();
  // On a phone, the tab of the unpaid orders is out of sight.
  #unpaidLink = h(
    "a",
    { class: "button", href: ordersUrl({ filter: "unpaid" }), hidden: true },
    "View the orders that await payment",
  );
  #withdrawalsLink = h("a", { class: "button", href: "#withdrawals" }, "Withdrawals");
  #searchTimer = 0;
  #shownMissingShards = "";

  constructor(model, shop, slips, account) {
    Object.assign(this, { model, shop, slips, account });
    this.filter = DEFAULT_FILTER;
    this.text = "";
    this.method = ""; // The id of the listed orders' shipping method.
    this.methods = new SelectField("method", "", [], {
      "aria-label": "Shipping method",
      "aria-describedby": null,
      onchange: () => this.#narrow({ method: this.methods.value }),
    });
    this.period = null; // The `{ since, until }` of the listed orders, in Unix seconds.
    this.periodText = h("span", {});
    this.allDatesLink = h("a", {}, "Show all dates");
    this.periodNotice = h("p", { class: "row-s" }, this.periodText, this.allDatesLink);
    this.unmatched = new UnmatchedPayments(shop, account, () => this.#loadCounts());
    this.pages = new OrderPages();
    this.filters = account.isPacker ? PACKER_FILTERS : Object.keys(FILTERS);
    const filters = this.filters.map((name) => [name, FILTERS[name][0]]);
    this.tabs = new FilterTabs("Filter orders", filters, RARE_FILTERS);
    const hint = PHONE.matches ? "Search orders" : "Number, name, email, SKU or tracking";
    this.search = searchField(hint, () => {
      clearTimeout(this.#searchTimer);
      this.#searchTimer = setTimeout(() => this.#onSearch(), SEARCH_DELAY_MS);
    });
    this.problem = h("div", { role: "alert" });
    this.incomplete = h("div", { role: "status" });
    this.heldBack = heldBackNotice(shop);
    this.backlog = backlogNotice();
    this.withdrawals = openWithdrawalsNotice();
    this.exchanges = new UnsettledExchanges();
    this.#makeActions();
    const { mainButton, pickButton } = this;
    const parts = { shop, slips, account, mainButton, pickButton };
    this.selection = new OrderSelection(parts, () => this.#load(this.pages.loadedSize));
    this.#makeTable();
    const todos = [this.withdrawals, this.exchanges, this.backlog, this.heldBack];
    const todoRows = todos.map(({ element }) => element);
    shop.subscribe(() => this.#drawSettings());
    this.element = h(
      "div",
      { class: "stack order-list" },
      this.problem,
      this.incomplete,
      h("div", { class: "card todo-list compact" }, todoRows),
      this.selection.errors,
      this.unmatched.element,
      this.periodNotice,
      h(
        "div",
        { class: "card list" },
        this.tabs.element,
        h("div", { class: "list-tools" }, this.search, this.methods.input),
        this.selection.element,
        this.table,
        this.emptyState,
      ),
      h("div", { class: "row" }, this.more),
    );
  }

  #makeActions() {
    const button = (label, onclick) =>
      h("button", { type: "button", class: "button", onclick }, label);
    const download = button("Download addresses …", async () => {
      const { selected } = this.selection;
      const load = () => prepareAddressDialog(selected, this.method, this.account);
      const open = await this.selection.prepareDialog(download, load);
      open?.();
    });
    const upload = h(
      "a",
      { class: "button", href: "#tracking" },
      h("span", {}, "Upload tracking", h("span", { class: "long-label" }, " numbers")),
    );
    this.pickButton = printButton("Print ", "pick list", () => this.#printPickList());
    const shipping = h("div", { class: "row-s shipping-actions" }, download);
    this.actions = h("div", { class: "row-s order-list-actions" }, shipping);
    if (this.account.isPacker) {
      this.mainButton = this.pickButton;
      shipping.append(upload);
      return;
    }
    this.mainButton = h("a", { class: "button primary", href: "#new-order" }, "New order");
    const exportButton = button("Export …", () => exportOrders(this.shop, this.filter));
    const consentButton = button("Remove consent …", removeConsentByAddress);
    const menu = new MoreMenu([upload, this.#withdrawalsLink, exportButton, consentButton]).element;
    this.actions.append(this.mainButton, menu);
    // On a phone, the download goes below the menu. CSS `order` would not change the tab order.
    const placeShipping = () => (PHONE.matches ? menu.after(shipping) : menu.before(shipping));
    PHONE.addEventListener("change", placeShipping);
    placeShipping();
  }

  /** Print the pick list of the selected orders, or else of all pages of the list. */
  async #printPickList() {
    const { selected } = this.selection;
    // A list without one shard's orders would look complete on paper.
    const query = { ...this.#query(), partial: false };
    const load = () => (selected.length > 0 ? selected : findAllOrders(query));
    const orders = await this.selection.prepareDialog(this.pickButton, load);
    if (orders) await printDocument(pickList(orders, this.shop.formatDateTime(Date.now() / 1000)));
  }

  #drawSettings() {
    const { withdrawal, shipping_methods: methods = [] } = this.shop.info ?? {};
    setAttribute(this.#withdrawalsLink, "hidden", !withdrawal);
    const choices = methods.map(({ id, name }) => [id, name]);
    this.methods.setChoices([["", "All shipping"], ...choices]);
    this.methods.showValue(this.method);
    this.methods.input.hidden = methods.length < 2 && !this.method;
  }

  #makeTable() {
    const amount = this.account.isPacker ? "To collect" : "Total";
    const headings = ["Select", "Order", "Date", "Customer", "Items", "Shipping", amount, "Status"];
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
          headings.map((title, index) =>
            h(
              "th",
              { scope: "col", role: "columnheader", class: title === amount ? "num" : null },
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
      (order) => new OrderRow(order, this, (each, selected) => this.#select(each, selected)),
    );
    this.emptyState = h("div", { class: "empty" });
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

  #select(order, selected) {
    const withPartners = selected && PACKING_FILTERS.includes(this.filter);
    this.selection.select(withPartners ? this.selection.parcelOf(order) : [order], selected);
  }

  /** Apply the filters, the search text and the period from the URL's `query` parameters. */
  opened(query) {
    const filter = query.get("show");
    this.filter = this.filters.includes(filter) ? filter : DEFAULT_FILTER;
    this.text = query.get("find") ?? "";
    this.method = query.get("method") ?? "";
    this.#drawSettings();
    const [since, until] = [query.get("since"), query.get("until")];
    this.period = [since, until].every((time) => UNIX_TIME.test(time)) ? { since, until } : null;
    this.unmatched.element.hidden = this.filter !== REFUND_FILTER;
    if (this.search.value.trim() !== this.text) this.search.value = this.text;
    this.tabs.select(this.filter, (name) => ordersUrl({ ...this, filter: name }));
    const searchKey = this.url;
    if (searchKey !== this.searchKey) {
      this.searchKey = searchKey;
      this.pages = new OrderPages();
    }
    this.#draw();
    this.#refresh();
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#refresh(), REFRESH_MS);
  }

  /** Reload the list. Unlike the reload after a sale, also check older pages and exchanges. */
  #refresh() {
    this.#load(this.pages.loadedSize);
    if (!document.hidden && !this.account.isPacker) this.exchanges.load();
  }

  /** The URL of the current filter and search. */
  get url() {
    return ordersUrl(this);
  }

  stop() {
    clearInterval(this.#timer);
    clearTimeout(this.#searchTimer);
    this.selection.stop();
    this.slips.show([]);
  }

  /** Reload soon after the inventory has changed, because that may mean a new order. */
  draw() {
    const { revision } = this.model.inventory;
    if (revision === this.#revision) return;
    if (this.#revision !== null) this.#scheduleReload(STOCK_CHANGE_DELAY_MS);
    this.#revision = revision;
  }

  #scheduleReload(ms) {
    this.#reloadTimer ||= setTimeout(() => {
      this.#reloadTimer = 0;
      if (this.element.isConnected) this.#load();
    }, ms);
  }

  #onSearch() {
    const text = this.search.value.trim();
    if (text === this.text) return;
    // Staff cannot know in which tab a caller's order is.
    this.#narrow(text ? { text, filter: "all", method: "", period: null } : { text });
  }

  #narrow(changes) {
    const url = ordersUrl({ ...this, ...changes });
    // Replace the history entry, so that typing does not add one per word.
    history.replaceState(null, "", url);
    this.opened(new URLSearchParams(url.split("?")[1]));
  }

  #query(before = null) {
    const [, parameters] = FILTERS[this.filter];
    return {
      ...parameters,
      ...this.period,
      limit: this.pages.size,
      partial: true,
      ...(this.text && { text: this.text }),
      ...(this.method && { shipping_method: this.method }),
      ...(before && { before }),
    };
  }

  /** Reload the newest orders, and keep the older ones below them. */
  async #load(limit = this.pages.size) {
    if (this.selection.busy || (document.hidden && this.pages.loaded)) return;
    const isOutdated = this.#loads.start();
    const { pages } = this;
    if (this.filter === REFUND_FILTER) this.unmatched.load();
    if (!this.account.isPacker) {
      this.heldBack.load();
      this.backlog.load();
      this.#loadWithdrawals();
    }
    const firstPage = await this.#fetchPage({ ...this.#query(), limit });
    if (isOutdated()) return;
    if (!firstPage) {
      this.tabs.showCounts({});
      this.#scheduleReload(RETRY_MS);
      return;
    }
    const newOrders = pages.mergeFirstPage(firstPage);
    if (pages.missingShards.length) this.#scheduleReload(RETRY_MS);
    this.#draw();
    this.#loadCounts();
    if (newOrders.length && newOrders.length < 10) {
      for (const { id } of newOrders) this.rows.get(id)?.element.classList.add("changed");
      announce(`${plural(newOrders.length, "new order")}.`);
    }
  }

  /** Refresh the notice about open withdrawals, and their badges in the rows. */
  async #loadWithdrawals() {
    await this.withdrawals.load();
    for (const order of this.pages.orders) this.rows.get(order.id)?.update(order);
  }

  /** Show the counts, unless they are unavailable or the list covers only a part of the shop. */
  async #loadCounts() {
    const isOutdated = this.#countLoads.start();
    const isPartial = this.text || this.method || this.period || this.pages.missingShards.length;
    const counts = isPartial ? null : await attempt(() => countOrders(this.account));
    if (isOutdated()) return;
    this.tabs.showCounts(counts ?? {});
    this.#unpaidLink.hidden = !counts?.unpaid;
  }

  async #loadMore() {
    const { pages } = this;
    const older = await attemptAsBusy(this.more, () => this.#fetchPage(this.#query(pages.next)));
    if (!older || pages !== this.pages) return;
    pages.add(older);
    this.#draw();
    if (this.more.hidden && older.orders.length) this.rows.get(older.orders[0].id).link.focus();
  }

  /** Fetch a page of orders. If that fails, show the error and return null. */
  async #fetchPage(query) {
    try {
      await this.shop.ready;
      const page = await findOrders(query);
      this.problem.replaceChildren();
      return page;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(this.problem, errorNotice(error, { read: true }));
      if (!this.pages.loaded) {
        setChildren(
          this.emptyState,
          icon("warning"),
          h("p", {}, error.isTransient ? UNAVAILABLE : "Orders cannot be listed."),
        );
      }
      return null;
    }
  }

  #draw() {
    const { loaded, next } = this.pages;
    // Sort by number, because orders of the same second arrive in any order. Old orders without a
    // number go last.
    const orders = this.pages.orders.toSorted(
      (one, other) => (other.number ?? 0) - (one.number ?? 0),
    );
    this.rows.show(orders);
    this.more.hidden = next === null;
    this.table.hidden = orders.length === 0;
    this.emptyState.hidden = orders.length > 0;
    if (!orders.length) this.#drawEmptyState(loaded);
    this.selection.show(orders, this.rows, next !== null, this.filter === DEFAULT_FILTER);
    this.#drawPeriod();
    this.#drawMissingShards();
  }

  #drawMissingShards() {
    const names = this.pages.missingShards.join(", ");
    // Redrawing the same notice would make screen readers repeat it.
    if (names === this.#shownMissingShards) return;
    this.#shownMissingShards = names;
    const text =
      `Part of the shop (${names}) is not responding, so its orders are not listed. They will ` +
      "appear when it is back.";
    setChildren(this.incomplete, names ? warningNotice("Some orders are missing", text) : null);
  }

  #drawPeriod() {
    this.periodNotice.hidden = this.period === null;
    if (this.period === null) return;
    const [first, last] = [this.period.since, this.period.until - 1].map((seconds) =>
      this.shop.formatDay(new Date(seconds * 1000)),
    );
    setText(
      this.periodText,
      first === last ? `Placed on ${first}.` : `Placed from ${first} to ${last}.`,
    );
    this.allDatesLink.href = ordersUrl({ ...this, period: null });
  }

  #drawEmptyState(loaded) {
    if (this.pages.missingShards.length) {
      const text = "No such orders in the part of the shop that is responding.";
      setChildren(this.emptyState, icon("warning"), h("p", {}, text));
      return;
    }
    const [label] = FILTERS[this.filter];
    const isSearch = this.text || this.method;
    const scope = this.filter !== "all" ? ` in “${label}”` : "";
    const text = !loaded
      ? "Loading orders …"
      : isSearch
        ? `No orders${scope} match your search.`
        : this.filter === "all" && !this.account.isPacker
          ? `No orders ${this.period ? "in this period" : "yet"}.`
          : this.filter === DEFAULT_FILTER
            ? "No orders to pack."
            : `No orders in “${label}”.`;
    setChildren(
      this.emptyState,
      icon(loaded && this.filter === DEFAULT_FILTER && !isSearch ? "check" : "box"),
      h("p", {}, text),
      loaded && isSearch && this.account.isPacker && h("p", {}, PACKER_SCOPE),
      loaded && this.filter === DEFAULT_FILTER && !isSearch && this.#unpaidLink,
    );
  }
}

function ordersUrl({ filter, text, method, period }) {
  const query = { show: filter, ...(text && { find: text }), ...(method && { method }), ...period };
  return `#orders?${new URLSearchParams(query)}`;
}
