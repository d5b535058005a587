// Warns that prices were not converted when the shop's currency has changed.

import { h, setChildren } from "../lib/dom.js";
import { formatMoney } from "../lib/format.js";
import { readStored, writeStored } from "../lib/storage.js";
import { icon } from "./icons.js";

const EXAMPLE_PRICE = 1250;

/** Compare the currency with the one that this browser saw last, and warn in `element`. */
export async function showCurrencyNotice(shop, element) {
  await shop.ready;
  if (shop.info === null) return;
  const now = { currency: shop.info.currency, decimals: shop.info.decimals };
  const before = readStored("currency", now);
  const accept = () => {
    writeStored("currency", now);
    element.replaceChildren();
  };
  // Naming the currency for the first time does not change what a price means.
  if (before.decimals === now.decimals && [null, now.currency].includes(before.currency)) {
    accept();
    return;
  }
  setChildren(
    element,
    h(
      "div",
      { class: "notice warn", role: "status" },
      icon("warning"),
      h(
        "div",
        { class: "stack-s" },
        h("p", { class: "title" }, "The currency has changed, and prices are not converted"),
        h(
          "p",
          {},
          `A product that cost ${formatMoney(EXAMPLE_PRICE, before)} now ` +
            `costs ${formatMoney(EXAMPLE_PRICE, now)}. Check all prices and shipping. Existing ` +
            "orders keep their currency.",
        ),
        h(
          "div",
          {},
          h(
            "button",
            { type: "button", class: "button small", onclick: accept },
            "I have checked the prices",
          ),
        ),
      ),
    ),
  );
}
