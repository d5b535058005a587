// The login session, which is shared with the browser's other tabs.

import { OPERATOR } from "../../../generated/constants.js";
import { ApiError, api, logIn, newIdempotencyKey } from "../../lib/api.js";
import { onStorageChange, readStored, storedNames, writeStored } from "../../lib/storage.js";
import { Store, sleep } from "../../lib/store.js";

const ATTEMPTS_MAX = 4;
const RETRY_MS = 700;
const FALLBACK_DELAY_MS = 1500;

/**
 * The current session.
 *
 * - `user` is the username, null if logged out, or undefined until that is known.
 * - `unavailable` is true if the server cannot confirm the session. `user` is then the last known
 *   name.
 * - `externalChange` is `[previous user, new user or null]` after a login or logout in another tab.
 * - `expired` is the user whose session expired while the page was open, or null.
 * - `guestToken` is a new guest's session token, but only while listeners are told of that guest.
 */
export class Session extends Store {
  user = undefined;
  expired = null;
  unavailable = false;
  externalChange = null;
  guestToken = undefined;
  /** Resolves once the user is known, or the server has failed to say who it is. */
  ready = new Promise((resolve) => {
    this.subscribe(resolve);
  });
  #generation = 0;
  #loggingOut = false;
  #guestLogin = null;

  constructor() {
    super();
    // Tabs share the session cookie, so reload after a login or logout in another tab.
    onStorageChange("session", () => this.load());
    document.addEventListener("visibilitychange", () => {
      if (!document.hidden) this.load();
    });
  }

  /** Whether the user is the operator, who has no cart. */
  get isOperator() {
    return this.user === OPERATOR;
  }

  /** Whether the user is a guest, who shops without an account. */
  get isGuest() {
    return Boolean(this.user?.startsWith("~"));
  }

  /** Load the session, retrying until the server responds. */
  async load() {
    this.#generation += 1;
    const generation = this.#generation;
    const fallbackTimer = setTimeout(() => this.#useLastKnownUser(generation), FALLBACK_DELAY_MS);
    let response = null;
    for (let wait = RETRY_MS; response === null; wait = Math.min(2 * wait, 8000)) {
      try {
        response = await api("GET", "/session");
      } catch (error) {
        if (error.code === "unauthenticated") {
          response = { user: null };
        } else {
          this.#useLastKnownUser(generation);
          await sleep(wait);
        }
      }
      if (generation !== this.#generation) break;
    }
    clearTimeout(fallbackTimer);
    if (generation !== this.#generation) return;
    this.#generation += 1;
    const before = this.user;
    if (before && !this.isGuest && before !== response.user)
      this.externalChange = [before, response.user];
    else if (this.externalChange?.[0] === response.user) this.externalChange = null;
    this.#setUser(response);
  }

  /**
   * While the server cannot confirm the session, use the user from a stale read or from
   * localStorage.
   */
  async #useLastKnownUser(generation) {
    let user = this.user ?? null;
    if (user === null) {
      try {
        ({ user } = await api("GET", "/session?stale=true"));
      } catch {
        user = readStored("user");
      }
    }
    if (generation !== this.#generation || (this.unavailable && this.user === (user ?? undefined)))
      return;
    if (user !== null && this.user !== user) this.user = user;
    this.unavailable = true;
    this.changed();
  }

  /** @throws ApiError */
  async logIn(username, password, code) {
    const user = await logIn(username, password, code);
    this.#generation += 1;
    this.externalChange = null;
    this.#setUser({ user });
    writeStored("session", Date.now());
  }

  /**
   * Start a guest session. Concurrent calls share one request.
   * @throws ApiError
   */
  startGuestSession() {
    this.#guestLogin ??= this.#logInAsGuest().finally(() => {
      this.#guestLogin = null;
    });
    return this.#guestLogin;
  }

  async #logInAsGuest() {
    const start = () => api("POST", "/session/guest", { body: {}, key: newIdempotencyKey() });
    const { user, session } = await withRetry(start); // An unused session is harmless.
    this.#generation += 1;
    this.guestToken = session;
    this.#setUser({ user });
    this.guestToken = undefined;
    writeStored("session", Date.now());
  }

  /**
   * Create an account and log in. Repeating the call with the same idempotency `key` creates only
   * one account.
   * @throws ApiError
   */
  async register(account, key) {
    const plain = this.isGuest ? { ...account, keep_orders: true } : account;
    const create = (body) => withRetry(() => api("POST", "/accounts", { body, key }));
    await create({ ...plain, refuse_common: true }).catch((error) => {
      // A server without `versions.COMMON_PASSWORDS_REFUSED` does not know the argument.
      if (!error.message.includes("refuse_common")) throw error;
      return create(plain);
    });
    await this.logIn(account.username, account.password);
  }

  logOut() {
    return this.endSession(async () => {
      try {
        await api("DELETE", "/session");
      } catch (error) {
        if (error.code !== "unauthenticated") throw error;
      }
    });
  }

  /**
   * Run `end`, a request that ends the session, without prompting for a new login.
   * @throws ApiError
   */
  async endSession(end) {
    this.#loggingOut = true;
    try {
      await end();
    } finally {
      this.#loggingOut = false;
    }
    this.#generation += 1;
    this.#setUser({ user: null });
    writeStored("session", Date.now());
  }

  /** Handle an `unauthenticated` error by marking the session as expired. */
  onUnauthenticated() {
    // During a logout, other requests may fail before the logout's own response arrives.
    if (this.#loggingOut) return;
    if (!this.user && this.expired === null) return;
    // A guest has no password and cannot log in again.
    if (this.user && !this.isGuest) this.expired = this.user;
    this.user = null;
    this.changed();
  }

  #setUser({ user }) {
    const unchanged = user === this.user && !this.unavailable;
    // Store only the name, as a fallback during outages. The session itself is in the cookie.
    writeStored("user", user ?? undefined);
    forgetOtherDrafts(user);
    this.unavailable = false;
    this.user = user;
    if (user !== null) this.expired = null;
    if (!unchanged) this.changed();
  }
}

/** Delete the checkout details of everybody but `user`, because their sessions have ended. */
function forgetOtherDrafts(user) {
  const drafts = storedNames().filter((name) => name.startsWith("contact."));
  for (const name of drafts) if (name !== `contact.${user ?? ""}`) writeStored(name, undefined);
}

/**
 * Retry a write after temporary errors, making at most `attemptsMax` attempts. The write must have
 * an idempotency key. Internal errors get at most `ATTEMPTS_MAX` attempts.
 *
 * @throws ApiError the last error
 */
export async function withRetry(write, attemptsMax = ATTEMPTS_MAX) {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await write();
    } catch (error) {
      const limit = error.code === "internal" ? ATTEMPTS_MAX : attemptsMax;
      if (!(error instanceof ApiError) || !error.isTransient || attempt >= limit) throw error;
      await sleep(RETRY_MS * Math.min(attempt, ATTEMPTS_MAX));
    }
  }
}
