// @ts-check
// Asks a customer who has logged in about the orders of the browser's guest.
//
// The shop itself gives her account the orders that have its email address. Any other may be a
// stranger's, so it is listed only if she says so, and only with the rights of its private link.

import { ApiError, api } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { gettext, interpolateNodes, ngettext } from "../../lib/i18n.js";
import { writeStored } from "../../lib/storage.js";
import { Store } from "../../lib/store.js";
import { toast } from "../../lib/toast.js";
import { withRetry } from "../accounts/session.js";
import { errorText } from "../error_texts.js";
import { orderTitle } from "../order_title.js";
import { currentRoute, urlFor } from "../router.js";

const LIST_TIMEOUT_MS = 3000;
const ORDERS_MAX = 100;

function keepPath(/** @type {Api.Order} */ { id }) {
  return `/orders/${encodeURIComponent(id)}/keep`;
}

/** List an order in the session's account. Repeating this is safe. */
export function keepOrder(/** @type {Api.Order} */ order) {
  return withRetry(() => api("POST", keepPath(order), { body: { access_key: order.access_key } }));
}

/** Take an order off that list again. */
export function dropOrder(/** @type {Api.Order} */ order) {
  return withRetry(() => api("DELETE", keepPath(order)));
}

/** Listeners are called when the account has gained orders. Nothing is stored in the browser. */
export class GuestOrders extends Store {
  /** @type {Api.Order | null} */
  #wanted = null;

  constructor(/** @type {import("../accounts/session.js").Session} */ session) {
    super();
    this.session = session;
    writeStored("keeping", undefined); // Release 0.14.0 left private links there.
  }

  /** Resolve to the guest's orders. If they cannot be read, their private links still work. */
  async read() {
    return this.session.isGuest ? await listPlacedOrders() : [];
  }

  /** Return the URL of a login page after which an order is offered. No other login offers it. */
  loginUrlFor(/** @type {Api.Order} */ order) {
    this.#wanted = order;
    return urlFor(["login"], { next: "orders", keep: order.id });
  }

  /** Return the order for whose sake the current login page was opened, if there is one. */
  wantedAtThisLogin() {
    const wanted = this.#wanted;
    return wanted?.id === currentRoute().query.get("keep") && wanted ? [wanted] : [];
  }

  /** Ask whether a new account is to have the newest order's address. Resolve to it, if so. */
  async offerAddress(/** @type {Api.Order[]} */ orders) {
    const email = orders.find((order) => order.contact?.email)?.contact?.email;
    if (!email) return undefined;
    const own = orders.filter((each) => each.contact?.email?.toLowerCase() === email.toLowerCase());
    const question = gettext(
      "If %(email)s is your email address, your account can use it, and take over its orders from this browser.",
    );
    const agrees = await confirmDialog({
      title: gettext("Is this your email address?"),
      text: [
        h("p", { class: "muted" }, interpolateNodes(question, { email: addressOf(own[0]) })),
        listOf(own),
      ],
      confirmLabel: gettext("Use this address"),
      cancelLabel: gettext("Continue without it"),
    });
    return agrees ? email : undefined;
  }

  /** Ask whether to list those of some orders that the account does not have. */
  async offer(/** @type {Api.Order[]} */ orders) {
    this.#wanted = null;
    const { user } = this.session;
    const unlisted = new Map(orders.map((order) => [order.id, order]));
    if (unlisted.size > 0) for (const { id } of await listPlacedOrders()) unlisted.delete(id);
    const left = [...unlisted.values()];
    if (left.length === 0 || this.session.user !== user) return;
    const agrees = await confirmDialog({
      title: ngettext(
        "Add this order to your account?",
        "Add these orders to your account?",
        left.length,
      ),
      text: [listOf(left), h("p", { class: "muted" }, linkRightsText())],
      confirmLabel: gettext("Add to my account"),
      cancelLabel: gettext("Do not add"),
    });
    if (agrees && this.session.user === user) await this.#keepAll(left);
  }

  async #keepAll(/** @type {Api.Order[]} */ orders) {
    const { user } = this.session;
    try {
      for (const order of orders) await keepOrder(order).catch(ignoreFinalRefusal);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const text = gettext("Your orders as a guest could not be added to your account.");
      const retry = () => this.session.user === user && this.#keepAll(orders);
      toast([text, errorText(error)].join(" "), [gettext("Try again"), retry], {
        persistent: true,
      });
    }
    this.changed();
  }
}

/** Return the text that says what an account may do with an order that it has by its link. */
export function linkRightsText() {
  return gettext(
    "Your account only lists such an order, as its private link shows it. You cannot cancel it there, and its emails still go to its own address.",
  );
}

/**
 * Resolve to the session's newest orders, or to none if they cannot be read.
 * @returns {Promise<Api.Order[]>}
 */
async function listPlacedOrders() {
  try {
    /** @type {Api.OrdersPage} */
    const page = await api("GET", `/orders?limit=${ORDERS_MAX}`, { timeout: LIST_TIMEOUT_MS });
    return page.orders.filter((order) => order.placed_at !== null);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return [];
  }
}

function listOf(/** @type {Api.Order[]} */ orders) {
  const item = (/** @type {Api.Order} */ order) =>
    h("li", {}, orderTitle(order), order.contact?.email && [" · ", addressOf(order)]);
  return h("ul", { class: "consequences" }, orders.map(item));
}

function addressOf(/** @type {Api.Order} */ order) {
  return h("bdi", { class: "wrap-anywhere" }, order.contact?.email);
}

/** Pass over an order that has been erased, or that another account owns. */
function ignoreFinalRefusal(/** @type {ApiError} */ error) {
  if (error.code !== "not_found" && error.code !== "conflict") throw error;
}
