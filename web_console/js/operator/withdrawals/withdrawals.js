// The Withdrawals view, the statements on an order's page, and the to-do row for open ones.

import { ApiError, api } from "../../lib/api.js";
import { h, setAttribute, setChildren } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { RequestSequence } from "../widgets/requests.js";
import { todoRow } from "../widgets/todo.js";
import { withdrawalCard } from "./withdrawal_card.js";
import { WithdrawalSelection } from "./withdrawal_selection.js";

const REFRESH_MS = 15_000;
const FILTERS = { open: "Open", resolved: "Resolved" };

/** An element that shows one page of statements. It is hidden while it has nothing to show. */
class WithdrawalsPanel {
  element = h("div", { class: "stack", hidden: true });
  /** The ids of the orders that the page's open statements name. */
  openOrders = new Set();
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
      const page = await api("GET", `/withdrawals?${new URLSearchParams(this.query)}`);
      if (isOutdated() || JSON.stringify(page) === this.#shownSignature) return null;
      this.#shownSignature = JSON.stringify(page);
      const open = page.withdrawals.filter((each) => !each.resolved_at);
      this.openOrders = new Set(open.map(({ order }) => order));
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
