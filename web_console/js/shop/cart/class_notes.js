// @ts-check
// The sentences that explain a surcharge, or why a cart must be picked up.

import { isolateText } from "../../lib/format.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { canCarry, fitsClasses, isShipped, surchargeFor } from "../../lib/shipping_rules.js";
import { UNKNOWN_ITEM } from "./price_notes.js";

/** @typedef {import("../../lib/shipping_rules.js").Line} Line */

/**
 * Return a cart's lines with their items' details, and without items that are no longer sold.
 *
 * @param {{ item: string, quantity: number }[]} cartLines
 * @param {import("../items/inventory.js").Inventory} inventory
 * @returns {Line[]}
 */
export function withItems(cartLines, inventory) {
  return cartLines
    .filter(({ item }) => !inventory.isRemoved(item))
    .map(({ item, quantity }) => ({ item: inventory.items.get(item) ?? UNKNOWN_ITEM, quantity }));
}

/**
 * Return the sentence that names the products with a surcharge, or "" if there are none.
 *
 * @param {Partial<Api.ShippingMethod>} method
 * @param {Line[]} lines
 */
export function surchargeNote(method, lines) {
  const charged = lines.filter((line) => surchargeFor(method, [line]) > 0);
  if (charged.length === 0) return "";
  return interpolate(gettext("The price includes a surcharge for %(names)s."), {
    names: namesOf(charged),
  });
}

/**
 * Return why the lines must be picked up, if no delivery to any country can carry them. Otherwise "".
 *
 * @param {Partial<Api.ShippingMethod>[]} methods
 * @param {Line[]} lines
 */
export function pickupReason(methods, lines) {
  if (lines.some(({ item }) => item === UNKNOWN_ITEM)) return "";
  const shipped = lines.filter(({ item }) => isShipped(item));
  const deliveries = methods.filter((method) => !method.pickup);
  if (shipped.length === 0 || deliveries.length === 0) return "";
  const able = methods.filter((method) => canCarry(method, shipped));
  if (able.length === 0 || able.some((method) => !method.pickup)) return "";

  /** @param {Line[]} some */
  const acceptsClasses = (some) => deliveries.some((method) => fitsClasses(method, some));
  if (acceptsClasses(shipped)) return gettext("This order is too heavy to ship.");
  const refused = shipped.filter((line) => !acceptsClasses([line]));
  // If each product can be shipped alone, the mix of classes is the cause.
  const causes = refused.length > 0 ? refused : shipped.filter(({ item }) => item.shipping_class);
  return interpolate(gettext("We cannot ship this order, because it contains %(names)s."), {
    names: namesOf(causes),
  });
}

/** @param {Line[]} lines */
function namesOf(lines) {
  const names = [...new Set(lines.map(({ item }) => item.name ?? ""))].map((name) =>
    interpolate(gettext("“%(name)s”"), { name: isolateText(name) }),
  );
  return new Intl.ListFormat(document.documentElement.lang).format(names);
}
