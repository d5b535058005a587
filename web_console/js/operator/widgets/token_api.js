// @ts-check
// The request that revokes an API token or an app's key.

import { ApiError, api } from "../../lib/api.js";

/** Revoke a token. It is no error if a colleague or an earlier attempt has already done so. */
export async function revokeToken(/** @type {string} */ name) {
  try {
    await api("DELETE", `/tokens/${encodeURIComponent(name)}`);
  } catch (error) {
    if (!(error instanceof ApiError && error.code === "not_found")) throw error;
  }
}
