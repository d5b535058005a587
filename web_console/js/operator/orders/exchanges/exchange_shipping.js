// @ts-check
// The warnings about shipping an even exchange, which is free whatever the shipping rules say.

import { formatMoney, isolateText, plural } from "../../../lib/format.js";
import { canCarry, isShipped, surchargeFor } from "../../../lib/shipping_rules.js";
import { warningNotice } from "../../widgets/error_notice.js";

/** @typedef {import("../../../lib/shipping_rules.js").Line} Line */

/** Return whether the server may refuse to send the new items by a method. */
export function isUnfit(/** @type {Api.ShippingMethod} */ method, /** @type {Line[]} */ lines) {
  return !canCarry(method, lines) || surchargeFor(method, lines) > 0;
}

/** Return whether the server has refused an exchange or an addition for its shipping method. */
export function isShippingRefusal(/** @type {import("../../../lib/api.js").ApiError} */ error) {
  const reasons = ["not_shippable", "surcharge_differs"];
  return error.code === "conflict" && reasons.includes(error.details.reason);
}

/**
 * Create the warnings about sending the new items by a method.
 * @param {Api.ShippingMethod} method @param {Line[]} lines
 */
export function shippingWarnings(method, lines) {
  const surcharge = surchargeFor(method, lines);
  const days = Math.max(...lines.map(({ item }) => (isShipped(item) ? (item.lead_days ?? 0) : 0)));
  return [
    !canCarry(method, lines) &&
      warningNotice(
        `“${isolateText(method.name)}” cannot carry the new items`,
        "Its shipping classes or its weight limit do not allow it. Check how you will ship them.",
      ),
    surcharge > 0 &&
      warningNotice(
        `The new items have a shipping surcharge of ${formatMoney(surcharge)}`,
        "An even exchange does not charge it.",
      ),
    days > 0 &&
      warningNotice(
        `The new items take ${plural(days, "working day")} to make`,
        "The customer waits that much longer than usual.",
      ),
  ];
}
