// @ts-check
// Adds a guest's orders to their account when they log in.

import { ApiError, api } from "../../lib/api.js";
import { gettext } from "../../lib/i18n.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { Store } from "../../lib/store.js";
import { toast } from "../../lib/toast.js";
import { withRetry } from "../accounts/session.js";
import { errorText } from "../error_texts.js";

const STORAGE_KEY = "keeping";
const MAX_AGE_MS = 3600 * 1000;
const LIST_TIMEOUT_MS = 3000;
const ORDERS_MAX = 100;

/** @typedef {Pick<Api.Order, "id" | "access_key">} Link */
/** @typedef {{ keys: Record<string, string>, at: number, user?: string }} Waiting */

/** Add an order to the session's account. Repeating this is safe. */
export function keepOrder(/** @type {Link} */ { id, access_key }) {
  const path = `/orders/${encodeURIComponent(id)}/keep`;
  return withRetry(() => api("POST", path, { body: { access_key } }));
}

/**
 * A login ends the guest's session, so the orders' access keys are stored in the browser first. The
 * work therefore resumes after a reload. Listeners are called when the account has gained orders.
 */
export class GuestOrders extends Store {
  #running = false;

  constructor(/** @type {import("../accounts/session.js").Session} */ session) {
    super();
    this.session = session;
    session.subscribe(() => this.#keepAll());
  }

  /** Remember a guest's orders. If they cannot be read, their private links still work. */
  async beforeLogin() {
    if (!this.session.isGuest) return;
    try {
      const page = await api("GET", `/orders?limit=${ORDERS_MAX}`, { timeout: LIST_TIMEOUT_MS });
      this.keepAfterLogin(page.orders);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
    }
  }

  /** Have the next account that logs in keep some orders. */
  keepAfterLogin(/** @type {Link[]} */ orders) {
    const earlier = readWaiting();
    const keys = { ...(earlier?.user ? {} : earlier?.keys) };
    for (const { id, access_key: key } of orders) if (key) keys[id] = key;
    writeWaiting({ keys, at: Date.now() });
  }

  async #keepAll() {
    const { user, isGuest, isOperator, unavailable } = this.session;
    const waiting = readWaiting();
    if (waiting === null || this.#running || !user || isGuest || unavailable) return;
    if (isOperator || (waiting.user ?? user) !== user) return writeStored(STORAGE_KEY, undefined);
    this.#running = true;
    waiting.user = user;
    writeWaiting(waiting);
    try {
      for (const [id, access_key] of Object.entries(waiting.keys)) {
        if (this.session.user !== user) return;
        await keepOrder({ id, access_key }).catch(ignoreFinalRefusal);
        delete waiting.keys[id];
        writeWaiting(waiting);
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.code === "unauthenticated") return; // This resumes after the next login.
      const text = gettext("Your orders as a guest could not be added to your account.");
      toast([text, errorText(error)].join(" "), [gettext("Try again"), () => this.#keepAll()], {
        persistent: true,
      });
    } finally {
      this.#running = false;
      this.changed();
    }
  }
}

/** Pass over an order that has been erased, or that another account has kept. */
function ignoreFinalRefusal(/** @type {ApiError} */ error) {
  if (error.code !== "not_found" && error.code !== "conflict") throw error;
}

/** @returns {Waiting | null} the orders that wait for an account, unless they are too old */
function readWaiting() {
  const waiting = readStored(STORAGE_KEY);
  if (waiting === null || Date.now() - waiting.at <= MAX_AGE_MS) return waiting;
  writeStored(STORAGE_KEY, undefined);
  return null;
}

function writeWaiting(/** @type {Waiting} */ waiting) {
  writeStored(STORAGE_KEY, Object.keys(waiting.keys).length > 0 ? waiting : undefined);
}
