// The page of one order: its status and actions, its receipt and its history.

import { announce } from "../lib/announce.js";
import { api, newIdempotencyKey } from "../lib/api.js";
import { copyButton } from "../lib/clipboard.js";
import { confirmDialog } from "../lib/dialog.js";
import { h, icon, setChildren, setText } from "../lib/dom.js";
import { formatDateTime, formatDeadline, formatMoney } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { emptyState, errorText, heading, linkButton, sellerAddress } from "./components.js";
import { isExpired, isReturned, orderHistory, orderTitle, timeUntil } from "./order_labels.js";
import { orderLoader, pollDelay } from "./order_loader.js";
import { receipt } from "./receipt.js";
import { currentRoute, navigate, replaceUrl, urlFor } from "./router.js";
import { withRetry } from "./session.js";

export function orderView(shop) {
  const { session, settings } = shop;
  const body = h("div", { class: "stack-l" });
  const title = heading("Order");
  const seller = h("address", { class: "on-paper receipt-shop typed", dir: "auto" });
  const timeLeft = h("strong", { id: "time-left" });
  let order = null;
  let missing = null;
  let thankedOrderId = null;

  /** Return the access key from the order's private link, or null. */
  function accessKey() {
    return currentRoute().query.get("key");
  }

  function fetchOrder(id, stale) {
    const path = `/orders/${encodeURIComponent(id)}`;
    if (accessKey()) return api("POST", `${path}/view`, { body: { access_key: accessKey() } });
    return api("GET", `${path}${stale ? "?stale=true" : ""}`);
  }

  async function load(stale) {
    const [, id] = currentRoute().path;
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
          ? "Payment received. Your order has been placed."
          : "Your order has been placed.",
      );
      thankedOrderId = order.id;
    }
    if (before === "unpaid" && isExpired(order))
      announce("The payment deadline for this order has passed.");
    if (order.status === "unpaid") setText(timeLeft, `${timeUntil(order.pay_by)} left`);
    return order;
  }

  function draw() {
    setChildren(seller, sellerAddress(settings));
    setText(title, orderTitle(order));
    if (order === null) {
      setChildren(
        body,
        h(
          "div",
          { class: "card" },
          missing === "refused"
            ? emptyState(
                "info",
                "This order was not placed",
                "The checkout failed. Your cart is unchanged.",
                linkButton("/#/cart", "View cart", "primary"),
              )
            : emptyState(
                "receipt",
                "Order not found",
                accessKey()
                  ? "Check that the link is complete."
                  : "This order is not in your account.",
                linkButton("/#/orders", "Your orders", "primary"),
              ),
        ),
      );
      return;
    }
    if (currentRoute().query.has("placed")) {
      thankedOrderId = order.id;
      replaceUrl(urlFor(["orders", order.id])); // Do not thank the customer again after a reload.
    }
    setChildren(
      body,
      statusPanel(),
      receipt(order),
      order.placed_at !== null && historyCard(),
      order.access_key && privateLinkCard(),
    );
  }

  /** Create the panel above the receipt, if the order's status needs one. */
  function statusPanel() {
    if (order.status === "unpaid") return paymentPanel();
    if (order.status === "cancelled") return cancellationPanel();
    return order.status === "placed" && thankedOrderId === order.id && thankYouPanel();
  }

  function panel(id, className, iconName, headline, text, ...actions) {
    return h(
      "section",
      { class: "card thanks", id, "aria-labelledby": `${id}-title` },
      h("span", { class: `thanks-mark ${className}` }, icon(iconName)),
      h("div", { class: "stack-s" }, h("h2", { id: `${id}-title` }, headline), text),
      h("div", { class: "row" }, actions),
    );
  }

  function thankYouPanel() {
    const { isGuest } = session;
    const text = isGuest
      ? "You can track your order on this page. Create an account now to save the order in it."
      : "You can track your order on this page.";
    const secondaryLink = isGuest
      ? linkButton("/#/register", "Create an account")
      : linkButton("/#/orders", "Your orders");
    return panel(
      "thanks",
      "ok",
      "check",
      "Thank you for your order",
      h("p", { class: "muted" }, text),
      linkButton("/", "Continue shopping", "primary"),
      secondaryLink,
    );
  }

  function paymentPanel() {
    const link = settings.paymentLink(order);
    const text = settings.payment_text;
    const name = orderTitle(order).toLowerCase();
    const cancel = h(
      "button",
      {
        type: "button",
        class: "button quiet",
        "data-focus": "cancel",
        onclick: () => cancelOrder(cancel),
      },
      "Cancel order",
    );
    return panel(
      "to-pay",
      "warn",
      "clock",
      `${formatMoney(order.total, order)} to pay`,
      [
        h(
          "p",
          {},
          `Your items are reserved until ${formatDeadline(order.pay_by)}: `,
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
            ? `The shop will tell you how to pay. Use “${name}” as the payment reference. `
            : "",
          "This page will update when your payment arrives.",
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

  /** Return the icon, headline and explanation for a cancelled order. */
  function cancellationText() {
    if (isExpired(order))
      return [
        "clock",
        "The payment deadline has passed",
        "The order was not paid in time, so its items are no longer reserved.",
      ];
    if (isReturned(order))
      return ["box", "This order was returned", "The shop has received the returned items."];
    return ["close", "This order was cancelled", "Nothing will be shipped."];
  }

  function cancellationPanel() {
    const [iconName, headline, text] = cancellationText();
    const { amount, refund } = order.payment ?? {};
    const refundText = {
      due: `Your refund of ${formatMoney(amount, order)} is pending.`,
      done: `You have been refunded ${formatMoney(amount, order)}.`,
    }[refund];
    const reorderButton = h(
      "button",
      {
        type: "button",
        class: "button primary",
        "data-focus": "again",
        onclick: () => reorder(reorderButton),
      },
      "Order again",
    );
    return panel(
      "cancelled",
      "",
      iconName,
      headline,
      [h("p", { class: "muted" }, text), refundText && h("p", {}, refundText)],
      reorderButton,
    );
  }

  function historyCard() {
    return h(
      "section",
      { class: "card order-past", "aria-labelledby": "past-title" },
      h("div", { class: "card-head" }, h("h2", { id: "past-title" }, "History")),
      h(
        "ol",
        { class: "history card-pad", role: "list" },
        orderHistory(order).map(({ at, label: text, note }) =>
          h(
            "li",
            {},
            h("strong", {}, text),
            h("time", { class: "small muted" }, formatDateTime(at)),
            note && h("p", { class: "typed" }, note),
          ),
        ),
      ),
    );
  }

  function privateLinkCard() {
    const link = new URL(urlFor(["orders", order.id], { key: order.access_key }), location.href)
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
          "This link opens the order on any device. Anyone who has it can see the order and the " +
            "shipping address.",
        ),
        h("p", { class: "small mono wrap-anywhere", id: "private-link" }, link),
        h("div", {}, copyButton(link, "Copy link", { "data-focus": "copy" })),
      ),
    );
  }

  async function cancelOrder(button) {
    const { id } = order;
    const confirmed = await confirmDialog({
      title: "Cancel this order?",
      text: "The items will no longer be reserved for you.",
      confirmLabel: "Cancel order",
      cancelLabel: "Keep order",
      danger: true,
    });
    if (!confirmed) return;
    button.ariaBusy = "true";
    const key = newIdempotencyKey();
    try {
      await withRetry(() =>
        api("POST", `/orders/${encodeURIComponent(id)}/cancel`, { body: {}, key }),
      );
    } catch (error) {
      toast(`The order could not be cancelled. ${errorText(error)}`);
    }
    button.ariaBusy = null;
    view.reload();
  }

  /** Add the order's items to the cart again. The cart flags any that are no longer available. */
  async function reorder(button) {
    button.ariaBusy = "true";
    const succeeded = await Promise.all(
      order.lines.map(({ item, quantity }) => shop.add(item, quantity)),
    );
    button.ariaBusy = null;
    toast(
      succeeded.every(Boolean)
        ? "The items were added to your cart."
        : "Some items could not be added to your cart.",
    );
    navigate("/#/cart");
  }

  const view = orderLoader(shop, body, {
    load,
    draw,
    isPublic: () => Boolean(accessKey()),
    nextDelay: () => (order === null ? null : pollDelay([order])),
  });
  settings.subscribe(() => {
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
      thankedOrderId = null;
      view.leave();
    },
  };
}
