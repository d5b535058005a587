// The list of the customer's orders, newest first.

import { api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatDateTime, formatInteger, formatMoney, isolateText } from "../../lib/format.js";
import { gettext, pgettext } from "../../lib/i18n.js";
import { toast } from "../../lib/toast.js";
import { emptyState, heading, linkButton } from "../components.js";
import { errorText } from "../error_texts.js";
import { orderTitle } from "../order_title.js";
import { urlFor } from "../router.js";
import { statusBadge } from "./order_labels.js";
import { orderLoader, pollDelay } from "./order_loader.js";
import { asksForPayment, OrderWithdrawals } from "./order_withdrawals.js";

const PAGE_SIZE = 20;
const INCOMPLETE_MS = 10_000;

export function ordersView(shop) {
  const body = h("div", { class: "stack" });
  let orders = [];
  let next = null;
  let isIncomplete = false;
  let older = []; // Orders loaded with "Show older orders".
  const withdrawals = new Map(); // By the id of an unpaid order.

  async function load(stale) {
    const page = await api("GET", `/orders?limit=${PAGE_SIZE}${stale ? "&stale=true" : ""}`);
    const last = page.orders.at(-1)?.id;
    // Keep the older orders, unless new ones have shifted the first page.
    if (older.length === 0 || isIncomplete || orders[PAGE_SIZE - 1]?.id !== last) {
      older = [];
      next = page.next;
    }
    orders = [...page.orders, ...older];
    isIncomplete = Boolean(page.missing_shards);
    loadWithdrawals();
    return [orders, isIncomplete];
  }

  function loadWithdrawals() {
    for (const { id, access_key: key } of orders.filter(asksForPayment)) {
      if (!withdrawals.has(id)) {
        withdrawals.set(id, new OrderWithdrawals());
        withdrawals.get(id).subscribe(view.redraw);
      }
      withdrawals.get(id).load(id, key);
    }
  }

  function badge(order) {
    if (asksForPayment(order) && withdrawals.get(order.id)?.isOpen)
      return h("span", { class: "badge" }, pgettext("order status", "Withdrawn"));
    return statusBadge(order);
  }

  async function loadMore(button) {
    button.ariaBusy = "true";
    const first = orders.length;
    try {
      const page = await api(
        "GET",
        `/orders?limit=${PAGE_SIZE}&before=${encodeURIComponent(next)}`,
      );
      older = [...older, ...page.orders];
      orders = [...orders, ...page.orders];
      next = page.next;
      isIncomplete ||= Boolean(page.missing_shards);
      loadWithdrawals();
      draw();
      body.querySelectorAll(".order-row")[first]?.focus();
    } catch (error) {
      button.ariaBusy = null;
      toast([gettext("The older orders could not be loaded."), errorText(error)].join(" "));
    }
  }

  function draw() {
    if (orders.length === 0 && !isIncomplete) {
      setChildren(
        body,
        h(
          "div",
          { class: "card" },
          emptyState(
            "receipt",
            gettext("No orders yet"),
            gettext("Your orders will appear here."),
            linkButton("/", gettext("Go to the shop"), "primary"),
          ),
        ),
      );
      return;
    }
    setChildren(
      body,
      isIncomplete &&
        h(
          "p",
          { class: "notice warn", role: "status" },
          gettext("Some of your orders cannot be shown at the moment."),
        ),
      h(
        "ul",
        { class: "orders", role: "list" },
        orders.map((order) => orderRow(order, badge(order))),
      ),
      next !== null &&
        h(
          "div",
          { class: "more" },
          h(
            "button",
            {
              type: "button",
              class: "button",
              "data-focus": "more",
              onclick: (event) => loadMore(event.currentTarget),
            },
            gettext("Show older orders"),
          ),
        ),
    );
  }

  const nextDelay = () => (isIncomplete ? INCOMPLETE_MS : pollDelay(orders));
  const view = orderLoader(shop, body, { load, draw, nextDelay });
  shop.guestOrders.subscribe(view.reload);
  return {
    ...view,
    element: h(
      "div",
      { class: "narrow-view" },
      h("div", { class: "page-head" }, heading(gettext("Orders"))),
      body,
    ),
    title: gettext("Orders"),
    enter() {
      older = [];
      withdrawals.clear();
      return view.enter();
    },
  };
}

function orderRow(order, badge) {
  const itemSummary = order.lines
    .map((line) => `${formatInteger(line.quantity)} × ${isolateText(line.name ?? line.item)}`)
    .join(", ");
  const date =
    order.placed_at === null
      ? pgettext("order status", "Submitted")
      : formatDateTime(order.placed_at);
  return h(
    "li",
    { class: "card" },
    h(
      "a",
      {
        class: "order-row",
        href: urlFor(["orders", order.id]),
        "data-order": order.id,
        "data-focus": order.id,
      },
      h(
        "span",
        { class: "order-when" },
        order.number
          ? [orderTitle(order), " ", h("span", { class: "small muted order-date" }, date)]
          : date,
      ),
      badge,
      h("span", { class: "order-words muted small truncate" }, itemSummary),
      h("strong", { class: "num order-sum" }, formatMoney(order.total, order)),
    ),
  );
}
