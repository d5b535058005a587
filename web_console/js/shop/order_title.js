// @ts-check
// The name by which customers know an order.

import { gettext, interpolate, pgettext } from "../lib/i18n.js";

/** Return a title such as "Order 1042", or "Order" if the order has no number. */
export function orderTitle(/** @type {{ number?: number | null } | null} */ order) {
  return order?.number
    ? interpolate(gettext("Order %(number)s"), { number: order.number })
    : pgettext("heading", "Order");
}
