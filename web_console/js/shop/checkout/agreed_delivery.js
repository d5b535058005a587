// @ts-check
// The details that the customer has seen: shipping and payment methods, and pre-order dates.

import { deliveryTimeAfter } from "../items/order_delivery_time.js";
import { expectedText } from "../items/preorders.js";
import { describePayment } from "./payment_methods.js";

/**
 * A detail that has changed. A text is empty if there was or is nothing to say.
 *
 * @typedef {{ name: string, before: string, now: string, isDelivery: true }} DeliveryChange
 */

/** Remembers the details that a quote's `delivery_digest` stands for, to name those that change. */
export class AgreedDelivery {
  /** @type {Map<string, Api.ShippingOption>} */
  #methods = new Map();
  /** @type {Map<string, string | null | undefined>} */
  #dates = new Map();
  /** @type {Map<string, { name: string, details: string }>} */
  #payments = new Map();
  /** @type {string | undefined} The id of the agreed method. */
  #method = undefined;

  /** Agree to the method that results from the customer's own change. */
  acceptNextMethod() {
    this.#method = undefined;
  }

  /**
   * Return the changes to the chosen methods and to the lines' dates. A method that is not chosen
   * may change freely, because the customer reads its details before choosing it.
   *
   * @param {Api.Quote & { awaitsTransfer: boolean, paymentMethod?: string }} offer
   * @returns {DeliveryChange[]}
   */
  review({
    lines,
    shipping_options,
    shipping_method,
    payment_methods,
    paymentMethod,
    awaitsTransfer,
  }) {
    const chosen = shipping_options.find(({ id }) => id === shipping_method);
    this.#method ??= chosen?.id;
    for (const option of shipping_options) {
      if (option.id !== this.#method || !this.#methods.has(option.id))
        this.#methods.set(option.id, option);
    }
    for (const { item, preorder_date } of lines)
      if (!this.#dates.has(item)) this.#dates.set(item, preorder_date);

    const describeDate = (/** @type {string | null | undefined} */ day) =>
      day ? expectedText(day, chosen?.pickup) : "";
    const details = lines.map(({ item, name, preorder_date }) => ({
      name,
      before: describeDate(this.#dates.get(item)),
      now: describeDate(preorder_date),
    }));
    const agreed = this.#methods.get(this.#method ?? "");
    if (agreed && chosen) {
      const dates = lines.map((line) => line.preorder_date);
      const [before, now] = [agreed, chosen].map((option) =>
        [deliveryTimeAfter(option, dates, awaitsTransfer), option.instructions]
          .filter(Boolean)
          .join(" · "),
      );
      details.push({ name: agreed.name, before: agreed.name, now: chosen.name });
      details.push({ name: chosen.name, before, now });
    }
    for (const now of payment_methods.map(describePayment)) {
      const before = (now.id === paymentMethod && this.#payments.get(now.id)) || now;
      this.#payments.set(now.id, before);
      details.push({ name: before.name, before: before.name, now: now.name });
      details.push({ name: now.name, before: before.details, now: now.details });
    }
    return details
      .filter(({ before, now }) => before !== now)
      .map((detail) => ({ ...detail, isDelivery: true }));
  }
}
