// The shop's public settings, from the page and later from GET /shop.

import { api } from "../lib/api.js";
import { setAttribute } from "../lib/dom.js";
import { onStorageChange, readStored } from "../lib/storage.js";
import { Store, sleep } from "../lib/store.js";

const RETRY_MS = 5000;
const REFRESH_MS = 60_000;

/** Return whether pages may show how many units are left. This is known before `ready`. */
export function isStockPublic() {
  return !("privateStock" in document.documentElement.dataset);
}

/** Return the settings that the server has put in the page, or null if they must be fetched. */
function settingsInPage() {
  // A page from the browser's history can be of any age.
  if (performance.getEntriesByType("navigation")[0]?.type === "back_forward") return null;
  return JSON.parse(document.getElementById("shop-settings")?.textContent ?? "null");
}

/**
 * The shop's settings. The defaults below apply until the promise `ready` resolves.
 *
 * - `ask` names the contact fields that a checkout requires.
 * - `pages` are `{ name, url }` links, and `accept` names the page that customers must accept.
 * - `guests` is true if customers can buy without an account.
 * - `payment_url` is where orders are paid, and `payment_text` gives other payment instructions.
 * - `shipping`, `shipping_free_from` and `tax` (a percentage) are null if they are not set.
 * - `shipping_methods`, `tax_rates` and `payment_methods` replace those settings unless empty.
 * - `country` is the shop's own country, or null, and `ships_to` lists those that it serves.
 * - `mail` is true if the shop emails password reset links, and null if that is unknown.
 * - `statistics` is "all" if orders record where their customers came from.
 */
export class ShopSettings extends Store {
  name = document.documentElement.dataset.shop ?? "cartnet";
  always_light = "alwaysLight" in document.documentElement.dataset;
  address = null;
  ask = [];
  guests = false;
  pages = [];
  accept = null;
  payment_url = null;
  payment_text = null;
  shipping = null;
  shipping_free_from = null;
  tax = null;
  country = null;
  prices_include_tax = true;
  tax_rates = [];
  shipping_methods = [];
  ships_to = [];
  payment_methods = [];
  mail = null;
  stripe = null;
  statistics = "off";

  /** Whether the settings are known, or the first request for them has failed. */
  loaded = false;

  /** A number that changes whenever different settings are loaded. */
  revision = 0;

  /** Whether the currency or the language has changed since this page was loaded. */
  outdated = false;

  #response = null; // The last response, as JSON.
  #isLoading = false;
  #closedMeanwhile = undefined; // The `closed` that a watch has reported since the last request.

  constructor(socket) {
    super();
    this.ready = this.#load(settingsInPage());
    let wasDisconnected = false;
    socket.addEventListener("state", () => {
      if (["reconnecting", "offline"].includes(socket.state)) wasDisconnected = true;
      if (!wasDisconnected || socket.state !== "live") return;
      wasDisconnected = false;
      this.refresh(); // The server may have restarted with new settings.
    });
    const refreshIfVisible = () => document.hidden || this.refresh();
    document.addEventListener("visibilitychange", refreshIfVisible);
    setInterval(refreshIfVisible, REFRESH_MS);
    onStorageChange("trial", () => this.changed());
  }

  /** The secret with which this browser may order although the shop is closed, or undefined. */
  get trial() {
    const stored = this.closed ? readStored("trial") : null;
    return stored && Date.now() < stored.until ? stored.secret : undefined;
  }

  /** Whether the shop would refuse this browser's checkout, because it is closed. */
  get refusesOrders() {
    return Boolean(this.closed) && this.trial === undefined;
  }

  /**
   * Take over a watch's news that the shop is open or closed. The `revision` stays, or every
   * waiting visitor would fetch their page at the same moment.
   */
  setClosed(closed) {
    this.#closedMeanwhile = closed;
    if (this.#response === null || closed === this.closed) return;
    this.closed = closed;
    this.changed();
  }

  /** Load the settings again, because the owner can change them at any time. */
  refresh() {
    if (!this.#isLoading) this.#load();
  }

  /** Whether the shop collects payment and has instructions for it. */
  get collectsPayment() {
    if (this.payment_methods.length > 0) return true;
    return (
      this.payment_minutes !== null && (this.payment_url !== null || this.payment_text !== null)
    );
  }

  /** Return the URL at which an order is paid, or null if the shop has none. */
  paymentLink(order) {
    return this.payment_url === null ? null : this.payment_url + encodeURIComponent(order.id);
  }

  async #load(known = null) {
    this.#isLoading = true;
    for (;;) {
      this.#closedMeanwhile = undefined;
      try {
        // Known settings are awaited too, so that the page can subscribe before they apply.
        this.#apply(await (known ?? api("GET", "/shop")));
        break;
      } catch (error) {
        if (!error.isTransient) break;
        await sleep(RETRY_MS);
      }
    }
    this.#isLoading = false;
    if (!this.loaded) {
      this.loaded = true;
      this.changed();
    }
    return this;
  }

  #apply(response) {
    if (JSON.stringify(response) === this.#response) return;
    const differs = ["currency", "decimals", "language"].some((key) => response[key] !== this[key]);
    if (this.#response !== null && differs) this.outdated = true;
    this.#response = JSON.stringify(response);
    Object.assign(this, response, { closed: this.#closedMeanwhile ?? response.closed });
    setAttribute(document.documentElement, "data-private-stock", response.public_stock === false);
    setAttribute(document.documentElement, "data-always-light", this.always_light);
    this.revision += 1;
    this.loaded = true;
    this.changed();
  }
}
