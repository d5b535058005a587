// @ts-check
// The button that lists a guest's order in the customer's account, or takes it off that list.

import { ALIAS_PREFIX, GUEST_PREFIX } from "../../../generated/constants.js";
import { ApiError } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { stageOf } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { errorText } from "../error_texts.js";
import { navigate, urlFor } from "../router.js";
import { dropOrder, keepOrder } from "./guest_orders.js";
import { forgetAccessKey } from "./order_api.js";

/**
 * Create the button, unless an account owns the order. Without a login, it leads to one.
 *
 * @param {{ session: import("../accounts/session.js").Session,
 *   guestOrders: import("./guest_orders.js").GuestOrders }} shop
 * @param {Api.Order} order
 */
export function keepButton({ session, guestOrders }, order) {
  if (order.by_link) {
    const failure = gettext("The order could not be removed from your account.");
    return button(gettext("Remove from my account"), failure, async () => {
      await dropOrder(order);
      toast(gettext("The order is no longer in your account."));
      navigate(urlFor(["orders"]));
    });
  }
  const isFree = order.user?.startsWith(GUEST_PREFIX) && !order.user.startsWith(ALIAS_PREFIX);
  if (!isFree || stageOf(order) === "pending" || session.isOperator) return null;
  const failure = gettext("The order could not be added to your account.");
  return button(gettext("Add to my account"), failure, async () => {
    if (!session.user || session.isGuest) return navigate(guestOrders.loginUrlFor(order));
    await keepOrder(order);
    toast(gettext("The order is now in your account."));
    forgetAccessKey();
    navigate(urlFor(["orders", order.id]), { replace: true });
  });
}

/**
 * @param {string} label
 * @param {string} failure the start of the toast that reports an error
 * @param {() => Promise<void>} action
 */
function button(label, failure, action) {
  const element = h(
    "button",
    { type: "button", class: "button small", "data-focus": "keep", onclick: run },
    label,
  );

  async function run() {
    if (element.ariaBusy === "true") return;
    element.ariaBusy = "true";
    try {
      await action();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const conflict = gettext("It belongs to another account.");
      toast([failure, errorText(error, { conflict })].join(" "));
    }
    element.ariaBusy = null;
  }

  return element;
}
