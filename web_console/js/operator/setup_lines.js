// The lines of cartnet.ini that a new shop lacks, to be copied as a whole.

/** What to write where nothing is said yet; people put in what is theirs. */
const EXAMPLES = {
  name: { name: "My shop" },
  currency: { currency: "CHF" },
  ask: { ask: "name email address" },
  imprint: {
    pages:
      "\nImprint https://shop.example/imprint\nTerms https://shop.example/terms" +
      "\nPrivacy https://shop.example/privacy",
  },
};

const TRANSFER_MINUTES = 14 * 24 * 60;

/** The payment settings that are missing. The shop's own text or provider stays. */
function payment({ payment_url: url, payment_text: text }) {
  if (url !== null) return { payment: "outside" };
  return {
    payment: "outside",
    payment_text: text ?? "IBAN CH93 0076 2011 6238 5295 7, My shop, Bern",
    payment_minutes: TRANSFER_MINUTES,
  };
}

/** In this order; GET /shop does not tell the last ones. */
const KEYS = [
  "name",
  "currency",
  "decimals",
  "address",
  "timezone",
  "pages",
  "accept",
  "guests",
  "ask",
  "shipping",
  "shipping_free_from",
  "tax",
  "payment",
  "payment_url",
  "payment_text",
  "payment_minutes",
  "unpaid_pieces",
  "url",
];
const UNTOLD = KEYS.slice(-2);

const MAIL = `[mail]
server = mail.example
user = shop@example
password = ...
from = shop@example
owner = you@example`;

/**
 * One text for all that is `left`: with what `info`, the shop's, says already. `keep` names
 * the settings that the old section may have besides; null where that stays as it is.
 */
export function linesFor(info, left) {
  const lacking = left.filter((name) => name !== "mail");
  const mail = left.includes("mail") ? [MAIL] : [];
  if (!lacking.length) return { lines: MAIL, keep: null };
  const all = Object.assign(
    known(info),
    ...lacking.map((name) => (name === "payment" ? payment(info) : EXAMPLES[name])),
  );
  const lines = KEYS.filter((key) => (all[key] ?? "") !== "").map((key) =>
    `${key} = ${String(all[key]).replaceAll("\n", "\n  ")}`.replace("= \n", "=\n"),
  );
  return {
    lines: [["[shop]", ...lines].join("\n"), ...mail].join("\n\n"),
    keep: UNTOLD.filter((key) => !(key in all)),
  };
}

/** What GET /shop tells of the section. */
function known({ pages, ask, guests, decimals, timezone, ...info }) {
  return {
    ...info,
    ask: ask.join(" "),
    pages: pages.map(({ name, url }) => `\n${name} ${url}`).join(""),
    guests: guests ? null : "no",
    decimals: decimals === 2 ? null : decimals,
    timezone: timezone === "UTC" ? null : timezone,
    payment: info.payment_minutes ? "outside" : null,
  };
}
