// The section of the Settings view for tax.

import {
  OTHER_COUNTRIES,
  TAX_CLASS_CHARACTER,
  TAX_CLASS_CHARACTERS_MAX,
  VAT_COUNTRIES,
  VAT_TERRITORIES,
} from "../../../generated/constants.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { loadDistanceSales } from "../books/distance_sales.js";
import { USUAL_TAX_CLASSES } from "../items/item_fields.js";
import { warningNotice } from "../widgets/error_notice.js";
import {
  EU,
  EU_NAME,
  euExceptions,
  isMember,
  membersWithout,
  mergeEuRows,
} from "../widgets/european_union.js";
import {
  FieldGroup,
  FieldList,
  fieldRow,
  percentField,
  reportEdit,
  SelectField,
} from "../widgets/fields.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { placeFields } from "../widgets/place_fields.js";
import { capitalise, formatList } from "../widgets/words.js";

/** The countries whose regions set their own sales tax, with the rate that applies in all of them. */
const TAXED_BY_REGION = {
  US: { region: "state", federalRate: 0 },
  CA: { region: "province", federalRate: 5 },
};

/** The values of `shipping_tax` that are not tax classes. */
const SHIPPING_RULES = { goods: "Like the products in the order", none: "No tax" };

export function pricesField() {
  return new SelectField("prices_include_tax", "Prices", [
    [true, "Include tax (usual in Europe)"],
    [false, "Exclude tax (usual in the US)"],
  ]);
}

export function taxSection({ countries, draft, account }) {
  const included = pricesField();
  const shipping = new SelectField("shipping_tax", "Tax on shipping", []);
  const placeIn = (country) => ({
    country,
    region: country === draft.country && country in TAXED_BY_REGION ? draft.region : null,
  });
  const places = new Map([[EU, EU_NAME], ...countries]);
  const rates = new TaxRates(places, () => placeIn(rates.rows.length ? null : draft.country));
  const flat = percentField("tax", "Flat rate", { placeholder: "No tax" });
  const note = h("p", { class: "notice" });
  const warning = h("div", { class: "stack-s", role: "status" });
  const byPostcode = h(
    "div",
    { class: "row-s" },
    h("a", { class: "button", href: "#tax-table" }, "Rates by postcode"),
    h(
      "span",
      { class: "hint" },
      "Local rates for the places above. Their file may also exempt shipping.",
    ),
  );
  let isExceeded = false; // Whether the sales to other EU countries need those countries' rates.
  const isUnlisted = (code) => !rates.value.some(({ country }) => country === code);
  const showUnlisted = () => {
    const hasFlatRate = !flat.element.hidden && flat.value !== undefined;
    const served = hasFlatRate ? [] : servedCountries(draft);
    const { country: home } = draft;
    const isInside = isInVatArea(draft);
    const inArea = served.filter(
      (code) => isInside && VAT_COUNTRIES.includes(code) && isUnlisted(code) && code !== home,
    );
    const atHome = isExceeded ? [] : inArea;
    // The shop's own rates are missing if other countries need them, even without sales at home.
    const missing = [...new Set(atHome.length > 0 ? [home, ...served] : served)].filter(
      (code) => isUnlisted(code) && !atHome.includes(code),
    );
    const untaxed = isInside ? missing : withUnion(missing, served);
    const hasHomeRates = isInside && !isUnlisted(home);
    const needsOwnRates = isExceeded && inArea.length > 0;
    const shown = JSON.stringify([untaxed, atHome, hasHomeRates, isExceeded]);
    if (warning.dataset.shown === shown) return;
    warning.dataset.shown = shown;
    const add = (named) => rates.addMissing(named.map(placeIn));
    setChildren(
      warning,
      untaxed.length > 0 &&
        untaxedNotice(untaxed, countries, { home, hasHomeRates, needsOwnRates }, add),
      hasHomeRates && !isExceeded && homeRatesHint(atHome, add),
    );
  };
  return {
    description:
      "The delivery address decides the rate. Each product has a tax class, which is standard " +
      "unless you choose another.",
    fields: [included, rates, shipping, flat],
    content: [
      fieldRow(included, shipping),
      note,
      fieldRow(flat),
      rates.element,
      warning,
      byPostcode,
    ],
    async opened() {
      isExceeded = (await loadDistanceSales(account))?.exceeded ?? false;
      showUnlisted();
    },
    update(saved) {
      const hasRates = rates.rows.length > 0;
      flat.element.hidden = hasRates || saved.tax === null;
      rates.update(draft.country, saved.tax_rates);
      const classes = new Set([...rates.value.map((rate) => rate.class), shipping.value]);
      shipping.setChoices([
        ...Object.entries(SHIPPING_RULES),
        ...[...classes]
          .filter((name) => !Object.hasOwn(SHIPPING_RULES, name))
          .map((name) => [name, `At the ${name} rate`]),
      ]);
      setText(note, describeFlatRate(saved, hasRates));
      showUnlisted();
    },
    complete: (changes) => (changes.tax_rates?.length ? { tax: null } : {}),
  };
}

function describeFlatRate({ tax }, hasRates) {
  if (tax === null)
    return hasRates ? "" : "Without a rate, only products with a rate of their own are taxed.";
  return hasRates
    ? `These rates replace the flat rate of ${Number(tax)} %.`
    : "This flat rate applies in every country until you add a rate.";
}

/** Return the countries that the shipping methods serve. A pickup is in the shop's own country. */
function servedCountries({ shipping_methods: methods, country }) {
  const codes = methods.flatMap(({ pickup, countries }) => (pickup ? country : countries) ?? []);
  return [...new Set(codes)];
}

/** Return whether the shop's own address is in the EU's VAT area. */
function isInVatArea({ country, postcode }) {
  const code = (postcode ?? "").toUpperCase().replace(country === "GB" ? /[^A-Z0-9]/g : /\D/g, "");
  const prefixes = Object.keys(VAT_TERRITORIES[country] ?? {});
  return VAT_COUNTRIES.includes(country) !== prefixes.some((prefix) => code.startsWith(prefix));
}

/** Explain the home rates, and offer rows for the served countries that get them. */
function homeRatesHint(codes, add) {
  return h(
    "div",
    { class: "row-s" },
    codes.length > 0 &&
      h(
        "button",
        { type: "button", class: "button", onclick: () => add(codes) },
        "Add each EU country's rates",
      ),
    h(
      "span",
      { class: "hint" },
      "Places in the EU's VAT area without a rate get your own rates. That is allowed until your " +
        "sales there exceed €10,000 in a year.",
    ),
  );
}

/** Return the untaxed countries, with one code for the member states if most are served. */
function withUnion(untaxed, served) {
  const lacksUnion = euExceptions(served) !== null && untaxed.filter(isMember).length > 1;
  return lacksUnion ? [EU, ...untaxed.filter((code) => !isMember(code))] : untaxed;
}

function untaxedNotice(codes, countries, { home, hasHomeRates, needsOwnRates }, add) {
  const named = codes.filter((code) => code !== OTHER_COUNTRIES);
  const names = named.map((code) =>
    code === EU ? `countries of the ${EU_NAME}` : (countries.get(code) ?? code),
  );
  if (codes.includes(OTHER_COUNTRIES))
    names.push(hasHomeRates ? "the rest of the world outside the EU" : "the rest of the world");
  let text = "Orders that go there are not taxed, which may be right for exports.";
  if (codes.includes(home) || (codes.includes(EU) && home && isMember(home)))
    text =
      "Orders in your own country are not taxed. Add its rate, unless your business is exempt.";
  else if (needsOwnRates)
    text =
      "Your sales to other EU countries exceed €10,000, so your own rates no longer suffice there.";
  return warningNotice(
    `No tax rate for ${formatList(names)}`,
    text,
    named.length > 0 &&
      h(
        "button",
        { type: "button", class: "button small", onclick: () => add(named) },
        "Add the missing rates",
      ),
  );
}

/** Return the error for a new rate that would charge one region's tax in the whole country. */
function regionError(country, region, rate, savedRates) {
  const local = TAXED_BY_REGION[country];
  if (!local || region || !(Number(rate) > local.federalRate)) return null;
  const isSaved = savedRates.some(
    (each) => each.country === country && !each.region && Number(each.rate) === Number(rate),
  );
  return isSaved ? null : `Choose the ${local.region} that has this rate. Each sets its own.`;
}

/**
 * The setting `tax_rates`, with a row for each place and a column for each tax class. A row's value
 * has each rate under the key `rate CLASS`. A row for the European Union is saved as the rates of
 * every member state that has no row of its own.
 */
class TaxRates extends FieldList {
  #classes = [];

  constructor(countries, newValue) {
    super("tax_rates", {
      addLabel: "Add tax rate",
      removeLabel: "Remove tax rate",
      createRow: (removeButton) => this.#createRow(countries, removeButton),
      newValue,
    });
    this.addClassButton = h(
      "button",
      { type: "button", class: "button quiet", onclick: () => this.#askForClass() },
      "Add tax class …",
    );
    this.buttons.append(this.addClassButton);
    this.hint = h(
      "p",
      { class: "hint" },
      "A class without a rate gets the standard rate. A region's rates replace its country's. " +
        "Outside the EU, places that are not listed are not taxed.",
    );
    this.euHint = h(
      "p",
      { class: "hint" },
      `The ${EU_NAME}'s row applies to every member state without a row of its own. ` +
        "If you owe each country's own VAT, add a row for each.",
    );
    this.canadaNotice = warningNotice(
      "Provinces with two taxes are not supported",
      "British Columbia, Manitoba, Quebec and Saskatchewan add their own tax to the GST. This " +
        "shop charges and prints only one rate, so it cannot show the two taxes separately. " +
        "Quebec forbids printing the combined 14.975 %.",
    );
    this.list.after(this.hint, this.euHint, this.canadaNotice);
  }

  /** The fields behind each element of `value`. An empty row counts, so that it is an edit. */
  get #cells() {
    const otherMembers = membersWithout(this.rows.map(({ value }) => value));
    return this.rows.flatMap(({ fields: [country, region, ...rates] }) => {
      const filled = rates.filter(({ value }) => value !== undefined);
      const codes = country.value === EU ? otherMembers : [country.value];
      return codes.flatMap((code) =>
        (filled.length ? filled : [rates[0]]).map((rate) => ({ code, country, region, rate })),
      );
    });
  }

  get value() {
    return this.#cells.map(({ code, region, rate }) => ({
      country: code,
      region: region.value,
      class: rate.taxClass,
      rate: rate.value,
    }));
  }

  showValue(rates) {
    for (const name of [...USUAL_TAX_CLASSES, ...rates.map((rate) => rate.class)])
      this.#addClass(name);
    const places = new Map();
    for (const rate of rates) {
      const place = `${rate.country} ${rate.region ?? ""}`;
      if (!places.has(place)) places.set(place, []);
      places.get(place).push(rate);
    }
    const rows = [...places.values()].map((local) => ({
      country: local[0].country,
      region: local[0].region,
      rates: Object.fromEntries(local.map((each) => [`rate ${each.class}`, each.rate])),
    }));
    super.showValue(
      mergeEuRows(rows).map(({ rates: byClass, ...place }) => ({ ...place, ...byClass })),
    );
  }

  /** Replace the rows. Those that were set aside may lack the newest classes. */
  showRows(rows) {
    for (const row of rows)
      for (const name of this.#classes) if (!row.find([`rate ${name}`])) row.addClass(name);
    super.showRows(rows);
  }

  /** Add a row for each place. Blank rows are removed, because they would prevent saving. */
  addMissing(places) {
    const isBlank = ({ fields }) => fields.every(({ value }) => value === undefined);
    this.showRows(this.rows.filter((row) => !isBlank(row)));
    this.add(places);
  }

  find([index, name]) {
    const cell = this.#cells[index];
    return cell?.[name] ?? cell?.rate;
  }

  /**
   * @param home the shop's own country, if it has been chosen
   * @param savedRates the setting as it was last saved
   */
  update(home, savedRates) {
    this.euHint.hidden = !this.rows.some(({ value }) => value.country === EU);
    this.canadaNotice.hidden = !this.rows.some(({ value }) => value.country === "CA");
    this.hint.hidden = this.addClassButton.hidden = this.rows.length === 0;
    const places = new Set();
    for (const row of this.rows) {
      const [country, region, standard, ...others] = row.fields;
      const place = [region, country]
        .filter(({ value }) => value)
        .map(({ input }) => input.selectedOptions[0].text)
        .join(", ");
      const isRepeated = place !== "" && places.has(place);
      places.add(place);
      // The shop would otherwise count as being in the country of the first saved rate.
      const needsHome = country.value === EU && !home;
      country.check = () =>
        (isRepeated && `${place} already has a row.`) ||
        (needsHome && "Choose your own country under “Shop details” first.");
      region.check = () => regionError(country.value, region.value, standard.value, savedRates);
      for (const { input } of others) input.placeholder = standard.value ?? "";
      row.element.ariaLabel = place || "New tax rate";
    }
  }

  #createRow(countries, removeButton) {
    const place = placeFields(countries, { anyRegion: "All", missing: "Choose a country." });
    const columns = h(
      "div",
      { class: "tax-row" },
      place.map(({ element }) => element),
    );
    const row = new FieldGroup(
      place,
      h("div", { class: "removable", role: "group" }, columns, removeButton),
    );
    row.addClass = (taxClass) => {
      const missing = taxClass === USUAL_TAX_CLASSES[0] && "Enter a rate, or 0.";
      const field = percentField(`rate ${taxClass}`, `${capitalise(taxClass)} rate`, { missing });
      row.fields.push(Object.assign(field, { taxClass }));
      columns.append(field.element, field.error); // The column is too narrow for the error.
    };
    for (const name of this.#classes) row.addClass(name);
    return row;
  }

  #addClass(name) {
    if (this.#classes.includes(name)) return;
    this.#classes.push(name);
    for (const row of this.rows) row.addClass(name);
  }

  #askForClass() {
    const check = (text) => {
      const name = text.toLowerCase();
      if (this.#classes.includes(name) || Object.hasOwn(SHIPPING_RULES, name))
        return "This name is taken.";
      const isValid = new RegExp(`^${TAX_CLASS_CHARACTER}*$`).test(name);
      return name && !isValid && "Use only letters, digits, - and _.";
    };
    openFormDialog({
      title: "Add tax class",
      description: "Give the class its rates here, then choose it on each product that it covers.",
      fields: [
        new TextField("name", "Name", {
          hint: "For example, food or exempt.",
          missing: "Enter a name.",
          maxlength: TAX_CLASS_CHARACTERS_MAX,
          check,
        }),
      ],
      confirmLabel: "Add class",
      send: ({ name }) => name.toLowerCase(),
      done: (name) => {
        this.#addClass(name);
        reportEdit(this.element);
        this.rows[0].fields.at(-1).input.focus();
      },
    });
  }
}
