// @ts-check
// Sends a write that must not undo a change which somebody else has saved.

import { ApiError, api } from "../../lib/api.js";

/**
 * Send a write with a condition that the server checks.
 *
 * @template {Api.Method} Method
 * @template {string} Path
 * @param {Method} method
 * @param {Path} path
 * @param {{ expected_version?: number, expected_refunds?: number, if_absent?: boolean }} condition
 * @param {{ body?: object, key?: string }} [options]
 */
export async function writeIf(method, path, condition, { body = {}, key } = {}) {
  try {
    return await api(method, path, { body: { ...body, ...condition }, key });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.code === "conflict" && error.details.field === "expected_version")
      error.message = "This has been changed or removed meanwhile. Cancel, and check the list.";
    throw error;
  }
}
