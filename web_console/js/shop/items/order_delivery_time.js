// @ts-check
// The delivery time of a whole order. Only the checkout and an order's page load this.

import { describeDeliveryTime } from "../../lib/delivery_times.js";
import { isOverdue, latestOf } from "./preorders.js";

/**
 * Describe the delivery time of a cart or an order, which counts from its latest pre-order. Return
 * "" if that is overdue, because nobody knows then when the days begin.
 *
 * @param {Api.ShippingOption} option
 * @param {(string | null | undefined)[]} days the date that each line waits for
 * @param {boolean} awaitsTransfer
 */
export function deliveryTimeAfter(option, days, awaitsTransfer) {
  const preorderDate = latestOf(days);
  if (preorderDate && isOverdue(preorderDate)) return "";
  return describeDeliveryTime(option, { awaitsTransfer, preorderDate });
}
