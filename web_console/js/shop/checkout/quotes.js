// Keeps a quote for the cart and the customer's choices up to date.

import { api } from "../../lib/api.js";
import { Store, sleep } from "../../lib/store.js";
import { fieldOf } from "../error_texts.js";

const RETRY_MS = 2000;

/**
 * The quotes of the checkout page.
 *
 * - `quote` is the latest quote, or null. It may be ordered only while `isCurrent` is true.
 * - `declined` is the error for which a choice was left out of that quote, or null.
 * - `error` is the reason why there is no current quote, or null. The request is retried.
 */
export class Quotes extends Store {
  quote = null;
  declined = null;
  error = null;
  #wanted = null; // Identifies the cart, the settings and the choices that must be priced.
  #isAnswered = false;
  #request = new AbortController();

  /** @param ondecline called with each error that refers to one of the choices */
  constructor({ cart, settings }, ondecline) {
    super();
    this.cart = cart;
    this.settings = settings;
    this.ondecline = ondecline;
  }

  get isCurrent() {
    return this.#isAnswered && this.quote.version === this.cart.version;
  }

  /** Request a quote, unless the last request was for the same cart, settings and choices. */
  request(choices) {
    const { version, lines, total } = this.cart;
    const wanted = JSON.stringify([choices, version, lines, total, this.settings.revision]);
    if (wanted === this.#wanted) return;
    this.expire();
    this.#wanted = wanted;
    this.#request = new AbortController();
    this.#load({ ...choices }, this.#request.signal);
  }

  /** Mark the quote as outdated, and ignore the answer to any request that is in flight. */
  expire() {
    this.#request.abort();
    this.#wanted = null;
    this.#isAnswered = false;
  }

  /** Forget the quote and its errors. */
  reset() {
    this.expire();
    this.quote = null;
    this.declined = null;
    this.error = null;
  }

  async #load(choices, signal) {
    let declined = null;
    while (!signal.aborted) {
      try {
        const quote = await api("POST", "/cart/quote", { body: choices, signal });
        if (!signal.aborted) this.#onQuote(quote, declined);
        return;
      } catch (error) {
        if (signal.aborted) return;
        const refused = refusedChoice(error, choices);
        if (refused !== undefined) {
          // Price the cart without that choice, so that the page still has a summary to show.
          delete choices[refused];
          if (refused !== "discount_code") declined = error;
          this.ondecline(error);
        } else {
          if (error.code === "unauthenticated") this.cart.session.onUnauthenticated();
          this.error = error;
          this.changed();
          await sleep(Math.max(RETRY_MS, 1000 * (error.retryAfter ?? 0)));
        }
      }
    }
  }

  #onQuote(quote, declined) {
    this.quote = quote;
    this.declined = declined;
    this.error = null;
    this.#isAnswered = true;
    if (quote.version !== this.cart.version) this.cart.load(); // The cart's watch is behind.
    this.changed();
  }
}

/** Return the name of the choice that caused an error, or undefined. */
function refusedChoice(error, choices) {
  const [argument] = (fieldOf(error) ?? "").split(".");
  const suspects = argument === "shipping_method" ? [argument, "address"] : [argument];
  return suspects.find((name) => choices[name] !== undefined);
}
