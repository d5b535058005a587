// @ts-check
// Creates an exchange's free order at most once, even if the tab is reloaded.

import { ApiError, api } from "../../../lib/api.js";
import { toast } from "../../../lib/toast.js";
import { warningNotice } from "../../widgets/error_notice.js";
import { openFormDialog } from "../../widgets/form_dialog.js";
import { readRequest, storeRequest } from "../new_order_request.js";
import { countUnits } from "../order_copies.js";
import { orderName } from "../order_labels.js";

/**
 * An exchange in progress. `units` describes the returned units.
 * @typedef {{ body: { returned: Api.RequestedLine[], notify: boolean, restock_returned?: boolean },
 *   key: string, sentAt: number, units?: string, created?: Api.Order }} ExchangeRequest
 */

/** Return the name under which a tab stores an unfinished exchange. */
export function requestName(
  /** @type {Api.Order} */ order,
  /** @type {{ user: string }} */ account,
) {
  return `${account.user} exchange ${order.id}`;
}

/**
 * Send a request, and keep it until its outcome is known.
 * @param {string} name
 * @param {ExchangeRequest} request which gains `created`
 */
export async function sendExchange(name, request) {
  storeRequest(name, request);
  try {
    request.created ??= await api("POST", "/orders", request);
  } catch (error) {
    if (error instanceof ApiError && !mayRetry(error)) storeRequest(name, null);
    throw error;
  }
  storeRequest(name, null);
}

/** Return whether an error leaves open what an earlier attempt did. */
export function mayRetry(/** @type {ApiError} */ { isTransient, code }) {
  return isTransient || ["unauthenticated", "rate_limited"].includes(code);
}

/** Offer to finish an interrupted exchange, and return whether there is one. */
export function resumeExchange(
  /** @type {string} */ name,
  /** @type {ExchangeRequest | null} */ request = null,
) {
  request ??= readRequest(name);
  if (!request) return false;
  const text = `It is not known yet whether ${request.units} was exchanged.`;
  openFormDialog({
    title: "The exchange is not finished",
    notice: warningNotice(text, "Trying again is safe: nothing is ordered or restocked twice."),
    confirmLabel: "Try again",
    cancelLabel: "Later",
    send: () => sendExchange(name, request),
    done: () => showExchange(request),
  });
  return true;
}

/** Go to the new order. */
export function showExchange(/** @type {ExchangeRequest} */ { body, created, units }) {
  if (!created) throw new Error("The exchange has not been sent.");
  const text = `Order ${orderName(created)} created.`;
  const sold = created.staff_entry?.returned_sold ?? body.returned;
  const isRestocked = body.restock_returned && countUnits(sold) === countUnits(body.returned);
  toast(isRestocked ? `${text} ${units} restocked.` : text);
  location.assign(`#orders/${encodeURIComponent(created.id)}`);
}
