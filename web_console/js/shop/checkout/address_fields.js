// The checkout's fields for a postal address, laid out as in the chosen country.
//
// A browser autofills the country and the other fields at once, before the new country's layout is
// known. Every text input therefore stays in the form, out of sight if the layout does not use it.
// The text input for the region also receives a region that the list does not offer yet.

import { ADDRESS_FIELD_CHARACTERS_MAX } from "../../../generated/constants.js";
import { namedCountries } from "../../lib/country_names.js";
import { h, KeyedList, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { field, textOf } from "../field.js";
import { addressLabel, addressProblem } from "./address_labels.js";
import { findRegion, GENERIC_LAYOUT } from "./countries.js";
import { addressEntries } from "./order_draft.js";

const AUTOCOMPLETE = {
  name: "name",
  company: "organization",
  line1: "address-line1",
  line2: "address-line2",
  city: "address-level2",
  region: "address-level1",
  postcode: "postal-code",
};

/** @param kind "billing" for a second address, which has its own ids and entries in the draft */
export function addressFields(draft, countries, kind = null) {
  const entry = (name) => (kind === null ? name : `${kind}_${name}`);
  const country = createField(kind, "country", "country", { tag: "select" });
  const regionList = createField(kind, "region-list", "address-level1", { tag: "select" });
  const texts = new Map();
  for (const [name, autocomplete] of Object.entries(AUTOCOMPLETE)) {
    const attributes = { type: "text", name: entry(name), maxlength: ADDRESS_FIELD_CHARACTERS_MAX };
    texts.set(name, createField(kind, name, autocomplete, attributes));
    draft.bind(texts.get(name).input);
  }
  const all = [country, regionList, ...texts.values()];
  const element = h("div", { class: "address-fields" });
  const list = new KeyedList(
    element,
    (each) => each,
    (each) => ({ element: each.element, update() {} }),
  );
  let layout = null;
  let offered = []; // The codes of the countries in the list.
  let isReady = false;
  const selectCountry = selector(country.input);
  const selectRegion = selector(regionList.input);
  let drawnRegion = null; // The region's text, if it names a region of the displayed country.
  let isTypingPostcode = false;
  let finishedPostcode;

  setText(country.label, gettext("Country"));
  country.input.required = true;
  for (const type of ["input", "change"]) {
    country.input.addEventListener(type, onCountry);
    regionList.input.addEventListener(type, () =>
      draft.set(entry("region"), regionList.input.value),
    );
  }
  texts.get("region").input.addEventListener("input", () => regionList.setError(""));
  for (const type of ["input", "change", "blur"])
    texts.get("postcode").input.addEventListener(type, () => {
      isTypingPostcode = type === "input";
    });
  // A preselected country becomes the customer's choice once they enter an address in it.
  texts.get("line1").input.addEventListener("input", () => {
    if (country.input.value !== "") onCountry();
  });
  draft.subscribe(clearErrors);

  function onCountry() {
    draft.set(entry("country"), country.input.value);
    if (country.input.value === layout.country) return;
    // Drop the previous country's region, but not one that has just been autofilled.
    const { value } = texts.get("region").input;
    draft.set(entry("region"), value === drawnRegion ? "" : value);
    clearErrors();
  }

  function clearErrors() {
    for (const each of all) each.setError("");
  }

  /** Return the field in which the customer enters `name`. */
  function fieldFor(name) {
    if (name === "country") return country;
    return name === "region" && layout.regions.length > 0 ? regionList : texts.get(name);
  }

  function applyLayout() {
    const shown = [country];
    for (const row of layout.rows) {
      for (const name of row) {
        const each = fieldFor(name);
        setText(each.label, addressLabel(name, layout));
        each.input.required = layout.required.includes(name);
        each.element.dataset.columns = row.length;
        shown.push(each);
      }
    }
    const unused = [...texts.values()].filter((each) => !shown.includes(each));
    for (const each of texts.values()) {
      const isUnused = unused.includes(each);
      each.element.classList.toggle("autofill-only", isUnused);
      setAttribute(each.element, "aria-hidden", isUnused && "true");
      setAttribute(each.input, "tabindex", isUnused && "-1");
      if (isUnused) setText(each.label, "");
    }
    setOptions(regionList.input, layout.regions);
    list.show([...shown, ...unused]);
  }

  function read() {
    const values = { country: country.input.value };
    for (const name of layout.rows.flat()) {
      const text = textOf(fieldFor(name).input);
      if (text !== "") values[name] = text;
    }
    return values;
  }

  return {
    element,
    /**
     * Update the fields.
     *
     * @param codes the countries to offer, or null for all
     * @param likely the countries to preselect, best first, until the customer has chosen one
     */
    draw(codes, likely) {
      const available = codes ?? countries.codes() ?? [];
      if (offered.join() !== available.join()) {
        offered = available;
        setOptions(country.input, namedCountries(available));
      }
      // Never replace the customer's country with another: the address would be wrong.
      const wanted = draft.get(entry("country")) ? [draft.get(entry("country"))] : likely;
      selectCountry(wanted.find((code) => available.includes(code)) ?? "", offered);
      const loaded = countries.layout(country.input.value);
      isReady = loaded !== undefined && available.length > 0;
      const next = loaded ?? layout ?? GENERIC_LAYOUT;
      if (next !== layout) {
        layout = next;
        applyLayout();
      }
      selectRegion(findRegion(layout.regions, draft.get(entry("region")).trim()), layout);
      drawnRegion = isReady && regionList.input.value !== "" ? draft.get(entry("region")) : null;
      const { postcode } = read();
      if (!isTypingPostcode || postcode?.length === layout.postcode_example?.length)
        finishedPostcode = postcode;
    },
    /** Replace the whole address. The form must be redrawn afterwards. */
    fill(address) {
      for (const [name, value] of Object.entries(addressEntries(address, "")))
        draft.set(entry(name), value);
      isTypingPostcode = false;
      clearErrors();
    },
    /** The postcode. While the customer types, it changes only when it has the usual length. */
    get finishedPostcode() {
      return finishedPostcode;
    },
    /** Whether the fields are those of the chosen country. */
    get isReady() {
      return isReady;
    },
    /** The `address` argument for the checkout. */
    get value() {
      return read();
    },
    /** Show an error at each required field that is empty, and return their inputs. */
    check() {
      const values = read();
      const missing = ["country", ...layout.required].filter((name) => !values[name]);
      clearErrors();
      for (const name of missing) fieldFor(name).setError(addressProblem(name, layout));
      return missing.map((name) => fieldFor(name).input);
    },
    /** Show an error at a field. Returns its input, or null if it is not shown. */
    showError(name, text) {
      if (name !== "country" && !layout.rows.flat().includes(name)) return null;
      fieldFor(name).setError(text ?? addressProblem(name, layout));
      return fieldFor(name).input;
    },
  };
}

function createField(kind, name, autocomplete, attributes) {
  const created = field(`${kind ?? "address"}-${name}`, "", {
    autocomplete: kind === null ? autocomplete : `${kind} ${autocomplete}`,
    oninput: () => created.setError(""),
    ...attributes,
  });
  return created;
}

/**
 * Return a function `(value, options)` that selects a value, but only if either argument has changed.
 * A browser may have autofilled the list without having sent its event yet.
 */
function selector(select) {
  let last = {};
  return (value, options) => {
    if (value !== last.value || options !== last.options) select.value = value;
    last = { value, options };
  };
}

function setOptions(select, places) {
  setChildren(
    select,
    h("option", { value: "" }, gettext("Choose…")),
    places.map(({ code, name }) => h("option", { value: code }, name)),
  );
}
