// @ts-check
// The history on the page of an order: who placed and changed the order, and when.

import { h } from "../../lib/dom.js";
import { formatIsoDate, formatMoney, isolateText } from "../../lib/format.js";
import { remindersOf } from "../../lib/invoice_terms.js";
import { linkOf } from "../../lib/order_state.js";
import { appTitleOf } from "./app_titles.js";
import {
  awaitedLine,
  changeLabels,
  DISPUTED_REFUND_LABELS,
  displayName,
  paidByLabel,
} from "./order_labels.js";
import { HOLD_TEXTS } from "./shipping_holds.js";

const DELIVERY_CHANGES = ["open", "packed", "shipped", "returned"];

/** @type {Record<string, string>} The labels of the changes that follow a linked order's. */
const FOLLOWED_LABELS = {
  corrected: "Details corrected with a linked order",
  tracked: "Tracking number changed with a linked order",
  adopted: "Added to the order that replaces its first order",
};

/**
 * Create the list of an order's changes, newest first.
 * @param {Api.Order} order
 * @param {Api.Order["user"]} owner the order's `user`, or the username if that is an alias
 * @param {import("../widgets/shop.js").Shop} shop
 * @param {Api.Order} [original] the order from which staff copied it
 * @param {Api.AppTitle[]} [appTitles]
 */
export function historyList(order, owner, shop, original, appTitles) {
  const { refunds = [], placed_at: placedAt, user } = order;
  const changes = order.changes ?? [];
  /** @type {Record<string, string>} */
  const labels = changeLabels(order);
  const furtherShipments = changes.filter(({ what }) => what === "shipped").slice(1);
  const deliveries = changes.filter(({ what }) => DELIVERY_CHANGES.includes(what));
  const edits = deliveries.filter(
    ({ what }, index) => what === "shipped" && deliveries[index - 1]?.what === "shipped",
  );
  const reminders = remindersOf(order);
  const labelOf = (/** @type {Api.Change} */ change) => {
    const { what, refund: id, another_parcel: isAnotherParcel } = change;
    if (isAnotherParcel && furtherShipments.includes(change)) return "Another parcel shipped";
    if (edits.includes(change)) return "Tracking edited";
    if (reminders.includes(change)) return "Reminder sent";
    if (change.source_removed) return "Source removed";
    if (change.followed) return FOLLOWED_LABELS[what] ?? labels[what] ?? what;
    if (what === "corrected" && change.by === user) return "Email address changed in the account";
    if (what === "corrected" && change.unmailed)
      return change.by ? "Marketing consent removed" : "Customer unsubscribed";
    if (change.unmailed)
      return `New date for ${change.item}, without an email: ${formatIsoDate(change.preorder_date)}`;
    if (what === "delayed" && change.preorder_date)
      return `${labels.delayed}: ${formatIsoDate(change.ships_on ?? change.preorder_date)}`;
    const refund = what.startsWith("refund_") ? refunds.find((each) => each.id === id) : null;
    const label = (refund?.disputed && DISPUTED_REFUND_LABELS[what]) || (labels[what] ?? what);
    return refund ? `${label}: ${formatMoney(refund.amount, order)}` : label;
  };
  /** @type {(at: number | null, label: string, by: unknown, note: unknown, internal?: unknown) => Node} */
  const entry = (at, label, by, note, internalNote) =>
    h(
      "li",
      {},
      h("span", { class: "change-what" }, label),
      h(
        "span",
        { class: "muted small" },
        `${shop.formatDateTime(at)} · `,
        by ? h("bdi", {}, by) : "automatic",
      ),
      note && h("p", { class: "typed wrap-anywhere", dir: "auto" }, note),
      internalNote &&
        h(
          "p",
          { class: "typed wrap-anywhere" },
          h("span", { class: "badge" }, "Internal"),
          " ",
          h("bdi", {}, internalNote),
        ),
    );
  return h(
    "ol",
    { class: "changes" },
    changes
      .filter(({ what }) => what !== "noted")
      .toReversed()
      .map((change) =>
        entry(
          change.at,
          labelOf(change),
          change.by &&
            displayName(change.by === user ? owner : (appTitleOf(change, appTitles) ?? change.by)),
          describeNote(order, change),
          change.internal_note,
        ),
      ),
    order.staff_entry
      ? entry(
          placedAt,
          "Entered by staff",
          order.staff_entry.by,
          describeEntry(order, shop.info, original),
        )
      : entry(placedAt, "Ordered", displayName(owner), null),
  );
}

/**
 * Return a change's note, in words if it only names an order, a pre-order or a kind of hold.
 * A swap's note follows the swapped items.
 * @param {Api.Order} order @param {Api.Change} change
 */
function describeNote(order, { what, note, by, swaps }) {
  if (swaps) return [...swaps.map(describeSwap), note].filter(Boolean).join("\n");
  if (what === "refund_moved") return `To order ${note}`;
  const isAutomaticHold = !by && (what === "held" || what === "released");
  if (isAutomaticHold && note && Object.hasOwn(HOLD_TEXTS, note)) return HOLD_TEXTS[note].label;
  const line = what === "released" && awaitedLine(order, note);
  return line ? `Pre-order of ${line.name}` : note;
}

function describeSwap(/** @type {Api.Swap} */ { quantity, name, to_name: toName }) {
  return `${quantity} × ${isolateText(toName)} instead of ${isolateText(name)}`;
}

/** List the choices with which staff entered an order, one on each line. */
function describeEntry(
  /** @type {Api.Order} */ order,
  /** @type {Api.ShopInfo | null} */ info,
  /** @type {Api.Order=} */ original,
) {
  const { staff_entry: entry, discount = 0 } = order;
  if (!entry) return null;
  const [prices, shipping] = [entry.prices ?? {}, entry.shipping_price];
  const href = entry.copied_from && `#orders/${encodeURIComponent(entry.copied_from)}`;
  // A copy is entered with all its prices, so only those that differ from the original's are choices.
  const listsPrices = linkOf(order) !== "exchange" && (!href || original);
  const isKept = (/** @type {string} */ item) =>
    original?.lines.some((old) => old.item === item && old.price === prices[item]);
  const changed = order.lines.filter(
    ({ item }) => listsPrices && Object.hasOwn(prices, item) && !isKept(item),
  );
  const isShippingKept =
    original && linkOf(order) !== "addition" && shipping === (original.shipping ?? 0);
  const isDiscounted = discount > 0 && !order.discount_code && discount !== original?.discount;
  const lines = [
    entry.paid_by && `Paid: ${paidByLabel(order, info)}`,
    entry.handed_over && "Handed over",
    ...changed.map(
      ({ item, name }) =>
        `Price of ${isolateText(name)} set to ${formatMoney(prices[item], order)}`,
    ),
    listsPrices &&
      shipping !== undefined &&
      !isShippingKept &&
      `Shipping set to ${formatMoney(shipping, order)}`,
    listsPrices && isDiscounted && `Discount of ${formatMoney(discount, order)} given`,
    entry.notify === false && "No email sent",
    href && h("a", { href }, "View the original order"),
  ].filter(Boolean);
  return lines.length > 0 && lines.map((line, index) => [index > 0 && "\n", line]);
}
