// @ts-check
// Packs and ships an order together with its partners: the orders that share its parcel, because
// one is an addition to another.

import { ApiError } from "../../lib/api.js";
import { formatMoney } from "../../lib/format.js";
import { isOwedOnDelivery, unitsToShip } from "../../lib/order_state.js";
import { warningNotice } from "../widgets/error_notice.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { getOrder, updateOrder } from "./order_api.js";
import { listUnits, orderLink } from "./order_copies.js";
import { isPickup, orderName } from "./order_labels.js";
import { partnersOf, problemHolds, textsOf } from "./shipping_holds.js";

/** Fetch an order's partners. An addition names only its original, which names the others. */
export async function loadPartners(/** @type {Api.Order} */ order) {
  /** @type {(named: Api.Order) => Promise<Api.Order[]>} */
  const load = (named) => {
    const others = partnersOf(named).filter(({ id }) => id !== order.id);
    return Promise.all(others.map(({ id }) => getOrder(id)));
  };
  const named = await load(order);
  return [...named, ...(await Promise.all(named.map(load))).flat()];
}

/** Return whether two orders go to the same address, or are both collected at the same place. */
export function haveSameDestination(/** @type {Api.Order} */ one, /** @type {Api.Order} */ other) {
  const describe = (/** @type {Api.Order} */ order) =>
    isPickup(order)
      ? order.shipping_method?.id
      : JSON.stringify(order.address ?? order.contact?.address);
  return describe(one) === describe(other);
}

/**
 * Return why a partner cannot go into an order's parcel and what to do, or null if it can.
 * @param {Api.Order} order @param {Api.Order} partner
 * @param {string} status the name of the order's new delivery status
 */
function findObstacle(order, partner, status) {
  const name = orderName(partner);
  const [hold] = problemHolds(partner);
  if (hold)
    return `Order ${name} is marked “${textsOf(hold).label}”. You can wait for it, or ship it separately.`;
  if (problemHolds(order).length > 0)
    return (
      `Only order ${orderName(order)} will be marked as ${status}, because it has a hold. ` +
      "To keep both orders together, wait until that hold has ended."
    );
  if (haveSameDestination(order, partner)) return null;
  return `Order ${name} goes to another address. Correct one of the addresses, or ship it separately.`;
}

/** The part of a dialog that gives an order's partners the same delivery status as the order. */
export class PartnerChoices {
  /** @type {Map<Api.Order, CheckboxField>} */
  #boxes = new Map();
  /** @type {HTMLElement[]} The warnings about partners that cannot go along. */
  warnings = [];
  /** @type {Map<Api.Order, unknown>} The results so far, which a second attempt keeps. */
  #marked = new Map();

  /**
   * @param {Api.Order} order @param {Api.Order[]} partners
   * @param {string} delivery the new delivery status
   * @param {string} status its name, such as "collected"
   */
  constructor(order, partners, delivery, status) {
    this.order = order;
    this.delivery = delivery;
    for (const partner of partners.filter((each) => each.delivery !== delivery)) {
      const name = orderName(partner);
      const obstacle = findObstacle(order, partner, status);
      if (obstacle) {
        const title = `Order ${name} belongs with order ${orderName(order)}, but is not included`;
        this.warnings.push(
          warningNotice(title, obstacle, orderLink(partner, `View order ${name}`)),
        );
      } else {
        const label = `Also mark order ${name} as ${status}`;
        const hint = `Pack its items too: ${listUnits(unitsToShip(partner), partner.lines)}.`;
        this.#boxes.set(partner, new CheckboxField(partner.id, label, { hint, checked: true }));
      }
    }
  }

  get fields() {
    return [...this.#boxes.values()];
  }

  /** The notices about the amounts to collect for a shared parcel. A slip has only its own. */
  get amountNotices() {
    if (this.#boxes.size === 0) return [];
    const unpaid = [this.order, ...this.#boxes.keys()].filter(isOwedOnDelivery);
    return unpaid.map((order) =>
      warningNotice(
        `Collect ${formatMoney(order.total, order)} for order ${orderName(order)}`,
        "The customer pays for that order on delivery.",
      ),
    );
  }

  /** The orders that have been marked. */
  get marked() {
    return [...this.#marked.keys()];
  }

  /**
   * Mark the order and then its ticked partners, and resolve to the updated order.
   * @param {Record<string, unknown>} values the dialog's, including those of `fields`
   * @param {{ key: string, isRetry: boolean }} attempt
   */
  async mark(values, { key, isRetry }) {
    const { order, delivery } = this;
    const isArgument = (/** @type {string} */ name) => this.fields.every((f) => f.name !== name);
    const body = Object.fromEntries(Object.entries(values).filter(([name]) => isArgument(name)));
    const ticked = [...this.#boxes.keys()].filter(({ id }) => values[id]);
    for (const each of [order, ...ticked].filter((each) => !this.#marked.has(each))) {
      const attempt = { key: each === order ? key : `${key}-${each.id}`, isRetry };
      try {
        this.#marked.set(each, await updateOrder(each, "mark", { ...body, delivery }, attempt));
      } catch (error) {
        if (error instanceof ApiError && each !== order)
          error.message = `Order ${orderName(order)} is done, but order ${orderName(each)} is not. ${error.message}`;
        throw error;
      }
    }
    return this.#marked.get(order);
  }
}
