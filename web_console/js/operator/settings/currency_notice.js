// Warns that prices were not converted when the shop's currency has changed.

import { h } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { shopNotices } from "../widgets/shop_notices.js";

const EXAMPLE_PRICE = 1250;

/** Compare the currency with the one that this browser saw last, and warn of a change. */
export async function showCurrencyNotice(shop) {
  await shop.ready;
  if (shop.info === null) return;
  const { currency, decimals, settings_version } = shop.info;
  const now = { currency, decimals, isSaved: settings_version > 0 };
  const before = readStored("currency", now);
  const accept = () => {
    writeStored("currency", now);
    shopNotices.set("currency", []);
  };
  // If the saved settings are gone, a new shop has replaced a trial at the same address.
  const isOtherShop = before.isSaved && !now.isSaved;
  if (isOtherShop || !changesPrices(before, now)) {
    accept();
    return;
  }
  const onclick = () => {
    accept();
    document.getElementById("title").focus();
  };
  const notice = {
    title: "New currency: check your prices",
    text: `Prices are not converted. ${conversionWarning(before, now, "now costs")}`,
    action: h(
      "button",
      { type: "button", class: "button small", onclick },
      "I have checked the prices",
    ),
    isUrgent: true,
  };
  shopNotices.set("currency", [notice]);
}

/** Remember the currency of settings that were just saved, so that it causes no warning. */
export function acceptCurrency({ currency, decimals }) {
  writeStored("currency", { currency, decimals, isSaved: true });
}

/** Return whether a change of currency changes what prices mean. Naming the first one does not. */
export function changesPrices(before, now) {
  return before.decimals !== now.decimals || ![null, now.currency].includes(before.currency);
}

/** Describe the effect of a change of currency, with a verb such as "will cost". */
export function conversionWarning(before, now, verb) {
  return (
    `A product that cost ${formatMoney(EXAMPLE_PRICE, before)} ${verb} ` +
    `${formatMoney(EXAMPLE_PRICE, now)}. Check all prices, shipping and discounts. Existing ` +
    "orders keep their currency."
  );
}
