// What the shop says of itself: its name, what it asks for, and on which terms it sells.

import { api } from "../lib/api.js";
import { pause, Store } from "../lib/store.js";

const RETRY_MS = 5000;

/**
 * `ask` names what a checkout's `contact` is to have; `pages` are `{ name, url }` each, and
 * `accept` names the one that shoppers have to accept; `guests` says whether they may buy
 * without an account. `payment_url` is where unpaid orders are paid, `payment_text` says how
 * else, in lines; `shipping`, `shipping_free_from` and `tax` (per cent) are null where the
 * shop says nothing of them; `mail` says whether it mails links to new passwords, and is
 * null where nobody knows. Until the shop has answered, `known`, and at consoles of older
 * releases, that is so.
 */
export class Terms extends Store {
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

  /** Whether the shop writes its prices otherwise by now than this page, which came before. */
  outdated = false;

  constructor(socket) {
    super();
    this.known = this.#load();
    let lost = false;
    socket.addEventListener("state", () => {
      if (["reconnecting", "offline"].includes(socket.state)) lost = true;
      if (!lost || socket.state !== "live") return;
      lost = false;
      this.#renew(); // The shop may have been started anew, with other terms.
    });
  }

  async #renew() {
    await this.known;
    const written = () => JSON.stringify([this.currency, this.decimals]);
    const before = written();
    await this.#load();
    if (before === written()) return;
    this.outdated = true;
    this.changed();
  }

  /** Whether orders are paid at all, as far as the shop says so. */
  get paid() {
    return (
      this.payment_minutes !== null && (this.payment_url !== null || this.payment_text !== null)
    );
  }

  /** Where an order is paid; null where the shop does not say so here. */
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
        if (!error.passing) return this;
        await pause(RETRY_MS);
      }
    }
  }
}
