// The checkout page. It connects the form, the quotes and the order review, and shows the outcome.

import { announce, announceError } from "../../lib/announce.js";
import { h, oncePerFrame } from "../../lib/dom.js";
import { gettext, interpolateNodes } from "../../lib/i18n.js";
import { isUnpaid } from "../../lib/order_state.js";
import { offerFromCart, offerFromQuote } from "../cart/offer.js";
import { unpaidOrderNotice } from "../cart/unpaid_order_notice.js";
import { errorNotice, heading, redrawer, staleNotice } from "../components.js";
import { navigate, urlFor } from "../router.js";
import { Agreement } from "./agreement.js";
import { checkoutForm } from "./checkout_form.js";
import { checkoutPlaceholder, skeleton } from "./checkout_placeholder.js";
import { expiredCheckoutNotice, refusalNotice, refusalText } from "./checkout_status.js";
import { orderReview } from "./order_review.js";
import { Quotes } from "./quotes.js";

export function checkoutView(shop) {
  const { cart, checkout, session, settings, unpaidOrder } = shop;
  const agreement = new Agreement();
  const quotes = new Quotes(shop, (error) => {
    form.showError(error);
    draw();
  });
  const form = checkoutForm(shop, quotes, onFormChange);
  const { earlierAddresses } = form;
  const review = orderReview(shop, form.discountElement, { onorder: placeOrder, onaccept: accept });
  const loginHint = h(
    "p",
    { class: "checkout-welcome" },
    interpolateNodes(gettext("Already have an account? %(log_in)s. Your cart will be kept."), {
      log_in: h("a", { href: "/#/login?next=checkout" }, gettext("Log in")),
    }),
  );
  const notices = h("div", { class: "stack-l checkout-notices" });
  const summary = h("div", { class: "checkout-summary stack-l" }, notices, review.element);
  const loading = h("div", { class: "card" }, skeleton());
  const element = h(
    "div",
    { class: "narrow-view checkout" },
    h("div", { class: "page-head" }, heading(gettext("Checkout")), loginHint),
    review.topTotal,
    form.element,
    summary,
  );
  const drawNotices = redrawer(notices);
  let agreementUser = session.user;
  let agreementMerges = shop.cartMerge.count;
  let offer = null; // The offer on screen.
  let requestedChoices = "";
  let isErrorAtField = false;

  function draw() {
    if (!element.isConnected) return;
    if (checkout.state === "placed") {
      showOrder(checkout.order);
      return;
    }
    // Keep showing the submitted offer, even if the cart changes in the meantime.
    if (checkout.state === "sending" && offer !== null) {
      review.draw({ offer, isCurrent: true, differences: [], agreedTotal: offer.total });
      return;
    }
    if (cart.loaded && cart.displayLines().length === 0) agreement.end();
    const placeholder = checkoutPlaceholder(shop);
    let differences = [];
    if (placeholder === null) differences = drawOffer();
    else quotes.expire();
    const canShowForm = quotes.quote !== null && !earlierAddresses.isAwaited;
    // The form needs a quote. Show the summary no earlier, or the form would push it down.
    const isLoading = placeholder === null && !canShowForm && quotes.error === null && cart.settled;
    summary.hidden = isLoading;
    if (!isLoading) loading.remove();
    else if (!loading.isConnected) element.append(loading);
    review.element.hidden = placeholder !== null;
    form.element.hidden = placeholder !== null || !canShowForm || form.isEmpty;
    loginHint.hidden = placeholder !== null || isLoading || !session.isGuest;
    showNotices(placeholder, differences.length > 0);
  }

  /** Draw the form and the review, and return the changes that the customer has to accept. */
  function drawOffer() {
    const moved = unpaidOrder.takeMoved();
    if (moved !== null) {
      form.restore(moved);
      agreement.end();
    }
    earlierAddresses.load();
    const wasPickupOnly = form.isPickupOnly;
    form.draw();
    // The items' classes and weights may arrive after the first quote. That is no change of price.
    if (form.isPickupOnly && !wasPickupOnly) agreement.acceptNextCharges();
    if (!cart.settled || !form.isReady) quotes.expire();
    else quotes.request(form.choices);
    requestedChoices = form.isReady ? JSON.stringify(form.choices) : "";
    form.drawMethods();
    offer = quotes.isCurrent ? offerFromQuote(cart, quotes.quote) : offerFromCart(cart);
    offer.awaitsShipping = offer.requires_shipping && settings.shipping_methods.length > 0;
    offer.paymentMethod = form.paymentMethod;
    offer.awaitsTransfer = form.paymentMethod === "bank_transfer";
    if (!agreement.open) agreement.begin(cart.displayLines());
    const { isCurrent } = quotes;
    const differences = isCurrent ? agreement.review(offer) : [];
    review.draw({ offer, isCurrent, differences, agreedTotal: isCurrent ? agreement.total : null });
    return differences;
  }

  function showNotices(placeholder, showsChanges) {
    const { state, error } = checkout;
    const isRefused = state === "refused" && !isErrorAtField;
    // The review explains a changed cart, price or delivery, once it has the new quote.
    const isExplained =
      isRefused &&
      (["price_changed", "cart_changed"].includes(error.code) ||
        error.details.reason === "delivery_changed") &&
      placeholder === null &&
      (showsChanges || !quotes.isCurrent);
    const asOf = placeholder === null ? cart.asOf : null;
    const quoteError = placeholder === null ? quotes.error : null;
    const refusal = isRefused &&
      !isExplained &&
      !settings.refusesOrders && [error.message, cart.displayLines()];
    const unpaid = unpaidOrder.interrupted;
    drawNotices([state, refusal, asOf, quoteError?.code, placeholder?.key, unpaid?.id], () => [
      unpaid && unpaidOrderNotice(unpaid),
      state === "forgotten" && expiredCheckoutNotice(),
      refusal && refusalNotice(shop),
      asOf !== null && staleNotice(asOf),
      quoteError &&
        errorNotice(quoteError, { title: gettext("The total could not be calculated") }),
      placeholder?.create(),
    ]);
  }

  function onFormChange() {
    const before = requestedChoices;
    form.draw();
    if (JSON.stringify(form.choices) !== before) agreement.acceptNextCharges();
    draw();
  }

  function accept() {
    agreement.accept(offer.lines);
    agreement.review(offer);
    cart.acceptAll();
    checkout.reset();
    draw();
  }

  function placeOrder() {
    if (!session.user) {
      session.onUnauthenticated();
      return;
    }
    // Catch up with any change since the last frame. Order only the total that was on screen.
    const { total } = offer;
    draw();
    if (!review.canOrder || offer.total !== total) return;
    // Check the form last, so that its first invalid field gets the focus.
    const isAccepted = review.terms.check();
    if (!form.check() || !isAccepted) return;
    // The order empties the cart. Keep its items watched, because the order's page shows them next.
    const items = cart.lines.map((line) => line.item);
    shop.inventory.watch("view", items);
    const { contact, choices } = form.value;
    checkout.placeOrder(offer, contact, { ...choices, trial: settings.trial });
  }

  function showOrder({ id }) {
    form.finishOrder();
    review.terms.reset();
    checkout.reset();
    navigate(urlFor(["orders", id], { placed: "1" }), { replace: true });
  }

  function onRefusal(error) {
    settings.refresh();
    const { field, reason, item } = error.details;
    if (field === "text" || reason === "not_yet_available") shop.inventory.reload(item);
    quotes.expire();
    const control = form.showError(error);
    isErrorAtField = control !== null;
    draw();
    if (isErrorAtField) {
      control.focus();
    } else {
      notices.scrollIntoView({ block: "nearest" }); // On a phone they are far above the button.
      announceError([gettext("The order was not placed."), refusalText(error)].join(" "));
    }
  }

  let knownState = "idle";
  checkout.subscribe(() => {
    if (checkout.state === knownState) return;
    knownState = checkout.state;
    if (knownState === "sending") announce(gettext("Placing order."));
    if (knownState === "unknown")
      announce(gettext("Your order is not confirmed yet. We will keep checking."));
    if (knownState === "waiting")
      announceError(gettext("The shop cannot take your order right now. We will keep trying."));
    if (knownState === "refused") onRefusal(checkout.error);
    if (knownState === "placed")
      announce(
        isUnpaid(checkout.order)
          ? gettext("Your order is reserved and awaiting payment.")
          : gettext("Your order has been placed."),
      );
  });

  function restart() {
    agreement.end();
    quotes.reset();
    review.reset();
  }

  // Do not wait for the next frame, because our own change may have finished by then.
  cart.subscribe(() => agreement.trackOwnChanges(cart.displayLines()));
  cart.subscribe(() => {
    // The items from the guest's cart are not a change that the customer has to accept.
    if (agreementMerges !== shop.cartMerge.count) agreement.end();
    agreementMerges = shop.cartMerge.count;
  });
  session.subscribe(() => {
    if (session.user === agreementUser || session.expired !== null) return;
    agreementUser = session.user;
    restart();
  });
  const drawSoon = oncePerFrame(draw);
  for (const store of [cart, checkout, session, settings, quotes, unpaidOrder, earlierAddresses])
    store.subscribe(drawSoon);
  shop.inventory.subscribe(drawSoon);

  return {
    element,
    enter() {
      restart();
      draw();
    },
    leave() {
      quotes.expire();
      form.expire();
      if (checkout.state === "refused" || checkout.state === "forgotten") checkout.reset();
    },
  };
}
