// @ts-check
// The sales to other EU countries, and the threshold up to which the shop's own VAT rates apply.

import { api } from "../../lib/api.js";
import { namedCountries } from "../../lib/country_names.js";
import { h } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { warningNotice } from "../widgets/error_notice.js";
import { attempt } from "../widgets/requests.js";
import { section } from "../widgets/sections.js";
import { todoRow } from "../widgets/todo.js";
import { formatList } from "../widgets/words.js";

/** @typedef {{ hasPermission(name: string): boolean }} Account */

const EUROS = { currency: "EUR", decimals: 2 };
const COUNTRIES_NAMED_MAX = 4;
const TIMEOUT_MS = 120_000; // Two years of a large shop take longer than other calls.

const TITLE = "Your own VAT rates no longer suffice for other EU countries";
const LABEL = "Add tax rates";
const TAX_SETTINGS = "#settings?show=tax";

/** Resolve to the sales, or to undefined if `account` may not see them or the call fails. */
export async function loadDistanceSales(/** @type {Account} */ account) {
  if (!account.hasPermission("payments")) return undefined;
  return attempt(() => api("GET", "/distance-sales", { timeout: TIMEOUT_MS }));
}

/**
 * Create the card for the Books view, unless the threshold does not concern the shop.
 * @param {Api.DistanceSales | undefined} sales
 * @param {Account} account
 */
export function distanceSalesSection(sales, account) {
  if (!sales?.years.length) return null;
  const threshold = formatMoney(sales.threshold, EUROS);
  const figure = (/** @type {Api.YearSales} */ { year, net }) =>
    h(
      "p",
      {},
      `${year}: `,
      h("strong", {}, formatMoney(net, EUROS)),
      ` of ${threshold} `,
      net > sales.threshold && h("span", { class: "badge warn" }, "Exceeded"),
    );
  return section(
    "distance-sales",
    "Sales to other EU countries",
    `Without VAT. Above ${threshold} in either year, you owe consumers' countries their own VAT.`,
    h(
      "div",
      { class: "card-pad stack-s" },
      sales.years.toReversed().map(figure),
      sales.missing_rates.length > 0 &&
        warningNotice(
          TITLE,
          advice(sales),
          account.hasPermission("settings") &&
            h("a", { class: "button small", href: TAX_SETTINGS }, LABEL),
        ),
    ),
  );
}

/** Create the to-do row, if the shop still charges its own rates above the threshold. */
export function missingRatesRow(/** @type {Api.DistanceSales | undefined} */ sales) {
  if (!sales?.missing_rates.length) return null;
  return todoRow({ title: TITLE, text: advice(sales), label: LABEL, href: TAX_SETTINGS });
}

function advice(/** @type {Api.DistanceSales} */ { threshold, missing_rates: codes }) {
  const countries =
    codes.length > COUNTRIES_NAMED_MAX
      ? `the ${codes.length} countries that still get yours`
      : formatList(namedCountries(codes).map((/** @type {Api.Place} */ { name }) => name));
  return `Your sales there are above ${formatMoney(threshold, EUROS)}. Add the rates of ${countries}.`;
}
