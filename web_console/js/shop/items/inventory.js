// The live values of the items that the page and the cart show.

import { ITEM_IDS_MAX } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { serverNow, syncClock } from "../../lib/clock.js";
import { Store, sleep } from "../../lib/store.js";

const FETCH_IDS_MAX = 50; // This many items always fit into one response.
const FALLBACK_DELAY_MS = 4000;

/**
 * The watched items. An item is in one of three states: it is for sale and `items` maps its id to
 * it, `isRemoved` says that it is not sold, or nothing is known about it yet.
 */
export class Inventory extends Store {
  items = new Map();
  #removed = new Set();
  #watches = new Map(); // `{ ids, stops }` by the name of the watcher. Watchers can share one.
  #groupPictures = new Map();
  #tick = null;

  /** @param settings the shop's settings, which learn from the watches when it opens or closes */
  constructor(socket, settings) {
    super();
    this.socket = socket;
    this.settings = settings;
  }

  /** Return whether the server has said that an item is not for sale. */
  isRemoved(id) {
    return this.#removed.has(id);
  }

  /** Return those of the items that are for sale, or null unless all of them are known. */
  forSale(ids) {
    if (ids.length === 0 || !ids.every((id) => this.#isKnown(id))) return null;
    return ids.map((id) => this.items.get(id)).filter(Boolean);
  }

  /**
   * Return an item's `available_from` while the item is waiting, and otherwise 0.
   *
   * The server ends the wait by clearing that field. Only if that news cannot arrive does the
   * clock decide. Until then the subscribers are called every second, to ask again.
   */
  waitsUntil(availableFrom = 0, isWatched = true) {
    const getsNews = isWatched && ["connecting", "live"].includes(this.socket.state);
    if (!availableFrom || (!getsNews && availableFrom * 1000 <= serverNow())) return 0;
    this.#tick ??= sleep(1000 - (serverNow() % 1000)).then(() => {
      this.#tick = null;
      this.changed();
    });
    return availableFrom;
  }

  /** Keep the items with these ids up to date, in place of those that `watcher` named before. */
  watch(watcher, itemIds) {
    const ids = [...new Set(itemIds)].sort();
    const before = this.#watches.get(watcher);
    if (JSON.stringify(ids) === JSON.stringify(before?.ids ?? [])) return;
    this.#watches.delete(watcher);
    if (before && !this.#find(before.ids)) for (const stop of before.stops) stop();
    const watch = this.#find(ids) ?? this.#start(ids);
    this.#watches.set(watcher, watch);
    this.#forgetUnwatched();
    this.#fallBackToHttp(watcher, watch);
  }

  /** Load an item that is known to have changed, in case the socket has not reported that. */
  async reload(id) {
    const found = await api("GET", `/lookup?ids=${encodeURIComponent(id)}`).catch(() => null);
    this.#apply(found?.items ?? [], []);
  }

  /** Return a watch of exactly these sorted ids, or undefined. */
  #find(ids) {
    const wanted = JSON.stringify(ids);
    return [...this.#watches.values()].find((watch) => JSON.stringify(watch.ids) === wanted);
  }

  #start(ids) {
    const stops = chunks(ids, ITEM_IDS_MAX).map((part) =>
      this.socket.watch(
        "watch_items",
        () => ({ ids: part }),
        ({ items = [], removed = [], closed, time }) => {
          if (time) syncClock(time * 1000);
          if (closed !== undefined) this.settings.setClosed(closed);
          this.#apply(items, removed);
        },
      ),
    );
    return { ids, stops };
  }

  /** Return an item's picture, or else that of another variant, or null. */
  picture(id) {
    const { picture, group } = this.items.get(id) ?? {};
    if (picture || !group) return picture ?? null;
    if (!this.#groupPictures.has(group) && this.socket.open) this.#loadGroupPicture(group);
    return this.#groupPictures.get(group) ?? null;
  }

  async #loadGroupPicture(group) {
    this.#groupPictures.set(group, null);
    try {
      const { items } = await this.socket.call("find_items", { group });
      this.#groupPictures.set(group, items.find((item) => item.picture)?.picture ?? null);
      this.changed();
    } catch {
      // The placeholder stays.
    }
  }

  /** Load the items that the watch does not deliver, with stale reads over HTTP. */
  async #fallBackToHttp(watcher, watch) {
    const isMissing = (id) => this.#watches.get(watcher) === watch && !this.#isKnown(id);
    if (this.socket.state !== "crowded") await sleep(FALLBACK_DELAY_MS);
    while (watch.ids.some(isMissing)) {
      const ids = watch.ids.filter(isMissing).slice(0, FETCH_IDS_MAX);
      try {
        const query = new URLSearchParams(ids.map((id) => ["ids", id]));
        const { items } = await api("GET", `/lookup?${query}&stale=true`);
        const found = new Set(items.map((item) => item.id));
        // Whatever the watch has delivered in the meantime is newer.
        this.#apply(
          items.filter((item) => isMissing(item.id)),
          ids.filter((id) => isMissing(id) && !found.has(id)),
        );
      } catch (error) {
        if (!error.isTransient) return;
        await sleep(FALLBACK_DELAY_MS);
      }
    }
  }

  #isKnown(id) {
    return this.items.has(id) || this.#removed.has(id);
  }

  #apply(items, removed) {
    for (const id of removed) {
      this.items.delete(id);
      this.#removed.add(id);
    }
    for (const item of items) {
      this.items.set(item.id, item);
      this.#removed.delete(item.id);
    }
    if (items.length + removed.length > 0) this.changed();
  }

  #forgetUnwatched() {
    const watched = new Set([...this.#watches.values()].flatMap(({ ids }) => ids));
    for (const known of [this.items, this.#removed])
      for (const id of known.keys()) if (!watched.has(id)) known.delete(id);
  }
}

function chunks(list, size) {
  const count = Math.ceil(list.length / size);
  return Array.from({ length: count }, (_, n) => list.slice(n * size, (n + 1) * size));
}
