// @ts-check
// Runs actions that call the API. An ApiError is an expected failure; any other error is a bug.

import { ApiError } from "../../lib/api.js";

/**
 * Call `action`, and resolve to its result. If it throws an ApiError, resolve to the result of
 * `onError` instead, or to undefined without one. Other errors are rethrown.
 *
 * Prefer a try statement if the error needs long handling, or must return from the caller.
 *
 * @template T, [U=undefined]
 * @param {() => T | Promise<T>} action
 * @param {(error: ApiError) => U | Promise<U>} [onError]
 */
export async function attempt(action, onError) {
  try {
    return await action();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return onError?.(error);
  }
}

/**
 * Call `attempt` and resolve to its result, with `button` marked as busy meanwhile.
 * @type {(button: Element, ...rest: Parameters<typeof attempt>) => Promise<unknown>}
 */
export function attemptAsBusy(button, action, onError) {
  button.setAttribute("aria-busy", "true");
  return attempt(action, onError).finally(() => button.removeAttribute("aria-busy"));
}

/**
 * Await a read that precedes a write. Its failure must not say that the write may have succeeded.
 * @type {<T>(read: Promise<T>) => Promise<T>}
 */
export function beforeWrite(read) {
  return read.catch((error) => {
    if (!error.outcomeUnknown) throw error;
    throw new ApiError("unavailable", error.message, { requestId: error.requestId });
  });
}

/** Numbers a view's requests, so that a late response does not replace a newer one. */
export class RequestSequence {
  #count = 0;

  /** Count a request, and return a function that tells whether a later one has started. */
  start() {
    this.#count += 1;
    const number = this.#count;
    return () => number !== this.#count;
  }
}

/** Runs one action at a time, for a button or for several that must not act together. */
export class Submission {
  isBusy = false;

  /**
   * Call `attempt` and resolve to its result, with `button` marked as busy meanwhile. Does nothing
   * while an earlier action runs, so test `isBusy` first if other steps precede or follow the call.
   *
   * @param {Element} button
   * @param {() => unknown} action
   * @param {(error: ApiError) => unknown} onError
   */
  async run(button, action, onError) {
    if (this.isBusy) return;
    this.isBusy = true;
    try {
      return await attemptAsBusy(button, action, onError);
    } finally {
      this.isBusy = false;
    }
  }
}
