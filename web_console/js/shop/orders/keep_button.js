// @ts-check
// The button that adds a guest's order to the customer's account.

import { ALIAS_PREFIX, GUEST_PREFIX } from "../../../generated/constants.js";
import { ApiError } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { stageOf } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { errorText } from "../error_texts.js";
import { navigate } from "../router.js";
import { keepOrder } from "./guest_orders.js";

/**
 * Create the button, unless the order has an account. Without a login, it leads to one.
 *
 * @param {{ session: import("../accounts/session.js").Session,
 *   guestOrders: import("./guest_orders.js").GuestOrders }} shop
 * @param {Api.Order} order
 * @param {() => void} onend called once the shop has answered
 */
export function keepButton({ session, guestOrders }, order, onend) {
  const isFree = order.user?.startsWith(GUEST_PREFIX) && !order.user.startsWith(ALIAS_PREFIX);
  if (!isFree || stageOf(order) === "pending" || session.isOperator) return null;
  const button = h(
    "button",
    { type: "button", class: "button small", "data-focus": "keep", onclick: keep },
    gettext("Add to my account"),
  );

  async function keep() {
    if (!session.user || session.isGuest) {
      guestOrders.keepAfterLogin([order]);
      return navigate("/#/login?next=orders");
    }
    if (button.ariaBusy === "true") return;
    button.ariaBusy = "true";
    try {
      await keepOrder(order);
      toast(gettext("The order is now in your account."));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const conflict = gettext("It belongs to another account.");
      const text = gettext("The order could not be added to your account.");
      toast([text, errorText(error, { conflict })].join(" "));
    }
    button.ariaBusy = null;
    onend();
  }

  return button;
}
