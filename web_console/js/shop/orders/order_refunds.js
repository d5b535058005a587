// The card that lists an order's refunds, each with its status.

import { h } from "../../lib/dom.js";
import { formatDateTime, formatInteger, formatMoney, isolateText } from "../../lib/format.js";
import { gettext, pgettext } from "../../lib/i18n.js";
import { movedPaymentText } from "./order_labels.js";

const BADGES = {
  due: ["warn", gettext("To be refunded")],
  // A pending refund may be stuck, or stopped by a chargeback, so promise nothing.
  pending: ["accent", gettext("Refund pending")],
  done: ["ok", pgettext("order status", "Refunded")],
};

/** Create the card, or return null if the order has no refunds. */
export function refundsCard(order) {
  const refunds = (order.refunds ?? []).filter(({ amount }) => amount > 0);
  if (refunds.length === 0 || movedPaymentText(order) || order.payment?.under_review) return null;
  return h(
    "section",
    { class: "card order-past", id: "refunds", "aria-labelledby": "refunds-title" },
    h("div", { class: "card-head" }, h("h2", { id: "refunds-title" }, gettext("Refunds"))),
    h(
      "ul",
      { role: "list" },
      refunds.map((refund) => refundRow(order, refund)),
    ),
  );
}

function refundRow(order, refund) {
  const [className, status] = BADGES[refund.status];
  const parts = refund.lines.map(({ item, quantity }) => {
    const { name } = order.lines.find((line) => line.item === item);
    return `${formatInteger(quantity)} × ${isolateText(name)}`;
  });
  if (refund.shipping > 0) parts.push(gettext("Shipping"));
  return h(
    "li",
    { class: "refund card-pad stack-s" },
    h(
      "div",
      { class: "row between" },
      h("strong", { class: "num" }, formatMoney(refund.amount, order)),
      h("span", { class: `badge dot ${className}` }, status),
    ),
    parts.length > 0 && h("p", { class: "wrap-anywhere" }, parts.join(", ")),
    refund.fee > 0 &&
      h(
        "p",
        { class: "row between" },
        gettext("Return fee"),
        h("span", { class: "num" }, formatMoney(-refund.fee, order)),
      ),
    h("time", { class: "small muted" }, formatDateTime(refund.at)),
  );
}
