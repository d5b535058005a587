// Values in localStorage, and messages between tabs. If storage is full or blocked, values are kept
// in memory until the page is closed.

const inMemory = new Map(); // JSON values that localStorage refused to store.

/**
 * Return the value stored under `name`.
 *
 * @param {unknown} fallback the result if the value is missing or unreadable
 */
export function readStored(name, fallback = null) {
  try {
    const text = inMemory.get(name) ?? localStorage.getItem(`cartnet.${name}`);
    return text === null ? fallback : JSON.parse(text);
  } catch {
    return fallback;
  }
}

/** Store `value` as JSON under `name`. Undefined deletes the entry. */
export function writeStored(name, value) {
  inMemory.delete(name);
  try {
    if (value === undefined) {
      localStorage.removeItem(`cartnet.${name}`);
    } else {
      localStorage.setItem(`cartnet.${name}`, JSON.stringify(value));
    }
  } catch {
    if (value !== undefined) inMemory.set(name, JSON.stringify(value));
  }
}

/** Return the names of all stored values. */
export function storedNames() {
  const names = [...inMemory.keys()];
  try {
    for (const key of Object.keys(localStorage))
      if (key.startsWith("cartnet.")) names.push(key.slice("cartnet.".length));
  } catch {
    // Storage is blocked, so it has no values.
  }
  return names;
}

/** Call `listener(value)` when another tab changes the value stored under `name`. */
export function onStorageChange(name, listener) {
  addEventListener("storage", (event) => {
    if (event.key === `cartnet.${name}`) listener(readStored(name));
  });
}

/**
 * Open a BroadcastChannel to other tabs. If the browser blocks that, return a stub that does
 * nothing.
 */
export function openChannel(name, listener) {
  try {
    const channel = new BroadcastChannel(name);
    channel.onmessage = ({ data }) => listener(data);
    return channel;
  } catch {
    return { postMessage() {} };
  }
}
