// Places an order exactly once, even if the connection fails or the page is reloaded.

import { KEY_SECONDS_MAX } from "../../../generated/constants.js";
import { api, newIdempotencyKey } from "../../lib/api.js";
import { stageOf } from "../../lib/order_state.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { Store } from "../../lib/store.js";
import { fieldOf } from "../error_texts.js";

const KEY_MS_MAX = (KEY_SECONDS_MAX - 3600) * 1000; // An hour before the server forgets the key.
const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 8000;

/**
 * The state of a checkout. `state` is one of:
 *
 * - `idle`: no checkout is in progress.
 * - `sending`: the first request has no response yet.
 * - `waiting`: the shop is temporarily unavailable. No order was placed, and the request is
 *   retried.
 * - `unknown`: the order may have been placed. The request is retried with the same key to find
 *   out.
 * - `refused`: the order was rejected with `error`.
 * - `placed`: the checkout succeeded and created `order`.
 * - `forgotten`: the checkout began so long ago that its idempotency key may have expired.
 *
 * Before the first request, `record` (the offer with `key`, `contact`, `choices` and `at`) is stored
 * in the browser, so that a reload or another tab continues with the same request.
 */
export class Checkout extends Store {
  state = "idle";
  record = null;
  /** @type {import("../../lib/api.js").ApiError | null} */
  error = null;
  order = null;
  attempts = 0;
  inFlight = false; // Whether a request is in flight, which may place the order.
  #timer = 0;
  #user = null;
  #newOrder = null;

  constructor(session, cart, lastArrival) {
    super();
    this.session = session;
    this.cart = cart;
    this.lastArrival = lastArrival;
    session.subscribe(() => this.#onSessionChange());
  }

  /** Whether a checkout is in progress, which prevents starting another. */
  get inProgress() {
    return ["sending", "waiting", "unknown"].includes(this.state);
  }

  /**
   * Order an offer's lines for its total. Repeated calls place only one order.
   *
   * @param contact the customer's details, or undefined if the shop does not need them
   * @param choices the other arguments, such as `address`; undefined ones are not sent
   */
  placeOrder(offer, contact, choices) {
    if (this.inProgress || this.session.user === null) return;
    this.record = readStored(this.#storageKey);
    if (this.record === null) {
      this.record = { ...offer, key: newIdempotencyKey(), contact, choices, at: Date.now() };
      writeStored(this.#storageKey, this.record);
      this.#setState("sending");
    } else {
      this.#setState("unknown"); // Another tab has already started this order.
    }
    this.#send();
  }

  /**
   * Stop retrying. This is ignored while a request is in flight, because it may place the order.
   */
  stopRetrying() {
    if (this.state !== "waiting" || this.inFlight) return;
    clearTimeout(this.#timer);
    this.#clearRecord();
    this.#setState("idle");
  }

  /** Return to `idle` after the result or error has been shown. */
  reset() {
    if (this.inProgress) return;
    this.error = null;
    this.order = null;
    this.#setState("idle");
  }

  /** Retry now instead of waiting for the timer. */
  retryNow() {
    if (!this.inProgress) return;
    clearTimeout(this.#timer);
    this.#send();
  }

  /** Return the order with this id if it has only just been placed, but only once. Otherwise null. */
  takeNewOrder(id) {
    const order = this.#newOrder;
    this.#newOrder = null;
    return order?.id === id && order.user === this.#user ? order : null;
  }

  get #storageKey() {
    return `checkout.${this.#user}`;
  }

  #onSessionChange() {
    const user = this.session.user ?? null;
    if (user === this.#user) return;
    clearTimeout(this.#timer);
    this.#user = user;
    this.order = null;
    this.error = null;
    this.state = "idle";
    this.record = user === null ? null : readStored(this.#storageKey);
    if (this.record !== null) {
      if (Date.now() - this.record.at > KEY_MS_MAX) {
        this.#clearRecord();
        this.state = "forgotten";
      } else {
        this.state = "unknown";
        this.#send();
      }
    }
    this.changed();
  }

  async #send() {
    if (this.inFlight) return;
    this.inFlight = true;
    this.changed();
    const { record } = this;
    const user = this.#user;
    let order = null;
    let error = null;
    try {
      const { total, delivery_digest, version, contact, choices, key } = record;
      const arrival = this.lastArrival.forCheckout();
      const expected = { expected_total: total, expected_delivery: delivery_digest };
      const body = { ...expected, version, contact, ...choices, arrival };
      order = await api("POST", "/checkout", { body, key });
    } catch (caught) {
      error = caught;
    }
    this.inFlight = false;
    if (user !== this.#user || record !== this.record) {
      if (this.inProgress) this.#send();
      return;
    }
    if (order !== null) this.#onResponse(order);
    else this.#onError(error);
  }

  #onResponse(order) {
    if (stageOf(order) === "pending") {
      this.#scheduleRetry("unknown");
      return;
    }
    if (this.record.choices?.trial) writeStored("trial", undefined); // The link is used up.
    this.#clearRecord();
    this.order = order;
    // A retry may get an old response, a hidden tab shows the order later, and an invoice follows
    // within moments. In these cases the order's page has to load the order.
    const awaitsInvoice = order.documents?.some(({ date }) => !date);
    this.#newOrder = this.state === "sending" && !document.hidden && !awaitsInvoice ? order : null;
    this.#setState("placed");
  }

  #onError(error) {
    this.error = error;
    const mayBePlaced = this.state === "unknown";
    if (error.code === "unauthenticated") {
      // Keep the record, so that the checkout resumes after the next login.
      this.session.onUnauthenticated();
    } else if (error.outcomeUnknown) {
      this.#scheduleRetry("unknown");
    } else if (!mayBePlaced && fieldOf(error) !== null) {
      this.#refuse();
    } else if (error.isTransient || error.code === "rate_limited") {
      // This request placed no order, but an earlier one may have. In that case stay in `unknown`.
      this.#scheduleRetry(mayBePlaced ? "unknown" : "waiting", error.retryAfter);
    } else {
      if (error.code === "cart_changed") this.cart.applyServerCart(error.details.cart);
      this.#refuse();
    }
  }

  #refuse() {
    this.#clearRecord();
    this.#setState("refused");
  }

  #scheduleRetry(state, seconds = null) {
    this.attempts += 1;
    const wait = Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** (this.attempts - 1));
    this.#timer = setTimeout(() => this.#send(), Math.max(wait, 1000 * (seconds ?? 0)));
    this.#setState(state);
  }

  #clearRecord() {
    if (this.#user !== null) writeStored(this.#storageKey, undefined);
    this.record = null;
    this.attempts = 0;
  }

  #setState(state) {
    this.state = state;
    this.changed();
  }
}
