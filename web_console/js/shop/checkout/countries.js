// The list of countries, and the layout of each country's addresses.

import { api } from "../../lib/api.js";
import { Store, sleep } from "../../lib/store.js";

const RETRY_MS = 2000;

const { lang } = document.documentElement;

/** The layout that is shown until a country is chosen. */
export const GENERIC_LAYOUT = {
  country: "",
  rows: [["name"], ["company"], ["line1"], ["line2"], ["postcode", "city"]],
  required: ["name", "line1", "city", "postcode"],
  regions: [],
  region_kind: "province",
  postcode_kind: "postal",
  postcode_example: null,
};

/** Return the code of the region that `text` names by its code or its name, or "". */
export function findRegion(regions, text) {
  const matches = (other) => other.localeCompare(text, lang, { sensitivity: "base" }) === 0;
  return regions.find(({ code, name }) => matches(code) || matches(name))?.code ?? "";
}

/** Loads data on first use. A method returns undefined until listeners are told of its data. */
export class Countries extends Store {
  /** Whether any request has failed. */
  hasFailed = false;
  #responses = new Map();

  constructor() {
    super();
    // The page usually includes the layout of the shop's own country.
    const layout = JSON.parse(document.getElementById("shop-address-form")?.textContent ?? "null");
    if (layout !== null) this.#responses.set(`/countries/${layout.country}`, layout);
  }

  codes() {
    return this.#get("/countries")?.countries.map(({ code }) => code);
  }

  /** Return the response of `get_address_form`. */
  layout(country) {
    return country === "" ? GENERIC_LAYOUT : this.#get(`/countries/${country}`);
  }

  #get(path) {
    if (!this.#responses.has(path)) this.#load(path);
    return this.#responses.get(path);
  }

  async #load(path) {
    this.#responses.set(path, undefined);
    try {
      this.#responses.set(path, await api("GET", path));
    } catch {
      this.hasFailed = true;
      await sleep(RETRY_MS);
      this.#responses.delete(path); // The next use tries again.
    }
    this.changed();
  }
}
