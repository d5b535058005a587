// @ts-check
// The notes that say when a pre-order is expected.

import { h, icon, setAttribute, setText } from "../../lib/dom.js";
import { formatIsoDate } from "../../lib/format.js";
import { gettext, interpolate } from "../../lib/i18n.js";

/** @param {string} day a date such as "2027-03-05", which ends at the customer's own midnight */
export function isOverdue(day) {
  return new Date(`${day}T23:59:59`) < new Date();
}

/** @param {(string | null | undefined)[]} days */
export function latestOf(days) {
  return days.filter(Boolean).sort().at(-1);
}

/** @param {string} day */
export function expectedText(day, isPickup = false) {
  const onTime = isPickup
    ? gettext("Expected to be ready on %(date)s")
    : gettext("Expected to ship on %(date)s");
  const message = isOverdue(day) ? gettext("Delayed, was expected on %(date)s") : onTime;
  return interpolate(message, { date: formatIsoDate(day) });
}

/**
 * Show or remove the date in a product's card or on its page. This also updates the container's
 * attribute `data-preorder`, from which `cartForm` labels its button.
 *
 * @param {HTMLElement} container
 * @param {string | null | undefined} day
 */
export function showPreorderDate(container, day) {
  const note = container.querySelector(".preorder-date") ?? h("p", { class: "preorder-date" });
  setAttribute(container, "data-preorder", day || null);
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
 * @param {object} [options]
 * @param {string} [options.promised] the date at the time of the order
 * @param {boolean} [options.showsDate] false to leave out the date unless it has passed
 * @param {boolean} [options.isPickup]
 */
export function preorderNote(day, { promised = day, showsDate = true, isPickup = false } = {}) {
  const badge = h("span", { class: "badge preorder" }, gettext("Pre-order"));
  const expected = (showsDate || isOverdue(day)) && expectedText(day, isPickup);
  const original = promised !== day && [
    h("br"),
    interpolate(gettext("Originally expected on %(date)s"), { date: formatIsoDate(promised) }),
  ];
  return h("p", { class: "line-note small muted" }, badge, " ", expected, original);
}

/**
 * Create the notice that an order waits for its latest pre-order, or return null if it has none.
 *
 * @param {(string | null | undefined)[]} days the date that each line waits for
 */
export function shipsTogetherNotice(days, isPickup = false) {
  const latest = latestOf(days);
  if (!latest) return null;
  const text = isPickup
    ? gettext("You can collect your whole order once the pre-ordered items have arrived.")
    : gettext("Your whole order ships together, once the pre-ordered items have arrived.");
  const title = h("p", { class: "title" }, expectedText(latest, isPickup));
  return h("div", { class: "notice accent" }, icon("clock"), h("div", {}, title, text));
}
