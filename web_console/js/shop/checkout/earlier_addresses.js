// @ts-check
// Lets a customer who has logged in choose an address from one of their earlier orders.

import { api } from "../../lib/api.js";
import { namedCountries } from "../../lib/country_names.js";
import { h, setText } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { Store, sleep } from "../../lib/store.js";
import { choiceList } from "./choice_list.js";
import { addressEntries } from "./order_draft.js";

const ORDERS_MAX = 20;
const ADDRESSES_MAX = 5;
const WAIT_MS = 1000;

/**
 * @typedef {import("./draft.js").Draft} Draft
 *
 * @typedef {object} EarlierAddress
 * @property {Api.PostalAddress} address
 * @property {string} label
 * @property {string} vatId the order's VAT ID if its invoice had this address, otherwise ""
 * @property {string | null} phone null for a billing address, which leaves the phone number as it is
 */

/** The addresses in the latest orders of the draft's user. */
export class EarlierAddresses extends Store {
  #draft;
  /** @type {{user: string, orders: Api.Order[], isAwaited: boolean} | null} */
  #request = null;

  /** @param {Draft} draft */
  constructor(draft) {
    super();
    this.#draft = draft;
    draft.subscribe(() => {
      if (draft.user !== this.#request?.user) this.clear();
    });
  }

  /** Whether the form should stay hidden for a moment, as the list would push its fields down. */
  get isAwaited() {
    return this.#request?.isAwaited ?? false;
  }

  /** Request the orders, unless they have been requested already or the user has no account. */
  async load() {
    const { user, isGuest } = this.#draft;
    if (user === null || isGuest || this.#request !== null) return;
    // Each request keeps its own response, so that a late one cannot reach the next user.
    this.#request = { user, orders: [], isAwaited: true };
    const request = this.#request;
    const stopWaiting = () => {
      request.isAwaited = false;
      if (request === this.#request) this.changed();
    };
    sleep(WAIT_MS).then(() => request.isAwaited && stopWaiting());
    try {
      const page = await api("GET", `/orders?limit=${ORDERS_MAX}`);
      request.orders = page.orders.filter((order) => !order.by_link);
    } catch {
      // The customer can still type the address.
    }
    stopWaiting();
  }

  clear() {
    this.#request = null;
  }

  /**
   * Return the different addresses, newest first.
   *
   * @param {boolean} isBilling whether to list billing addresses instead of delivery addresses
   * @param {string[] | null} countries the codes of the countries to include, or null for all
   */
  list(isBilling, countries) {
    /** @type {Map<string, EarlierAddress>} */
    const found = new Map();
    for (const order of this.#request?.orders ?? []) {
      const billed = order.billing_address ?? order.address;
      const address = isBilling ? billed : order.address;
      if (!address || (countries !== null && !countries.includes(address.country))) continue;
      const vatId = address === billed ? (order.vat_id ?? "") : "";
      const phone = isBilling ? null : (order.contact?.phone ?? "");
      const label = describe(address, isBilling ? vatId : "");
      const key = label.toLowerCase();
      if (!found.has(key)) found.set(key, { address, label, vatId, phone });
    }
    return [...found.values()].slice(0, ADDRESSES_MAX);
  }
}

/**
 * Create a list of earlier addresses. It preselects none: the last order may have been a gift.
 *
 * @param {Draft} draft
 * @param {EarlierAddresses} earlier
 * @param {"billing" | null} kind the kind of the address fields that the list belongs to
 * @param {(chosen: EarlierAddress) => void} onchoose called before the form sees the `input` event
 */
export function earlierAddressField(draft, earlier, kind, onchoose) {
  /** @type {EarlierAddress[]} */
  let offered = [];
  /** @type {EarlierAddress | undefined} */
  let chosen;
  const id = `earlier-${kind ?? "address"}`;
  const title = h("span", { class: "label", id: `${id}-title` });
  const choices = choiceList(id, title, (/** @type {string} */ label) => {
    const entry = offered.find((each) => each.label === label);
    if (entry) onchoose(entry);
    chosen = entry;
  });
  const element = h("div", { class: "field earlier-addresses" }, title, choices.element);

  /** @param {EarlierAddress} entry */
  function isEdited({ address }) {
    const entries = addressEntries(address, kind === null ? "" : `${kind}_`);
    return Object.entries(entries).some(([name, value]) => draft.get(name) !== value);
  }

  return {
    element,
    /**
     * Update the list, which is hidden if it is empty.
     *
     * @param {boolean} isBilling whether to offer billing addresses instead of delivery addresses
     * @param {string[] | null} countries the codes of the countries to offer, or null for all
     */
    draw(isBilling, countries) {
      offered = earlier.list(isBilling, countries);
      element.hidden = offered.length === 0;
      setText(
        title,
        isBilling ? gettext("Use an earlier billing address") : gettext("Use an earlier address"),
      );
      if (chosen && (element.hidden || isEdited(chosen))) chosen = undefined;
      const options = offered.map(({ label }) => ({ id: label, name: label }));
      choices.show(options, chosen?.label);
    },
  };
}

/**
 * Return an address and a VAT ID as one line of text.
 *
 * @param {Api.PostalAddress} address
 * @param {string} vatId
 */
function describe({ name, company, line1, line2, postcode, city, region, country }, vatId) {
  const [{ name: countryName }] = namedCountries([country]);
  const parts = [name, company, line1, line2, city, region, postcode, countryName, vatId];
  return parts.filter(Boolean).join(", ");
}
