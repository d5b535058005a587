// What the console has kept from before this page was opened.

export const KEPT_SECONDS = 7 * 86400;
const RENEW_MS = 60000;
const RETRY_MS = 3000;

/** The kept past of one view; `changed()` is called when it has come, or has not. */
export class History {
  timeline = [];
  failed = false;
  #samples = [];
  #seconds = null;
  #due = 0;

  constructor(socket, changed) {
    this.socket = socket;
    this.changed = changed;
  }

  /** Have the last `seconds`; the console is asked once a minute. */
  async want(seconds) {
    if (seconds === this.#seconds && performance.now() < this.#due) return;
    this.#seconds = seconds;
    this.#due = performance.now() + RENEW_MS;
    const past = await this.socket.call("get_history", { seconds }).catch(() => null);
    if (seconds !== this.#seconds) return;
    this.failed = past === null;
    if (past === null) this.#due = performance.now() + RETRY_MS;
    else ({ samples: this.#samples, timeline: this.timeline } = past);
    this.changed();
  }

  /** The `live` points, behind those that `valueOf(sample)` gives of the time before. */
  before(live, valueOf) {
    const end = live[0]?.at ?? Infinity;
    const kept = this.#samples
      .filter(({ at }) => at < end)
      .flatMap((sample) => {
        const value = valueOf(sample) ?? null;
        const until = Math.min(sample.until, end);
        return [
          { at: sample.at, value, until },
          { at: until, value },
        ];
      });
    return [...kept, ...live];
  }
}
