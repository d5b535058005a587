// The current values of the items that a view shows.

/** Watches up to 200 items, including hidden ones, and calls `changed()` when they change. */
export class LiveItems {
  revision = 0;
  #values = new Map(); // Null stands for an item that does not exist.
  #watchedIds = "";
  #stopWatch = () => {};

  constructor(socket, changed) {
    Object.assign(this, { socket, changed });
  }

  /** Return an item, null if it does not exist, or undefined if the server has not said yet. */
  get(id) {
    return this.#values.get(id);
  }

  /** Watch exactly these items from now on. */
  watch(ids) {
    const watchedIds = ids.toSorted().join("\n");
    if (watchedIds === this.#watchedIds) return;
    this.#watchedIds = watchedIds;
    this.#stopWatch();
    this.#stopWatch = () => {};
    // An item that was missing may have been added since, so ask about it again.
    this.#values = new Map([...this.#values].filter(([id, item]) => item && ids.includes(id)));
    if (ids.length === 0) return;
    this.#stopWatch = this.socket.watch(
      "watch_items",
      () => ({ ids, all: true }),
      (event) => this.#apply(event),
      () => this.#values.clear(),
      { ignoreState: true },
    );
  }

  stop() {
    this.watch([]);
  }

  #apply({ revision, items, removed = [] }) {
    const isNews = revision !== this.revision || items.length + removed.length > 0;
    this.revision = revision;
    for (const id of removed) this.#values.set(id, null);
    for (const item of items) this.#values.set(item.id, item);
    if (isNews) this.changed();
  }
}
