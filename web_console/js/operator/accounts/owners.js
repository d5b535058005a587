// @ts-check
// Finds the accounts and guests behind an order or an email address.

import { ALIAS_PREFIX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { normaliseEmail } from "../../lib/input.js";
import { findNewestOrders } from "../orders/order_api.js";
import { findBuyers } from "./buyer_api.js";

/** Fetch an account by its username or its alias. */
export function getAccount(/** @type {string} */ user) {
  return api("GET", `/account?${new URLSearchParams({ user })}`);
}

/** Resolve to the `owners` of an address's orders, and the `holders` who have it as their own. */
export async function findUsersOf(/** @type {string} */ email) {
  const [found, orders] = await Promise.all([
    findBuyers({ text: email }),
    findNewestOrders({ buyer: email }, Infinity),
  ]);
  return { owners: await findOwners(orders), holders: accountsWith(found.accounts, email) };
}

/**
 * Return the usernames of the accounts that have an address as their own.
 *
 * @param {Api.FoundAccount[]} found the accounts that a search for the address has found
 * @param {string} email
 */
export function accountsWith(found, email) {
  return found.filter((each) => isSameAddress(each.email ?? "", email)).map(({ user }) => user);
}

/** Resolve to the owners of some orders. An account has its username there, and not its alias. */
export async function findOwners(/** @type {Api.Order[]} */ orders) {
  const users = new Set(orders.flatMap(({ user }) => user ?? []));
  return [...new Set(await Promise.all([...users].map(resolveAlias)))];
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

export function isSameAddress(/** @type {string} */ one, /** @type {string} */ other) {
  return normaliseEmail(one).toLowerCase() === normaliseEmail(other).toLowerCase();
}
