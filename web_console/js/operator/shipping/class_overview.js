// @ts-check
// Says for each shipping class which deliveries carry it, and which countries it cannot reach.

import { OTHER_COUNTRIES } from "../../../generated/constants.js";
import { h, setChildren } from "../../lib/dom.js";
import { deliveriesTo, fitsClasses } from "../../lib/shipping_rules.js";
import { EU_NAME, euExceptions, isMember } from "../widgets/european_union.js";
import { formatList } from "../widgets/words.js";
import { lineOf, mayCarry, namedClasses } from "./class_rules.js";

/** @typedef {Api.ShippingMethod} Method */

/** Return the codes of the countries that deliveries name. The rest of the world is one of them. */
export function servedCountries(/** @type {Method[]} */ methods) {
  return [...new Set(methods.flatMap(({ countries = [] }) => countries))];
}

/** The list of classes below the methods. It follows the form before that is saved. */
export class ClassOverview {
  #shown = "";
  #list = h("div", { class: "class-overview" });
  #title = h("h2", { class: "card-title", tabindex: "-1" }, "Shipping classes");
  element = h(
    "div",
    { class: "stack-s shipping-classes", role: "group", "aria-label": "Shipping classes" },
    this.#title,
    h("p", { class: "hint" }, "This list ignores weight limits and regions."),
    this.#list,
  );

  /**
   * @param {Map<string, string>} countries the names by code
   * @param {(name: string, kept: Method[]) => void} exclude makes all other deliveries refuse a class
   */
  constructor(countries, exclude) {
    this.countries = countries;
    this.exclude = exclude;
  }

  /** @param {Method[]} methods @param {string[]} classes those that products have */
  show(methods, classes) {
    const shown = JSON.stringify([methods, classes]);
    if (shown === this.#shown) return;
    this.#shown = shown;
    const named = namedClasses(methods);
    const all = [...new Set([...classes, ...named])];
    this.element.hidden = all.length === 0 || methods.every(({ pickup }) => pickup);
    const entry = (/** @type {string | undefined} */ name) =>
      h(
        "div",
        { class: "wrap-anywhere", role: "group", "aria-label": name ?? "Without a class" },
        h("strong", { dir: "auto" }, name ?? "Without a class"),
        h(
          "div",
          {},
          name && !classes.includes(name) && warning("No product has this class."),
          name && !named.includes(name) && h("p", {}, "No rule names this class yet."),
          this.#describe(methods, name),
        ),
      );
    setChildren(this.#list, all.map(entry), named.length > 0 && entry(undefined));
  }

  /** @param {Method[]} methods @param {string | undefined} name */
  #describe(methods, name) {
    const deliveries = methods.filter(({ pickup }) => !pickup);
    const carriers = deliveries.filter((each) => fitsClasses(each, [lineOf(name)]));
    if (carriers.length > 0)
      return [
        h("p", {}, `Ships by ${listNames(carriers)}.`),
        this.#unreachedWarning(deliveries, carriers),
        name && this.#restrictButton(name, carriers),
      ];
    const inMixedCarts = deliveries.filter((each) => mayCarry(each, name));
    if (inMixedCarts.length > 0) {
      const names = listNames(inMixedCarts);
      return [
        warning(`Ships only together with the products that ${names} is meant for.`),
        name && this.#button("Make pickup only", name, []),
      ];
    }
    return methods.some(({ pickup }) => pickup)
      ? h("p", {}, "Pickup only.")
      : warning("No delivery carries these products. Add a pickup, or nobody can order them.");
  }

  /**
   * Warn of the countries that a class cannot reach, if there are any.
   * @param {Method[]} deliveries @param {Method[]} carriers those of them that carry the class
   */
  #unreachedWarning(deliveries, carriers) {
    const unreached = servedCountries(deliveries).filter(
      (country) => !deliveriesTo(deliveries, country).some((each) => carriers.includes(each)),
    );
    if (unreached.length === 0) return null;
    const shipsAbroad = carriers.some(({ countries }) => countries?.includes(OTHER_COUNTRIES));
    return warning(
      `Cannot reach ${this.#listCountries(unreached)}.`,
      shipsAbroad && " “Rest of the world” leaves out every country that another method names.",
    );
  }

  /**
   * Create the button that leaves a class only to the methods that require it, or else to pickups.
   * @param {string} name @param {Method[]} carriers
   */
  #restrictButton(name, carriers) {
    const kept = carriers.filter((each) => each.required_classes?.includes(name));
    const others = carriers.filter((each) => !kept.includes(each));
    // A method that lists the class under "Carries only" cannot also exclude it.
    if (others.length === 0 || others.some((each) => each.only_classes?.includes(name)))
      return null;
    const label = kept.length > 0 ? `Ship only by ${listNames(kept)}` : "Make pickup only";
    return this.#button(label, name, kept);
  }

  /** @param {string} label @param {string} name @param {Method[]} kept */
  #button(label, name, kept) {
    const onclick = () => {
      this.exclude(name, kept);
      this.#title.focus(); // The button is gone.
    };
    return h("button", { type: "button", class: "button small", onclick }, label);
  }

  #listCountries(/** @type {string[]} */ codes) {
    const nameOf = (/** @type {string} */ code) =>
      code === OTHER_COUNTRIES ? "the rest of the world" : (this.countries.get(code) ?? code);
    /** @type {string[] | null} */
    const exceptions = euExceptions(codes);
    if (!exceptions) return formatList(codes.map(nameOf));
    const except = exceptions.length ? ` (except ${formatList(exceptions.map(nameOf))})` : "";
    const others = codes.filter((code) => !isMember(code));
    return formatList([`the ${EU_NAME}${except}`, ...others.map(nameOf)]);
  }
}

function listNames(/** @type {Method[]} */ methods) {
  return formatList(new Set(methods.map(({ name }) => name)));
}

function warning(/** @type {unknown[]} */ ...texts) {
  return h("p", { class: "hint warning" }, texts);
}
