// The orders that were placed, newest first.

import { api } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { integer, isolated, money, when } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { loading, soon } from "./loading.js";
import { status, titleOf } from "./order_words.js";
import { empty, heading, linkButton, wordsOf } from "./parts.js";
import { addressOf } from "./router.js";

const PAGE_ORDERS = 20;

export function ordersView(shop) {
  const body = h("div", { class: "stack" });
  let orders = [];
  let next = null;
  let older = []; // what was asked for besides the newest

  async function load(stale) {
    const page = await api("GET", `/orders?limit=${PAGE_ORDERS}${stale ? "&stale=true" : ""}`);
    const last = page.orders.at(-1)?.id;
    // Those that were asked for stay, unless others have come before them.
    if (older.length === 0 || orders[PAGE_ORDERS - 1]?.id !== last) {
      older = [];
      next = page.next;
    }
    orders = [...page.orders, ...older];
    return orders;
  }

  async function loadMore(button) {
    button.ariaBusy = "true";
    const first = orders.length;
    try {
      const page = await api(
        "GET",
        `/orders?limit=${PAGE_ORDERS}&before=${encodeURIComponent(next)}`,
      );
      older = [...older, ...page.orders];
      orders = [...orders, ...page.orders];
      next = page.next;
      draw();
      body.querySelectorAll(".order-row")[first]?.focus();
    } catch (error) {
      button.ariaBusy = null;
      toast(`The older orders could not be loaded. ${wordsOf(error)}`);
    }
  }

  function draw() {
    if (orders.length === 0) {
      fill(
        body,
        h(
          "div",
          { class: "card" },
          empty(
            "receipt",
            "No orders yet",
            "What you order appears here, and stays.",
            linkButton("/", "Go to the shop", "primary"),
          ),
        ),
      );
      return;
    }
    fill(
      body,
      h("ul", { class: "orders", role: "list" }, orders.map(orderRow)),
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
            "Show older orders",
          ),
        ),
    );
  }

  const view = loading(shop, body, { load, draw, next: () => soon(orders) });
  return {
    ...view,
    element: h(
      "div",
      { class: "narrow-view" },
      h("div", { class: "page-head" }, heading("Orders")),
      body,
    ),
    title: "Orders",
    enter() {
      older = [];
      return view.enter();
    },
  };
}

function orderRow(order) {
  const words = order.lines
    .map((line) => `${integer(line.quantity)} × ${isolated(line.name ?? line.item)}`)
    .join(", ");
  const date = order.placed_at === null ? "On its way" : when(order.placed_at);
  return h(
    "li",
    { class: "card" },
    h(
      "a",
      {
        class: "order-row",
        href: addressOf(["orders", order.id]),
        "data-order": order.id,
        "data-focus": order.id,
      },
      h(
        "span",
        { class: "order-when" },
        order.number
          ? [titleOf(order), h("span", { class: "small muted order-date" }, date)]
          : date,
      ),
      status(order),
      h("span", { class: "order-words muted small truncate" }, words),
      h("strong", { class: "num order-sum" }, money(order.total, order)),
    ),
  );
}
