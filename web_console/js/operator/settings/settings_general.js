// The sections of the Settings view for the shop's details, its currency and its stock.

import {
  DECIMALS_MAX,
  ISO_DECIMALS,
  QUANTITY_MAX,
  STOCK_MAX,
} from "../../../generated/constants.js";
import { h, setChildren } from "../../lib/dom.js";
import { warningNotice } from "../error_notice.js";
import { fieldRow, integerField, reportEdit, SelectField } from "../fields.js";
import { CheckboxField, TextField } from "../form_dialog.js";
import { changesPrices, conversionWarning } from "./currency_notice.js";
import { placeFields } from "./place_fields.js";

/** The current names of time zones that some browsers list by a name which servers may lack. */
const RENAMED_ZONES = {
  "America/Buenos_Aires": "America/Argentina/Buenos_Aires",
  "America/Godthab": "America/Nuuk",
  "Asia/Calcutta": "Asia/Kolkata",
  "Asia/Katmandu": "Asia/Kathmandu",
  "Asia/Rangoon": "Asia/Yangon",
  "Asia/Saigon": "Asia/Ho_Chi_Minh",
  "Atlantic/Faeroe": "Atlantic/Faroe",
  "Europe/Kiev": "Europe/Kyiv",
};

const currentName = (zone) => RENAMED_ZONES[zone] ?? zone;

export function detailsSection({ countries }) {
  const name = new TextField("name", "Shop name", { missing: "Enter the shop's name." });
  const address = new TextField("address", "Business address", { lines: 3 });
  const taxNumber = new TextField("tax_number", "Tax number", {
    hint: "Your VAT ID goes under Invoices.",
  });
  const [country, region] = placeFields(countries, { anyRegion: "None" });
  const zones = new Set(["UTC", ...Intl.supportedValuesOf("timeZone").map(currentName).sort()]);
  const timezone = new SelectField(
    "timezone",
    "Time zone",
    [...zones].map((zone) => [zone, zone.replaceAll("_", " ")]),
  );
  const localZone = currentName(new Intl.DateTimeFormat().resolvedOptions().timeZone);
  const useLocalZone = h(
    "button",
    {
      type: "button",
      class: "link-button small",
      onclick: () => {
        timezone.showValue(localZone);
        timezone.input.focus();
        reportEdit(timezone.element);
      },
    },
    `Use ${localZone.replaceAll("_", " ")}`,
  );
  timezone.input.after(useLocalZone);
  return {
    description: "Customers see these on your pages, emails and invoices.",
    fields: [name, address, country, region, taxNumber, timezone],
    content: [
      name.element,
      address.element,
      fieldRow(country, region),
      fieldRow(taxNumber, timezone),
    ],
    update() {
      useLocalZone.hidden = timezone.value !== "UTC" || localZone === "UTC";
    },
  };
}

export function currencySection({ draft }) {
  const names = new Intl.DisplayNames("en", { type: "currency" });
  const choices = Intl.supportedValuesOf("currency")
    .map((code) => [code, `${names.of(code)} (${code})`])
    .sort((a, b) => a[1].localeCompare(b[1], "en"));
  const currency = new SelectField("currency", "Currency", [[undefined, "None"], ...choices]);
  const decimals = new SelectField(
    "decimals",
    "Decimal places",
    Array.from({ length: DECIMALS_MAX + 1 }, (_, count) => [
      count,
      `${count} (${(12).toFixed(count)})`,
    ]),
  );
  const warning = h("div", { role: "status" });
  let saved = null;
  currency.input.addEventListener("input", () => {
    const code = currency.value ?? null;
    decimals.showValue(code === saved.currency ? saved.decimals : isoDecimals(code));
  });
  return {
    description: "All prices are in this currency.",
    fields: [currency, decimals],
    content: [fieldRow(currency, decimals), warning],
    update(settings) {
      saved = settings;
      const now = { currency: currency.value ?? null, decimals: decimals.value };
      const text = changesPrices(saved, now) ? conversionWarning(saved, now, "will cost") : "";
      if (warning.dataset.text === text) return;
      warning.dataset.text = text;
      setChildren(warning, text !== "" && warningNotice("Prices are not converted", text));
    },
    complete: (changes) => ("currency" in changes ? { decimals: draft.decimals } : {}),
  };
}

/** Return a currency's decimal places in ISO 4217. Browsers use other numbers. */
function isoDecimals(code) {
  return ISO_DECIMALS[code] ?? 2;
}

export function stockSection() {
  const fields = [
    integerField("low_stock", "Low stock at", {
      min: 0,
      max: STOCK_MAX,
      unit: "units",
      hint: "Products with this many units or fewer are listed as low on stock.",
      missing: "Enter a whole number.",
    }),
    integerField("unpaid_pieces", "Limit for unpaid orders", {
      min: 1,
      max: QUANTITY_MAX,
      unit: "units",
      placeholder: "No limit",
      hint: "The most units of a product that one customer can reserve without paying.",
    }),
  ];
  const isPublic = new CheckboxField("public_stock", "Show customers how many units are left", {
    hint:
      "Otherwise the pages only say “In stock” or “Sold out”. " +
      "Anyone who uses the shop's API can still read the numbers.",
  });
  return {
    description: "An order reserves its stock while it waits for payment.",
    fields: [...fields, isPublic],
    content: [fieldRow(...fields), isPublic.element],
  };
}
