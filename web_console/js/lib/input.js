// Parsing and normalisation of text that users type or paste. Numbers follow the rules for imported
// files (cartnet/importer/fields/money.py), but are never rounded, because the user can
// be asked to correct them.

const INVISIBLE = /[\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/g;
const DIGIT = /\p{Nd}/u;
const GROUP_SEPARATORS = /(\d)[ '’`´_٬](?=\d{3}(?!\d))/g;
// Includes Indian grouping: 1,00,000.
const THOUSANDS = /^\d*$|^[1-9]\d{0,2}([.,'])(\d{2,3}\1)*\d{3}$/;
// 1.250 and 1,250 are each a thousand times larger in one language than in another.
const AMBIGUOUS = /^[1-9]\d{0,2}[.,]\d{3}$/;
const CURRENCY_WORDS = "[Kk]r|Kč|zł|S?[Ff]r|R[s$]|Ft|lei|лв|руб|円|元|chf|[Ee]uro?|gbp|usd";
const CURRENCY = String.raw`(?:${CURRENCY_WORDS})\.?|[A-Z]{3}|[A-Z]{0,2}(?!¢)\p{Sc}`;
const CURRENCY_AFFIX = new RegExp(
  String.raw`^(?:${CURRENCY}) ?(?=\d)|^(?!¢)\p{Sc}| ?(?:${CURRENCY})$`,
  "gu",
);

/** Collapse whitespace, convert full-width characters and remove invisible ones. */
export function normaliseText(text) {
  // Applying NFKC to the whole text would turn 2² into 22.
  const narrow = text.replace(/[\uff01-\uff5e\uffe0-\uffe6]/g, (wide) => wide.normalize("NFKC"));
  return narrow.replace(INVISIBLE, "").replace(/\s+/g, " ").trim();
}

/**
 * The attributes of an email input. With `type="email"`, Chromium would turn straße.de into
 * strasse.de.
 */
export const EMAIL_INPUT = {
  type: "text",
  inputmode: "email",
  autocapitalize: "none",
  autocorrect: "off",
  spellcheck: "false",
};

/** Normalise an email address, including one typed on a Chinese or Japanese keyboard. */
export function normaliseEmail(text) {
  return normaliseText(text).replaceAll("。", ".");
}

/** Parse an absolute URL. Returns null if the text is not one. */
export function parseUrl(text) {
  try {
    return new URL(text);
  } catch {
    return null;
  }
}

/** Parse an unsigned integer. Returns null if the text is not one. */
export function parseInteger(text) {
  return parseScaled(toAscii(text), 0);
}

/**
 * Parse a price into minor units of a currency with `decimals` places. Returns null if it is
 * invalid or ambiguous.
 */
export function parseAmount(text, decimals) {
  const digits = toAscii(text)
    .replace(CURRENCY_AFFIX, "")
    .replace(/[.,][-–—]+$/, "");
  const isAsShown = decimals === 3 && digits.includes("."); // Fields show such prices as 1.250.
  return decimals >= 3 && AMBIGUOUS.test(digits) && !isAsShown
    ? null
    : parseScaled(digits, decimals);
}

/**
 * Parse a measure such as a weight, and multiply it by 10 ** decimals, which must be 3 or more.
 * Returns null if it is invalid, or ambiguous like 1.000.
 */
export function parseMeasure(text, decimals) {
  const digits = toAscii(text);
  return AMBIGUOUS.test(digits) ? null : parseScaled(digits, decimals);
}

/** Format a measure for a field, so that `parseMeasure` accepts it: 1.125 becomes "1.1250". */
export function formatMeasure(number) {
  return AMBIGUOUS.test(number) ? `${number}0` : String(number);
}

/** The advice for a text that `parseMeasure` has refused. */
export const MEASURE_ADVICE =
  "such as 31.5 or 1000. Since 1.125 can be read in two ways, write 1125 or 1.1250";

/**
 * Parse a percentage below 100 into the API's form, such as "8.1". Returns null if it is invalid or
 * ambiguous.
 */
export function parseRate(text) {
  const ascii = toAscii(text);
  const digits = ascii.replace(/^[%٪] ?| ?[%٪]$/, "");
  const hundredths = parseScaled(digits, 2);
  if (hundredths === null || hundredths >= 10_000) return null;
  // 0.19 may mean 19 %.
  const mayBeFraction = hundredths > 0 && hundredths < 100 && digits === ascii;
  return mayBeFraction ? null : String(hundredths / 100);
}

/** Like `parseRate`, but for any percentage with up to four decimals, such as "8.875". */
export function parsePercent(text) {
  const [, whole, fraction = "0", sign] =
    /^(\d{1,3})(?:[.,](\d{1,4}))? ?([%٪])?$/.exec(toAscii(text)) ?? [];
  const percent = Number(`${whole}.${fraction}`);
  return Number.isNaN(percent) || (percent > 0 && percent < 1 && !sign) ? null : String(percent);
}

function toAscii(text) {
  return normaliseText(text)
    .replace(/[٫。]/g, ".")
    .replace(/\p{Nd}/gu, (digit) => {
      // Unicode encodes the digits of each script consecutively, starting with zero.
      let before = 0;
      while (DIGIT.test(String.fromCodePoint(digit.codePointAt(0) - before - 1))) before += 1;
      return before % 10;
    });
}

/**
 * Parse a number and multiply it by 10 ** decimals. Returns null unless the result is an integer. A
 * single separator followed by three digits is a thousands separator, unless `decimals` is 3.
 */
function parseScaled(text, decimals) {
  const digits = text.replace(GROUP_SEPARATORS, "$1'");
  const [, before, separator, after] = /^(.*)([.,])(\d+)$/.exec(digits) ?? [];
  const hasFraction =
    separator && !before.includes(separator) && (decimals === 3 || !THOUSANDS.test(digits));
  const [whole, fraction] = hasFraction ? [before, after.replace(/0+$/, "")] : [digits, ""];
  if (digits === "" || !THOUSANDS.test(whole) || fraction.length > decimals) return null;
  const value = Number(whole.replace(/\D/g, "") + fraction.padEnd(decimals, "0"));
  return Number.isSafeInteger(value) ? value : null;
}
