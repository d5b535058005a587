// @ts-check
// Remembers the site or the tagged link that brought the customer, so that the order gets a source.

import { SOURCE_PARAMETERS } from "../../../generated/constants.js";
import { readStored, writeStored } from "../../lib/storage.js";

const REMEMBERED_MS = 30 * 24 * 3600 * 1000;
const TAG_CHARACTERS_MAX = 200;

/**
 * The customer's last arrival that was not direct. It is stored and sent only while the setting
 * `statistics` is `all`. With Global Privacy Control, it lasts only as long as this page.
 *
 * Create it before the router starts, because that rewrites the address.
 */
export class LastArrival {
  #settings;
  #ofThisPage = readArrival();

  /** @param {import("../settings.js").ShopSettings} settings */
  constructor(settings) {
    this.#settings = settings;
    settings.subscribe(() => this.#forgetIfDue());
    settings.ready.then(() => {
      if (this.#ofThisPage === null || !this.#mayStore) return;
      writeStored("arrival", { ...this.#ofThisPage, until: Date.now() + REMEMBERED_MS });
    });
  }

  /** Return the checkout's `arrival`: empty for a direct one, or undefined if none may be sent. */
  forCheckout() {
    if (this.#settings.statistics !== "all") return undefined;
    this.#forgetIfDue();
    const { referrer, query } = readStored("arrival") ?? this.#ofThisPage ?? {};
    return { referrer, query };
  }

  get #mayStore() {
    // compatible: a browser without the property sends no such signal.
    const hasOptedOut = "globalPrivacyControl" in navigator && navigator.globalPrivacyControl;
    return this.#settings.statistics === "all" && !hasOptedOut;
  }

  #forgetIfDue() {
    const stored = readStored("arrival");
    if (stored === null || (this.#mayStore && Date.now() < stored.until)) return;
    writeStored("arrival", undefined);
  }
}

/** Return `{ referrer, query }` for this page, or null if it is a direct arrival or none at all. */
function readArrival() {
  const [load] = /** @type {PerformanceNavigationTiming[]} */ (
    performance.getEntriesByType("navigation")
  );
  if (["reload", "back_forward"].includes(load?.type)) return null;
  // Payment providers and the shop's own mails link to views in the hash.
  if (location.hash.startsWith("#/")) return null;
  const from = parseReferrer();
  if (from !== null && withoutWww(from.hostname) === withoutWww(location.hostname)) return null;
  const tags = readTags();
  const namesSource = [...tags.keys()].some((name) => name === "utm_source" || isClickId(name));
  if (from === null && !namesSource) return null;
  // The `origin` of an app's address, such as android-app://com.google.android.gm, is "null".
  const referrer = from === null ? undefined : `${from.protocol}//${from.host}`;
  return { referrer, query: tags.toString() || undefined };
}

function parseReferrer() {
  try {
    return new URL(document.referrer);
  } catch {
    return null;
  }
}

/** Return the address's parameters that name a source, without anything that identifies a person. */
function readTags() {
  const given = new URLSearchParams(location.search);
  const tags = new URLSearchParams();
  for (const name of SOURCE_PARAMETERS) {
    const value = given.get(name);
    if (value === null) continue;
    if (isClickId(name)) tags.set(name, "");
    else if (value.trim() && !value.includes("@"))
      tags.set(name, value.slice(0, TAG_CHARACTERS_MAX));
  }
  return tags;
}

/** @param {string} name */
function isClickId(name) {
  return !name.startsWith("utm_");
}

/** @param {string} host */
function withoutWww(host) {
  return host.replace(/^www\./, "");
}
