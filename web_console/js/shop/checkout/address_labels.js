// The labels and error messages of an address's fields, in the terms that each country uses.

import { gettext, interpolate, pgettext } from "../../lib/i18n.js";

const LABELS = {
  name: gettext("Full name"),
  company: gettext("Company"),
  line1: gettext("Street address"),
  line2: gettext("Apartment, suite or building"),
  city: gettext("City"),
};
const REGION_LABELS = {
  area: pgettext("address", "Area"),
  county: pgettext("address", "County"),
  department: pgettext("address", "Department"),
  district: pgettext("address", "District"),
  emirate: pgettext("address", "Emirate"),
  island: pgettext("address", "Island"),
  oblast: pgettext("address", "Oblast"),
  parish: pgettext("address", "Parish"),
  prefecture: pgettext("address", "Prefecture"),
  state: pgettext("address", "State"),
};
const POSTCODE_LABELS = {
  eircode: gettext("Eircode"),
  pin: gettext("PIN code"),
  zip: gettext("ZIP code"),
};
const MISSING = {
  country: gettext("Choose a country."),
  name: gettext("Enter a name."),
  line1: gettext("Enter a street and house number."),
  city: gettext("Enter a city."),
};

/** Return a field's label in the address layout of one country. */
export function addressLabel(name, layout) {
  let label = LABELS[name];
  if (name === "region")
    label = REGION_LABELS[layout.region_kind] ?? pgettext("address", "Province");
  if (name === "postcode") label = POSTCODE_LABELS[layout.postcode_kind] ?? gettext("Postcode");
  return layout.required.includes(name)
    ? label
    : interpolate(gettext("%(label)s (optional)"), { label });
}

/** Return the message for a field that is empty or has an invalid value. */
export function addressProblem(name, layout) {
  if (name === "postcode" && layout.postcode_example !== null) {
    const message =
      layout.postcode_kind === "zip"
        ? gettext("Enter your ZIP code in the same format as %(example)s.")
        : gettext("Enter your postcode in the same format as %(example)s.");
    return interpolate(message, { example: layout.postcode_example });
  }
  if (name === "region" && layout.regions.length > 0) return gettext("Choose one from the list.");
  return MISSING[name] ?? gettext("Fill in this field.");
}
