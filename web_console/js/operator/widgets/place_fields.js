// Form fields that choose countries and regions by name. Their values are codes.

import { EU_COUNTRIES, OTHER_COUNTRIES } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { namedCountries } from "../../lib/country_names.js";
import { h, setChildren } from "../../lib/dom.js";
import { ChipsField } from "./chips_field.js";
import { EU, EU_NAME, euExceptions, isMember } from "./european_union.js";
import { reportEdit, SelectField } from "./fields.js";
import { formatList } from "./words.js";

const collator = new Intl.Collator("en", { sensitivity: "base" });
const addressForms = new Map();

/** Resolve to a Map from each country's code to its name, sorted by name. */
export async function loadCountries() {
  const { countries } = await api("GET", "/countries");
  return new Map(toChoices(namedCountries(countries.map(({ code }) => code))));
}

function toChoices(places) {
  return places.map(({ code, name }) => [code, name]).sort((a, b) => collator.compare(a[1], b[1]));
}

/** Resolve to the regions that a country's addresses name, as pairs of code and name. */
async function loadRegions(country) {
  if (!addressForms.has(country))
    addressForms.set(country, await api("GET", `/countries/${country}`));
  const { rows, regions } = addressForms.get(country);
  return rows.flat().includes("region") ? toChoices(regions) : [];
}

export function countryField(countries, options) {
  const choices = [[undefined, "Choose a country"], ...countries];
  return new SelectField("country", "Country", choices, options);
}

/** Create the fields `country` and `region`. The region is hidden if the country has none. */
export function placeFields(countries, { anyRegion, ...options }) {
  const country = countryField(countries, options);
  return [country, new RegionField(country, anyRegion)];
}

class RegionField extends SelectField {
  /** @param anyRegion the label of the empty choice */
  constructor(country, anyRegion) {
    super("region", "State or region", [[undefined, anyRegion]]);
    this.country = country;
    country.input.addEventListener("input", () => this.showValue(null));
  }

  showValue(region) {
    this.setChoices(this.choices.slice(0, 1));
    super.showValue(region);
    this.element.hidden = !region;
    if (this.country.value && this.country.value !== EU) this.#load(this.country.value);
  }

  async #load(country) {
    try {
      const regions = await loadRegions(country);
      if (country !== this.country.value || !regions.length) return;
      const { value } = this;
      this.setChoices([this.choices[0], ...regions]);
      if (this.value !== value) super.showValue(value);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.showError("The regions could not be loaded. Choose the country again.");
    }
    this.element.hidden = false;
    reportEdit(this.element);
  }
}

/** A field for several regions, such as "US-HI", of the countries that `getCountries()` returns. */
export class RegionsField extends ChipsField {
  constructor(name, label, getCountries, options) {
    super(name, label, {
      noun: "state or region",
      search: () => regionsOf(getCountries()),
      ...options,
    });
  }

  showValue(codes = []) {
    super.showValue(codes);
    if (codes.every((code) => this.names.has(code))) return;
    regionsOf(codes.map((code) => code.slice(0, 2))).then(
      (regions) => {
        this.offer(regions);
        this.draw();
      },
      () => {}, // The chips show the codes instead.
    );
  }
}

async function regionsOf(countries) {
  const lists = [...new Set(countries)].map(async (country) =>
    (await loadRegions(country)).map(([code, name]) => [
      `${country}-${code}`,
      `${name}, ${country}`,
    ]),
  );
  return (await Promise.all(lists)).flat();
}

/**
 * A field for several countries. The member states of the European Union share one chip, until the
 * user asks to see them.
 */
export class CountriesField extends ChipsField {
  #showsMembers = false;

  constructor(name, label, countries) {
    super(name, label, {
      noun: "country",
      placeholder: "Add a country or the EU",
      hint: "“Rest of the world” stands for every country that no other method names.",
      missing: "Add at least one country.",
    });
    this.offer([[EU, EU_NAME], [OTHER_COUNTRIES, "Rest of the world"], ...countries]);
  }

  add([code]) {
    if (code === EU) this.#showsMembers = false;
    super.add(code === EU ? EU_COUNTRIES : [code]);
  }

  draw() {
    const codes = this.chosen;
    const nameOf = (code) => this.names.get(code) ?? code;
    const exceptions = this.#showsMembers ? null : euExceptions(codes);
    const single = exceptions ? codes.filter((code) => !isMember(code)) : codes;
    const except = exceptions?.length ? ` except ${formatList(exceptions.map(nameOf))}` : "";
    const showMembers = () => {
      this.#showsMembers = true;
      this.draw();
      this.chips.firstChild.focus();
    };
    setChildren(
      this.chips,
      exceptions && this.chip(EU_NAME + except, EU_COUNTRIES),
      single.map((code) => this.chip(nameOf(code), [code])),
      exceptions &&
        h(
          "button",
          { type: "button", class: "link-button small", onclick: showMembers },
          "Show the EU's countries",
        ),
    );
  }
}
