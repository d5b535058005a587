// @ts-check
// The steps that make a shop ready for customers. The guide and the opening dialog list them.

import { SAMPLE_BRAND, SAMPLE_CURRENCY, SAMPLE_SETTINGS } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { isMember } from "../widgets/european_union.js";

/**
 * @typedef {import("./progress.js").Setup} Setup
 *
 * @typedef {object} Step
 * @property {string} title
 * @property {string | false | null | undefined} text what is left to do; nothing if it is done
 * @property {string} [href] the page on which it is done; only the mail server has none
 * @property {[string, string]} [alternative] the address and label of another way to do it
 * @property {boolean} [isAdvice] whether the setup is complete without it
 */

/**
 * Return all steps in their order, including those that are done.
 * @param {Setup} setup @param {boolean} hasStripeKeys
 * @returns {Step[]}
 */
export function allSteps({ settings, hasMail, catalogue }, hasStripeKeys) {
  const { name, address, currency, country, pages } = settings;
  const samples = findSamples(settings);
  const hasShipping = settings.shipping !== null || settings.shipping_methods.length > 0;
  const hasTax = settings.tax !== null || settings.tax_rates.length > 0;
  const mailNote = hasMail ? "" : " The form needs a mail server.";
  /** @type {(page: string, title: string, text: Step["text"]) => Step} */
  const step = (page, title, text) => ({ href: `#settings?show=${page}`, title, text });
  /** @type {typeof step} */
  const advice = (...parts) => ({ ...step(...parts), isAdvice: true });
  return [
    ...(catalogue ? productSteps(catalogue) : []),
    step(
      "details",
      "Enter your shop's details",
      name === "cartnet" || !address ? "The name and address appear on invoices." : samples.name,
    ),
    step(
      "currency",
      "Choose a currency",
      currency ? samples.currency : "Prices have none until you do.",
    ),
    step(
      "shipping",
      "Set up shipping",
      hasShipping ? samples.shipping : "Until you do, shipping is free to every country.",
    ),
    step(
      "tax",
      "Set up tax",
      hasTax || settings.untaxed_note
        ? samples.tax
        : "Enter the rates of the places that you sell to.",
    ),
    step(
      "payment",
      "Choose how customers pay",
      paymentProblem(settings, hasStripeKeys) ?? samples.payment,
    ),
    step(
      "checkout",
      "Ask for an email address",
      !settings.ask.includes("email") && "You need it to confirm an order.",
    ),
    step(
      "legal",
      "Add your legal pages",
      pages.length === 0 && "Legal notice, privacy policy, and terms to accept at checkout.",
    ),
    advice(
      "legal",
      "Have customers accept your terms",
      pages.length > 0 && !settings.accept && "Choose the page that they accept at checkout.",
    ),
    samples.brand
      ? step("brand", "Use your own brand", samples.brand)
      : advice("brand", "Add your logo", !settings.logo && "It appears on pages and in emails."),
    advice(
      "filters",
      "Offer filters",
      catalogue?.hasOptions &&
        settings.filter_options.length === 0 &&
        "Let customers narrow a list to their size or colour.",
    ),
    advice(
      "statistics",
      "See where buyers come from",
      settings.statistics === "off" && "The shop can count its visits, if you turn that on.",
    ),
    {
      title: "Connect a mail server",
      text: hasMail === false && "It sends order and shipping confirmations.",
    },
    advice(
      "withdrawal",
      "Offer the withdrawal form",
      isMember(country) &&
        !settings.withdrawal &&
        `Consumers in the EU must be able to withdraw online.${mailNote}`,
    ),
  ];
}

/** Return the steps that are left. @type {typeof allSteps} */
export function missingSteps(setup, hasStripeKeys) {
  return allSteps(setup, hasStripeKeys).filter(({ text }) => text);
}

/**
 * Describe what happens because customers have no way to pay. Returns null if they have one.
 * @param {Api.Settings} settings @param {boolean} hasStripeKeys
 */
export function paymentProblem({ payment, payment_methods: methods }, hasStripeKeys) {
  if (methods.length === 0)
    return payment === "none" ? "Without a payment method, anyone can order without paying." : null;
  if (hasStripeKeys || methods.some(({ id }) => id !== "stripe")) return null;
  return "Nobody can order: cards are the only method, and Stripe's keys are missing.";
}

/** Create the title of a step, with its explanation below. */
export function stepLabel(/** @type {Step} */ { title, text }) {
  return h("span", {}, title, h("small", { class: "muted" }, text));
}

/** @type {(catalogue: NonNullable<Setup["catalogue"]>) => Step[]} */
function productSteps({ hasOwnProducts, hasSamples, demoItemsOnSale }) {
  const names = demoItemsOnSale.map(({ name }) => name).join(", ");
  return [
    {
      href: "#add-item",
      title: "Add your first product",
      text: !hasOwnProducts && "With its price, pictures and variants.",
      alternative: ["#import", "Or import a file"],
    },
    {
      href: "#items",
      title: "Remove the demo products",
      // An import replaces them, so this step waits for the owner's own products.
      text: hasOwnProducts && names && `Customers can still buy ${names}.`,
    },
    {
      href: "#items",
      title: "Remove the sample catalogue",
      text: hasSamples && "Customers can see its products.",
    },
  ];
}

/** Return an explanation for each setting that still has a value from `cartnet sample --shop`. */
function findSamples(/** @type {Api.Settings} */ settings) {
  /** @type {<T>(entries: T[], samples: object[], fields: string[]) => T | undefined} */
  const find = (entries, samples, fields) => {
    const values = (/** @type {unknown} */ entry) => JSON.stringify(entry, fields);
    return entries.find((entry) => samples.map(values).includes(values(entry)));
  };
  // Under another name, the sample's delivery would still go everywhere for its low price.
  const deliveries = SAMPLE_SETTINGS.shipping_methods.filter((method) => !method.pickup);
  const shipping =
    find(settings.shipping_methods, SAMPLE_SETTINGS.shipping_methods, ["name"]) ??
    find(settings.shipping_methods, deliveries, ["id", "price", "countries"]);
  const tax = find(settings.tax_rates, SAMPLE_SETTINGS.tax_rates, ["country", "rate"]);
  const payment = find(settings.payment_methods, SAMPLE_SETTINGS.payment_methods, ["name"]);
  // The owner may want this currency too, so its step ends with the last of the other samples.
  const currency = settings.currency === SAMPLE_CURRENCY && (shipping || tax || payment);
  return {
    name: settings.name === SAMPLE_BRAND.name && `Replace the sample's name, ${settings.name}.`,
    brand:
      settings.accent === SAMPLE_BRAND.accent &&
      "Replace the sample's logo, colour and footer. Then check the home page and the menu.",
    currency: currency && `Prices are in ${SAMPLE_CURRENCY}. If that is wrong, change it first.`,
    shipping: shipping && `Replace “${shipping.name}”, and set your own countries and prices.`,
    tax: tax && `Replace the made-up rate of ${tax.rate} %.`,
    payment:
      payment &&
      `Anyone can order without paying first. Turn off “${payment.name}”, or rename it to keep it.`,
  };
}
