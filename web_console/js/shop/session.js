// Who is logged in, in this tab and the browser's others.

import { api, ApiError, logIn, logInAsGuest } from "../lib/api.js";
import { onElsewhere, recall, remember } from "../lib/storage.js";
import { pause, Store } from "../lib/store.js";

const ATTEMPTS_MAX = 4;
const RETRY_MS = 700;
const PATIENCE_MS = 1500;
const OPERATOR = "operator";

/**
 * `user` is null where nobody is logged in, and undefined until that is known.
 * `away` says that nobody could say so just now: the name is as last known.
 * `elsewhere` is set by another tab's doing: `[who it was, who it is now or null]`.
 * `expired` is the user whose session has ended under an open page, otherwise null.
 */
export class Session extends Store {
  user = undefined;
  expired = null;
  away = false;
  elsewhere = null;
  #turn = 0;
  #leaving = false;
  #entering = null;

  constructor() {
    super();
    // Another tab has logged in or out: the cookie is shared.
    onElsewhere("session", () => this.load());
    document.addEventListener("visibilitychange", () => {
      if (!document.hidden) this.load();
    });
  }

  /** Whether it is who runs the shop, and has no cart. */
  get operates() {
    return this.user === OPERATOR;
  }

  /** Whether it is somebody who shops without an account. */
  get guest() {
    return Boolean(this.user?.startsWith("~"));
  }

  /** Ask until there is an answer. */
  async load() {
    const turn = (this.#turn += 1);
    const slow = setTimeout(() => this.#guess(turn), PATIENCE_MS);
    let answer = null;
    for (let wait = RETRY_MS; answer === null; wait = Math.min(2 * wait, 8000)) {
      try {
        answer = await api("GET", "/session");
      } catch (error) {
        if (error.code === "unauthenticated") {
          answer = { user: null };
        } else {
          this.#guess(turn);
          await pause(wait);
        }
      }
      if (turn !== this.#turn) break;
    }
    clearTimeout(slow);
    if (turn !== this.#turn) return;
    this.#turn += 1;
    const before = this.user;
    if (before && !this.guest && before !== answer.user) this.elsewhere = [before, answer.user];
    else if (this.elsewhere?.[0] === answer.user) this.elsewhere = null;
    this.#be(answer);
  }

  /** Where nobody can say who is logged in: be who was known last, there or in this browser. */
  async #guess(turn) {
    let user = this.user ?? null;
    if (user === null) {
      try {
        ({ user } = await api("GET", "/session?stale=true"));
      } catch {
        user = recall("user");
      }
    }
    if (turn !== this.#turn || (this.away && this.user === (user ?? undefined))) return;
    if (user !== null && this.user !== user) this.user = user;
    this.away = true;
    this.changed();
  }

  /** @throws ApiError */
  async logIn(username, password) {
    const user = await logIn(username, password);
    this.#turn += 1;
    this.elsewhere = null;
    this.#be({ user });
    remember("session", Date.now());
  }

  /** Shop without an account; once, however often this is asked for. @throws ApiError */
  beGuest() {
    this.#entering ??= this.#enterAsGuest().finally(() => {
      this.#entering = null;
    });
    return this.#entering;
  }

  async #enterAsGuest() {
    const user = await logInAsGuest();
    this.#turn += 1;
    this.#be({ user });
    remember("session", Date.now());
  }

  /** Make an account, which gets a guest's orders, and log in. The same `key` never makes two. @throws ApiError */
  async register(account, key) {
    const body = this.guest ? { ...account, keep_orders: true } : account;
    await insisting(() => api("POST", "/accounts", { body, key }));
    await this.logIn(account.username, account.password);
  }

  logOut() {
    return this.leave(async () => {
      try {
        await api("DELETE", "/session");
      } catch (error) {
        if (error.code !== "unauthenticated") throw error;
      }
    });
  }

  /** Do what ends this session: nobody is asked to log in again. @throws ApiError */
  async leave(end) {
    this.#leaving = true;
    try {
      await end();
    } finally {
      this.#leaving = false;
    }
    this.#turn += 1;
    this.#be({ user: null });
    remember("session", Date.now());
  }

  /** Some call was answered `unauthenticated`: whoever shows this asks to log in. */
  ended() {
    // Who logs out has ended it: others may hear of that before the answer comes.
    if (this.#leaving) return;
    if (!this.user && this.expired === null) return;
    // A guest has no password to come back by.
    if (this.user && !this.guest) this.expired = this.user;
    this.user = null;
    this.changed();
  }

  #be({ user }) {
    const same = user === this.user && !this.away;
    // Only the name, for when the shop cannot say it: the session is its cookie.
    remember("user", user ?? undefined);
    this.away = false;
    this.user = user;
    if (user !== null) this.expired = null;
    if (!same) this.changed();
  }
}

/**
 * Do a write until its outcome is known, or `attemptsMax` times. It must carry a key: then
 * repeating it is safe. What goes wrong within the shop gets no more than `ATTEMPTS_MAX`.
 *
 * @throws ApiError the last one
 */
export async function insisting(write, attemptsMax = ATTEMPTS_MAX) {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await write();
    } catch (error) {
      const most = error.code === "internal" ? ATTEMPTS_MAX : attemptsMax;
      if (!(error instanceof ApiError) || !error.passing || attempt >= most) throw error;
      await pause(RETRY_MS * Math.min(attempt, ATTEMPTS_MAX));
    }
  }
}
