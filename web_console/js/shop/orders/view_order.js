// The page of one order: its status and actions, its receipt and its history.

import { ALIAS_PREFIX } from "../../../generated/constants.js";
import { announce } from "../../lib/announce.js";
import { api, newIdempotencyKey } from "../../lib/api.js";
import { copyButton } from "../../lib/clipboard.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { formatDateTime } from "../../lib/format.js";
import { gettext, pgettext } from "../../lib/i18n.js";
import { testPaymentNote } from "../../lib/invoice.js";
import {
  allows,
  isCancelled,
  isInPacking,
  isOwedOnInvoice,
  isPlaced,
  isShipped,
  isUnpaid,
  stageOf,
} from "../../lib/order_state.js";
import { sleep } from "../../lib/store.js";
import { toast } from "../../lib/toast.js";
import { withRetry } from "../accounts/session.js";
import { lineName } from "../cart/line_name.js";
import { emptyState, heading, linkButton, sellerAddress } from "../components.js";
import { errorText } from "../error_texts.js";
import { shipsTogetherNotice } from "../items/preorders.js";
import { orderTitle } from "../order_title.js";
import { thumbnail } from "../picture.js";
import { currentRoute, navigate, replaceUrl, urlFor } from "../router.js";
import { CardPayment } from "./card_payment.js";
import { changeOrderButton } from "./change_order.js";
import { linkRightsText } from "./guest_orders.js";
import { keepButton } from "./keep_button.js";
import { additionsCard, loadAdditions } from "./order_additions.js";
import { accessKey, fetchOrder, orderUrl } from "./order_api.js";
import { documentsCard } from "./order_documents.js";
import { isExpired, orderHistory, timeLeftText } from "./order_labels.js";
import { orderLoader, pollDelay } from "./order_loader.js";
import {
  cancellationPanel,
  invoicePanel,
  paidInvoicePanel,
  paymentPanel,
  relatedOrdersNotice,
  thankYouPanel,
  withdrawnPanel,
} from "./order_panels.js";
import { orderProgress } from "./order_progress.js";
import { refundsCard } from "./order_refunds.js";
import { asksForPayment, OrderWithdrawals } from "./order_withdrawals.js";
import { productReviewsCard } from "./product_reviews.js";
import { receipt } from "./receipt.js";
import { withdrawalLink } from "./withdrawal_link.js";

const SHIPMENT_MS = 30_000;
const CARDS_WAIT_MS = 1000;

export function orderView(shop) {
  const { inventory, session, settings } = shop;
  const body = h("div", { class: "stack-l" });
  const title = heading(orderTitle(null));
  const seller = h("address", { class: "on-paper receipt-shop typed", dir: "auto" });
  const timeLeft = h("strong", { id: "time-left" });
  const cardPayment = new CardPayment();
  const reviews = productReviewsCard(shop);
  const withdrawals = new OrderWithdrawals();
  const changeButtonFor = changeOrderButton(shop, {
    onstart: () => cardPayment.reset(), // Stripe's page may be about to open.
    onend: () => view.reload(),
  });
  let order = null;
  let additions = [];
  let missing = null;
  let thankedOrderId = null;
  let products = [];
  let shownDates = [];

  async function load(stale) {
    const [, id] = currentRoute().path;
    const before = order?.id === id ? stageOf(order) : null;
    missing = null;
    const placed = currentRoute().query.has("placed") ? shop.checkout.takeNewOrder(id) : null;
    try {
      order = await (placed ?? fetchOrder(session, stale));
    } catch (error) {
      if (error.code !== "not_found" && error.code !== "bad_request") throw error;
      missing = before === "pending" ? "refused" : "unknown";
      order = null;
      return missing;
    }
    if (isPlaced(order) && (before === "pending" || before === "unpaid")) {
      announce(
        before === "unpaid"
          ? gettext("Payment received. Your order has been placed.")
          : gettext("Your order has been placed."),
      );
      thankedOrderId = order.id;
    }
    if (before === "unpaid" && isExpired(order))
      announce(gettext("The payment deadline for this order has passed."));
    shop.unpaidOrder.update(order);
    followUp();
    if (isUnpaid(order)) setText(timeLeft, timeLeftText(order.pay_by));
    const loaded = order;
    const added = await loadAdditions(loaded);
    if (order === loaded) additions = added;
    if (placed) {
      reviews.clear();
      withdrawals.skip(loaded.id);
    } else {
      // Wait a moment for these cards, so that they do not push the others down.
      const cards = Promise.all([reviews.load(loaded), withdrawals.load(loaded.id)]);
      await Promise.race([cards, sleep(CARDS_WAIT_MS)]);
    }
    return [loaded, added];
  }

  /** Continue after a checkout (`placed` in the URL) or the return from Stripe (`paid`), once. */
  function followUp() {
    const { path, query } = currentRoute();
    if (path[1] !== order.id || !(query.has("placed") || query.has("paid"))) return;
    thankedOrderId = order.id;
    replaceUrl(orderUrl()); // Neither a reload nor the Back button may repeat this.
    if (!isUnpaid(order) || order.payment_method?.id !== "stripe") return;
    if (query.has("paid")) cardPayment.check();
    else cardPayment.start();
  }

  /** Return the date that each line waits for. The owner may have changed it since the order. */
  function awaitedDates() {
    const dateOf = ({ item, preorder_date: promised }) =>
      inventory.items.get(item)?.preorder_date ||
      order.changes?.findLast((change) => change.item === item)?.preorder_date ||
      promised;
    return order.lines.map((line) => line.waiting && dateOf(line));
  }

  function draw() {
    setChildren(seller, sellerAddress(order?.seller ?? settings));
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
                gettext("This order was not placed"),
                gettext("The checkout failed. Your cart is unchanged."),
                linkButton("/#/cart", gettext("View cart"), "primary"),
              )
            : emptyState(
                "receipt",
                gettext("Order not found"),
                accessKey()
                  ? gettext("Use the complete link from the newest email about your order.")
                  : gettext("This order is not in your account."),
                linkButton("/#/orders", gettext("Your orders"), "primary"),
              ),
        ),
      );
      return;
    }
    products = order.lines.map(({ item, name }) => ({
      picture: thumbnail(inventory, item),
      name: lineName(inventory, item, name),
    }));
    const ids = order.lines.map(({ item }) => item);
    if (body.isConnected) inventory.watch("view", ids);
    shownDates = awaitedDates();
    // In a shop with shipping methods, an order without one has nothing to pack.
    const hasGoods = order.shipping_method || !settings.shipping_methods?.length;
    setChildren(
      body,
      testPaymentNote(order, "notice warn"),
      statusPanel(),
      relatedOrdersNotice(order),
      hasGoods && orderProgress(order),
      shipsTogetherNotice(shownDates, order.shipping_method?.pickup),
      receipt(order, settings, products, shownDates, isWithdrawn()),
      additionsCard(additions),
      reviews.element,
      withdrawals.card(),
      refundsCard(order),
      documentsCard(order, settings),
      settings.withdrawal && withdrawalLink(order),
      order.placed_at !== null && historyCard(),
      order.access_key && privateLinkCard(),
    );
  }

  /** Return whether the order would ask for its payment, but for an open withdrawal. */
  function isWithdrawn() {
    return asksForPayment(order) && withdrawals.isOpen;
  }

  /** Return whether the session's account owns the order under its alias. */
  function isOwnOnOtherShard() {
    // Staff can read any order, but get no key.
    const isFromAccount = !accessKey() && order.access_key && !order.by_link;
    return isFromAccount && order.user.startsWith(ALIAS_PREFIX);
  }

  /** Create the panel above the receipt, if the order's status needs one. */
  function statusPanel() {
    if (isUnpaid(order)) {
      const isAtHome = order.user === session.user;
      const mayCancel = (isAtHome || isOwnOnOtherShard()) && allows(order, "cancel");
      const ownerButtons = mayCancel && [
        isAtHome && !settings.closed && changeButtonFor(order),
        actionButton(gettext("Cancel order"), "quiet", cancelOrder),
      ];
      if (isWithdrawn()) return withdrawnPanel(ownerButtons);
      return paymentPanel(order, { settings, cardPayment, timeLeft, ownerButtons });
    }
    if (isOwedOnInvoice(order))
      return isWithdrawn() ? withdrawnPanel() : invoicePanel(order, settings);
    if (isCancelled(order))
      return cancellationPanel(order, actionButton(gettext("Order again"), "primary", reorder));
    if (order.invoice_days && order.payment) return paidInvoicePanel();
    const isNew = isPlaced(order) && thankedOrderId === order.id;
    return isNew && !isShipped(order) && thankYouPanel(order, session.isGuest);
  }

  function historyCard() {
    return h(
      "section",
      { class: "card order-past", "aria-labelledby": "past-title" },
      h("div", { class: "card-head" }, h("h2", { id: "past-title" }, pgettext("order", "History"))),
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
      h("div", { class: "card-head" }, h("h2", { id: "link-title" }, gettext("Private link"))),
      h(
        "div",
        { class: "card-pad stack-s" },
        h(
          "p",
          { class: "muted" },
          gettext(
            "This link opens the order on any device. Anyone who has it can see the order and the shipping address.",
          ),
        ),
        order.by_link && h("p", { class: "muted" }, linkRightsText()),
        h(
          "div",
          { class: "row" },
          copyButton(link, gettext("Copy link"), { "data-focus": "copy", "data-link": link }),
          keepButton(shop, order),
        ),
      ),
    );
  }

  async function cancelOrder(button) {
    const { id } = order;
    const confirmed = await confirmDialog({
      title: gettext("Cancel this order?"),
      text: gettext("The items will no longer be reserved for you."),
      confirmLabel: gettext("Cancel order"),
      cancelLabel: gettext("Keep order"),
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
      const conflict = gettext("It is no longer awaiting payment.");
      toast(
        [gettext("The order could not be cancelled."), errorText(error, { conflict })].join(" "),
      );
    }
    button.ariaBusy = null;
    view.reload();
  }

  /** Add the order's items to the cart again. The cart flags any that are no longer available. */
  async function reorder(button) {
    button.ariaBusy = "true";
    const succeeded = await Promise.all(
      order.lines.map(({ item, quantity, name, texts }) => {
        const takesText = inventory.items.get(item)?.text_field;
        return shop.add(item, quantity, name ?? item, texts ?? (takesText && []));
      }),
    );
    button.ariaBusy = null;
    toast(
      succeeded.every(Boolean)
        ? gettext("The items were added to your cart.")
        : gettext("Some items could not be added to your cart."),
    );
    navigate("/#/cart");
  }

  const view = orderLoader(shop, body, {
    load,
    draw,
    isPublic: () => Boolean(accessKey()),
    nextDelay: () =>
      order &&
      (pollDelay([order, ...additions.flatMap((each) => each.order ?? [])]) ??
        (isInPacking(order) ? SHIPMENT_MS : null)),
  });
  settings.subscribe(view.redraw);
  shop.guestOrders.subscribe(view.reload);
  withdrawals.subscribe(view.redraw);
  // The settings may arrive after the order.
  settings.subscribe(() => {
    if (body.isConnected && order && order.id === currentRoute().path[1]) reviews.load(order);
  });
  inventory.subscribe(() => {
    for (const { picture, name } of products) {
      picture.update();
      name.update();
    }
    if (order && awaitedDates().join() !== shownDates.join()) view.redraw();
  });
  cardPayment.subscribe(() => {
    view.redraw();
    const hasEnded = !["starting", "checking"].includes(cardPayment.state);
    if (hasEnded && body.isConnected) view.reload();
  });
  return {
    ...view,
    element: h(
      "div",
      { class: "narrow-view" },
      seller,
      h(
        "div",
        { class: "page-head" },
        title,
        linkButton("/#/orders", gettext("All orders"), "small"),
      ),
      body,
    ),
    title: orderTitle(null),
    leave() {
      thankedOrderId = null;
      view.leave();
      cardPayment.reset();
      reviews.expire();
      withdrawals.clear();
    },
  };
}

/** Create a button that passes itself to `action`. */
function actionButton(text, className, action) {
  const onclick = ({ currentTarget }) => action(currentTarget);
  return h(
    "button",
    { type: "button", class: `button ${className}`, "data-focus": text, onclick },
    text,
  );
}
