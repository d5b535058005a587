// The sections of the Settings view for the shop's details, its currency and its stock.

import { DECIMALS_MAX, ISO_DECIMALS, STOCK_MAX } from "../../../generated/constants.js";
import { h, setChildren } from "../../lib/dom.js";
import { warningNotice } from "../widgets/error_notice.js";
import { fieldRow, integerField, reportEdit, SelectField } from "../widgets/fields.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";
import { placeFields } from "../widgets/place_fields.js";
import { attempt } from "../widgets/requests.js";
import { listMailRecipients } from "../widgets/shop.js";
import { changesPrices, conversionWarning } from "./currency_notice.js";
import { AddressField } from "./settings_address.js";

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

/** The browser's time zone. */
export const LOCAL_ZONE = currentName(new Intl.DateTimeFormat().resolvedOptions().timeZone);

export function timezoneField() {
  const zones = new Set(["UTC", ...Intl.supportedValuesOf("timeZone").map(currentName).sort()]);
  const choices = [...zones].map((zone) => [zone, zone.replaceAll("_", " ")]);
  return new SelectField("timezone", "Time zone", choices);
}

export function detailsSection({ countries, draft }) {
  const name = new TextField("name", "Shop name", { missing: "Enter the shop's name." });
  const street = new TextField("street", "Street and number");
  const town = [new TextField("postcode", "Postcode"), new TextField("city", "City")];
  const address = new AddressField(draft);
  const taxNumber = new TextField("tax_number", "Tax number");
  const vatId = new TextField("vat_id", "VAT ID", {
    hint: "With its country code, such as DE123456789. E-invoices need it.",
    spellcheck: "false",
  });
  const [country, region] = placeFields(countries, { anyRegion: "None" });
  const timezone = timezoneField();
  const useLocalZone = h(
    "button",
    {
      type: "button",
      class: "link-button small",
      onclick: () => {
        timezone.showValue(LOCAL_ZONE);
        timezone.input.focus();
        reportEdit(timezone.element);
      },
    },
    `Use ${LOCAL_ZONE.replaceAll("_", " ")}`,
  );
  timezone.input.after(useLocalZone);
  return {
    description: "Customers see these on your pages, emails and invoices.",
    fields: [name, street, ...town, country, region, address, taxNumber, vatId, timezone],
    content: [
      fieldRow(name, timezone),
      street.element,
      fieldRow(...town),
      fieldRow(country, region),
      address.isOwn.element,
      address.wrapper,
      fieldRow(taxNumber, vatId),
    ],
    // If the text changes, have the server check that the parts still agree with it.
    complete: (changes) => "address" in changes && street.value && { street: street.value },
    update() {
      address.update();
      useLocalZone.hidden = timezone.value !== "UTC" || LOCAL_ZONE === "UTC";
    },
  };
}

export function currencyField() {
  const names = new Intl.DisplayNames("en", { type: "currency" });
  const choices = Intl.supportedValuesOf("currency")
    .map((code) => [code, `${names.of(code)} (${code})`])
    .sort((a, b) => a[1].localeCompare(b[1], "en"));
  return new SelectField("currency", "Currency", [[undefined, "None"], ...choices]);
}

export function currencySection({ draft }) {
  const currency = currencyField();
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
      let text = changesPrices(saved, now) ? conversionWarning(saved, now, "will cost") : "";
      if (saved.decimals !== now.decimals)
        text = "The decimal places can change only while the shop has no prices of its own.";
      if (warning.dataset.text === text) return;
      warning.dataset.text = text;
      setChildren(warning, text !== "" && warningNotice("Prices are not converted", text));
    },
    complete: (changes) => ("currency" in changes ? { decimals: draft.decimals } : {}),
  };
}

/** Return a currency's decimal places in ISO 4217. Browsers use other numbers. */
export function isoDecimals(code) {
  return ISO_DECIMALS[code] ?? 2;
}

export function stockSection({ draft, account }) {
  const low = integerField("low_stock", "Low stock at", {
    min: 0,
    max: STOCK_MAX,
    unit: "units",
    hint: "Products with this many units or fewer are listed as low on stock.",
    missing: "Enter a whole number.",
  });
  const mails = new CheckboxField("low_stock_mail", "Email me when stock runs low", {
    hint:
      "When an order takes a product down to that number, and when it sells out. You get at most " +
      "one such email a day, at the address that is told of new orders.",
  });
  const noMail = warningNotice(
    "Email is not set up",
    "So you are not told about low stock. Ask whoever runs your server to set it up.",
  );
  const noOwner = warningNotice(
    "The shop does not know your email address",
    "So these emails go to the address for the server's alerts, or to nobody. Ask whoever runs " +
      "your server to set [mail] owner in cartnet.ini.",
  );
  let recipients;
  const update = () => {
    const lacks = (name) => draft.low_stock_mail && recipients?.includes(name) === false;
    noMail.hidden = !lacks("customers");
    noOwner.hidden = !(noMail.hidden && lacks("the owner"));
  };
  const isPublic = new CheckboxField("public_stock", "Show customers how many units are left", {
    hint:
      "Otherwise the pages only say “In stock” or “Sold out”. " +
      "Anyone who uses the shop's API can still read the numbers.",
  });
  const hides = new CheckboxField("hide_sold_out", "Hide sold-out products", {
    hint: "Lists and the search leave them out until they are back. Links to them still work, and the menu keeps a category that is sold out.",
  });
  return {
    description: "Each product's own stock is under Products.",
    fields: [low, mails, isPublic, hides],
    content: [low.element, mails.element, noMail, noOwner, isPublic.element, hides.element],
    update,
    async opened() {
      if (account?.hasPermission("orders")) recipients = await attempt(listMailRecipients);
      update();
    },
  };
}
