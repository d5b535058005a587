// The button that cancels an unpaid order, and takes its customer back to the checkout with it.

import { api } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { toast } from "../../lib/toast.js";
import { withRetry } from "../accounts/session.js";
import { errorText } from "../error_texts.js";
import { navigate } from "../router.js";
import { isMovedToCart } from "./unpaid_order.js";

/**
 * Return a function that returns the button for an order. It is always the same element, so that it
 * stays busy while the page is redrawn.
 *
 * @param onstart called before the order is cancelled
 * @param onend called afterwards, unless the customer is taken to the checkout
 */
export function changeOrderButton({ cart, unpaidOrder }, { onstart, onend }) {
  const button = h(
    "button",
    { type: "button", class: "button", id: "change-order", "data-focus": "change" },
    gettext("Change order"),
  );

  async function change(order) {
    if (button.ariaBusy === "true" || !(await confirmUnpaid(order))) return;
    const page = location.href;
    button.ariaBusy = "true";
    onstart();
    const isMoved = await moveToCart(order);
    button.ariaBusy = null;
    if (isMoved && location.href === page) navigate("/#/checkout", { replace: true });
    else onend();
  }

  /** Resolve to whether the order's items are back in the cart, and tell the customer. */
  async function moveToCart(order) {
    unpaidOrder.follow(order); // First, because the response may never arrive.
    const path = `/orders/${encodeURIComponent(order.id)}/cancel`;
    let cancelled;
    try {
      cancelled = await withRetry(() => api("POST", path, { body: { to_cart: true } }));
    } catch (error) {
      toast(failureText(error));
      return false;
    }
    unpaidOrder.update(cancelled);
    // An order that had just expired stays out of the cart. Its page offers to order it again.
    if (!isMovedToCart(cancelled)) return false;
    await cart.load(); // Otherwise the checkout would report the items as a change from elsewhere.
    toast(gettext("Your items are back in your cart."));
    return true;
  }

  return (order) => {
    button.onclick = () => change(order);
    return button;
  };
}

/** Ask first, unless the shop can find out from Stripe whether money is on its way. */
async function confirmUnpaid(order) {
  if (order.payment_method?.id === "stripe") return true;
  return confirmDialog({
    title: gettext("Change this order?"),
    text: gettext(
      "It will be cancelled, and its items will go back into your cart. If you have already sent your payment, keep the order.",
    ),
    confirmLabel: gettext("Change order"),
    cancelLabel: gettext("Keep order"),
  });
}

function failureText(error) {
  if (error.outcomeUnknown) return errorText(error);
  const byReason = {
    payment_open: gettext(
      "We could not check whether you have already paid. Try again in a moment.",
    ),
    shop_closed: gettext("The shop is closed and takes no orders at the moment."),
    not_yet_available: gettext("Some items cannot be ordered yet."),
    clearing: gettext("Your payment is already being processed."),
  };
  const conflict = byReason[error.details.reason] ?? gettext("It is no longer awaiting payment.");
  const byCode = { conflict, too_large: gettext("Your cart cannot hold that many items.") };
  return [gettext("The order could not be changed."), errorText(error, byCode)].join(" ");
}
