// Formatting of prices, numbers, dates and times. Shoppers see the formats of the shop's language.
// The operator sees American numbers, and the dates of the browser's language.

import { api } from "./api.js";
import { gettext, interpolate, locale } from "./i18n.js";
import { sleep } from "./store.js";

const RETRY_MS = 1000;

/** Create a date format. In the shop's language, it has the server's digits and calendar. */
export function dateFormat(options) {
  const conventions = locale && { numberingSystem: "latn", calendar: "gregory" };
  return new Intl.DateTimeFormat(locale, { ...conventions, ...options });
}

const dateTime = dateFormat({ dateStyle: "medium", timeStyle: "short" });
const utcDate = dateFormat({ dateStyle: "long", timeZone: "UTC" });
const zoned = dateFormat({
  year: "numeric",
  month: "short",
  day: "numeric",
  hour: "numeric",
  minute: "2-digit",
  timeZoneName: "short",
});
const hourMinute = dateFormat({ hour: "2-digit", minute: "2-digit", hourCycle: "h23" });

// The server puts the shop's currency settings on the <html> element.
const { currency: pageCurrency = null, decimals: pageDecimals } = document.documentElement.dataset;
let currency = pageCurrency;

/** The number of decimal places in a price, or null while the server cannot provide it. */
export let decimals = pageDecimals === undefined ? await loadDecimals() : Number(pageDecimals);

/** Use the `currency` and `decimals` of the shop's settings from now on. */
export function setCurrency(settings) {
  ({ currency, decimals } = settings);
}

/**
 * Fetch the decimals. For a few currencies they depend on the shop's data and are not in the HTML.
 */
async function loadDecimals() {
  const result = await fetchDecimals();
  // Do not wait: the rest of the page, above all the cluster view, must work while the inventory is
  // down.
  if (result === null) reloadOnceKnown();
  return result;
}

async function fetchDecimals() {
  try {
    return (await api("GET", "/shop")).decimals;
  } catch {
    return null;
  }
}

async function reloadOnceKnown() {
  do await sleep(RETRY_MS);
  while ((await fetchDecimals()) === null);
  location.reload();
}

const numberFormats = new Map();

/** Format a number, or a string of digits, with the same digits and groups as the server. */
function formatNumber(number, options = {}) {
  const key = JSON.stringify([locale, options]);
  if (!numberFormats.has(key)) {
    const all = { numberingSystem: "latn", useGrouping: "always", ...options };
    numberFormats.set(key, new Intl.NumberFormat(locale ?? "en-US", all));
  }
  return numberFormats.get(key).format(number);
}

/**
 * Format an amount in minor units, for example as "CHF 1,234.50". Null becomes a dash.
 *
 * @param order the order that the amount belongs to, if any; an order keeps its original currency
 */
export function formatMoney(amount, order = {}) {
  const [code, digits] =
    order.decimals === undefined ? [currency, decimals] : [order.currency ?? null, order.decimals];
  if (amount === null || amount === undefined || digits === null) return "–";
  const text = formatNumber(formatDecimal(Math.abs(amount), digits), {
    ...(code && { style: "currency", currency: code }),
    minimumFractionDigits: digits,
    maximumFractionDigits: digits,
  });
  return amount < 0 ? `−${text}` : text;
}

/** Format an amount in minor units for an input field, for example as "1234.50". */
export function formatAmount(amount) {
  return `${amount < 0 ? "-" : ""}${formatDecimal(Math.abs(amount), decimals)}`;
}

// Insert the decimal point into an integer amount, without floating-point rounding.
function formatDecimal(amount, places) {
  // String() would write a very large number with an exponent.
  const digits = String(amount > Number.MAX_SAFE_INTEGER ? BigInt(amount) : amount).padStart(
    places + 1,
    "0",
  );
  const whole = digits.slice(0, digits.length - places);
  const fraction = places === 0 ? "" : `.${digits.slice(-places)}`;
  return `${whole}${fraction}`;
}

/** Format an integer with thousands separators. Null becomes a dash. */
export function formatInteger(value) {
  return value === null || value === undefined ? "–" : formatNumber(value);
}

/** Format a decimal number such as "0.75". */
export function formatQuantity(digits) {
  return formatNumber(digits, { maximumFractionDigits: 20 });
}

/** Format a percentage such as "8.875". */
export function formatPercent(rate) {
  const number = formatNumber(rate, { maximumFractionDigits: 4 });
  return interpolate(gettext("%(rate)s\u00a0%%"), { rate: number });
}

/** Format a count with its noun: "1 item", "2 items". */
export function plural(count, one, many = `${one}s`) {
  return `${formatInteger(count)} ${count === 1 ? one : many}`;
}

/**
 * Wrap user-supplied text in Unicode isolates, so that its direction cannot affect the text around
 * it.
 */
export function isolateText(text) {
  return `\u2068${text}\u2069`;
}

/** Format a date such as "2027-03-05". It is the same day in every time zone. */
export function formatIsoDate(day) {
  return utcDate.format(new Date(day));
}

/** Format a Unix timestamp in seconds as a local date and time. */
export function formatDateTime(seconds) {
  return dateTime.format(new Date(seconds * 1000));
}

/** Format a Unix timestamp in seconds as a local date and time with the time zone's name. */
export function formatDeadline(seconds) {
  return zoned.format(new Date(seconds * 1000));
}

/** Format a Date as the local hour and minute, for example "16:02". */
export function formatTime(date) {
  return hourMinute.format(date);
}
