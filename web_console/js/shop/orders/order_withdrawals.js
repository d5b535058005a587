// @ts-check
// The customer's statements of withdrawal on the pages of their orders.

import { h } from "../../lib/dom.js";
import { formatDateTime } from "../../lib/format.js";
import { gettext } from "../../lib/i18n.js";
import { allows, isOwedOnInvoice, paymentOf } from "../../lib/order_state.js";
import { Store } from "../../lib/store.js";
import { listOwnWithdrawals } from "../own_withdrawals.js";
import { accessKey } from "./order_api.js";

/** Return whether an order asks for a payment that an open withdrawal makes needless. */
export function asksForPayment(/** @type {Api.Order} */ order) {
  const awaitsVoucher = paymentOf(order) === "clearing" && Boolean(order.payment_action);
  return allows(order, "pay") || awaitsVoucher || isOwedOnInvoice(order);
}

/** The withdrawals of an order that is shown. */
export class OrderWithdrawals extends Store {
  /** @type {{ order: string, found: Api.OrderWithdrawal[], isComplete: boolean } | null} */
  #request = null;

  /** True if the shop has yet to resolve one of the order's withdrawals. */
  get isOpen() {
    return this.#request?.found.some((each) => !each.resolved_at) ?? false;
  }

  /** Request them once for each visit, because that asks every shard, and the page polls. */
  async load(/** @type {string} */ order, key = accessKey()) {
    if (this.#request?.order !== order) this.#request = { order, found: [], isComplete: false };
    const request = this.#request;
    if (request.isComplete) return;
    request.isComplete = true;
    try {
      const response = await listOwnWithdrawals(order, key);
      request.found = response.withdrawals;
      request.isComplete = !response.missing_shards;
    } catch {
      request.isComplete = false; // The order is shown without them until the next poll.
    }
    if (request === this.#request && request.found.length > 0) this.changed();
  }

  /** Record that an order has just been placed, and so has none. */
  skip(/** @type {string} */ order) {
    this.#request = { order, found: [], isComplete: true };
  }

  clear() {
    this.#request = null;
  }

  /** Create the card that lists them, or return null if there are none. */
  card() {
    const found = this.#request?.found ?? [];
    if (found.length === 0) return null;
    const title = h("h2", { id: "withdrawals-title" }, gettext("Your withdrawal"));
    return h(
      "section",
      { class: "card order-past", id: "withdrawals", "aria-labelledby": title.id },
      h("div", { class: "card-head" }, title),
      h("ol", { class: "history card-pad", role: "list" }, found.map(statement)),
    );
  }
}

function statement(/** @type {Api.OrderWithdrawal} */ { received_at, resolved_at, text }) {
  const state = resolved_at ? gettext("Dealt with by the shop") : gettext("Received by the shop");
  return h(
    "li",
    {},
    h("strong", {}, state),
    h("time", { class: "small muted" }, formatDateTime(resolved_at ?? received_at)),
    text && h("p", { class: "typed wrap-anywhere", dir: "auto" }, text),
  );
}
