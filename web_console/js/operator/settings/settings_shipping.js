// The section of the Settings view for shipping methods.

import { DELIVERY_DAYS_MAX, OTHER_COUNTRIES } from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { formatMeasure, MEASURE_ADVICE, parseMeasure } from "../../lib/input.js";
import { listShippingClasses } from "../items/shipping_fields.js";
import { ClassOverview } from "../shipping/class_overview.js";
import { ClassRulesField, isMeantForPickup, listsFor, rulesOf } from "../shipping/class_rules.js";
import { ExampleCart } from "../shipping/example_cart.js";
import {
  FieldGroup,
  FieldList,
  fieldRow,
  integerField,
  moneyField,
  NumberField,
  optionalArguments,
  reportEdit,
} from "../widgets/fields.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";
import { CountriesField, RegionsField } from "../widgets/place_fields.js";
import { attempt } from "../widgets/requests.js";

const ID_STEM_MAX = 24;
const NO_CLASSES =
  "For letters, bulky goods or pickup only, first give those products a shipping class under Products.";
const PICKUP_HINT =
  "Enter the address and the opening hours. Without them, customers see only the method's name.";

/** The empty value of each field that the server keeps if a method leaves it out. */
const OPTIONAL = {
  regions: [],
  excluded_regions: [],
  tracking_url: null,
  min_days: null,
  max_days: null,
  ...listsFor([]),
};

export function shippingSection({ countries, draft }) {
  let classes = []; // Those that products have.
  const methods = new ShippingMethods("shipping_methods", {
    addLabel: "Add shipping method",
    removeLabel: "Remove shipping method",
    createRow: (removeButton) => methodRow(countries, draft, removeButton),
    newValue: () => ({
      countries: methods.rows.length || !draft.country ? [] : [draft.country],
      rules: classes
        .filter((name) => isMeantForPickup(methods.preview, name))
        .map((name) => ({ kind: "excluded_classes", class: name })),
    }),
  });
  const overview = new ClassOverview(countries, (name, kept) => methods.exclude(name, kept));
  const example = new ExampleCart(countries, draft);
  const classNote = h("p", { class: "hint" });
  const flat = [
    moneyField("shipping", "Flat price", draft, { placeholder: "No charge" }),
    moneyField("shipping_free_from", "Free for orders from", draft, { placeholder: "Never" }),
  ];
  const note = h("p", { class: "notice" });
  return {
    description: "Customers choose from the methods that serve their country.",
    fields: [methods, ...flat],
    content: [note, fieldRow(...flat), methods.element, classNote, overview.element],
    below: example.element,
    async opened() {
      const load = async () => {
        classes = await listShippingClasses();
        return classes.length > 0 ? "" : NO_CLASSES;
      };
      const failure = () => "The shipping classes could not be loaded. Open this page again.";
      setText(classNote, await attempt(load, failure));
      reportEdit(methods.element);
    },
    update(saved) {
      const hasMethods = methods.rows.length > 0;
      for (const { element } of flat) element.hidden = hasMethods || saved.shipping === null;
      for (const row of methods.rows) row.update(classes);
      classNote.hidden = !hasMethods || !classNote.textContent;
      overview.show(methods.preview, classes);
      example.show(methods.preview);
      setText(note, describeFlatPrice(saved, hasMethods));
    },
    complete({ shipping_methods: edited }, saved) {
      if (!edited?.length) return {};
      const findSaved = (method) => saved.shipping_methods.find(({ id }) => id === method.id);
      const completed = edited.map((method) => argumentsFor(method, findSaved(method)));
      return { shipping_methods: completed, shipping: null, shipping_free_from: null };
    },
  };
}

/** Return the API's arguments for a method. Empty optional fields only clear those of `old`. */
function argumentsFor(method, old) {
  const required = Object.entries(method).filter(([name]) => !(name in OPTIONAL));
  const optional = Object.entries(OPTIONAL).map(([name, empty]) => [name, method[name] ?? empty]);
  return {
    ...Object.fromEntries(required),
    ...optionalArguments(Object.fromEntries(optional), old),
  };
}

function describeFlatPrice(saved, hasMethods) {
  if (saved.shipping === null)
    return hasMethods ? "" : "Without a method, shipping is free to every country.";
  return hasMethods
    ? `These methods replace the flat price of ${formatMoney(saved.shipping, saved)}.`
    : "This flat price applies to every country until you add a method.";
}

/** The list of methods. A new method gets an id that is derived from its name. */
class ShippingMethods extends FieldList {
  get value() {
    const methods = super.value;
    const taken = new Set(methods.map(({ id }) => id));
    return methods.map(({ rules, ...method }) => {
      const id = method.id ?? newId(method.name ?? "", taken);
      taken.add(id);
      return { ...method, ...listsFor(rules), id };
    });
  }

  /** The methods as they are typed, with stand-ins for the entries that are missing or invalid. */
  get preview() {
    return this.value.map(({ name = "New method", price, countries, surcharges, ...method }) => ({
      ...method,
      name,
      price: price ?? 0,
      countries: countries ?? [],
      surcharges: surcharges.map((each) => ({ ...each, amount: each.amount ?? 0 })),
    }));
  }

  showValue(methods) {
    super.showValue(methods.map((method) => ({ ...method, rules: rulesOf(method) })));
  }

  /** Make every delivery refuse a class, except those in `kept`. */
  exclude(name, kept) {
    for (const [index, { id, pickup }] of this.value.entries())
      if (!pickup && !kept.some((each) => each.id === id)) this.rows[index].rules.exclude(name);
  }
}

function newId(name, taken) {
  const words = name
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .toLowerCase()
    .match(/[a-z0-9]+/g);
  const stem = words?.join("-").slice(0, ID_STEM_MAX) ?? "shipping";
  let id = stem;
  for (let number = 2; taken.has(id); number += 1) id = `${stem}-${number}`;
  return id;
}

/** Create the fields for the shortest and the longest delivery time, which need each other. */
function daysFields() {
  const options = { min: 1, max: DELIVERY_DAYS_MAX, unit: "days", placeholder: "Not shown" };
  const shortest = integerField("min_days", "Shortest time", options);
  const longest = integerField("max_days", "Longest time", options);
  const [checkShortest, checkLongest] = [shortest.check, longest.check];
  const missing = "Enter both times, or neither. They may be the same.";
  shortest.check = (text) => checkShortest(text) || (!text && longest.value && missing);
  longest.check = (text) =>
    checkLongest(text) ||
    (!text && shortest.value && missing) ||
    (longest.value < shortest.value && "Enter at least the shortest time.");
  return [shortest, longest];
}

function methodRow(countries, draft, removeButton) {
  const name = new TextField("name", "Name", {
    placeholder: "Standard parcel",
    missing: "Enter a name that customers will recognise.",
  });
  const price = moneyField("price", "Price", draft, { missing: "Enter a price, or 0." });
  const pickup = new CheckboxField("pickup", "Pickup: the customer collects the order");
  const served = new CountriesField("countries", "Ships to", countries);
  const named = () => served.chosen.filter((code) => code !== OTHER_COUNTRIES);
  const regions = [
    new RegionsField("regions", "Only these states or regions", named, {
      hint: "This limits only the countries that they are in.",
    }),
    new RegionsField("excluded_regions", "Except these states or regions", named),
  ];
  const freeFrom = moneyField("free_from", "Free for orders from", draft, { placeholder: "Never" });
  const weight = new NumberField("max_weight_grams", "Weight limit", {
    parse: (text) => parseMeasure(text, 3) || null,
    format: (grams) => formatMeasure(grams / 1000),
    expected: () => `a weight in kilograms, ${MEASURE_ADVICE}`,
    unit: "kg",
    placeholder: "No limit",
  });
  const days = daysFields();
  const rules = new ClassRulesField(draft);
  const instructions = new TextField("instructions", "Note for customers", { lines: 2 });
  const tracking = new TextField("tracking_url", "Tracking address", {
    placeholder: "https://carrier.example/track?id={tracking}",
    hint: "This turns tracking numbers into links. Write {tracking} in place of the number.",
    check: (url) =>
      url && !/^https?:\/\/\S+\{tracking\}\S*$/.test(url)
        ? "Enter an address that starts with https:// and contains {tracking}."
        : null,
  });
  const title = h("h2", { class: "card-title grow wrap-anywhere" });
  const row = new FieldGroup(
    [
      name,
      price,
      pickup,
      served,
      ...regions,
      freeFrom,
      weight,
      ...days,
      instructions,
      tracking,
      rules,
    ],
    h(
      "div",
      { class: "panel stack", role: "group" },
      h("div", { class: "panel-head" }, title, removeButton),
      fieldRow(name, price),
      pickup.element,
      served.element,
      fieldRow(...regions),
      fieldRow(freeFrom, weight),
      fieldRow(...days),
      instructions.element,
      tracking.element,
      rules.element,
    ),
  );
  row.rules = rules;
  row.update = (classes) => {
    rules.update(classes, pickup.value);
    setText(
      days[0].element.querySelector(".hint"),
      `Working days from the order until ${pickup.value ? "it is ready" : "it arrives"}.`,
    );
    for (const { element } of [served, ...regions, tracking]) element.hidden = pickup.value;
    instructions.input.placeholder = pickup.value
      ? "Address and opening hours"
      : "Tracked and insured";
    setText(instructions.element.querySelector(".hint"), pickup.value ? PICKUP_HINT : "");
    setText(title, name.value ?? "New method");
    row.element.ariaLabel = title.textContent;
  };
  return row;
}
