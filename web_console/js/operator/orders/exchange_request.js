// @ts-check
// Creates an exchange's free order and restocks the returned units, each at most once.

import { ApiError, api } from "../../lib/api.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { readRequest, storeRequest } from "./new_order_request.js";
import { orderName } from "./order_labels.js";

/**
 * An exchange in progress. `units` describes the returned units, and `refusal` says why they were
 * not restocked.
 * @typedef {{ body: { returned: Api.RequestedLine[], notify: boolean }, key: string,
 *   sentAt: number, restock?: boolean, units?: string, created?: Api.Order,
 *   refusal?: string }} ExchangeRequest
 */

/** Return the name under which a tab stores an unfinished exchange. */
export function requestName(
  /** @type {Api.Order} */ order,
  /** @type {{ user: string }} */ account,
) {
  return `${account.user} exchange ${order.id}`;
}

/**
 * Send the calls that `request` still needs, and keep it until their outcomes are known.
 * @param {string} name
 * @param {ExchangeRequest} request which gains `created` and `refusal`
 */
export async function sendExchange(name, request) {
  storeRequest(name, request);
  try {
    request.created ??= await api("POST", "/orders", request);
    storeRequest(name, request);
    const items = request.body.returned.map(({ item, quantity }) => ({
      ids: [item],
      quantity_change: quantity,
    }));
    const key = `${request.key}-stock`;
    if (request.restock) await api("PATCH", "/inventory", { body: { items }, key });
  } catch (error) {
    if (!(error instanceof ApiError) || mayRetry(error)) throw error;
    storeRequest(name, null);
    if (!request.created) throw error;
    request.refusal = error.message;
  }
  storeRequest(name, null);
}

/** Return whether an error leaves open what an earlier attempt did. */
export function mayRetry(/** @type {ApiError} */ { isTransient, code, details }) {
  return isTransient ? !details.upgrading : ["unauthenticated", "rate_limited"].includes(code);
}

/** Offer to finish an interrupted exchange, and return whether there is one. */
export function resumeExchange(
  /** @type {string} */ name,
  /** @type {ExchangeRequest | null} */ request = null,
) {
  request ??= readRequest(name);
  if (!request) return false;
  const { created, units } = request;
  const text = created
    ? `Order ${orderName(created)} was created, but ${units} may not be back in stock.`
    : `It is not known yet whether ${units} was exchanged.`;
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

/** Go to the new order, after a warning if the returned units were not restocked. */
export function showExchange(/** @type {ExchangeRequest} */ { created, restock, refusal, units }) {
  if (!created) throw new Error("The exchange has not been sent.");
  const text = `Order ${orderName(created)} created.`;
  const open = () => location.assign(`#orders/${encodeURIComponent(created.id)}`);
  if (!refusal) {
    toast(restock ? `${text} ${units} restocked.` : text);
    return open();
  }
  openFormDialog({
    title: "The returned items were not restocked",
    notice: warningNotice(`${text} Add ${units} to the stock under Products.`, refusal),
    confirmLabel: "View the new order",
    cancelLabel: "Close",
    send: () => {},
    done: open,
  });
}
