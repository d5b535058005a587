// @ts-check
// Notices that a staff member has lost a permission while the page is open.

import { api, onOutcome } from "../../lib/api.js";
import { Poller } from "../widgets/poller.js";
import { StaffAccount } from "./account.js";

/** A former colleague counts as a customer, so other people's orders are not found. */
const SUSPICIOUS_CODES = ["forbidden", "not_found"];

const INPUT_EVENTS = ["keydown", "pointerdown", "pointermove", "wheel"];

/** The checks pause this long after the last input, because each one keeps the session alive. */
const UNATTENDED_MS = 5 * 60_000;

/**
 * Checks the permissions every few seconds while somebody uses the page, after a refusal, and when a
 * hidden tab returns.
 */
export class AccessWatch {
  /** @type {Poller | null} */
  #poller = null;
  #usedAt = Date.now();

  constructor() {
    for (const name of INPUT_EVENTS)
      addEventListener(name, () => this.#onInput(), { capture: true, passive: true });
    onOutcome((/** @type {string} */ code, /** @type {string} */ _, /** @type {string} */ path) => {
      if (SUSPICIOUS_CODES.includes(code) && path !== "/session/rights") this.#poller?.start();
    });
    document.addEventListener("visibilitychange", () => document.hidden || this.#poller?.start());
  }

  /**
   * Start watching an account, and return a function that stops the watch.
   *
   * @param {StaffAccount} account
   * @param {(current: StaffAccount) => void} onLoss gets the account with what it has left
   */
  start(account, onLoss) {
    const compare = (/** @type {object} */ permissions) => {
      const current = new StaffAccount(account.user, permissions);
      if (!current.hasPermissionsOf(account)) onLoss(current);
      else if (this.#isUnattended) this.#poller?.stop();
    };
    this.#poller = new Poller(() => api("GET", "/session/rights"), compare);
    this.#poller.start();
    return () => {
      this.#poller?.stop();
      this.#poller = null;
    };
  }

  get #isUnattended() {
    return Date.now() - this.#usedAt > UNATTENDED_MS;
  }

  #onInput() {
    if (this.#isUnattended) this.#poller?.start();
    this.#usedAt = Date.now();
  }
}
