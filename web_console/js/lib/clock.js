// @ts-check
// The server's time. A device's own clock can be wrong by minutes.

const TOLERANCE_MS = 2000; // The server gives whole seconds, which take a while to arrive.

let offset = 0;

/** Return the server's Unix time in milliseconds, or the device's until that is known. */
export function serverNow() {
  return Date.now() + offset;
}

/**
 * Correct the clock by a time that the server has just sent. It must not come from a cache.
 * @param {number} time in milliseconds; NaN is ignored
 */
export function syncClock(time) {
  if (Math.abs(time - serverNow()) > TOLERANCE_MS) offset = time - Date.now();
}
