// The WebSocket connection to the server. It carries calls, and watches that survive reconnects.

import { WEBSOCKETS_PER_SESSION_MAX } from "../../generated/constants.js";
import { ApiError } from "./api.js";
import { openChannel } from "./storage.js";
import { sleep } from "./store.js";

const BACKOFF_MS_MIN = 500;
const BACKOFF_MS_MAX = 15_000;
const SILENCE_MS_MAX = 15_000; // Watches and our pings each produce a message every 5 seconds.
const PING_MS = 5_000;
const CALL_MS_MAX = 15_000;
const PROBE_MS = 2_000;
const TAB_COUNT_MS = 300;
const CROWDED_MS = 5_000;
const TRANSIENT_CODES = new Set(["unavailable", "overloaded", "not_leader", "timeout", "internal"]);
/** Matches the host names by which a computer reaches itself. */
export const LOOPBACK = /^((.+\.)?localhost\.?|127(\.\d+){3}|\[::1\])$/;

/** Return whether the browser has no network. A server on localhost is reachable without one. */
function isOffline() {
  return navigator.onLine === false && !LOOPBACK.test(location.hostname);
}

/**
 * A WebSocket connection that reconnects automatically.
 *
 * It dispatches a `state` event when `state` changes, and once a second while it is disconnected.
 * The states are:
 *
 * - `connecting`: the first connection attempt is in progress.
 * - `live`: connected, and all watches are up to date.
 * - `stale`: connected, but the replica has no contact with a leader. The data dates from `since`.
 * - `unavailable`: connected, but a watch or a call (see `markUnavailable`) failed because a group
 *   has no majority.
 * - `crowded`: disconnected, because other tabs use all of the session's connections.
 * - `reconnecting`: disconnected since the Date `since`. The next attempt is in `seconds`.
 * - `offline`: disconnected, because the browser has no network and the server is remote.
 *
 * `hasOpened` is false until the first connection succeeds. It stays false for search engines'
 * crawlers, and behind proxies that block WebSockets.
 */
export class Socket extends EventTarget {
  constructor(path = "/ws") {
    super();
    const scheme = location.protocol === "https:" ? "wss:" : "ws:";
    this.url = `${scheme}//${location.host}${path}`;
    this.state = "connecting";
    this.hasOpened = false;
    this.since = null;
    this.seconds = 0;
    this.webSocket = null;
    this.nextId = 1;
    this.calls = new Map();
    this.watches = new Set();
    this.running = new Map();
    this.attempts = 0;
    this.retryAt = 0;
    this.lastMessageAt = 0;
    this.unavailableResources = new Set();
    this.crowded = false;
    this.otherTabCount = 0;
    this.channel = openChannel("cartnet.sockets", (data) => {
      if (data === "here") this.otherTabCount += 1;
      else if (this.open) this.channel.postMessage("here");
    });
    addEventListener("online", () => this.retryNow());
    addEventListener("offline", () => {
      if (isOffline()) this.onDisconnect();
    });
    document.addEventListener("visibilitychange", () => {
      if (!document.hidden) this.retryNow();
    });
    setInterval(() => this.tick(), 1000);
    this.connect();
  }

  get open() {
    return this.webSocket !== null && this.webSocket.readyState === WebSocket.OPEN;
  }

  /** Whether every attempt to connect has failed, for a reason other than too many tabs. */
  get isBlocked() {
    return !this.hasOpened && ["reconnecting", "offline"].includes(this.state);
  }

  // --- Public interface --------------------------------------------------------------------------

  /**
   * Start a watch, which restarts after every reconnect.
   *
   * @param call the name of the call, such as "watch_inventory"
   * @param getArgs returns the call's arguments; it is called at every restart, so a watch can
   *   resume
   * @param onEvent called with each event
   * @param onEnd called with an ApiError if the watch is rejected permanently (not logged in, or
   *   forbidden); the next `reopen()` restarts it
   * @param ignoreState if true, this watch does not affect the socket's `state`
   * @param session the token of a session that is newer than the open connection; it is sent once
   *   and not kept, because later connections have the cookie
   * @returns a function that stops the watch
   */
  watch(
    call,
    getArgs,
    onEvent,
    onEnd = () => {},
    { ignoreState = false, session = undefined } = {},
  ) {
    const watch = {
      call,
      getArgs,
      onEvent,
      onEnd,
      ignoreState,
      id: null,
      usesToken: false,
      eventCount: 0,
      stale: false,
      unavailable: false,
      timer: 0,
      failures: 0,
    };
    this.watches.add(watch);
    if (this.open) this.start(watch, session);
    return () => {
      this.watches.delete(watch);
      clearTimeout(watch.timer);
      if (watch.id !== null) {
        this.running.delete(watch.id);
        if (this.open) this.send({ id: this.nextId++, call: "cancel", args: { id: watch.id } });
      }
      this.updateState();
    };
  }

  /**
   * Make a call, and resolve to its result. A write needs an idempotency `key`.
   * @throws ApiError
   */
  call(call, args = {}, { key } = {}) {
    return new Promise((resolve, reject) => {
      if (!this.open) {
        reject(new ApiError("unavailable", "Not connected to the server."));
        return;
      }
      const id = this.nextId++;
      const timer = setTimeout(() => {
        this.calls.delete(id);
        reject(new ApiError("timeout", "The request timed out."));
      }, CALL_MS_MAX);
      this.calls.set(id, { resolve, reject, timer });
      this.send({ id, call, args, key });
    });
  }

  /** Reconnect, so that the socket uses the new session after a login or logout. */
  reopen() {
    this.attempts = 0;
    this.crowded = false;
    this.disconnect();
    this.connect();
  }

  /** Reconnect now instead of waiting for the next attempt. */
  retryNow() {
    if (this.crowded || (this.webSocket && this.webSocket.readyState <= WebSocket.OPEN)) return;
    this.attempts = 0;
    this.connect();
  }

  /**
   * Report the state `unavailable` for `resource`, and retry `probe()` until it stops failing
   * temporarily.
   */
  async markUnavailable(resource, probe) {
    if (this.unavailableResources.has(resource)) return;
    this.unavailableResources.add(resource);
    this.updateState();
    for (let failing = true; failing;) {
      await sleep(PROBE_MS);
      try {
        await probe();
        failing = false;
      } catch (error) {
        failing = error.isTransient === true;
      }
    }
    this.unavailableResources.delete(resource);
    this.updateState();
  }

  // --- Connection management ---------------------------------------------------------------------

  connect() {
    this.retryAt = 0;
    let webSocket;
    try {
      webSocket = new WebSocket(this.url);
    } catch {
      this.onDisconnect(); // The browser has no WebSockets, or forbids them.
      return;
    }
    this.webSocket = webSocket;
    this.lastMessageAt = performance.now();
    let opened = false;
    webSocket.onopen = () => {
      opened = this.hasOpened = true;
      this.lastMessageAt = performance.now();
      for (const watch of this.watches) this.start(watch);
      this.updateState();
    };
    webSocket.onmessage = (event) => {
      this.lastMessageAt = performance.now();
      this.receive(JSON.parse(event.data));
    };
    webSocket.onclose = () => {
      if (this.webSocket !== webSocket) return;
      this.onDisconnect();
      if (!opened) this.waitForFreeConnection();
    };
  }

  disconnect() {
    const webSocket = this.webSocket;
    this.webSocket = null;
    webSocket?.close();
    this.running.clear();
    for (const watch of this.watches) {
      clearTimeout(watch.timer);
      watch.id = null;
    }
    for (const { reject, timer } of this.calls.values()) {
      clearTimeout(timer);
      reject(new ApiError("network", "The connection was lost before the server responded."));
    }
    this.calls.clear();
  }

  onDisconnect() {
    this.disconnect();
    this.attempts += 1;
    // Add jitter, so that clients do not all reconnect at once when the server returns.
    const ceiling = Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN * 2 ** this.attempts);
    const wait = BACKOFF_MS_MIN + Math.random() * (ceiling - BACKOFF_MS_MIN);
    this.retryAt = performance.now() + wait;
    setTimeout(() => {
      if (this.webSocket === null && this.retryAt && performance.now() >= this.retryAt - 20)
        this.connect();
    }, wait);
    this.updateState();
  }

  /** Count this browser's other connected tabs, which share the session. */
  async countOtherTabs() {
    this.otherTabCount = 0;
    this.channel.postMessage("who");
    await sleep(TAB_COUNT_MS);
    return this.otherTabCount;
  }

  /** Suspend reconnecting while other tabs use all of the session's connections. */
  async waitForFreeConnection() {
    // Browsers hide the reason for a refused handshake from scripts, so ask the other tabs.
    while (!this.open && (await this.countOtherTabs()) >= WEBSOCKETS_PER_SESSION_MAX) {
      this.retryAt = 0;
      this.crowded = true;
      this.updateState();
      await sleep(CROWDED_MS);
    }
    if (!this.crowded) return;
    this.crowded = false;
    this.retryNow();
  }

  tick() {
    if (this.webSocket !== null && performance.now() - this.lastMessageAt > SILENCE_MS_MAX) {
      this.onDisconnect();
    } else if (this.open && performance.now() - this.lastMessageAt > PING_MS) {
      this.call("ping").catch(() => {});
    }
    if (this.webSocket === null) this.updateState(true);
  }

  send(message) {
    this.webSocket.send(JSON.stringify(message));
  }

  start(watch, session = undefined) {
    if (watch.id !== null) this.running.delete(watch.id);
    watch.id = this.nextId++;
    watch.eventCount = 0;
    watch.usesToken = session !== undefined;
    this.running.set(watch.id, watch);
    this.send({ id: watch.id, call: watch.call, args: watch.getArgs(), session });
  }

  receive({ id, ok, error, event }) {
    const watch = this.running.get(id);
    if (watch !== undefined) {
      if (error && watch.usesToken) {
        this.onDisconnect(); // Only a new connection, with the cookie, can restart this watch.
      } else if (error) {
        this.onWatchError(watch, error);
      } else if (event) {
        watch.eventCount += 1;
        // The first event may come from a minority, so only a later one proves that the group has
        // recovered.
        if (event.stale === true) watch.stale = true;
        else if (watch.eventCount > 1)
          Object.assign(watch, { stale: false, unavailable: false, failures: 0 });
        watch.onEvent(event);
        this.attempts = 0;
        this.updateState();
      }
      return;
    }
    const call = this.calls.get(id);
    if (call === undefined) return;
    this.calls.delete(id);
    clearTimeout(call.timer);
    if (error) {
      call.reject(new ApiError(error.code, error.message, { details: error.details ?? {} }));
    } else {
      call.resolve(ok);
    }
  }

  onWatchError(watch, { code, message, details = {} }) {
    this.running.delete(watch.id);
    watch.id = null;
    if (TRANSIENT_CODES.has(code)) {
      watch.unavailable = true;
      watch.failures += 1;
      const ceiling = Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN * 2 ** watch.failures);
      watch.timer = setTimeout(
        () => {
          if (this.open && this.watches.has(watch) && watch.id === null) this.start(watch);
        },
        BACKOFF_MS_MIN + Math.random() * (ceiling - BACKOFF_MS_MIN),
      );
    } else {
      watch.onEnd(new ApiError(code, message, { details }));
    }
    this.updateState();
  }

  updateState(isCountdown = false) {
    const watches = [...this.watches].filter((watch) => !watch.ignoreState);
    let state = "live";
    if (this.crowded && this.webSocket === null) state = "crowded";
    else if (this.webSocket === null) state = isOffline() ? "offline" : "reconnecting";
    else if (!this.open) state = this.state === "connecting" ? "connecting" : "reconnecting";
    else if (this.unavailableResources.size > 0 || watches.some((watch) => watch.unavailable))
      state = "unavailable";
    else if (watches.some((watch) => watch.stale)) state = "stale";
    this.seconds = this.retryAt
      ? Math.max(0, Math.ceil((this.retryAt - performance.now()) / 1000))
      : 0;
    if (state === this.state && !isCountdown) return;
    if (state === "live" || state === "connecting") this.since = null;
    else this.since ??= new Date();
    this.state = state;
    this.dispatchEvent(new Event("state"));
  }
}
