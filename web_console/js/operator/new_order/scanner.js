// @ts-check
// Tells a barcode scanner, which acts as a keyboard, from a person who types.
//
// A scan can only be recognised at its final Enter or Tab. So its keys go to the control that has
// the focus, and are undone afterwards. Speed alone is not enough, because a Bluetooth scanner can
// be as slow as a person: slow keys are a scan if they come evenly and spell a product's code.

const FAST_GAP_MS = 35; // Nobody types several keys at this average pace.
const JITTER_MS = 25; // The average by which a scanner's gaps differ from their median.
const STALL_MS = 250; // Even a fast scanner may stall for this long.
const PAUSE_MS = 600; // No scanner pauses for this long.
const MODIFIERS = ["Shift", "CapsLock", "NumLock", "Control", "Alt", "AltGraph"];
const FIELDS = ".input, select";

/**
 * A typed character, and the state of its control just before.
 * @typedef {{ key: string, at: number, control: any,
 *   before: { value: string, start: number | null, end: number | null } }} Keystroke
 */

/** Catches scans anywhere on the page, and passes them to an order's lines. */
export class Scanner {
  /** @type {Keystroke[]} */
  #keys = [];
  /** @type {Set<Keystroke[]>} Possible scans that are being looked up. */
  #undecided = new Set();
  /** @type {Map<any, { from: string, to: string }>} Typed choices whose events are held back. */
  #held = new Map();
  #timer = 0;
  #scannedAt = -Infinity;
  /** @type {Event | undefined} */
  #lastEvent;

  constructor(/** @type {() => import("./new_order_lines.js").OrderLines} */ getLines) {
    this.getLines = getLines;
  }

  /** Start or stop listening. */
  listen(/** @type {boolean} */ isOn) {
    for (const type of ["keydown", "pointerdown", "input", "change"])
      document[isOn ? "addEventListener" : "removeEventListener"](type, this, true);
  }

  handleEvent(/** @type {any} */ event) {
    const { type, key, target } = event;
    if (type === "input" || type === "change") {
      // A choice changes other fields, as a country clears the region, which no undo would restore.
      const typed = this.#keys.findLast(({ control }) => control === target);
      if (!typed || !event.isTrusted || !target.matches("select")) return;
      const from = this.#held.get(target)?.from ?? typed.before.value;
      this.#held.set(target, { from, to: target.value });
      return event.stopPropagation();
    }
    if (MODIFIERS.includes(key)) return;
    this.#lastEvent = event;
    const isShortcut = event.metaKey || (event.ctrlKey && !event.altKey); // AltGr is Ctrl and Alt.
    if (key?.length === 1 && !isShortcut && !event.repeat) return this.#record(event);
    if (key === "Enter" || key === "Tab") this.#finish(event);
    this.#reset();
  }

  #record(/** @type {any} */ event) {
    const { key, target, timeStamp: at } = event;
    if (!target.matches(FIELDS)) {
      if (key !== " ") this.getLines().search.input.focus();
      else if (this.#keys.length > 0) event.preventDefault();
      else return;
    }
    const control = /** @type {any} */ (document.activeElement);
    const { value, selectionStart: start = null, selectionEnd: end } = control;
    this.#keys.push({ key, at, control, before: { value, start, end } });
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#reset(), PAUSE_MS);
  }

  #finish(/** @type {any} */ event) {
    const { key, target, timeStamp } = event;
    const lines = this.getLines();
    const { keys, isFast, isEven } = lastBurst(this.#keys, timeStamp);
    const code = keys.map((each) => each.key).join("");
    // Some scanners end with two keys.
    if (!code) return timeStamp - this.#scannedAt < FAST_GAP_MS && swallow(event);
    const isSearch = target === lines.search.input;
    const isBarcode = /^\d{8,}$/.test(code);
    // A person may type a price or a postcode evenly, and it may equal a SKU.
    const isLikely = isFast || isBarcode || (isEven && !/^[\d.,]+$/.test(code));
    const isCertain =
      (isFast && code.length >= 4) ||
      !target.matches(FIELDS) ||
      (isSearch && (isBarcode || (isEven && key === "Enter"))) ||
      (isBarcode && target.matches("select, [inputmode=numeric]")) ||
      (isBarcode && code.length >= 12 && target.matches("[inputmode=decimal]"));
    if (isCertain) {
      swallow(event);
      this.#scannedAt = timeStamp;
      this.#undo(keys);
      lines.scan(code);
    } else if (isSearch) {
      if (key === "Tab") this.#lookUp(code, keys, event); // The field handles Enter itself.
    } else if (isLikely || (target.matches("select") && code.length >= 3)) {
      if (key === "Enter" && target.matches("select")) swallow(event); // It would open the list.
      this.#lookUp(code, keys, event);
    }
  }

  /** @param {string} code @param {Keystroke[]} keys @param {any} event */
  async #lookUp(code, keys, event) {
    this.#undecided.add(keys);
    await this.getLines().scanIfKnown(code, () => {
      if (this.#lastEvent === event) event.target.focus(); // Tab has moved on.
      this.#undo(keys);
      // If the next scan has begun, undoing it must not bring this one back.
      const [{ control, before }] = keys;
      for (const later of [...this.#undecided, this.#keys].flat())
        if (later.control === control) later.before = before;
    });
    this.#undecided.delete(keys);
    this.#release();
  }

  #undo(/** @type {Keystroke[]} */ keys) {
    for (const [index, { control, before }] of keys.entries()) {
      if (control === keys[index - 1]?.control || !control.matches(FIELDS)) continue;
      control.value = before.value;
      if (before.start !== null) control.setSelectionRange(before.start, before.end);
      // A choice that a person typed just before the scan still has to be reported.
      if (this.#held.get(control)?.from === before.value) this.#held.delete(control);
      else Object.assign(this.#held.get(control) ?? {}, { to: before.value });
      // The blur event closes a search field's suggestions.
      dispatch(control, control.matches("select") ? ["change"] : ["input", "change", "blur"]);
    }
  }

  #reset() {
    this.#keys = [];
    this.#release();
  }

  /** Report the typed choices, once they cannot be part of a scan. */
  #release() {
    const inDoubt = [...this.#undecided, this.#keys].flat();
    for (const [select, { to }] of this.#held) {
      if (inDoubt.some(({ control }) => control === select)) continue;
      this.#held.delete(select);
      select.value = to;
      dispatch(select, ["input", "change"]);
    }
  }
}

/** Return the keys since the last break in their rhythm, and describe their pace. */
function lastBurst(/** @type {Keystroke[]} */ all, /** @type {number} */ endedAt) {
  const allGaps = all.map(({ at }, index) => (all[index + 1]?.at ?? endedAt) - at);
  const recent = allGaps.slice(-5).sort((a, b) => a - b);
  const median = recent[Math.floor(recent.length / 2)];
  const start = allGaps.findLastIndex((gap) => gap > median + STALL_MS) + 1;
  const gaps = allGaps.slice(start);
  return {
    keys: all.slice(start),
    isFast: mean(gaps) <= FAST_GAP_MS,
    isEven: gaps.length >= 3 && mean(gaps.map((gap) => Math.abs(gap - median))) <= JITTER_MS,
  };
}

function mean(/** @type {number[]} */ numbers) {
  return numbers.reduce((sum, each) => sum + each, 0) / numbers.length;
}

function swallow(/** @type {Event} */ event) {
  event.preventDefault();
  event.stopPropagation();
}

function dispatch(/** @type {Element} */ control, /** @type {string[]} */ types) {
  for (const type of types) control.dispatchEvent(new Event(type, { bubbles: type !== "blur" }));
}
