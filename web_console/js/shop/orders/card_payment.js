// Takes the customer to Stripe's payment page, and checks the payment when they return.

import { announceError } from "../../lib/announce.js";
import { gettext } from "../../lib/i18n.js";
import { isPlaced } from "../../lib/order_state.js";
import { Store } from "../../lib/store.js";
import { checkPayment, startPayment } from "./order_api.js";

/**
 * The card payment of the order in the page's URL.
 *
 * - `state` is `idle`, `starting` until Stripe's page opens, `checking` after the return from it, and
 *   `paid` or `unconfirmed` as the result of that check.
 * - `problem` says why Stripe's page could not be opened, or is null.
 */
export class CardPayment extends Store {
  state = "idle";
  problem = null;
  #step = 0; // Identifies the latest step, so that a late response to an earlier one is ignored.

  constructor() {
    super();
    // The Back button on Stripe's page can restore this page as it was left.
    addEventListener("pageshow", (event) => event.persisted && this.reset());
  }

  reset() {
    this.#setState("idle");
  }

  async start() {
    if (this.state === "starting") return;
    const step = this.#setState("starting");
    try {
      const url = await startPayment();
      if (step === this.#step) location.assign(url);
    } catch (error) {
      if (step !== this.#step) return;
      // An order that is not payable has been paid or cancelled, which the page then shows.
      this.#setState("idle", error.details.reason === "not_payable" ? null : problemText(error));
    }
  }

  async check() {
    const step = this.#setState("checking");
    // If the check fails, the shop still learns of the payment from Stripe's webhook.
    const order = await checkPayment().catch(() => null);
    if (step === this.#step) this.#setState(order && isPlaced(order) ? "paid" : "unconfirmed");
  }

  #setState(state, problem = null) {
    this.#step += 1;
    this.state = state;
    this.problem = problem;
    if (problem !== null) announceError(problem);
    this.changed();
    return this.#step;
  }
}

function problemText(error) {
  return error.isTransient
    ? gettext("The payment page could not be opened. Nothing was charged. Try again in a moment.")
    : gettext("This order cannot be paid by card right now. Please contact the shop.");
}
