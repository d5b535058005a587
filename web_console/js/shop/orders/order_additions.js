// @ts-check
// The card that shows what the shop has added to an order, and what is left to pay for that.

import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { formatInteger, formatMoney, isolateText } from "../../lib/format.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { amountToPay } from "../../lib/order_state.js";
import { linkButton } from "../components.js";
import { orderTitle } from "../order_title.js";
import { urlFor } from "../router.js";
import { statusBadge } from "./order_labels.js";

/** @typedef {Api.ListedAddition & { order?: Api.Order }} Addition */

/**
 * Resolve to an order's additions, each with its `order` if that could be loaded. One that was
 * sent to another email address has no key.
 * @param {Api.Order} order @returns {Promise<Addition[]>}
 */
export function loadAdditions({ additions = [] }) {
  return Promise.all(
    additions.map(async (addition) => {
      if (!addition.access_key) return addition;
      const body = { access_key: addition.access_key };
      const viewing = api("POST", `/orders/${encodeURIComponent(addition.id)}/view`, { body });
      return { ...addition, order: await viewing.catch(() => undefined) };
    }),
  );
}

/** Create the card, or return null if there are no additions. */
export function additionsCard(/** @type {Addition[]} */ additions) {
  if (additions.length === 0) return null;
  const title = h("h2", { id: "additions-title" }, gettext("Added to this order"));
  return h(
    "section",
    { class: "card", id: "additions", "aria-labelledby": "additions-title" },
    h("div", { class: "card-head" }, title),
    h("ul", { role: "list" }, additions.map(additionRow)),
  );
}

function additionRow(/** @type {Addition} */ addition) {
  const { id, access_key: key, order } = addition;
  const url = urlFor(["orders", id], { key });
  return h(
    "li",
    { class: "addition card-pad stack-s" },
    h(
      "div",
      { class: "row between" },
      h("strong", {}, orderTitle(addition)),
      order && statusBadge(order),
    ),
    order?.lines.map(({ quantity, name }) =>
      h("p", { class: "wrap-anywhere" }, `${formatInteger(quantity)} × ${isolateText(name)}`),
    ),
    key &&
      h(
        "div",
        { class: "row between" },
        order && amount(order),
        linkButton(url, gettext("View order"), "small"),
      ),
  );
}

function amount(/** @type {Api.Order} */ order) {
  const total = formatMoney(order.total, order);
  if (amountToPay(order) === 0) return h("span", { class: "num" }, total);
  return h("strong", {}, interpolate(gettext("%(total)s to pay"), { total }));
}
