// @ts-check
// The pages of the Settings tab, and the menu that leads to them.

import { h, setChildren } from "../../lib/dom.js";
import { reductionsSection } from "../sales/prior_prices.js";
import { brandSection, languageSection } from "./settings_brand.js";
import { checkoutSection } from "./settings_checkout.js";
import { currencySection, detailsSection, stockSection } from "./settings_general.js";
import { homeSection } from "./settings_home.js";
import { invoicesSection } from "./settings_invoices.js";
import { legalSection } from "./settings_legal.js";
import { mailSection } from "./settings_mail.js";
import { paymentSection } from "./settings_payment.js";
import { shippingSection } from "./settings_shipping.js";
import { taxSection } from "./settings_tax.js";
import { withdrawalSection } from "./settings_withdrawal.js";

/**
 * The menu's groups, with each page as `[title, section]`. A page with a section is a `SettingsPage`
 * at `#settings?show=NAME`. One without is a view of its own at `#NAME`.
 * @type {Record<string, Record<string, [string, Function?]>>}
 */
const GROUPS = {
  Shop: {
    details: ["Shop details", detailsSection],
    brand: ["Brand", brandSection],
    home: ["Home page", homeSection],
    language: ["Language", languageSection],
    email: ["Email", mailSection],
    redirects: ["Redirects"],
  },
  Selling: {
    currency: ["Currency", currencySection],
    payment: ["Payment", paymentSection],
    checkout: ["Checkout", checkoutSection],
    shipping: ["Shipping", shippingSection],
    tax: ["Tax", taxSection],
    stock: ["Stock", stockSection],
  },
  Legal: {
    invoices: ["Invoices", invoicesSection],
    legal: ["Legal pages", legalSection],
    withdrawal: ["Withdrawal", withdrawalSection],
    reductions: ["Reductions", reductionsSection],
  },
  Access: {
    account: ["Your account"],
    staff: ["Staff"],
    apps: ["Apps"],
    programs: ["API tokens"],
  },
};

export const PAGES = Object.entries(GROUPS).flatMap(([group, pages]) =>
  Object.entries(pages).map(([name, [title, section]]) => {
    const href = section ? `#settings?show=${name}` : `#${name}`;
    return { group, name, title, section, href };
  }),
);

/** @typedef {{ name: string, query: URLSearchParams }} Route */

/** Return the menu's page for a route. Plain `#settings` is the first page. */
export function pageOf(/** @type {Route} */ { name, query }) {
  if (name !== "settings")
    return PAGES.find((page) => page.name === (name === "tax-table" ? "tax" : name));
  return PAGES.find((page) => page.section && page.name === query.get("show")) ?? PAGES[0];
}

/** The menu beside the pages of the Settings tab. On a narrow screen, it folds above them. */
export class SettingsMenu {
  #list = h("div", { class: "settings-links" });
  #toggle = h(
    "button",
    { type: "button", class: "button", onclick: () => this.#unfold() },
    "All settings",
  );

  element = h(
    "nav",
    { class: "settings-menu", "aria-label": "Settings" },
    this.#toggle,
    this.#list,
  );

  /** @param {(hash: string) => boolean} mayOpen tells whether the user may open an address */
  constructor(mayOpen) {
    this.mayOpen = mayOpen;
  }

  /** Mark the page of a route as the current one. */
  show(/** @type {Route} */ route) {
    this.current = pageOf(route);
    this.#unfold(route.name === "settings" && !route.query.has("show"));
    this.#draw();
  }

  #unfold(isOpen = this.#toggle.ariaExpanded !== "true") {
    this.#toggle.ariaExpanded = String(isOpen);
  }

  #draw() {
    const pages = PAGES.filter(({ href }) => this.mayOpen(href));
    const groups = Object.keys(GROUPS).map((group) => {
      const links = pages
        .filter((page) => page.group === group)
        .map((page) =>
          h("a", { href: page.href, "aria-current": page === this.current && "page" }, page.title),
        );
      return (
        links.length > 0 &&
        h("div", { role: "group", "aria-label": group }, h("p", {}, group), links)
      );
    });
    setChildren(this.#list, groups);
  }
}
