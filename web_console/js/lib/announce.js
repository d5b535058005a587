// Two ARIA live regions for screen readers. Each is updated at most once every two seconds. If
// messages arrive faster, only the newest is announced, except that errors are combined.

import { h } from "./dom.js";

const PAUSE_MS = 2000;
const ERRORS_MAX = 3;

class LiveRegion {
  constructor(politeness, capacity) {
    this.capacity = capacity;
    this.queue = [];
    this.busy = false;
    this.element = h("div", {
      class: "visually-hidden",
      "aria-live": politeness,
      "aria-atomic": "true",
      role: politeness === "assertive" ? "alert" : "status",
    });
    document.body.append(this.element);
  }

  enqueue(text) {
    if (!this.queue.includes(text)) this.queue.push(text);
    this.queue = this.queue.slice(-this.capacity);
    if (!this.busy) this.flush();
  }

  flush() {
    this.busy = this.queue.length > 0;
    if (!this.busy) return;
    this.element.textContent = this.queue.join(" ");
    this.queue = [];
    setTimeout(() => this.flush(), PAUSE_MS);
  }
}

let polite = null;
let assertive = null;

/** Announce `text` once the screen reader is idle. Use this for stock, progress and results. */
export function announce(text) {
  polite ??= new LiveRegion("polite", 1);
  polite.enqueue(text);
}

/** Announce an error immediately, interrupting the screen reader. */
export function announceError(text) {
  assertive ??= new LiveRegion("assertive", ERRORS_MAX);
  assertive.enqueue(text);
}
