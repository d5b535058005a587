// @ts-check
// Finds out how far a shop has been set up.

import { api } from "../../lib/api.js";
import { Store } from "../../lib/store.js";
import { DEMO_IDS, isDemoItem } from "../items/demo_items.js";
import { getItems, getStockSummary } from "../items/item_api.js";
import { attempt, RequestSequence } from "../widgets/requests.js";
import { sendsMail } from "../widgets/shop.js";

/**
 * @typedef {{ isOperator: boolean, hasPermission(name: string): boolean }} Account
 * @typedef {Awaited<ReturnType<typeof loadSetup>>} Setup
 */

/**
 * Fetch the facts that the steps of the setup depend on. The account needs the permission
 * `settings`. A fact that needs a permission which it lacks is null.
 * @param {Account} account
 */
export async function loadSetup(account) {
  const [settings, hasMail, catalogue] = await Promise.all([
    api("GET", "/settings"),
    account.hasPermission("orders") ? sendsMail() : null,
    account.hasPermission("catalogue") ? loadCatalogue() : null,
  ]);
  return { settings, hasMail, catalogue };
}

async function loadCatalogue() {
  const [summary, found, samples] = await Promise.all([
    getStockSummary(),
    getItems(DEMO_IDS),
    api("GET", "/catalogue/sample"),
  ]);
  const demoItems = [...found.values()].filter(isDemoItem);
  const hasOwnProducts = summary.items > demoItems.length + samples.items;
  const hasVariants = hasOwnProducts && summary.products < summary.items;
  return {
    summary,
    hasOwnProducts,
    hasSamples: samples.items > 0,
    demoItemsOnSale: demoItems.filter(({ hidden }) => !hidden),
    hasOptions: hasVariants && (await hasOptions()),
  };
}

async function hasOptions() {
  const found = await attempt(() => api("GET", "/search?with_options=true&limit=1"));
  return Boolean(found?.option_values?.length);
}

/** The facts about the setup, which keep themselves up to date while somebody needs them. */
export class SetupProgress extends Store {
  /** @type {Setup | null} */
  setup = null;
  /** True if the shop has orders. This is only checked while it has no saved settings. */
  hasOrders = false;
  /** @type {(() => boolean)[]} */
  #needs = [];
  #loads = new RequestSequence();
  #checkedEvent = {};

  /**
   * @param {import("../cluster/model.js").Model} model
   * @param {import("../widgets/shop.js").Shop} shop
   * @param {Account} account
   */
  constructor(model, shop, account) {
    super();
    this.model = model;
    this.account = account;
    shop.subscribe(() => this.refresh());
    model.subscribe(() => this.#checkCatalogue());
  }

  /** Call `draw` after each change, and look for changes whenever `isNeeded()` is true. */
  watch(/** @type {() => boolean} */ isNeeded, /** @type {() => void} */ draw) {
    this.#needs.push(isNeeded);
    this.subscribe(draw);
  }

  get #isNeeded() {
    return this.#needs.some((isNeeded) => isNeeded());
  }

  /** Load the facts again. If that fails, the next inventory event may try again. */
  async refresh() {
    if (!this.#isNeeded) return;
    const isOutdated = this.#loads.start();
    this.#checkedEvent = this.model.inventory;
    await attempt(async () => {
      const setup = await loadSetup(this.account);
      if (setup.settings.version === 0) await this.#findOrders();
      if (isOutdated()) return;
      this.setup = setup;
      this.changed();
    });
  }

  async #findOrders() {
    if (this.hasOrders || !this.account.hasPermission("orders")) return;
    const { orders } = await api("GET", "/orders/search?limit=1");
    this.hasOrders = orders.length > 0;
  }

  /** Whether no step about products is left, so that counting them would be wasted. */
  get #hasFinishedCatalogue() {
    const catalogue = this.setup?.catalogue;
    if (!catalogue?.hasOwnProducts) return false;
    return !catalogue.hasSamples && catalogue.demoItemsOnSale.length === 0;
  }

  /** After an inventory event, load the facts again if the number of products has changed. */
  async #checkCatalogue() {
    const { inventory } = this.model;
    if (inventory === this.#checkedEvent || inventory.stale || !this.#isNeeded) return;
    if (document.hidden || this.#hasFinishedCatalogue) return;
    this.#checkedEvent = inventory;
    if (this.setup === null) return this.refresh();
    const before = this.setup.catalogue?.summary;
    const now = before && (await attempt(getStockSummary));
    if (now && (now.items !== before.items || now.hidden !== before.hidden)) await this.refresh();
  }
}
