// @ts-check
// Finds the accounts and guests behind an order or an email address.

import { normaliseEmail } from "../../lib/input.js";
import { resolveAlias } from "../orders/aliases.js";
import { findNewestOrders } from "../orders/order_api.js";
import { findBuyers } from "./buyer_api.js";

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

export function isSameAddress(/** @type {string} */ one, /** @type {string} */ other) {
  return normaliseEmail(one).toLowerCase() === normaliseEmail(other).toLowerCase();
}
