// @ts-check
// The notes that say from when an item can be ordered, and the countdown on its page.

import { announce } from "../../lib/announce.js";
import { serverNow } from "../../lib/clock.js";
import { h, icon, setAttribute, setChildren } from "../../lib/dom.js";
import { dateFormat } from "../../lib/format.js";
import { gettext, interpolate, locale } from "../../lib/i18n.js";
import { isClosed } from "./live_values.js";

/**
 * @typedef {object} Stores
 * @property {import("./inventory.js").Inventory} inventory
 * @property {{ timezone?: string }} settings
 */

const UNIT_SECONDS = { day: 86_400, hour: 3600, minute: 60, second: 1 };

/**
 * Show in a product's card or on its page whether the product is waiting. This also updates the
 * container's attribute `data-available-from`, which disables its button.
 *
 * @param {Stores} shop
 * @param {HTMLElement} container
 * @param {string[]} ids the variants on offer; a card with too many to watch has none
 */
export function showDrop({ inventory, settings }, container, ids) {
  const shown = Number(container.dataset.availableFrom ?? 0);
  const variants = /** @type {Api.Item[] | null} */ (inventory.forSale(ids));
  const inStock = variants?.filter((item) => item.stock > 0);
  const time = inventory.waitsUntil(inStock ? earliestTime(inStock) : shown, ids.length > 0);
  if (!time && !shown) return;
  setAttribute(container, "data-available-from", time || null);
  const isPage = container.matches(".item-page");
  const note = container.querySelector(".drop") ?? h("div", { class: "drop" });
  if (!time) {
    if (isPage && inStock?.length !== 0 && !isClosed(settings, container)) showOpening(note);
    else note.remove();
    return;
  }
  if (time !== shown) {
    note.classList.remove("open");
    setChildren(note, availableNote(time, settings.timezone), isPage && countdownParts());
    container.querySelector(".item-offer, [data-stock]")?.before(note);
  }
  const countdown = note.querySelector(".countdown");
  if (countdown) setChildren(countdown, timeLeft(time));
}

/**
 * Return the time from which one of these variants can be ordered, or 0 if none has to wait.
 * @param {Api.Item[]} variants
 */
function earliestTime(variants) {
  return variants.length > 0 ? Math.min(...variants.map((item) => item.available_from ?? 0)) : 0;
}

/** @param {HTMLElement} note */
function showOpening(note) {
  // The button below must not move just when everybody aims at it.
  note.style.minHeight = `${note.getBoundingClientRect().height}px`;
  note.classList.add("open");
  setChildren(note, h("p", { class: "drop-time" }, icon("check"), gettext("Available now")));
  announce(gettext("Available now"));
}

function countdownParts() {
  return [
    h("p", { class: "countdown num", role: "timer" }),
    h("p", { class: "small muted" }, gettext("No need to reload: this page updates by itself.")),
  ];
}

/** @param {number} time */
function timeLeft(time) {
  let seconds = Math.max(0, time - Math.floor(serverNow() / 1000));
  return Object.entries(UNIT_SECONDS).map(([unit, length]) => {
    const digits = { numberingSystem: "latn", minimumIntegerDigits: 2 };
    const format = new Intl.NumberFormat(locale, { style: "unit", unit, ...digits });
    const parts = format.formatToParts(Math.floor(seconds / length));
    seconds %= length;
    return h(
      "span",
      {},
      parts.map(({ type, value }) => (type === "unit" ? h("small", {}, value) : value)),
    );
  });
}

/**
 * Create the line that says from when an item is available, as cartnet/web/pages/drops.py does.
 *
 * @param {number} time
 * @param {string | undefined} timeZone the shop's
 */
export function availableNote(time, timeZone) {
  const date = new Date(time * 1000);
  const day = dateFormat({ weekday: "long", month: "long", day: "numeric", timeZone }).format(date);
  const hour = dateFormat({ timeStyle: "short", timeZone }).format(date);
  const text = interpolate(gettext("Available %(time)s"), {
    time: `${day}, ${hour} ${zoneName(date, timeZone)}`,
  });
  const element = h("time", { datetime: date.toISOString() }, text);
  return h("p", { class: "drop-time" }, icon("clock"), element);
}

/**
 * Abbreviate a time zone. Many languages have only "GMT+1" where the server writes "CET".
 * @type {(date: Date, timeZone: string | undefined) => string}
 */
function zoneName(date, timeZone) {
  const [own, british] = [locale, "en-GB"].map((tag) => {
    const format = new Intl.DateTimeFormat(tag, { timeZone, timeZoneName: "short" });
    return format.formatToParts(date).find(({ type }) => type === "timeZoneName")?.value ?? "";
  });
  return /\d/.test(own) ? british : own;
}
