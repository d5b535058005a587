// Follows the customer's latest unpaid order, so that the cart and the checkout can lead back to it.

import { MOVED_TO_CART_NOTE } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { allows, isUnpaid } from "../../lib/order_state.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { Store } from "../../lib/store.js";

/** Return whether an order's customer has cancelled it in order to change it. */
export function isMovedToCart({ changes, user }) {
  return (changes ?? []).some(
    ({ what, by, note }) => what === "cancelled" && by === user && note === MOVED_TO_CART_NOTE,
  );
}

/** Return whether an order should have been paid straight after its checkout, and was not. */
function isInterrupted(order) {
  return allows(order, "cancel") && order.payment_method?.id !== "bank_transfer";
}

/**
 * The browser stores the order's id until the order is paid or cancelled. If it is moved back to the
 * cart, the id stays until the checkout has taken its details, so a reload loses nothing.
 */
export class UnpaidOrder extends Store {
  #order = null;
  #user = null;

  constructor(session, checkout) {
    super();
    session.subscribe(() => {
      if ((session.user ?? null) === this.#user) return;
      this.#user = session.user ?? null;
      this.#setOrder(null);
      this.refresh();
    });
    checkout.subscribe(() => checkout.state === "placed" && this.update(checkout.order));
    // This also covers a page that the Back button restores as it was left.
    document.addEventListener("visibilitychange", () => document.hidden || this.refresh());
  }

  /** The order whose payment the customer has broken off, or null. */
  get interrupted() {
    return this.#order !== null && isInterrupted(this.#order) ? this.#order : null;
  }

  /** Follow an order from now on. */
  follow(order) {
    writeStored(this.#storageKey, order.id);
  }

  /** Take note of any order that has just been loaded. */
  update(order) {
    // An order never becomes unpaid again, so such a response is outdated.
    const hasEnded = order.id === this.#order?.id && !isUnpaid(this.#order);
    if (order.user !== this.#user || hasEnded) return;
    if (isInterrupted(order)) this.follow(order);
    if (order.id !== this.#id && order.id !== this.#order?.id) return;
    if (!isUnpaid(order) && !isMovedToCart(order)) this.#forget(order.id);
    this.#setOrder(order);
  }

  /** Load the order again. Without one, this makes no request. */
  async refresh() {
    const id = this.#id;
    if (id === null) {
      if (this.#order && isUnpaid(this.#order)) this.#setOrder(null); // Another tab has seen its end.
      return;
    }
    if (id === this.#order?.id && !isUnpaid(this.#order)) return;
    try {
      const order = await api("GET", `/orders/${encodeURIComponent(id)}`);
      if (id === this.#id) this.update(order);
    } catch (error) {
      if (error.code === "not_found") this.#forget(id);
    }
  }

  /** Return the order if it has been moved back to the cart, but only once. Otherwise return null. */
  takeMoved() {
    const order = this.#order;
    if (order === null || !isMovedToCart(order) || order.id !== this.#id) return null;
    this.#forget(order.id);
    return order;
  }

  get #storageKey() {
    return `unpaid.${this.#user}`;
  }

  get #id() {
    return readStored(this.#storageKey);
  }

  #forget(id) {
    if (id === this.#id) writeStored(this.#storageKey, undefined);
  }

  #setOrder(order) {
    this.#order = order;
    this.changed();
  }
}
