// @ts-check
// The one path that every login in the shop takes, so that a guest loses nothing by it.

import { emailError } from "./credentials.js";

/**
 * @typedef {{ session: import("./session.js").Session,
 *   cartMerge: { aroundLogin(logIn: () => Promise<void>): Promise<void> },
 *   guestOrders: GuestOrders }} Shop
 * @typedef {{ read(): Promise<Api.Order[]>, wantedAtThisLogin(): Api.Order[],
 *   offerAddress(orders: Api.Order[]): Promise<string | undefined>,
 *   offer(orders: Api.Order[]): Promise<void> }} GuestOrders
 * @typedef {{ username: string, password: string, email?: string }} NewAccount
 */

/**
 * Log in, and carry over a guest's cart and orders.
 *
 * @param {Shop} shop
 * @param {{ username: string, password: string, code?: string }} login
 * @throws ApiError
 */
export async function logIn(shop, { username, password, code }) {
  const orders = await shop.guestOrders.read();
  await carryOver(shop, orders, () => shop.session.logIn(username, password, code));
}

/**
 * Create an account and log in. An account without an email address is offered that of the guest's
 * orders. Repeating this with the same idempotency `key` creates only one account.
 *
 * @param {Shop} shop
 * @param {NewAccount} account
 * @param {string} key
 * @param {{ isEmailPrefilled: boolean }} form whether the address is from the guest's checkout. It
 *   may then be an earlier person's, and so does not count as an answer.
 * @throws ApiError
 */
export async function register(shop, account, key, { isEmailPrefilled }) {
  const orders = await shop.guestOrders.read();
  let email = isEmailPrefilled && orders.length > 0 ? undefined : account.email;
  if (emailError(account.username) !== "") email ??= await shop.guestOrders.offerAddress(orders);
  await carryOver(shop, orders, () => shop.session.register({ ...account, email }, key));
}

/**
 * @param {Shop} shop
 * @param {Api.Order[]} orders the guest's orders, which cannot be read after the login
 * @param {() => Promise<void>} startSession
 */
async function carryOver({ cartMerge, guestOrders, session }, orders, startSession) {
  const wanted = guestOrders.wantedAtThisLogin();
  await cartMerge.aroundLogin(startSession);
  if (!session.isOperator) guestOrders.offer([...wanted, ...orders]);
}
