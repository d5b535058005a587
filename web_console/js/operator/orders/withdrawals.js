// The Withdrawals view, the statements on an order's page, and the warnings of open ones.

import { ApiError, api } from "../../lib/api.js";
import { h, setAttribute, setChildren } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { attempt, RequestSequence } from "../widgets/requests.js";
import { todoRow } from "../widgets/todo.js";
import { tracePurchase } from "./order_api.js";
import { handOverWarnings, originalId } from "./order_labels.js";
import { withdrawalCard } from "./withdrawal_card.js";
import { WithdrawalSelection } from "./withdrawal_selection.js";

const REFRESH_MS = 15_000;
const FILTERS = { open: "Open", resolved: "Resolved" };

function listWithdrawals(query) {
  return api("GET", `/withdrawals?${new URLSearchParams(query)}`);
}

/**
 * Tells which orders belong to a purchase with an open withdrawal.
 *
 * A customer may name any earlier order of her purchase, because she may not know the number of a
 * replacement or an exchange.
 *
 * @template T the type of the orders
 */
export class WithdrawalCheck {
  /** The ids of the orders that open statements name, and null if one is not matched. */
  #named = new Set();
  /** The result of `tracePurchase` for each original order, by id. Such a result never changes. */
  #purchases = new Map();
  #loads = new RequestSequence();
  #getOriginalId;

  /**
   * @param {(order: T) => string | null | undefined} getOriginalId returns the id of the order
   *   that an order replaces, or is an exchange for
   */
  constructor(getOriginalId = originalId) {
    this.#getOriginalId = getOriginalId;
  }

  /** Return whether an order is withdrawn, according to what has been loaded. */
  isWithdrawn(order) {
    const original = this.#getOriginalId(order);
    const earlier = this.#purchases.get(original) ?? [original];
    return [order.id, ...earlier].some((id) => id && this.#named.has(id));
  }

  /** Load what is needed to check the orders, and resolve to whether all of it could be loaded. */
  async load(orders) {
    const isComplete = await this.#loadStatements();
    if (this.#named.size === 0) return isComplete;
    for (const id of orders.map(this.#getOriginalId)) {
      if (!id || this.#purchases.has(id)) continue;
      const earlier = await attempt(() => tracePurchase(id));
      if (!earlier) return false;
      this.#purchases.set(id, earlier);
    }
    return isComplete;
  }

  async #loadStatements() {
    const isOutdated = this.#loads.start();
    const named = [];
    let isComplete = true;
    let query = { resolved: false };
    while (query) {
      const page = await attempt(() => listWithdrawals(query));
      if (!page || page.missing_shards?.length) isComplete = false;
      for (const { order } of page?.withdrawals ?? []) named.push(order ?? null);
      query = page?.next && { ...query, before: page.next };
    }
    // Only the latest complete list shows that a known statement has been resolved.
    const kept = isComplete && !isOutdated() ? [] : this.#named;
    this.#named = new Set([...kept, ...named]);
    return isComplete;
  }

  /** Resolve to the warnings against handing over the orders, or any order if the list is empty. */
  async loadWarnings(orders) {
    const isComplete = await this.load(orders);
    const withdrawn = new Set(orders.filter((each) => this.isWithdrawn(each)).map(({ id }) => id));
    return [
      ...handOverWarnings(orders, withdrawn),
      orders.length === 0 &&
        this.#named.size > 0 &&
        warningNotice(
          "Withdrawal: check before you ship",
          "Orders with an open withdrawal are not left out. Check them under More → Withdrawals.",
        ),
      orders.length > 0 &&
        this.#named.has(null) &&
        warningNotice(
          "An open withdrawal is not matched to an order",
          "Before you ship, check it under Orders → More → Withdrawals.",
        ),
      !isComplete &&
        warningNotice("Some withdrawals could not be checked", "Try again before you ship."),
    ];
  }
}

/** An element that shows one page of statements. It is hidden while it has nothing to show. */
class WithdrawalsPanel {
  element = h("div", { class: "stack", hidden: true });
  /** Whether a statement on the page is open. */
  hasOpen = false;
  #shownSignature = "";
  #loads = new RequestSequence();

  /** @param draw a function that turns a response of GET /withdrawals into elements */
  constructor(query, draw) {
    Object.assign(this, { query, draw });
  }

  /** Refresh the element, and resolve to the error if that fails. */
  async load() {
    const isOutdated = this.#loads.start();
    try {
      const page = await listWithdrawals(this.query);
      if (isOutdated() || JSON.stringify(page) === this.#shownSignature) return null;
      this.#shownSignature = JSON.stringify(page);
      this.hasOpen = page.withdrawals.some((each) => !each.resolved_at);
      setChildren(this.element, this.draw(page));
      this.element.hidden = !this.element.hasChildNodes();
      return null;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return error;
    }
  }
}

/** Create the panel of one order's statements. */
export function orderWithdrawals(shop, order) {
  const panel = new WithdrawalsPanel({ order }, ({ withdrawals }) =>
    withdrawals.map((each) => withdrawalCard(each, shop, () => panel.load())),
  );
  return panel;
}

/** Create the to-do row that warns of open statements. */
export function openWithdrawalsNotice() {
  return new WithdrawalsPanel(
    { resolved: false },
    ({ withdrawals: { length }, next }) =>
      length > 0 &&
      todoRow({
        title: `${next ? "More than " : ""}${plural(length, "open withdrawal")}`,
        text: "Check before you ship these orders. A refund is usually due within 14 days.",
        label: "View withdrawals",
        href: "#withdrawals",
      }),
  );
}

/** The Withdrawals view. */
export class Withdrawals {
  title = "Withdrawals";
  #timer = 0;

  constructor(shop) {
    this.shop = shop;
    this.backLink = h("a", { class: "back-link", href: "#orders" }, icon("back"), "Orders");
    this.actions = h(
      "div",
      { class: "chips", role: "group", "aria-label": "Filter withdrawals" },
      Object.entries(FILTERS).map(([name, label]) =>
        h("a", { class: "chip", href: `#withdrawals?show=${name}`, "data-show": name }, label),
      ),
    );
    this.problem = h("div", { role: "alert" });
    this.element = h("div", { class: "stack" });
  }

  draw() {}

  opened(query) {
    const show = query.get("show") === "resolved" ? "resolved" : "open";
    for (const chip of this.actions.children)
      setAttribute(chip, "aria-current", chip.dataset.show === show && "true");
    const before = query.get("before");
    this.selection = new WithdrawalSelection(() => this.#load());
    this.panel = new WithdrawalsPanel(
      { resolved: show === "resolved", ...(before && { before }) },
      (page) => this.#list(page, show),
    );
    setChildren(this.element, this.problem, this.panel.element);
    this.#load();
    clearInterval(this.#timer);
    this.#timer = setInterval(() => document.hidden || this.#load(), REFRESH_MS);
  }

  stop() {
    clearInterval(this.#timer);
  }

  async #load() {
    await this.shop.ready;
    const error = await this.panel.load();
    setChildren(this.problem, error && errorNotice(error, { read: true }));
  }

  #list({ withdrawals, next, missing_shards: missing = [] }, show) {
    const older = `#withdrawals?${new URLSearchParams({ show, before: next })}`;
    return [
      missing.length > 0 &&
        warningNotice(
          "This list may be incomplete",
          `Part of the shop (${missing.join(", ")}) is not responding.`,
        ),
      this.selection.toolbar(withdrawals),
      withdrawals.map((each) =>
        withdrawalCard(each, this.shop, () => this.#load(), this.selection.checkbox(each)),
      ),
      withdrawals.length === 0 &&
        h("p", { class: "card card-pad muted" }, `There are no ${show} withdrawals.`),
      next && h("div", {}, h("a", { class: "button", href: older }, "Older withdrawals")),
    ];
  }
}
