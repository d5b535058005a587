// Numbers and times as people read them.

import { api } from "./api.js";
import { pause } from "./store.js";

const RETRY_MS = 1000;

const group = new Intl.NumberFormat("en-US");
const dateTime = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
const zoned = new Intl.DateTimeFormat(undefined, {
  year: "numeric",
  month: "short",
  day: "numeric",
  hour: "numeric",
  minute: "2-digit",
  timeZoneName: "short",
});
const hourMinute = new Intl.DateTimeFormat(undefined, {
  hour: "2-digit",
  minute: "2-digit",
  hourCycle: "h23",
});

// The page comes with how the shop writes its prices.
const { currency = null, decimals: given } = document.documentElement.dataset;

/** How many digits of a price stand behind the point; null if the shop cannot say just now. */
export const decimals = given === undefined ? await askForDecimals() : Number(given);

/** For a few currencies, the decimals depend on the shop's data and are not in the page. */
async function askForDecimals() {
  const answer = await tryForDecimals();
  // The rest of the page must work while the inventory is down: its cluster view above all.
  if (answer === null) reloadOnceKnown();
  return answer;
}

async function tryForDecimals() {
  try {
    return (await api("GET", "/shop")).decimals;
  } catch {
    return null;
  }
}

async function reloadOnceKnown() {
  do await pause(RETRY_MS);
  while ((await tryForDecimals()) === null);
  location.reload();
}

const signs = new Map([[null, ""]]);

/** What stands before an amount: CHF and a blank, or a sign alone. */
function signOf(code) {
  if (!signs.has(code)) {
    const parts = new Intl.NumberFormat("en-US", {
      style: "currency",
      currency: code,
    }).formatToParts(0);
    const first = parts.findIndex(({ type }) => type === "integer");
    signs.set(
      code,
      parts
        .slice(0, first)
        .map(({ value }) => value)
        .join(""),
    );
  }
  return signs.get(code);
}

/**
 * An amount of the smallest unit as CHF 1,234.50. Null is a dash.
 *
 * @param order if the amount is an order's, which keeps the currency that it was placed in
 */
export function money(amount, order = {}) {
  const [code, digits] =
    order.decimals === undefined ? [currency, decimals] : [order.currency ?? null, order.decimals];
  if (amount === null || amount === undefined || digits === null) return "–";
  return `${amount < 0 ? "−" : ""}${signOf(code)}${number(Math.abs(amount), digits, true)}`;
}

/** The same as somebody would type it: 1234.50. */
export function typed(amount) {
  return `${amount < 0 ? "-" : ""}${number(Math.abs(amount), decimals, false)}`;
}

// Exact for every integer.
function number(amount, places, grouped) {
  const digits = String(amount).padStart(places + 1, "0");
  const whole = digits.slice(0, digits.length - places);
  const rest = places === 0 ? "" : `.${digits.slice(-places)}`;
  return `${grouped ? group.format(BigInt(whole)) : whole}${rest}`;
}

/** A whole number with its thousands set apart. Null is a dash. */
export function integer(value) {
  return value === null || value === undefined ? "–" : group.format(value);
}

/** "1 item", "2 items". */
export function plural(count, one, many = `${one}s`) {
  return `${integer(count)} ${count === 1 ? one : many}`;
}

/** What somebody has named, so that marks of direction in it end with it. */
export function isolated(text) {
  return `\u2068${text}\u2069`;
}

/** The local date and time of an instant in seconds since 1970. */
export function when(seconds) {
  return dateTime.format(new Date(seconds * 1000));
}

/** The same with the name of the time zone, for a deadline. */
export function deadline(seconds) {
  return zoned.format(new Date(seconds * 1000));
}

/** The same instant in UTC, as 2026-11-23 16:02:04 UTC. */
export function whenUtc(seconds) {
  return `${new Date(seconds * 1000).toISOString().slice(0, 19).replace("T", " ")} UTC`;
}

/** The local hour and minute of a Date: 16:02. */
export function clock(date) {
  return hourMinute.format(date);
}
