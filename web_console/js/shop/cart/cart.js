// The cart: the server's state, plus the changes that this tab is still sending.

import { ApiError, api, newIdempotencyKey } from "../../lib/api.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { Store, sleep } from "../../lib/store.js";
import { withRetry } from "../accounts/session.js";
import { textEntries } from "./line_texts.js";
import { totalOf } from "./offer.js";

const FALLBACK_DELAY_MS = 4000;

/**
 * The unfinished change to one cart line. Additions accumulate, and only the newest absolute
 * quantity is sent. Requests are sent one at a time, so that the last change wins.
 */
class LineChange {
  targetQuantity = null; // The absolute quantity to set, or null.
  unitsToAdd = 0; // Units that still have to be added.
  textsToAdd = null; // Their personal texts, as `add` takes them.
  unitsInFlight = 0; // Units that the current request adds.
  baseQuantity = 0; // The line's quantity before the current request.
  running = false;
  failed = null; // After a failure: { error, retry }.

  get idle() {
    return !this.running && this.failed === null;
  }
}

/**
 * The customer's cart.
 *
 * - `lines` are the server's lines. `displayLines()` also includes unfinished changes.
 * - `total` is meaningful once `loaded` is true.
 * - `shipping` is the part of the total that is shipping, or null if the shop has no such setting.
 * - `asOf` is the Date of a stale read, or null if the lines are current.
 * - `pending` is the pending order that locks the cart, or null.
 */
export class Cart extends Store {
  lines = [];
  total = 0;
  shipping = null;
  pending = null;
  loaded = false;
  error = null;
  asOf = null;
  version = -1;
  #changes = new Map();
  #user = undefined; // The user whose cart is watched, or null if logged out.
  #owner = null; // The user whose lines are shown, even after the session expires.
  #stop = () => {};
  #acceptedPrices = {};
  #names = new Map(); // The server gives no name for an item that is hidden or removed.

  constructor(socket, session, inventory) {
    super();
    this.socket = socket;
    this.session = session;
    this.inventory = inventory;
    session.subscribe(() => this.#onSessionChange());
    inventory.subscribe(() => this.changed());
    this.subscribe(() =>
      inventory.watch("cart", [...this.lines.map((line) => line.item), ...this.#changes.keys()]),
    );
  }

  // --- Reading -----------------------------------------------------------------------------------

  /** Whether all changes have been saved. Totals and checkout wait for this. */
  get settled() {
    return [...this.#changes.values()].every((change) => !change.running);
  }

  /**
   * Whether the server could not price every line, so that `total` is incomplete. Only in a current
   * cart does a missing price mean that the item is not for sale.
   */
  get lacksPrices() {
    const isUnpriced = ({ item, price }) => price === null && !this.inventory.isRemoved(item);
    return this.asOf !== null && this.lines.some(isUnpriced);
  }

  /** The total including unfinished changes, or null while the server lacks prices. */
  get sum() {
    if (this.lacksPrices) return null;
    if (this.settled) return this.total;
    return totalOf(this.displayLines(), this.shipping);
  }

  get count() {
    return this.displayLines().reduce((sum, line) => sum + line.quantity, 0);
  }

  /**
   * Return the lines including unfinished changes.
   *
   * Each is `{ item, name, price, quantity, busy, failed, stock, forSale, previousPrice }`. `stock`
   * is null if it is unknown or not tracked, and 0 for a removed item. `forSale` is false only if
   * the server has said so. `previousPrice` is the price that the customer last accepted, or null
   * if it has not changed. `isReduced` says whether the item's page shows a reduction.
   * `text_field` is null if the item has none, and undefined while the item is unknown.
   * `waitsUntil` is the time from which the item can be ordered, or 0 if it need not wait.
   */
  displayLines() {
    const lines = this.lines.map((line) => this.#displayLine(line));
    for (const [item, change] of this.#changes) {
      if (this.#line(item) !== undefined) continue;
      if (change.unitsToAdd + change.unitsInFlight === 0 && change.failed === null) continue;
      const { name, price } = this.inventory.items.get(item) ?? { name: item, price: null };
      lines.push(this.#displayLine({ item, name, price, quantity: 0 }));
    }
    return lines;
  }

  quantity(item) {
    return this.displayLines().find((line) => line.item === item)?.quantity ?? 0;
  }

  change(item) {
    return this.#changes.get(item);
  }

  #line(item) {
    return this.lines.find((line) => line.item === item);
  }

  #displayLine(line) {
    const change = this.#changes.get(line.item);
    let { quantity } = line;
    if (change) {
      // The watch may report an addition before its response arrives. Count it only once.
      const reached =
        change.unitsInFlight > 0
          ? Math.max(quantity, change.baseQuantity + change.unitsInFlight)
          : quantity;
      quantity = (change.targetQuantity ?? reached) + change.unitsToAdd;
    }
    const item = this.inventory.items.get(line.item);
    const forSale = !this.inventory.isRemoved(line.item);
    const stock = item === undefined || item.track_stock === false ? null : item.stock;
    const acceptedPrice = this.#acceptedPrices[line.item];
    return {
      ...line,
      name: line.name ?? item?.name ?? this.#names.get(line.item) ?? null,
      quantity,
      busy: change?.running ?? false,
      failed: change?.failed ?? null,
      text_field: item && (item.text_field ?? null),
      isReduced: (item?.prior_price ?? item?.compare_at_price) > (line.price ?? Infinity),
      waitsUntil: this.inventory.waitsUntil(item?.available_from),
      stock: forSale ? stock : 0,
      forSale,
      previousPrice:
        acceptedPrice !== undefined && line.price !== null && acceptedPrice !== line.price
          ? acceptedPrice
          : null,
    };
  }

  // --- Writing -----------------------------------------------------------------------------------

  /**
   * Add `quantity` units of an item, and resolve to whether that succeeded.
   *
   * @param texts their `{ text, quantity }` entries. With a list, even an empty one, a missing text
   *   is not an error, and the cart asks for it later.
   */
  add(item, quantity, texts = null) {
    const change = this.#changeFor(item);
    change.unitsToAdd += quantity;
    if (texts) change.textsToAdd = [...(change.textsToAdd ?? []), ...texts];
    return this.#run(item, change);
  }

  /** Set an item's quantity. Zero removes the line. */
  set(item, quantity) {
    const change = this.#changeFor(item);
    change.targetQuantity = quantity;
    return this.#run(item, change);
  }

  remove(item) {
    return this.set(item, 0);
  }

  /**
   * Give the text `after` to at most `count` units that have the text `before`. "" means no text.
   * @throws ApiError
   */
  async replaceText(item, before, after = "", count = Infinity) {
    const entries = textEntries(this.#line(item) ?? { quantity: 0 });
    // If only `after` is there, an earlier attempt has succeeded.
    if (!entries.some(({ text }) => text === before || text === after))
      throw new ApiError("conflict", "The text was changed elsewhere.");
    const split = (units) => [
      { text: before, quantity: units - count },
      { text: after, quantity: Math.min(units, count) },
    ];
    const replaced = entries.flatMap((each) =>
      each.text === before ? split(each.quantity) : each,
    );
    await this.#saveTexts(item, replaced);
  }

  /**
   * Reduce a line to the units in `entries`, which has a new quantity for each of its texts.
   * @throws ApiError
   */
  async keepTexts(item, entries) {
    const known = new Set(entries.map(({ text }) => text));
    if (!this.#line(item)?.texts?.every(({ text }) => known.has(text)))
      throw new ApiError("conflict", "The text was changed elsewhere.");
    const units = entries.reduce((sum, each) => sum + each.quantity, 0);
    await this.#saveTexts(item, entries);
    return this.set(item, units); // A lower quantity drops the units without a text first.
  }

  async #saveTexts(item, entries) {
    const texts = entries.filter((each) => each.text !== "" && each.quantity > 0);
    const path = `/cart/items/${encodeURIComponent(item)}/texts`;
    const request = { body: { texts, cart_version: this.version }, key: newIdempotencyKey() };
    try {
      await withRetry(() => api("PUT", path, request));
    } finally {
      await this.load(); // After a failure too, so that the next attempt has the current version.
    }
  }

  /** Discard the failed change of a line. */
  dismiss(item) {
    this.#changes.delete(item);
    this.changed();
  }

  /** Record that the customer has accepted a line's new price. */
  accept(item) {
    const line = this.#line(item);
    if (line) this.#acceptedPrices[item] = line.price;
    this.#storePrices();
    this.changed();
  }

  acceptAll() {
    for (const line of this.lines) this.accept(line.item);
  }

  /** Load the cart over HTTP, when the watch has not delivered it. */
  async load() {
    this.socket.retryNow();
    const user = this.session.user;
    try {
      const cart = await api("GET", "/cart");
      if (user === this.session.user) this.applyServerCart(cart);
    } catch (error) {
      this.#onError(error);
    }
  }

  /** If the watch is slow to start, poll with stale reads until current data arrives. */
  async #pollUntilLoaded(user) {
    await sleep(FALLBACK_DELAY_MS);
    while (user === this.#user && (!this.loaded || this.asOf !== null)) {
      try {
        const cart = await api("GET", "/cart?stale=true");
        if (user === this.#user && (!this.loaded || this.asOf !== null)) this.applyServerCart(cart);
      } catch (error) {
        if (user === this.#user && !this.loaded) this.#onError(error);
        if (!error.isTransient) return;
      }
      await sleep(FALLBACK_DELAY_MS);
    }
  }

  /** Apply a cart from a response or an event, unless a newer version is already known. */
  applyServerCart(cart) {
    if (cart.version < this.version) return;
    const isUnpriced = cart.stale && cart.items.some((line) => line.price === null);
    if (isUnpriced && cart.version === this.version && this.asOf === null) return;
    this.asOf = cart.stale ? new Date() : null;
    this.version = cart.version;
    this.lines = cart.items;
    this.total = cart.total;
    this.shipping = cart.shipping ?? null;
    this.pending = cart.pending;
    this.loaded = true;
    this.error = null;
    this.#recordPrices();
    this.#recordNames();
    this.changed();
  }

  #changeFor(item) {
    let change = this.#changes.get(item);
    if (change === undefined || change.failed) {
      change = new LineChange();
      this.#changes.set(item, change);
    }
    return change;
  }

  async #run(item, change) {
    this.changed();
    if (change.running) return true;
    change.running = true;
    // A change that is no longer in the map belongs to a previous user and must not be sent.
    const isCurrent = () => this.#changes.get(item) === change;
    while (isCurrent() && (change.unitsToAdd > 0 || change.targetQuantity !== null)) {
      const request =
        change.targetQuantity === null
          ? this.#addRequest(item, change)
          : this.#setRequest(item, change);
      // All attempts share one idempotency key, so the write takes effect once.
      const key = newIdempotencyKey();
      const write = () => {
        if (!isCurrent()) throw new ApiError("conflict", "This cart is no longer active.");
        return request.call(key);
      };
      // Retry for as long as the shop is unreachable, so that the change is not lost.
      const attempt = () => withRetry(write, Infinity);
      if (!(await this.#attempt(item, change, attempt, request))) return false;
    }
    if (this.#changes.get(item) === change) this.#changes.delete(item);
    this.changed();
    return true;
  }

  #addRequest(item, change) {
    const { unitsToAdd: quantity, textsToAdd: texts } = change;
    // Only a merge can add units with different texts, or without a required one.
    const [path, body] = texts
      ? ["/cart/merge", { items: [{ item, quantity, texts }] }]
      : ["/cart/items", { item, quantity }];
    change.textsToAdd = null;
    change.baseQuantity = this.#line(item)?.quantity ?? 0;
    change.unitsToAdd = 0;
    return {
      start: () => {
        change.unitsInFlight = quantity;
      },
      call: (key) => api("POST", path, { body, key }),
      done: () => {
        change.unitsInFlight = 0;
      },
    };
  }

  #setRequest(item, change) {
    const quantity = change.targetQuantity;
    const path = `/cart/items/${encodeURIComponent(item)}`;
    return {
      start: () => {
        change.targetQuantity = quantity;
      },
      call: (key) =>
        quantity === 0
          ? api("DELETE", path, { key })
          : api("PUT", path, { body: { quantity }, key }),
      done: () => {
        if (change.targetQuantity === quantity) change.targetQuantity = null;
      },
    };
  }

  async #attempt(item, change, attempt, request) {
    request.start(); // The line shows the change, during a retry too.
    change.running = true;
    change.failed = null;
    this.changed();
    const user = this.#user;
    try {
      const cart = await attempt();
      request.done();
      if (user === this.#user) this.applyServerCart(cart);
      return true;
    } catch (error) {
      if (user === this.#user && error.code === "unauthenticated") this.session.onUnauthenticated();
      request.done();
      // Drop the queued changes as well. The customer decides what to do next.
      change.targetQuantity = null;
      change.unitsToAdd = 0;
      change.textsToAdd = null;
      change.running = false;
      change.failed = {
        error,
        retry: async () => {
          if (change.running || !(await this.#attempt(item, change, attempt, request))) return;
          change.running = false;
          await this.#run(item, change); // Send any changes that were queued during the retry.
        },
      };
      this.changed();
      return false;
    }
  }

  // --- Session changes ---------------------------------------------------------------------------

  #onSessionChange() {
    const user = this.session.user ?? null;
    if (user === this.#user) return;
    // A socket is bound to the session at its handshake, so reconnect whenever the user changes.
    // A new guest's watch carries the token instead, which saves a connection.
    const reconnect = this.#user !== undefined && !(this.session.guestToken && this.socket.open);
    // Keep showing the cart of an expired session until its user logs in again.
    const keepLines = this.session.expired !== null || user === this.#owner;
    this.#stop();
    this.#stop = () => {};
    this.#user = user;
    if (!keepLines) this.#clear();
    if (reconnect) this.socket.reopen();
    // The operator has no cart, and the server would refuse the watch.
    if (user !== null && !this.session.isOperator) this.#watch(user);
    this.changed();
  }

  #watch(user) {
    this.#owner = user;
    this.#acceptedPrices = readStored(`seen.${user}`, {});
    this.#names = new Map(readStored(`names.${user}`, []));
    this.#stop = this.socket.watch(
      "watch_cart",
      () => ({}),
      (event) => {
        if (event.items) this.applyServerCart(event);
      },
      (error) => this.#onError(error),
      { session: this.session.guestToken },
    );
    this.#pollUntilLoaded(user);
  }

  #clear() {
    this.#owner = null;
    this.lines = [];
    this.total = 0;
    this.shipping = null;
    this.pending = null;
    this.loaded = false;
    this.error = null;
    this.asOf = null;
    this.version = -1;
    this.#changes.clear();
    this.#acceptedPrices = {};
    this.#names = new Map();
  }

  #onError(error) {
    if (error.code === "unauthenticated") this.session.onUnauthenticated();
    else this.error = error;
    this.changed();
  }

  // --- What the browser remembers ----------------------------------------------------------------

  #recordNames() {
    const names = this.lines.map(({ item, name }) => [item, name ?? this.#names.get(item)]);
    this.#names = new Map(names);
    if (this.#user) writeStored(`names.${this.#user}`, names.length > 0 ? names : undefined);
  }

  #recordPrices() {
    const prices = {};
    for (const { item, price } of this.lines) {
      const before = this.#acceptedPrices[item];
      if (before !== undefined || price !== null) prices[item] = before ?? price;
    }
    this.#acceptedPrices = prices;
    this.#storePrices();
  }

  #storePrices() {
    if (this.#user) writeStored(`seen.${this.#user}`, this.#acceptedPrices);
  }
}
