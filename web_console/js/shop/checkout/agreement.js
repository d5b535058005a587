// The lines, amounts and delivery that the customer has agreed to. They may be older than the offer.

import { gettext } from "../../lib/i18n.js";
import { totalOf } from "../cart/offer.js";
import { AgreedDelivery } from "./agreed_delivery.js";

const CHARGE_NAMES = {
  discount: gettext("Discount"),
  shipping: gettext("Shipping"),
  tax: gettext("Tax"),
};

/**
 * A snapshot of the offer from when the order review was opened or its changes were last accepted.
 * Changes made in this tab count as agreed. Other changes are differences until the customer
 * accepts them.
 */
export class Agreement {
  #lines = null; // Maps an item id to { item, name, quantity, price }.
  #charges = null; // The amounts on top of the lines; null after a change made in this tab.
  #changing = new Set(); // The ids of items that this tab is changing.
  #isTotalKnown = true;
  #delivery = new AgreedDelivery();

  get open() {
    return this.#lines !== null;
  }

  /** Take the first snapshot of `lines`, each at the price that the customer last accepted. */
  begin(lines) {
    this.accept(lines.map((line) => ({ ...line, price: line.previousPrice ?? line.price })));
  }

  /** Agree to `lines`, and to the charges and the delivery of the next offer. */
  accept(lines) {
    this.#lines = new Map(
      lines.map(({ item, name, quantity, price }) => [item, { item, name, quantity, price }]),
    );
    this.#changing = new Set(lines.filter((line) => line.busy).map((line) => line.item));
    this.#acceptNextOffer();
  }

  /** Also agree to the next delivery time, because that depends on the lines. */
  #acceptNextOffer() {
    this.#delivery = new AgreedDelivery();
    this.acceptNextCharges();
  }

  /** Agree to the discount, shipping method and tax that result from the customer's own change. */
  acceptNextCharges() {
    this.#charges = null;
    this.#delivery.acceptNextMethod();
  }

  end() {
    this.#lines = null;
  }

  /** Update the snapshot with this tab's own quantity changes. */
  trackOwnChanges(lines) {
    if (!this.open) return;
    for (const item of this.#changing) {
      if (lines.some((line) => line.item === item)) continue;
      this.#changing.delete(item); // This tab removed the line.
      this.#acceptNextOffer();
    }
    for (const { item, name, quantity, price, busy } of lines) {
      // Update once more when a change ends, so that a failed change does not look like an external
      // one.
      if (!busy && !this.#changing.delete(item)) continue;
      if (busy) this.#changing.add(item);
      this.#acceptNextOffer();
      if (quantity === 0) this.#lines.delete(item);
      else
        this.#lines.set(item, {
          item,
          name,
          quantity,
          price: this.#lines.get(item)?.price ?? price,
        });
    }
  }

  /**
   * Compare a current offer with the snapshot. Returns `{ item, name, before, now }` for each
   * difference, with null for a missing side, followed by each `DeliveryChange`.
   */
  review(offer) {
    const differences = this.#lineDifferences(offer.lines);
    const charges = chargesOf(offer);
    if (this.#charges === null) {
      this.#charges = charges;
      // A discount or a tax that belongs to the new prices says nothing about the old total.
      this.#isTotalKnown = differences.length === 0 || (!charges.discount && !charges.tax);
    }
    for (const [charge, name] of Object.entries(CHARGE_NAMES)) {
      if (charges[charge] === this.#charges[charge]) continue;
      const [before, now] = [this.#charges, charges].map((each) => ({
        quantity: 1,
        price: each[charge],
      }));
      differences.push({ item: "", name, before, now });
    }
    return [...differences, ...this.#delivery.review(offer)];
  }

  /** The agreed total as of the last review, or null if the customer has never seen one. */
  get total() {
    if (!this.#isTotalKnown) return null;
    const { discount, shipping, tax } = this.#charges;
    return totalOf([...this.#lines.values()], discount + shipping + tax);
  }

  #lineDifferences(lines) {
    const unmatched = new Map(this.#lines);
    const differences = [];
    for (const line of lines) {
      const before = unmatched.get(line.item) ?? null;
      unmatched.delete(line.item);
      if (line.quantity === 0) continue;
      if (before?.price === line.price && before.quantity === line.quantity) continue;
      differences.push({ item: line.item, name: line.name, before, now: line });
    }
    for (const before of unmatched.values())
      differences.push({ item: before.item, name: before.name, before, now: null });
    return differences;
  }
}

/** Return the amounts that an offer adds to its lines. The discount is negative. */
function chargesOf({ lines, discount, shipping, total }) {
  const tax = total + discount - totalOf(lines, shipping);
  return { discount: -discount, shipping: shipping ?? 0, tax };
}
