// The metrics and timeline that the console recorded before this page was opened.

const REFRESH_MS = 60000;
const RETRY_MS = 3000;

/** The recorded history for one view. `changed()` is called after each load, successful or not. */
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

  /** The stock in the newest sample, by item id. The id "" stands for the total. */
  get latestStock() {
    return this.#samples.at(-1)?.stock ?? {};
  }

  /** Load the last `seconds` of history. The same range is reloaded at most once a minute. */
  async load(seconds) {
    if (seconds === this.#seconds && performance.now() < this.#due) return;
    this.#seconds = seconds;
    this.#due = performance.now() + REFRESH_MS;
    const history = await this.socket.call("get_history", { seconds }).catch(() => null);
    if (seconds !== this.#seconds) return;
    this.failed = history === null;
    if (history === null) this.#due = performance.now() + RETRY_MS;
    else ({ samples: this.#samples, timeline: this.timeline } = history);
    this.changed();
  }

  /**
   * Return the `live` points, preceded by the older points that `getValue(sample)` extracts from
   * the history.
   */
  prependTo(live, getValue) {
    const end = live[0]?.at ?? Infinity;
    const recorded = this.#samples
      .filter(({ at }) => at < end)
      .flatMap((sample) => {
        const value = getValue(sample) ?? null;
        const until = Math.min(sample.until, end);
        return [
          { at: sample.at, value, until },
          { at: until, value },
        ];
      });
    return [...recorded, ...live];
  }
}
