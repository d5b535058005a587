// What somebody has put into the cart without an account goes along into their account.

import { api, newKey } from "../lib/api.js";
import { recall, remember } from "../lib/storage.js";
import { toast } from "../lib/toast.js";
import { insisting } from "./session.js";
import { wordsOf } from "./parts.js";

const KEPT = "merging";
const KEPT_MS_MAX = 3600 * 1000;

/**
 * Before a login, what a guest has in the cart is stored in the browser, with the key of the
 * call that is to bring it along: a reload goes on with it, and nothing is added twice.
 */
export class Merging {
  #running = false;

  constructor({ session, cart, checkout, inventory }) {
    Object.assign(this, { session, cart, checkout, inventory });
    session.subscribe(() => this.#unpack());
  }

  /** Log in by `enter`. @throws what that throws */
  async during(enter) {
    this.#pack();
    try {
      await enter();
    } catch (error) {
      if (!error.unknown) remember(KEPT, undefined);
      throw error;
    }
  }

  #pack() {
    // What is being ordered just now is not to be bought once more.
    if (!this.session.guest || this.cart.pending !== null || this.checkout.undecided) return;
    const sold = ({ item, quantity }) =>
      quantity > 0 && (!this.inventory.loaded || this.inventory.items.has(item));
    const items = this.cart
      .shown()
      .filter(sold)
      .map(({ item, quantity }) => ({ item, quantity }));
    if (items.length > 0) remember(KEPT, { key: newKey(), items, at: Date.now() });
  }

  async #unpack() {
    const { user, guest, operates } = this.session;
    const kept = recall(KEPT);
    if (kept === null || this.#running || !user || guest || this.session.away) return;
    if (operates || Date.now() - kept.at > KEPT_MS_MAX) {
      remember(KEPT, undefined);
      return;
    }
    this.#running = true;
    const { key, items } = kept;
    try {
      const cart = await insisting(() => api("POST", "/cart/merge", { body: { items }, key }));
      remember(KEPT, undefined);
      if (user === this.session.user) this.cart.take(cart);
    } catch (error) {
      if (error.code === "unauthenticated") return; // The next login goes on with it.
      remember(KEPT, undefined);
      const again = () => {
        remember(KEPT, { ...kept, key: newKey() });
        this.#unpack();
      };
      toast(
        `What you had in the cart before could not be brought along. ${wordsOf(error)}`,
        ["Try again", again],
        { stays: true },
      );
    } finally {
      this.#running = false;
    }
  }
}
