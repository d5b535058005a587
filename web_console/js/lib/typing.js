// What people mean by what they type or paste. Numbers are read as those of files are
// (cartnet/shop/catalogue/spreadsheets/money.py), but never rounded: whoever types can be asked again.

const UNSEEN = /[\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/g;
const DIGIT = /\p{Nd}/u;
const APART = /(?<=\d)[ '’`´_٬](?=\d{3}(?!\d))/g;
const THOUSANDS = /^\d*$|^[1-9]\d{0,2}([.,'])(\d{2,3}\1)*\d{3}$/; // Also as in India: 1,00,000.
const WORDS = "[Kk]r|Kč|zł|S?[Ff]r|R[s$]|Ft|lei|лв|руб|円|元|chf|[Ee]uro?|gbp|usd";
const CURRENCY = String.raw`(?:${WORDS})\.?|[A-Z]{3}|[A-Z]{0,2}(?!¢)\p{Sc}`;
const PRICED = new RegExp(
  String.raw`^(?:${CURRENCY}) ?(?=\d)|^(?!¢)\p{Sc}| ?(?:${CURRENCY})$`,
  "gu",
);

/** A text with single blanks, without full-width forms and without what cannot be seen. */
export function tidied(text) {
  // Not NFKC throughout, which makes 22 of 2².
  const narrow = text.replace(/[\uff01-\uff5e\uffe0-\uffe6]/g, (wide) => wide.normalize("NFKC"));
  return narrow.replace(UNSEEN, "").replace(/\s+/g, " ").trim();
}

/** The attributes of an input for an e-mail address. With `type="email"`, Chromium would turn straße.de into strasse.de. */
export const EMAIL_INPUT = {
  type: "text",
  inputmode: "email",
  autocapitalize: "none",
  autocorrect: "off",
  spellcheck: "false",
};

/** An e-mail address, also from a keyboard that is set to Chinese or Japanese. */
export function emailOf(text) {
  return tidied(text).replaceAll("。", ".");
}

/** A whole number without a sign; null where it is none. */
export function wholeOf(text) {
  return scaled(inAscii(text), 0);
}

/** Money in the smallest unit of a currency with so many decimals; null where it is unclear. */
export function amountOf(text, decimals) {
  return scaled(
    inAscii(text)
      .replace(PRICED, "")
      .replace(/[.,][-–—]+$/, ""),
    decimals,
  );
}

/** A rate below 100 per cent, as the shop takes it: "8.1". Null where it is unclear. */
export function rateOf(text) {
  const said = inAscii(text);
  const figure = said.replace(/^[%٪] ?| ?[%٪]$/, "");
  const hundredths = scaled(figure, 2);
  if (hundredths === null || hundredths >= 10_000) return null;
  const mayBeShare = hundredths > 0 && hundredths < 100 && figure === said; // 0.19 for 19 %.
  return mayBeShare ? null : String(hundredths / 100);
}

function inAscii(text) {
  return tidied(text)
    .replace(/[٫。]/g, ".")
    .replace(/\p{Nd}/gu, (digit) => {
      // Unicode has each script's digits in a row, from zero on.
      let before = 0;
      while (DIGIT.test(String.fromCodePoint(digit.codePointAt(0) - before - 1))) before += 1;
      return before % 10;
    });
}

/** A figure times 10 ** decimals, if that is whole. Three digits behind a lone sign are thousands. */
function scaled(text, decimals) {
  const figure = text.replace(APART, "'");
  const [, before, sign, behind] = /^(.*)([.,])(\d+)$/.exec(figure) ?? [];
  const broken = sign && !before.includes(sign) && (decimals === 3 || !THOUSANDS.test(figure));
  const [whole, fraction] = broken ? [before, behind.replace(/0+$/, "")] : [figure, ""];
  if (figure === "" || !THOUSANDS.test(whole) || fraction.length > decimals) return null;
  const value = Number(whole.replace(/\D/g, "") + fraction.padEnd(decimals, "0"));
  return Number.isSafeInteger(value) ? value : null;
}

// Letters that are no other one with a mark, though people type them as if they were.
const LETTERS = {
  ß: "ss",
  æ: "ae",
  œ: "oe",
  ø: "o",
  ł: "l",
  đ: "d",
  ð: "d",
  þ: "th",
  ı: "i",
  ς: "σ",
};
const MARKS = /[\u0300-\u036f\u0591-\u05c7\u064b-\u065f]/g;

/** A text without what people leave out when they search: "Café" as "cafe". */
function folded(text) {
  return text
    .replace(UNSEEN, "")
    .replace(/[‘’´`]/g, "'")
    .replace(/\p{Pd}/gu, "-")
    .normalize("NFKD")
    .replace(MARKS, "")
    .toLowerCase()
    .replace(/[ßæœøłđðþıς]/g, (letter) => LETTERS[letter]);
}

const texts = new WeakMap(); // What is searched, by item: that of thousands is made once.

function textOf(item) {
  if (!texts.has(item))
    texts.set(
      item,
      folded(
        [item.name, item.id, item.group, item.option, item.category].filter(Boolean).join(" "),
      ),
    );
  return texts.get(item);
}

/** item -> whether it has all words of a search. */
export function searchFor(text) {
  const words = folded(text).split(/\s+/).filter(Boolean);
  return (item) => words.every((word) => textOf(item).includes(word));
}
