// File uploads to the API.

import { ApiError, BASE } from "../lib/api.js";

const TIMEOUT_MS = 120_000;

/**
 * Upload a file as the request body, and resolve to the parsed JSON response.
 *
 * @param path the path below /api/v1
 * @param key the idempotency key of a write
 * @throws ApiError
 */
export async function upload(path, file, { key } = {}) {
  const headers = {
    Accept: "application/json",
    "Content-Type": file.type || "application/octet-stream",
  };
  if (key !== undefined) headers["Idempotency-Key"] = key;
  let response, result;
  try {
    response = await fetch(BASE + path, {
      method: "POST",
      headers,
      body: file,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    result = await response.json();
  } catch (error) {
    if (response && error instanceof SyntaxError) {
      throw new ApiError("internal", `The server responded with status ${response.status}.`, {
        status: response.status,
      });
    }
    throw new ApiError("network", "The upload failed. Check your connection.");
  }
  if (response.ok) return result;
  const { code, message, details } = result.error;
  throw new ApiError(code, message, {
    status: response.status,
    details,
    requestId: response.headers.get("X-Request-Id"),
  });
}
