// @ts-check
// Notices that a staff member has lost a permission while the page is open.

import { api, onOutcome } from "../../lib/api.js";
import { Poller } from "../widgets/poller.js";
import { StaffAccount } from "./account.js";

/** A former colleague counts as a customer, so other people's orders are not found. */
const SUSPICIOUS_CODES = ["forbidden", "not_found"];

/** Checks the permissions every few seconds, after a refusal, and when a hidden tab returns. */
export class AccessWatch {
  /** @type {Poller | null} */
  #poller = null;

  constructor() {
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
    };
    this.#poller = new Poller(() => api("GET", "/session/rights"), compare);
    this.#poller.start();
    return () => {
      this.#poller?.stop();
      this.#poller = null;
    };
  }
}
