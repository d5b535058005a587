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

/** Resolve to the ids of the orders that open statements name, and whether all were listed. */
async function listNamedOrders() {
  const named = new Set();
  let isComplete = true;
  let query = { resolved: false };
  while (query) {
    const page = await attempt(() => listWithdrawals(query));
    if (!page || page.missing_shards?.length) isComplete = false;
    for (const { order } of page?.withdrawals ?? []) if (order) named.add(order);
    query = page?.next && { ...query, before: page.next };
  }
  return { named, isComplete };
}

/**
 * Find the orders whose purchase has an open withdrawal. A customer may name any earlier order of
 * the purchase, because she may not know the number of a replacement or an exchange.
 *
 * Resolve to their ids in `withdrawn`. If `isComplete` is false, there may be more.
 */
export async function findWithdrawn(orders, getOriginalId = originalId) {
  const withdrawn = new Set();
  if (orders.length === 0) return { withdrawn, isComplete: true };
  let { named, isComplete } = await listNamedOrders();
  if (named.size === 0) return { withdrawn, isComplete };
  for (const order of orders) {
    const original = getOriginalId(order);
    // Stop tracing after a failure, because each further request could wait for a timeout.
    const earlier = isComplete && (await attempt(() => tracePurchase(original)));
    if (!earlier) isComplete = false;
    if ([order.id, ...(earlier || [original])].some((id) => named.has(id))) withdrawn.add(order.id);
  }
  return { withdrawn, isComplete };
}

/** Look for withdrawals, and resolve to all warnings against handing over the orders. */
export async function loadHandOverWarnings(orders, getOriginalId) {
  const { withdrawn, isComplete } = await findWithdrawn(orders, getOriginalId);
  return [
    ...handOverWarnings(orders, withdrawn),
    !isComplete &&
      warningNotice(
        "Withdrawals could not be checked",
        "Part of the shop is not responding. To be sure that no order is withdrawn, try again later.",
      ),
  ];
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
