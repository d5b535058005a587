// @ts-check
// The overview's list of things to do.

import { ORDERS_COUNTED_MAX } from "../../generated/constants.js";
import { api } from "../lib/api.js";
import { h, setChildren } from "../lib/dom.js";
import { formatIsoDate, plural } from "../lib/format.js";
import { needsSeries, noSeriesRow } from "./books/books_notices.js";
import { loadDistanceSales, missingRatesRow } from "./books/distance_sales.js";
import { findOrders } from "./orders/order_api.js";
import { UnsettledExchanges } from "./orders/order_copies.js";
import { isPreorderHold, orderName } from "./orders/order_labels.js";
import { backlogNotice, undeliveredNotice } from "./orders/undelivered_mail.js";
import { PreorderCard } from "./preorders/preorder_card.js";
import { waitingReviewsNotice } from "./product_reviews/product_reviews.js";
import { attempt } from "./widgets/requests.js";
import { todoRow } from "./widgets/todo.js";
import { openWithdrawalsNotice } from "./withdrawals/withdrawals.js";

const HELD_ORDERS_COUNTED = 1000;

/** The card that lists what needs the owner's attention, apart from the daily work on orders. */
export class TodoCard {
  #settings = h("div", {});
  #held = h("div", {});
  #owed = h("div", {});
  #overdue = h("div", {});

  /**
   * @param {import("./widgets/shop.js").Shop} shop
   * @param {{ hasPermission(name: string): boolean }} account
   * @param {HTMLElement} [setupGuide]
   */
  constructor(shop, account, setupGuide) {
    this.account = account;
    /** @type {PreorderCard} */
    this.preorders = new PreorderCard(shop, account, () => this.preorders.showReminders());
    this.notices = [
      openWithdrawalsNotice(),
      new UnsettledExchanges(),
      undeliveredNotice(shop),
      backlogNotice(),
      waitingReviewsNotice(account),
    ];
    this.element = h(
      "section",
      { class: "card todo-list", "aria-labelledby": "todo-title" },
      h(
        "header",
        { class: "card-head" },
        h("h2", { id: "todo-title", class: "card-title" }, "To do"),
      ),
      this.notices.map(({ element }) => element),
      this.preorders.element,
      this.#settings,
      this.#overdue,
      this.#owed,
      this.#held,
      setupGuide,
      h("p", { class: "todo-none card-pad muted" }, "Nothing else needs your attention."),
    );
  }

  /** Refresh the rows about orders, emails and reviews. */
  load() {
    const notices = this.notices.map((each) => each.load());
    return Promise.all([this.#loadHeldOrders(), this.#loadOverdueInvoices(), ...notices]);
  }

  /** Refresh the rows about settings. */
  async checkSettings() {
    if (!this.account.hasPermission("settings")) return;
    const [lacksSeries, taxTable, salesAbroad] = await Promise.all([
      needsSeries(this.account),
      attempt(() => api("GET", "/tax-table")),
      loadDistanceSales(this.account),
    ]);
    const unusable = taxTable?.unusable_count ?? 0;
    setChildren(
      this.#settings,
      lacksSeries && noSeriesRow(),
      missingRatesRow(salesAbroad),
      unusable > 0 &&
        todoRow({
          title: `The tax rates of ${plural(unusable, "postcode")} are never charged`,
          text: "No address has such a postcode. Correct your rate file.",
          label: "Rates by postcode",
          href: "#tax-table",
        }),
    );
  }

  /** Refresh the row about the shipped orders that are still to be paid on delivery. */
  showOwedOrders(/** @type {Api.Overview} */ { owed_after_shipping: count }) {
    const rows = h("div", {}, count ? owedRow(count) : null);
    if (!rows.isEqualNode(this.#owed)) setChildren(this.#owed, ...rows.children);
  }

  async #loadOverdueInvoices() {
    const counts = await attempt(() => api("GET", "/order-counts"));
    const rows = h("div", {}, counts?.overdue ? overdueRow(counts.overdue) : null);
    if (!rows.isEqualNode(this.#overdue)) setChildren(this.#overdue, ...rows.children);
  }

  async #loadHeldOrders() {
    const page = await attempt(findHeldOrders);
    const rows = h("div", {}, page && [consentRow(page.orders), heldRows(page)]);
    // Compare only the text, so that a row which staff have expanded stays so.
    if (rows.textContent !== this.#held.textContent) setChildren(this.#held, ...rows.children);
  }
}

function owedRow(/** @type {number} */ count) {
  const atLeast = count >= ORDERS_COUNTED_MAX ? "At least " : "";
  return todoRow({
    title: `${atLeast}${plural(count, "shipped order")} not paid yet`,
    text: "Mark an order as paid once you have the money that was due on delivery.",
    label: "View orders",
    href: "#orders?show=owed",
  });
}

function overdueRow(/** @type {number} */ count) {
  const atLeast = count >= ORDERS_COUNTED_MAX ? "At least " : "";
  return todoRow({
    title: `${atLeast}${plural(count, "invoice")} overdue`,
    text: "Check your bank statement. Then mark each order as paid, or send a reminder.",
    label: "View overdue orders",
    href: "#orders?show=overdue",
  });
}

/** Read the held orders page by page, because an app's hold may be older than many pre-orders. */
async function findHeldOrders() {
  let { orders, next } = await findOrders({ on_hold: true });
  while (next && orders.length < HELD_ORDERS_COUNTED) {
    const page = await findOrders({ on_hold: true, before: next });
    orders.push(...page.orders);
    next = page.next;
  }
  return { orders, next };
}

/** Create the row about the waiting orders whose latest email about a delay asked for consent. */
function consentRow(/** @type {Api.Order[]} */ orders) {
  const asked = orders.flatMap((order) => {
    const mailed = order.changes?.findLast(({ what, unmailed }) => what === "delayed" && !unmailed);
    const isWaiting = order.held_by?.some(isPreorderHold);
    return isWaiting && mailed?.agree_by ? [{ order, deadline: mailed.agree_by }] : [];
  });
  if (asked.length === 0) return null;
  asked.sort((one, other) => one.deadline.localeCompare(other.deadline));
  const count = plural(asked.length, "delayed pre-order needs", "delayed pre-orders need");
  return todoRow({
    title: `${count} the customer's consent`,
    text:
      "Cancel and refund an order unless its customer agrees by the date. The shop does not see " +
      "their replies, so an order stays here until its goods arrive.",
    label: "View dates",
    details: asked.map(({ order, deadline }) => {
      const href = `#orders/${encodeURIComponent(order.id)}`;
      const label = `Order ${orderName(order)}: by ${formatIsoDate(deadline)}`;
      return h("p", {}, h("a", { class: "button small", href }, label));
    }),
  });
}

/** Return whether the row about exchanges or about withdrawals already covers a held order. */
function hasOwnRow(/** @type {Api.Order} */ order) {
  const reasons = order.shipping_holds?.filter(({ level }) => level !== "warning") ?? [];
  const isOnlyWithdrawn = reasons.length > 0 && reasons.every(({ kind }) => kind === "withdrawal");
  return Boolean(order.exchange_problem) || isOnlyWithdrawn;
}

/**
 * Create a warning about the orders that an app holds, and a calm row for the pre-orders.
 * @param {Api.Response<"GET", "/orders/search">} page
 */
function heldRows({ orders: all, next }) {
  const orders = all.filter((order) => !hasOwnRow(order));
  const waiting = orders.filter((order) => order.held_by?.every(isPreorderHold)).length;
  const held = orders.length - waiting;
  const atLeast = next ? "At least " : "";
  const href = "#orders?show=on-hold";
  return [
    held > 0 &&
      todoRow({
        title: `${atLeast}${plural(held, "order")} on hold`,
        text: "Orders on hold are not listed under To pack, and must not be shipped yet.",
        label: "View held orders",
        href,
      }),
    waiting > 0 &&
      todoRow({
        title: `${atLeast}${plural(waiting, "order")} awaiting goods`,
        text: next
          ? "Older orders were not checked, and an app may hold some of them."
          : "When the goods come, record their arrival on one of these orders.",
        calmIcon: "box",
        label: "View pre-orders",
        href,
      }),
  ];
}
