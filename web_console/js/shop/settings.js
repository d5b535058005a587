// The shop's public settings, from GET /shop.

import { api } from "../lib/api.js";
import { Store, sleep } from "../lib/store.js";

const RETRY_MS = 5000;

/**
 * The shop's settings. The defaults below apply until the promise `ready` resolves, and to any
 * setting that an older release does not send.
 *
 * - `ask` names the contact fields that a checkout requires.
 * - `pages` are `{ name, url }` links, and `accept` names the page that customers must accept.
 * - `guests` is true if customers can buy without an account.
 * - `payment_url` is where orders are paid, and `payment_text` gives other payment instructions.
 * - `shipping`, `shipping_free_from` and `tax` (a percentage) are null if they are not set.
 * - `mail` is true if the shop emails password reset links, and null if that is unknown.
 */
export class ShopSettings extends Store {
  name = document.documentElement.dataset.shop ?? "cartnet";
  address = null;
  ask = [];
  guests = false;
  pages = [];
  accept = null;
  payment_url = null;
  payment_text = null;
  shipping = null;
  shipping_free_from = null;
  tax = null;
  mail = null;

  /** Whether the currency settings have changed since this page was loaded. */
  outdated = false;

  constructor(socket) {
    super();
    this.ready = this.#load();
    let wasDisconnected = false;
    socket.addEventListener("state", () => {
      if (["reconnecting", "offline"].includes(socket.state)) wasDisconnected = true;
      if (!wasDisconnected || socket.state !== "live") return;
      wasDisconnected = false;
      this.#refresh(); // The server may have restarted with new settings.
    });
  }

  async #refresh() {
    await this.ready;
    const currencySettings = () => JSON.stringify([this.currency, this.decimals]);
    const before = currencySettings();
    await this.#load();
    if (before === currencySettings()) return;
    this.outdated = true;
    this.changed();
  }

  /** Whether the shop collects payment and has instructions for it. */
  get collectsPayment() {
    return (
      this.payment_minutes !== null && (this.payment_url !== null || this.payment_text !== null)
    );
  }

  /** Return the URL at which an order is paid, or null if the shop has none. */
  paymentLink(order) {
    return this.payment_url === null ? null : this.payment_url + encodeURIComponent(order.id);
  }

  async #load() {
    for (;;) {
      try {
        Object.assign(this, await api("GET", "/shop"));
        this.changed();
        return this;
      } catch (error) {
        if (!error.isTransient) return this;
        await sleep(RETRY_MS);
      }
    }
  }
}
