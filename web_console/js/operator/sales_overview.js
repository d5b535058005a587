// The owner's overview: figures, things to do, takings, visits, sales, and low stock.

import { ORDERS_COUNTED_MAX } from "../../generated/constants.js";
import { api } from "../lib/api.js";
import { h, setAttribute, setChildren, svg } from "../lib/dom.js";
import { formatInteger, formatMoney, plural } from "../lib/format.js";
import { isOwnMethod } from "../lib/own_method.js";
import { getItems } from "./items/item_api.js";
import { variantName } from "./items/item_values.js";
import { listUnmatchedPayments } from "./orders/unmatched_payments.js";
import { Welcome } from "./settings/welcome.js";
import { SetupGuide } from "./setup/guide.js";
import { countsVisits } from "./sources/source_labels.js";
import { SourcesCard } from "./sources/sources_card.js";
import { TodoCard } from "./todo_card.js";
import { errorNotice } from "./widgets/error_notice.js";
import { attempt, RequestSequence } from "./widgets/requests.js";
import { section, tile } from "./widgets/sections.js";

const REFRESH_MS = 30_000;
const PERIODS = [7, 30, 90];
const DEFAULT_PERIOD = 30;
const TAKINGS_ORDERS_MAX = 10_000; // Adding up more would delay the whole overview.
const LOW_STOCK_URL = "#items?show=low";
const LOW_STOCK_ROWS = 5;
const METHOD_NAMES = {
  cash: "Cash",
  card: "Card terminal",
  bank_transfer: "Bank transfer",
  stripe: "Stripe",
  on_delivery: "On delivery or pickup",
  outside: "Outside provider",
  other: "Other",
};

// A date without a time is parsed as midnight UTC.
const dayFormat = new Intl.DateTimeFormat(undefined, {
  weekday: "short",
  day: "numeric",
  month: "short",
  timeZone: "UTC",
});

const changeFormat = new Intl.NumberFormat(undefined, {
  style: "percent",
  signDisplay: "exceptZero",
});

/** The Overview view. */
export class SalesOverview {
  title = "Overview";
  #days = DEFAULT_PERIOD;
  #shownSignature = "";
  #timer = 0;
  #areDaysOpen = false;
  #loads = new RequestSequence();

  constructor({ shop, account, progress }) {
    this.setup = account.hasPermission("settings") ? new SetupGuide(progress, shop) : null;
    this.todos = new TodoCard(shop, account, this.setup?.element);
    this.todos.preorders.onRelease = () => this.#load();
    this.shop = shop;
    this.account = account;
    this.problem = h("div", { role: "alert" });
    this.sources = new SourcesCard();
    // The card of visits stays in place, so that its buttons keep the focus during a refresh.
    this.revenue = h("div", { class: "stack" });
    this.products = h("div", { class: "stack" });
    this.body = h(
      "div",
      { class: "two-columns overview-cards" },
      this.revenue,
      h("div", { class: "stack" }, this.sources.element, this.products),
    );
    this.figures = h(
      "div",
      { class: "key-figures-space" },
      h("p", { class: "muted", role: "status" }, "Loading the overview …"),
    );
    this.actions = h(
      "div",
      { class: "chips", role: "group", "aria-label": "Period" },
      PERIODS.map((days) =>
        h("a", { class: "chip", href: `#sales?days=${days}`, "data-days": days }, `${days} days`),
      ),
    );
    this.element = h(
      "div",
      { class: "stack" },
      account.isOperator && new Welcome(progress, shop, () => this.#load()).element,
      this.problem,
      this.figures,
      this.todos.element,
      this.body,
    );
  }

  draw() {
    this.setup?.draw();
  }

  opened(query) {
    this.#days = PERIODS.find((days) => String(days) === query.get("days")) ?? DEFAULT_PERIOD;
    for (const chip of this.actions.children) {
      setAttribute(chip, "aria-current", Number(chip.dataset.days) === this.#days && "true");
    }
    this.#load();
    this.todos.preorders.load();
    this.todos.checkSettings();
    clearInterval(this.#timer);
    this.#timer = setInterval(() => document.hidden || this.#load(), REFRESH_MS);
  }

  stop() {
    this.todos.preorders.poller.stop();
    clearInterval(this.#timer);
  }

  async #load() {
    const isOutdated = this.#loads.start();
    this.todos.load();
    const showError = (error) => {
      setChildren(this.problem, errorNotice(error, { read: true }));
      if (!this.#shownSignature) this.figures.replaceChildren();
    };
    await attempt(async () => {
      await this.shop.ready;
      const sources = countsVisits(this.shop.info) ? `&source_days=${this.#days}` : "";
      const [overview, unmatched] = await Promise.all([
        api("GET", `/overview?days=${2 * this.#days}${sources}`),
        listUnmatchedPayments(this.account),
      ]);
      const period = overview.sales.flatMap(({ days }) => days.slice(-this.#days));
      const isBusy = period.reduce((sum, { orders }) => sum + orders, 0) > TAKINGS_ORDERS_MAX;
      // A shard runs one read at a time, so asking earlier could make the overview time out.
      const [takings, lowStock] = await Promise.all([
        loadTakings(isBusy ? 1 : this.#days),
        loadLowStockRows(overview.low_stock),
      ]);
      if (isOutdated()) return;
      this.problem.replaceChildren();
      this.todos.showOwedOrders(overview);
      this.#show({ ...overview, takings, low_stock: lowStock }, unmatched.length);
    }, showError);
  }

  #show(overview, unmatchedCount) {
    const signature = JSON.stringify([
      overview,
      unmatchedCount,
      this.#days,
      this.shop.info?.currency,
      this.shop.info?.statistics,
      this.shop.info?.payment_methods,
    ]);
    if (signature === this.#shownSignature) return;
    if (!this.#shownSignature && overview.sales.length === 0) this.setup?.expand();
    this.#shownSignature = signature;
    const { sales, takings, low_stock: lowStock, timezone } = overview;
    const canEditItems = this.account.hasPermission("catalogue");
    const fold = (table) => (countsVisits(this.shop.info) ? this.#foldDays(table) : table);
    const refundCount = overview.refunds_due + unmatchedCount;
    setChildren(
      this.figures,
      h(
        "ul",
        { class: "key-figures", "aria-label": "Key figures" },
        revenueTile("Revenue today", sales, 1),
        revenueTile(`Revenue, ${this.#days} days`, sales, this.#days),
        tile("To pack", formatCount(overview.to_pack), "#orders?show=to-pack"),
        tile("Unpaid", formatCount(overview.unpaid), "#orders?show=unpaid"),
        tile("Refunds due", formatCount(refundCount), "#orders?show=pay-back", refundCount > 0),
        tile("Low stock", formatInteger(lowStock.count), canEditItems && LOW_STOCK_URL),
      ),
    );
    setChildren(
      this.revenue,
      takingsCard(takings, this.shop.info?.payment_methods?.find(isOwnMethod)),
      sales.map((each, index) => salesCard(each, index, sales.length > 1, timezone, fold)),
      sales.length === 0 &&
        section(
          "sales",
          "Revenue",
          `The last ${this.#days} days.`,
          h("p", { class: "card-pad muted" }, "No paid orders in this period."),
        ),
    );
    this.body.classList.toggle("with-visits", countsVisits(this.shop.info));
    this.sources.show(overview, this.shop.info);
    setChildren(this.products, bestSellersCard(takings), lowStockCard(lowStock, canEditItems));
  }

  /** Fold a table of days, so that the visits are not far below the revenue on a phone. */
  #foldDays(table) {
    const ontoggle = ({ target }) => {
      this.#areDaysOpen = target.open;
    };
    const summary = h("summary", {}, "Revenue by day");
    return h("details", { class: "sales-days", open: this.#areDaysOpen, ontoggle }, summary, table);
  }
}

/**
 * Resolve to the takings and their `days`. If the period has too many orders to add up in time, they
 * are only today's. If even those cannot be loaded, they are null.
 */
async function loadTakings(days) {
  const takings = await attempt(() => api("GET", `/takings?days=${days}`));
  if (takings) return { ...takings, days, best_sellers: await addOptions(takings.best_sellers) };
  return days > 1 ? loadTakings(1) : null;
}

/** Add each variant's label to its name. An order's lines have it only if its options are named. */
async function addOptions(sold) {
  const ids = sold.map(({ id }) => id);
  const found = await attempt(() => getItems(ids, false));
  return sold.map((each) => {
    const { option, options } = found?.get(each.id) ?? {};
    return options ? each : { ...each, name: variantName({ name: each.name, option }) };
  });
}

/** Shorten the list of low stock to the rows that are shown, and fetch their variants' names. */
async function loadLowStockRows(lowStock) {
  const shown = lowStock.items.slice(0, LOW_STOCK_ROWS);
  const ids = shown.map(({ id }) => id);
  const found = await attempt(() => getItems(ids, false));
  const items = shown.map((each) => ({ ...each, name: variantName(found?.get(each.id) ?? each) }));
  return { ...lowStock, items };
}

/** Create the tile for the revenue of the last `dayCount` days, with an amount for each currency. */
function revenueTile(label, sales, dayCount) {
  const amounts = sales.flatMap((each) => {
    const sum = each.days.slice(-dayCount).reduce((total, { amount }) => total + amount, 0);
    return sum === 0 ? [] : formatMoney(sum, each);
  });
  return tile(label, amounts.join(" + ") || formatMoney(0));
}

function formatCount(count) {
  return count < ORDERS_COUNTED_MAX
    ? formatInteger(count)
    : `${formatInteger(ORDERS_COUNTED_MAX)}+`;
}

/**
 * Create the card for the second half of `sales.days`, compared with the first half. The function
 * `fold` may wrap its table of days.
 */
function salesCard(sales, index, namesCurrency, timezone, fold) {
  const { currency = "no currency" } = sales;
  const days = sales.days.slice(sales.days.length / 2);
  const before = sales.days.slice(0, days.length);
  const money = (amount) => formatMoney(amount, sales);
  const sum = (field, period = days) => period.reduce((total, day) => total + (day[field] ?? 0), 0);
  const change = (field) => changeBadge(sum(field), sum(field, before));
  const refunded = sum("refunded");
  return section(
    `sales-${index}`,
    namesCurrency ? `Revenue in ${currency}` : "Revenue",
    `By order date (${timezone}), with tax and shipping, less refunds.`,
    [
      h(
        "div",
        { class: "card-pad sales-summary" },
        h(
          "p",
          { class: "row-s" },
          h("span", { class: "tile-value" }, money(sum("amount"))),
          change("amount"),
        ),
        h(
          "p",
          { class: "muted" },
          h(
            "a",
            { href: ordersUrl(days[0].since, days.at(-1).until) },
            plural(sum("orders"), "order"),
          ),
          " ",
          change("orders"),
          ` in ${days.length} days`,
          refunded > 0 && `, after ${money(refunded)} of refunds`,
        ),
        h(
          "p",
          { class: "muted small" },
          `The ${days.length} days before: ${money(sum("amount", before))}`,
          ` from ${plural(sum("orders", before), "order")}`,
        ),
        chart(days, before, money),
      ),
      sum("orders") > 0 &&
        fold(
          figuresTable(
            ["Day", "Orders", "Refunds", "Revenue"],
            days
              .filter(({ orders }) => orders > 0)
              .toReversed()
              .map((day) => [
                h("a", { href: ordersUrl(day.since, day.until) }, formatDay(day)),
                formatInteger(day.orders),
                money(day.refunded || null),
                money(day.amount),
              ]),
          ),
        ),
    ],
  );
}

/** Create a badge such as "+12%", or null if there is nothing to compare with. */
function changeBadge(now, before) {
  if (before <= 0) return null;
  const tone = now > before ? "ok" : "";
  return h("span", { class: `badge ${tone}` }, changeFormat.format(now / before - 1));
}

/** Draw a bar for each day, beside one from `before`. Screen readers get the table instead. */
function chart(days, before, money) {
  const highest = Math.max(1, ...[...days, ...before].map(({ amount }) => amount));
  const bar = (day, x, width, isGrey) => {
    const height = Math.max(1, (100 * day.amount) / highest);
    return svg(
      "rect",
      { x, y: 100 - height, width, height, class: isGrey ? "grey" : null },
      svg("title", {}, `${formatDay(day)}: ${money(day.amount)}`),
    );
  };
  const bars = days.map((day, index) => [
    bar(before[index], index + 0.1, 0.3, true),
    bar(day, index + 0.4, 0.5, !day.amount),
  ]);
  return h(
    "div",
    { class: "sales-chart", "aria-hidden": "true" },
    svg("svg", { viewBox: `0 0 ${days.length} 100`, preserveAspectRatio: "none" }, bars),
    h(
      "p",
      { class: "row between muted small" },
      h("span", {}, formatDay(days[0])),
      h("span", {}, "Grey: the period before"),
      h("span", {}, "Today"),
    ),
  );
}

/** Create the card. The takings of `bank_transfer` get the name of the shop's own method, if any. */
function takingsCard(takings, ownMethod) {
  const hasPeriod = takings?.days > 1;
  const net = (received, refunded, currency) => [
    formatMoney(received - refunded, currency),
    refunded > 0 &&
      h("p", { class: "muted small" }, `after ${formatMoney(refunded, currency)} refunded`),
  ];
  const rows = (takings?.methods ?? []).map((each) => [
    each.method === ownMethod?.id ? ownMethod.name : (METHOD_NAMES[each.method] ?? each.method),
    net(each.received_today, each.refunded_today, each),
    ...(hasPeriod ? [net(each.received, each.refunded, each)] : []),
  ]);
  const none = hasPeriod ? "No payments in this period." : "No payments today.";
  const empty = takings ? none : "The takings cannot be loaded now.";
  return section(
    "takings",
    "Takings",
    "By the day of payment, less the refunds that have been paid.",
    rows.length > 0
      ? figuresTable(["Paid by", "Today", ...(hasPeriod ? [`${takings.days} days`] : [])], rows)
      : h("p", { class: "card-pad muted" }, empty),
  );
}

function bestSellersCard(takings) {
  const items = takings?.best_sellers ?? [];
  if (items.length === 0) return null;
  const rows = items.map(({ name, units }) => [h("bdi", {}, name), formatInteger(units)]);
  const table = figuresTable(["Product", "Sold"], rows);
  const period = takings.days > 1 ? `The last ${takings.days} days` : "Today";
  const note = `${period}, less refunds. An exchanged item counts as it was first sold.`;
  return section("best-sellers", "Best sellers", note, table);
}

function lowStockCard({ threshold, count, items }, canEditItems) {
  const link = (href, ...text) =>
    h(canEditItems ? "a" : "span", canEditItems ? { href } : {}, text);
  const rows = items.map(({ id, name, stock }) => [
    link(`#items/${encodeURIComponent(id)}`, h("bdi", {}, name)),
    stock === 0 ? h("span", { class: "badge bad" }, "Sold out") : formatInteger(stock),
  ]);
  return section("low-stock", "Low stock", `Products with ${threshold} or fewer in stock.`, [
    count > 0
      ? figuresTable(["Product", "Stock"], rows)
      : h("p", { class: "card-pad muted" }, "No product is low on stock."),
    count > rows.length &&
      h(
        "p",
        { class: "card-pad figures-more" },
        link(LOW_STOCK_URL, `${count - rows.length} more`),
      ),
  ]);
}

/** Create a table whose first column names each row, and whose other columns are numbers. */
function figuresTable(headings, rows) {
  return h(
    "table",
    { class: "table figures" },
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        headings.map((title, index) => h("th", { scope: "col", class: index > 0 && "num" }, title)),
      ),
    ),
    h(
      "tbody",
      {},
      rows.map(([name, ...figures]) =>
        h(
          "tr",
          {},
          h("th", { scope: "row", class: "wrap-anywhere" }, name),
          figures.map((figure) => h("td", { class: "num" }, figure)),
        ),
      ),
    ),
  );
}

function formatDay({ date }) {
  return dayFormat.format(new Date(date));
}

function ordersUrl(since, until) {
  return `#orders?${new URLSearchParams({ show: "all", since, until })}`;
}
