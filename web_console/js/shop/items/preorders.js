// @ts-check
// The notes that say when a pre-order is expected.

import { h, icon, setText } from "../../lib/dom.js";
import { formatIsoDate } from "../../lib/format.js";
import { gettext, interpolate } from "../../lib/i18n.js";

/** @param {string} day a date such as "2027-03-05", which ends at the customer's own midnight */
function expectedText(day) {
  const message =
    new Date(`${day}T23:59:59`) < new Date()
      ? gettext("Delayed, was expected on %(date)s")
      : gettext("Expected to ship on %(date)s");
  return interpolate(message, { date: formatIsoDate(day) });
}

/**
 * Show or remove the date in a product's card or on its page.
 *
 * @param {HTMLElement} container
 * @param {string | null | undefined} day
 */
export function showPreorderDate(container, day) {
  const note = container.querySelector(".preorder-date") ?? h("p", { class: "preorder-date" });
  if (!day) {
    note.remove();
    return;
  }
  setText(note, expectedText(day));
  if (!note.parentElement) container.querySelector("#item-price-note, .item-held")?.before(note);
}

/**
 * Create the note for a line of a cart or an order.
 *
 * @param {string} day
 * @param {string} [promised] the date at the time of the order
 */
export function preorderNote(day, promised = day) {
  const badge = h("span", { class: "badge accent" }, gettext("Pre-order"));
  const original = promised !== day && [
    h("br"),
    interpolate(gettext("Originally expected on %(date)s"), { date: formatIsoDate(promised) }),
  ];
  return h("p", { class: "line-note small muted" }, badge, " ", expectedText(day), original);
}

/** Create the notice that an order waits for its pre-ordered items. */
export function shipsTogetherNotice(isPickup = false) {
  const text = isPickup
    ? gettext("You can collect your whole order once the pre-ordered items have arrived.")
    : gettext("Your whole order ships together, once the pre-ordered items have arrived.");
  return h("div", { class: "notice accent" }, icon("clock"), h("div", {}, text));
}
