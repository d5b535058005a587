// Generates the cartnet.ini settings that a new shop is missing, ready to be copied.

/** Example values for missing settings, which the owner replaces with their own. */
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

/** Return the missing payment settings, keeping the shop's own payment text or provider. */
function paymentSettings({ payment_url: url, payment_text: text }) {
  if (url !== null) return { payment: "outside" };
  return {
    payment: "outside",
    payment_text: text ?? "IBAN CH93 0076 2011 6238 5295 7, My shop, Bern",
    payment_minutes: TRANSFER_MINUTES,
  };
}

/** The [shop] keys in output order. GET /shop does not return the last two. */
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
const UNPUBLISHED_KEYS = KEYS.slice(-2);

const MAIL = `[mail]
server = mail.example
user = shop@example
password = ...
from = shop@example
owner = you@example`;

/**
 * Return `{ lines, keep }` for the `missing` setup steps.
 *
 * `lines` is the configuration text, which includes the existing settings from `info`. `keep` lists
 * the keys that the owner must carry over from the old [shop] section, or is null if that section
 * needs no change.
 */
export function suggestedConfig(info, missing) {
  const shopSteps = missing.filter((name) => name !== "mail");
  const mail = missing.includes("mail") ? [MAIL] : [];
  if (!shopSteps.length) return { lines: MAIL, keep: null };
  const all = Object.assign(
    currentSettings(info),
    ...shopSteps.map((name) => (name === "payment" ? paymentSettings(info) : EXAMPLES[name])),
  );
  const lines = KEYS.filter((key) => (all[key] ?? "") !== "").map((key) =>
    `${key} = ${String(all[key]).replaceAll("\n", "\n  ")}`.replace("= \n", "=\n"),
  );
  return {
    lines: [["[shop]", ...lines].join("\n"), ...mail].join("\n\n"),
    keep: UNPUBLISHED_KEYS.filter((key) => !(key in all)),
  };
}

/** Convert the response of GET /shop back into [shop] settings. */
function currentSettings({ pages, ask, guests, decimals, timezone, ...info }) {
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
