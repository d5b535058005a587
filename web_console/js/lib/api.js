// The client for the HTTP API, and its error type.

import { syncClock } from "./clock.js";
import { writeStored } from "./storage.js";

export const BASE = "/api/v1";
const TIMEOUT_MS = 15_000;

/**
 * A failed API call.
 *
 * `code` is an error code of the API (such as `bad_request`), or `network` if no response arrived.
 * `outcomeUnknown` means that the call may have succeeded anyway; retry it with the same
 * idempotency key to find out. `requestId` identifies the request in the server's log. It is null
 * for a rejected request, whose message already explains the problem.
 */
export class ApiError extends Error {
  constructor(code, message, { status = 0, details = {}, requestId = null } = {}) {
    super(message);
    this.name = "ApiError";
    this.code = code;
    this.status = status;
    /** @type {Record<string, any>} */
    this.details = details;
    this.outcomeUnknown = code === "timeout" || code === "internal" || code === "network";
    this.requestId = this.isTransient ? requestId : null;
    this.retryAfter = Number(details.retry_after) || null;
  }

  /** Whether the failure is temporary, so that the same request may succeed later. */
  get isTransient() {
    if (this.details.reason === "account_lost") return false;
    return this.outcomeUnknown || ["unavailable", "overloaded", "not_leader"].includes(this.code);
  }
}

/** Return a new idempotency key: 128 random bits as 32 hexadecimal digits. */
export function newIdempotencyKey() {
  // crypto.randomUUID() is unavailable on pages that are served over plain HTTP.
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/**
 * Call the API, and resolve to the parsed JSON response, or to null if it is empty.
 *
 * @template {Api.Method} Method
 * @template {string} Path
 * @param {Method} method
 * @param {Path} path the path below /api/v1, with a leading slash; the caller must URL-encode
 *   user input
 * @param {object} [options]
 * @param {unknown} [options.body]
 * @param {string} [options.key] the idempotency key of a write
 * @param {string | null} [options.accessKey] the secret of an order's private link, which must stay
 *   out of the URL
 * @param {AbortSignal} [options.signal]
 * @param {number} [options.timeout] in milliseconds
 * @returns {Promise<Api.Response<Method, Path>>}
 * @throws ApiError
 */
export async function api(
  method,
  path,
  { body, key, accessKey, signal, timeout = TIMEOUT_MS } = {},
) {
  const headers = { Accept: "application/json" };
  if (body !== undefined) headers["Content-Type"] = "application/json";
  if (key !== undefined) headers["Idempotency-Key"] = key;
  if (accessKey) headers["Access-Key"] = accessKey;
  signal?.throwIfAborted();
  const request = new AbortController();
  const abort = () => request.abort(signal?.reason);
  const timer = setTimeout(abort, timeout);
  signal?.addEventListener("abort", abort);
  let response, text;
  try {
    response = await fetch(BASE + path, {
      method,
      headers,
      body: body === undefined ? undefined : JSON.stringify(body),
      cache: "no-store",
      credentials: "same-origin",
      signal: request.signal,
    });
    syncClock(Date.parse(response.headers.get("Date") ?? ""));
    text = await response.text();
  } catch (error) {
    if (signal?.aborted) throw error;
    notifyListeners("network", method, path);
    throw new ApiError("network", "The server did not respond. Check your connection.");
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
  const result = parseJson(text);
  if (response.ok) {
    notifyListeners(null, method, path);
    return result;
  }
  const { code = "internal", message = "", details = {} } = result?.error ?? {};
  const retryAfter = response.headers.get("Retry-After");
  if (retryAfter !== null) details.retry_after ??= Number(retryAfter);
  notifyListeners(code, method, path);
  throw new ApiError(code, message || `The server responded with status ${response.status}.`, {
    status: response.status,
    details,
    requestId: details.request_id ?? response.headers.get("X-Request-Id"),
  });
}

/**
 * Log in, and resolve to the username. Only an account with a second factor needs `code`.
 * @throws ApiError, also if the browser blocks cookies
 */
export async function logIn(username, password, code) {
  const body = { username, password, code };
  const { user, common_password } = await api("POST", "/session", { body });
  // Remember this for customers too, who may become staff during the session.
  writeStored("commonPassword", common_password);
  let sessionUser;
  try {
    sessionUser = (await api("GET", "/session")).user;
  } catch {
    return user; // Only the cookie check failed. The login itself succeeded.
  }
  if (sessionUser !== null) return user;
  throw cookiesBlockedError();
}

/** Return the error for a browser that has not kept the session cookie. */
export function cookiesBlockedError() {
  return new ApiError(
    "bad_request",
    "Your browser is blocking cookies for this site. Allow them and try again.",
    { details: { reason: "cookies_blocked" } },
  );
}

const listeners = [];

/** Call `listener(code, method, path)` after every API call. `code` is null on success. */
export function onOutcome(listener) {
  listeners.push(listener);
}

function notifyListeners(code, method, path) {
  for (const listener of listeners) listener(code, method, path);
}

function parseJson(text) {
  try {
    return text === "" ? null : JSON.parse(text);
  } catch {
    return null;
  }
}
