// @ts-check
// Sends a write that must not undo a change which somebody else has saved.

import { ApiError, api } from "../../lib/api.js";

/**
 * Send a write with a condition that the server checks. Until a rolling upgrade has ended, the
 * server refuses conditions. The write is then sent without one, as the previous release sends it.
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
    if (refusesConditions(error)) return api(method, path, { body, key });
    if (error.code === "conflict" && error.details.field === "expected_version")
      error.message = "This has been changed or removed meanwhile. Cancel, and check the list.";
    throw error;
  }
}

/** The first wording is that of a group in an upgrade, and the second that of an older process. */
function refusesConditions(/** @type {ApiError} */ { message }) {
  return /(upgraded: omit |has no argument ")(expected_(version|refunds)|if_absent)\b/.test(
    message,
  );
}
