// @ts-check
// Sends a write that must not undo a change which somebody else has saved.

import { ApiError, api } from "../../lib/api.js";

/**
 * Send a write with a condition that the server checks. Until a rolling upgrade has ended, the
 * server may refuse a new kind of condition. The write is then sent without it.
 *
 * @template {Api.Method} Method
 * @template {string} Path
 * @param {Method} method
 * @param {Path} path
 * @param {{ expected_version?: number, expected_refunds?: number, if_absent?: boolean,
 *   expected?: object }} condition
 * @param {{ body?: object, key?: string }} [options]
 */
export async function writeIf(method, path, condition, { body = {}, key } = {}) {
  try {
    return await api(method, path, { body: { ...body, ...condition }, key });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (refusesCondition(error, condition)) return api(method, path, { body, key });
    if (error.code === "conflict" && error.details.field === "expected_version")
      error.message = "This has been changed or removed meanwhile. Cancel, and check the list.";
    throw error;
  }
}

function refusesCondition(
  /** @type {ApiError} */ { details, message },
  /** @type {object} */ condition,
) {
  // A process without `versions.EXPECTED_VALUES` does not know the argument at all.
  const argument = details.argument ?? /has no argument "(expected)"/.exec(message)?.[1];
  return argument in condition;
}

/**
 * Return the fields that somebody else has changed, if that is why a write was refused.
 * @param {unknown} error @returns {{ field: string, item?: string }[]}
 */
export function changedMeanwhile(error) {
  const isOutdated = error instanceof ApiError && error.details.reason === "changed_meanwhile";
  return isOutdated ? error.details.changed : [];
}
