// The notice with which the cart and the checkout point to an order that is still to be paid.

import { h, icon } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { linkButton } from "../components.js";
import { urlFor } from "../router.js";

export function unpaidOrderNotice(order) {
  const title = interpolate(gettext("Your order for %(total)s is not paid yet"), {
    total: formatMoney(order.total, order),
  });
  return h(
    "div",
    { class: "notice warn unpaid-order", role: "group", "aria-label": title },
    icon("clock"),
    h(
      "div",
      { class: "stack-s" },
      h("p", { class: "title" }, title),
      h("p", { class: "muted" }, gettext("Its items are reserved for you.")),
      h("div", {}, linkButton(urlFor(["orders", order.id]), gettext("Pay or change it"), "small")),
    ),
  );
}
