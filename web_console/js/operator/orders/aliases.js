// @ts-check
// Finds the account behind an alias, the name under which it owns orders on other shards.

import { ALIAS_PREFIX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";

/** Fetch an account by its username or its alias. */
export function getAccount(/** @type {string} */ user) {
  return api("GET", `/account?${new URLSearchParams({ user })}`);
}

/**
 * Resolve to the username for an account's alias, and to any other name unchanged.
 *
 * @param {string} user
 * @returns {Promise<string>}
 */
export async function resolveAlias(user) {
  if (!user.startsWith(ALIAS_PREFIX)) return user;
  try {
    return (await getAccount(user)).user;
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== "not_found") throw error;
    return user; // The account is gone, so its orders count as a guest's.
  }
}
