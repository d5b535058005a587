// One order: what there is to do about it, its receipt, and what became of it.

import { api, newKey } from "../lib/api.js";
import { announce } from "../lib/announce.js";
import { confirmDialog } from "../lib/dialog.js";
import { copyButton } from "../lib/copying.js";
import { fill, h, icon, setText } from "../lib/dom.js";
import { deadline, money, when } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { loading, soon } from "./loading.js";
import { history, isExpired, isReturned, timeUntil, titleOf } from "./order_words.js";
import { empty, heading, linkButton, sellerOf, wordsOf } from "./parts.js";
import { receipt } from "./receipt.js";
import { addressOf, go, rewrite, route } from "./router.js";
import { insisting } from "./session.js";

export function orderView(shop) {
  const { session, terms } = shop;
  const body = h("div", { class: "stack-l" });
  const title = heading("Order");
  const seller = h("address", { class: "on-paper receipt-shop typed", dir: "auto" });
  const timeLeft = h("strong", { id: "time-left" });
  let order = null;
  let missing = null;
  let thanked = null;

  /** The secret of the private link by which the page was opened, or null. */
  function accessKey() {
    return route().query.get("key");
  }

  function fetchOrder(id, stale) {
    const path = `/orders/${encodeURIComponent(id)}`;
    if (accessKey()) return api("POST", `${path}/view`, { body: { access_key: accessKey() } });
    return api("GET", `${path}${stale ? "?stale=true" : ""}`);
  }

  async function load(stale) {
    const [, id] = route().path;
    const before = order?.id === id ? order.status : null;
    missing = null;
    try {
      order = await fetchOrder(id, stale);
    } catch (error) {
      if (error.code !== "not_found" && error.code !== "bad_request") throw error;
      missing = before === "pending" ? "refused" : "unknown";
      order = null;
      return missing;
    }
    if (order.status === "placed" && (before === "pending" || before === "unpaid")) {
      announce(
        before === "unpaid"
          ? "Your payment has arrived. The order is placed."
          : "The order is placed.",
      );
      thanked = order.id;
    }
    if (before === "unpaid" && isExpired(order))
      announce("The time to pay for this order is over.");
    if (order.status === "unpaid") setText(timeLeft, `${timeUntil(order.pay_by)} left`);
    return order;
  }

  function draw() {
    fill(seller, sellerOf(terms));
    setText(title, titleOf(order));
    if (order === null) {
      fill(
        body,
        h(
          "div",
          { class: "card" },
          missing === "refused"
            ? empty(
                "info",
                "This order was not placed",
                "Its checkout was refused. Your cart is as it was.",
                linkButton("/#/cart", "To the cart", "primary"),
              )
            : empty(
                "receipt",
                "There is no such order",
                accessKey() ? "Check that the link is complete." : "Not among yours, at least.",
                linkButton("/#/orders", "Your orders", "primary"),
              ),
        ),
      );
      return;
    }
    if (route().query.has("placed")) {
      thanked = order.id;
      rewrite(addressOf(["orders", order.id])); // Thanked once, not after a reload.
    }
    fill(
      body,
      standing(),
      receipt(order),
      order.placed_at !== null && past(),
      order.access_key && privateLink(),
    );
  }

  /** What there is to say and to do first, if anything. */
  function standing() {
    if (order.status === "unpaid") return toPay();
    if (order.status === "cancelled") return cancelled();
    return order.status === "placed" && thanked === order.id && thanks();
  }

  function panel(id, look, picture, headline, words, ...actions) {
    return h(
      "section",
      { class: "card thanks", id, "aria-labelledby": `${id}-title` },
      h("span", { class: `thanks-mark ${look}` }, icon(picture)),
      h("div", { class: "stack-s" }, h("h2", { id: `${id}-title` }, headline), words),
      h("div", { class: "row" }, actions),
    );
  }

  function thanks() {
    const { guest } = session;
    const words = guest
      ? "This page shows what becomes of it. If you create an account now, the order moves to it."
      : "This page shows what becomes of it.";
    const more = guest
      ? linkButton("/#/register", "Create an account")
      : linkButton("/#/orders", "Your orders");
    return panel(
      "thanks",
      "ok",
      "check",
      "Thank you, the order is placed",
      h("p", { class: "muted" }, words),
      linkButton("/", "Go on shopping", "primary"),
      more,
    );
  }

  function toPay() {
    const link = terms.paymentLink(order);
    const text = terms.payment_text;
    const name = titleOf(order).toLowerCase();
    const cancel = h(
      "button",
      {
        type: "button",
        class: "button quiet",
        "data-focus": "cancel",
        onclick: () => cancelOrder(cancel),
      },
      "Cancel the order",
    );
    return panel(
      "to-pay",
      "warn",
      "clock",
      `${money(order.total, order)} to pay`,
      [
        h(
          "p",
          {},
          `Everything in this order is kept for you until ${deadline(order.pay_by)}: `,
          timeLeft,
          ".",
        ),
        text && [
          h("p", { class: "typed payment-text", id: "payment-text", dir: "auto" }, text),
          h("p", {}, `Use “${name}” as the payment reference.`),
        ],
        h(
          "p",
          { class: "small muted" },
          link === null && !text
            ? `The shop tells you how to pay. Use “${name}” as the payment reference. `
            : "",
          "Once your payment has arrived, this page says so by itself.",
        ),
      ],
      link !== null &&
        h(
          "a",
          { class: "button primary large", href: link, id: "pay", "data-focus": "pay" },
          "Pay now",
        ),
      order.user === session.user && cancel,
    );
  }

  /** A picture, a headline and a sentence for an order that is cancelled. */
  function ending() {
    if (isExpired(order))
      return [
        "clock",
        "The time to pay is over",
        "It was not paid in time, so everything in it went back into the shop.",
      ];
    if (isReturned(order))
      return ["box", "This order has come back", "It was sent, and is back at the shop."];
    return ["close", "This order is cancelled", "Nothing of it will be sent."];
  }

  function cancelled() {
    const [picture, headline, words] = ending();
    const { amount, refund } = order.payment ?? {};
    const repaid = {
      due: `The shop still has to pay your ${money(amount, order)} back.`,
      done: `The shop has paid your ${money(amount, order)} back.`,
    }[refund];
    const again = h(
      "button",
      {
        type: "button",
        class: "button primary",
        "data-focus": "again",
        onclick: () => putBack(again),
      },
      "Put it all back into the cart",
    );
    return panel(
      "cancelled",
      "",
      picture,
      headline,
      [h("p", { class: "muted" }, words), repaid && h("p", {}, repaid)],
      again,
    );
  }

  function past() {
    return h(
      "section",
      { class: "card order-past", "aria-labelledby": "past-title" },
      h("div", { class: "card-head" }, h("h2", { id: "past-title" }, "History")),
      h(
        "ol",
        { class: "history card-pad", role: "list" },
        history(order).map(({ at, words, note }) =>
          h(
            "li",
            {},
            h("strong", {}, words),
            h("time", { class: "small muted" }, when(at)),
            note && h("p", { class: "typed" }, note),
          ),
        ),
      ),
    );
  }

  function privateLink() {
    const link = new URL(addressOf(["orders", order.id], { key: order.access_key }), location.href)
      .href;
    return h(
      "section",
      { class: "card order-past", "aria-labelledby": "link-title" },
      h("div", { class: "card-head" }, h("h2", { id: "link-title" }, "Private link")),
      h(
        "div",
        { class: "card-pad stack-s" },
        h(
          "p",
          { class: "muted" },
          "It opens this order on any device. Anybody who has it can see the order and its address.",
        ),
        h("p", { class: "small mono wrap-anywhere", id: "private-link" }, link),
        h("div", {}, copyButton(link, "Copy the link", { "data-focus": "copy" })),
      ),
    );
  }

  async function cancelOrder(button) {
    const { id } = order;
    const sure = await confirmDialog({
      title: "Cancel this order?",
      text: "Everything in it goes back into the shop, where others can buy it.",
      confirm: "Cancel the order",
      decline: "Keep it",
      danger: true,
    });
    if (!sure) return;
    button.ariaBusy = "true";
    const key = newKey();
    try {
      await insisting(() =>
        api("POST", `/orders/${encodeURIComponent(id)}/cancel`, { body: {}, key }),
      );
    } catch (error) {
      toast(`The order is not cancelled. ${wordsOf(error)}`);
    }
    button.ariaBusy = null;
    view.again();
  }

  /** What is not sold any more, or has become rare, the cart says itself. */
  async function putBack(button) {
    button.ariaBusy = "true";
    const worked = await Promise.all(
      order.lines.map(({ item, quantity }) => shop.add(item, quantity)),
    );
    button.ariaBusy = null;
    toast(
      worked.every(Boolean)
        ? "Everything is in the cart again."
        : "Not all of it could be put into the cart.",
    );
    go("/#/cart");
  }

  const view = loading(shop, body, {
    load,
    draw,
    isPublic: () => Boolean(accessKey()),
    next: () => (order === null ? null : soon([order])),
  });
  terms.subscribe(() => {
    if (order !== null && body.isConnected) draw();
  });
  return {
    ...view,
    element: h(
      "div",
      { class: "narrow-view" },
      seller,
      h("div", { class: "page-head" }, title, linkButton("/#/orders", "All orders", "small")),
      body,
    ),
    title: "Order",
    leave() {
      thanked = null;
      view.leave();
    },
  };
}
