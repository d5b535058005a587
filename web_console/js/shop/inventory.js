// The live list of items for sale.

import { api } from "../lib/api.js";
import { Store } from "../lib/store.js";

const FALLBACK_DELAY_MS = 4000;

/**
 * The items for sale. `items` maps ids to items, `loaded` is true once they have arrived, and
 * `error` is set if loading failed. `listVersion` increases whenever anything other than stock
 * changes.
 */
export class Inventory extends Store {
  items = new Map();
  revision = null;
  listVersion = 0;
  loaded = false;
  error = null;

  constructor(socket) {
    super();
    this.socket = socket;
    socket.watch(
      "watch_inventory",
      () => (this.revision === null ? {} : { from_revision: this.revision }),
      (event) => this.#onEvent(event),
      (error) => this.#onError(error),
    );
    setTimeout(() => this.retry(), FALLBACK_DELAY_MS);
  }

  /** Return an item's picture, or else that of another variant, or null. */
  picture(id) {
    const item = this.items.get(id);
    if (item?.picture || !item?.group) return item?.picture ?? null;
    for (const { group, picture } of this.items.values())
      if (group === item.group && picture) return picture;
    return null;
  }

  /** Load the items with a stale read over HTTP, if the watch has delivered nothing. */
  async retry() {
    if (this.loaded) return;
    this.socket.retryNow();
    try {
      const response = await api("GET", "/inventory?stale=true");
      // Leave `revision` unset, because a stale response may be older than its revision suggests.
      if (!this.loaded) this.#applyItems(response.items, true);
    } catch (error) {
      if (!this.loaded) this.#onError(error);
    }
  }

  #onEvent({ revision, full, items, removed }) {
    const hasChanges = full || items.length > 0 || removed.length > 0 || !this.loaded;
    this.revision = revision;
    if (!hasChanges) return;
    for (const id of removed) this.items.delete(id);
    if (removed.length > 0) this.listVersion += 1;
    this.#applyItems(items, full);
  }

  #applyItems(items, full) {
    if (full) this.items = new Map();
    for (const item of items) {
      const before = this.items.get(item.id);
      if (!equalExceptStock(before, item)) this.listVersion += 1;
      this.items.set(item.id, item);
    }
    this.loaded = true;
    this.error = null;
    this.changed();
  }

  #onError(error) {
    this.error = error;
    this.changed();
  }
}

/** Return whether two versions of an item differ only in stock. */
function equalExceptStock(before, now) {
  return (
    before !== undefined &&
    JSON.stringify({ ...before, stock: 0 }) === JSON.stringify({ ...now, stock: 0 })
  );
}
