// API calls for the order in the page's URL, with the customer's session or a private link.

import { api } from "../../lib/api.js";
import { withRetry } from "../accounts/session.js";
import { listOwnReviews } from "../own_reviews.js";
import { currentRoute, replaceUrl, urlFor } from "../router.js";

const PAYMENT_TIMEOUT_MS = 30_000;

function orderId() {
  return currentRoute().path[1];
}

function callPath(suffix) {
  return `/orders/${encodeURIComponent(orderId())}${suffix}`;
}

/** Return the access key from the order's private link, or undefined. */
export function accessKey() {
  return currentRoute().query.get("key") ?? keptAccessKey();
}

/** Return the URL of the order, or of a page below it. A private link stays a private link. */
export function orderUrl(...below) {
  return urlFor(["orders", orderId(), ...below], { key: accessKey() });
}

/** Fetch the order. If its private link is outdated, the customer's session may still open it. */
export async function fetchOrder(session, stale) {
  const [ownPath, id] = [callPath(stale ? "?stale=true" : ""), orderId()];
  if (!accessKey()) return api("GET", ownPath);
  try {
    return await api("POST", callPath("/view"), { body: { access_key: accessKey() } });
  } catch (error) {
    if (error.code !== "not_found") throw error;
    await session.ready;
    if (!session.user || session.isOperator) throw error;
    const order = await api("GET", ownPath);
    if (orderId() === id) forgetAccessKey();
    return order;
  }
}

/** Go on with the customer's session instead of the private link. */
export function forgetAccessKey() {
  const { path, query } = currentRoute();
  replaceUrl(urlFor(path, { ...Object.fromEntries(query), key: undefined }));
  try {
    sessionStorage.removeItem(`cartnet.order.${orderId()}`);
  } catch {
    // Storage is blocked, so it has no key.
  }
}

/** Resolve to the URL of Stripe's page for paying the order. */
export async function startPayment() {
  keepAccessKey();
  return (await paymentCall("/pay")).url;
}

/** Have the shop ask Stripe whether the order is paid, and resolve to the order. */
export function checkPayment() {
  return paymentCall("/check-payment");
}

/** Resolve to the rows of the QR code for the order's bank transfer, or to null. */
export async function fetchTransferQr() {
  return (await paymentCall("/transfer-qr")).transfer_qr;
}

/**
 * Resolve to the order's products with their reviews, and the `refusal` of further ones.
 */
export function fetchOwnReviews() {
  return listOwnReviews(orderId(), accessKey());
}

/** Send a review of one of the order's products, and resolve to it. Repeating this is safe. */
export function submitReview(review) {
  const [path, body] = [callPath("/product-reviews"), { ...review, access_key: accessKey() }];
  return withRetry(() => api("POST", path, { body }));
}

function paymentCall(suffix) {
  const body = { access_key: accessKey() };
  return api("POST", callPath(suffix), { body, timeout: PAYMENT_TIMEOUT_MS });
}

// Stripe is not given the private link, so this tab keeps its key for the customer's return.
function keepAccessKey() {
  try {
    if (accessKey()) sessionStorage.setItem(`cartnet.order.${orderId()}`, accessKey());
  } catch {
    // Storage is blocked. The customer can open the private link again.
  }
}

function keptAccessKey() {
  try {
    return sessionStorage.getItem(`cartnet.order.${orderId()}`) ?? undefined;
  } catch {
    return undefined;
  }
}
