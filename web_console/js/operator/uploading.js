// Files that the server gets.

import { ApiError, BASE } from "../lib/api.js";

const TIMEOUT_MS = 120_000;

/**
 * Send a file as it is; resolves to the answer's JSON.
 *
 * @param path below /api/v1
 * @param key the idempotency key of a write
 * @throws ApiError
 */
export async function upload(path, file, { key } = {}) {
  const headers = {
    Accept: "application/json",
    "Content-Type": file.type || "application/octet-stream",
  };
  if (key !== undefined) headers["Idempotency-Key"] = key;
  let response, answer;
  try {
    response = await fetch(BASE + path, {
      method: "POST",
      headers,
      body: file,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    answer = await response.json();
  } catch (error) {
    if (response && error instanceof SyntaxError) {
      throw new ApiError("internal", `The server answered ${response.status}.`, {
        status: response.status,
      });
    }
    throw new ApiError("network", "The file did not arrive. The connection may be down.");
  }
  if (response.ok) return answer;
  const { code, message, details } = answer.error;
  throw new ApiError(code, message, {
    status: response.status,
    details,
    requestId: response.headers.get("X-Request-Id"),
  });
}
