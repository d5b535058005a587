// @ts-check
// The calls that list, release and email the orders that wait for an item.

import { ApiError, api } from "../../lib/api.js";

const CALLS_MAX = 10;

/** Read a page of an item's waiting orders, with its totals. */
export function listWaiting(/** @type {string} */ item, after = 0) {
  return api("GET", `/preorders?${new URLSearchParams({ item, after: String(after) })}`);
}

/**
 * Release an item's orders: all of them, or the oldest paid ones that `onHand` units fill.
 * @param {string} item @param {number} [onHand]
 */
export function releaseOrders(item, onHand) {
  return postUntilFinished(() =>
    api("POST", "/preorders/release", { body: { item, on_hand: onHand } }),
  );
}

/**
 * Email an item's new date to the waiting customers who have not been told yet.
 * @param {string} item @param {string} [note]
 */
export function announceDelay(item, note) {
  return postUntilFinished(() =>
    api("POST", "/preorders/announce-delay", { body: { item, note } }),
  );
}

/**
 * Repeat a call while it times out, because each attempt changes some more orders.
 * @template T
 * @param {() => Promise<T>} post @returns {Promise<T>}
 */
async function postUntilFinished(post, callsLeft = CALLS_MAX) {
  try {
    return await post();
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== "timeout" || callsLeft === 1) throw error;
    return postUntilFinished(post, callsLeft - 1);
  }
}
