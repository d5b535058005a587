// The setup guide of a new shop. It disappears when it is complete or dismissed.

import { SAMPLE_BRAND, SAMPLE_CURRENCY, SAMPLE_SETTINGS } from "../../generated/constants.js";
import { api } from "../lib/api.js";
import { copyButton } from "../lib/clipboard.js";
import { h, isRendered, setChildren, setText } from "../lib/dom.js";
import { plural } from "../lib/format.js";
import { readStored, writeStored } from "../lib/storage.js";
import { getStockSummary } from "./items/item_api.js";
import { SampleCatalogue } from "./products/sample_catalogue.js";
import { icon } from "./widgets/icons.js";
import { attempt } from "./widgets/requests.js";
import { sendsMail } from "./widgets/shop.js";
import { todoRow } from "./widgets/todo.js";

/** The steps on the Settings page, by section, each as `[title, explanation, isDone(settings)]`. */
const SETTINGS_STEPS = {
  details: [
    "Enter your shop's details",
    "The name and address appear on invoices.",
    ({ name, address }) => name !== "cartnet" && address !== null,
  ],
  brand: ["Use your own brand", "", () => true], // Only the samples need replacing.
  currency: [
    "Choose a currency",
    "Prices have none until you do.",
    ({ currency }) => currency !== null,
  ],
  shipping: [
    "Set up shipping",
    "Choose the countries and the prices.",
    ({ shipping, shipping_methods: methods }) => shipping !== null || methods.length > 0,
  ],
  tax: [
    "Set up tax",
    "Enter the rates of the places that you sell to.",
    ({ tax, tax_rates: rates }) => tax !== null || rates.length > 0,
  ],
  payment: [
    "Choose how customers pay",
    "By card, by bank transfer or on delivery.",
    ({ payment, payment_methods: methods }) => payment !== "none" || methods.length > 0,
  ],
  checkout: [
    "Ask for an email address",
    "You need it to confirm an order.",
    ({ ask }) => ask.includes("email"),
  ],
  legal: [
    "Add your legal pages",
    "Legal notice, terms and privacy policy.",
    ({ pages }) => pages.length > 0,
  ],
};

const MAIL_SECTION = `[mail]
server = mail.example
user = shop@example
password = ...
from = shop@example
owner = you@example`;

/** The setup guide, which updates itself. */
export class SetupChecklist {
  #sample = new SampleCatalogue();
  #title = h("span", {});
  #steps = h("ul", {});
  #guide = this.#createGuide();
  #settings = null;
  #hasMail = false;
  #summary = null;
  #summaryFor = null; // The inventory event that the summary was last requested for.
  #isDismissed = readStored("setup.hidden", false);
  #isComplete = false;
  #shownSignature = "";

  constructor(model, shop) {
    this.model = model;
    this.element = h("div", {}, this.#sample.element);
    model.subscribe(() => this.draw());
    shop.subscribe(() => this.#load());
    this.#load();
  }

  async #load() {
    if (this.#isDismissed) return;
    // If this fails, the guide can wait for the next page load.
    await attempt(async () => {
      const [settings, hasMail] = await Promise.all([api("GET", "/settings"), sendsMail()]);
      if (settings.version < this.#settings?.version) return;
      this.#settings = settings;
      this.#hasMail = hasMail;
      this.draw();
    });
  }

  /** Count the products again after each inventory event, for as long as the guide is in view. */
  async #loadSummary() {
    const { inventory } = this.model;
    if (inventory === this.#summaryFor || inventory.stale || !isRendered(this.element)) return;
    this.#summaryFor = inventory;
    // If this fails, the next event tries again.
    await attempt(async () => {
      this.#summary = await getStockSummary();
    });
    this.draw();
  }

  draw() {
    if (this.#isDismissed || this.#isComplete || !this.model.inventory.received) return;
    this.#loadSummary();
    if (this.#settings === null || this.#summary === null) return;
    this.#sample.update(this.model, this.#summary);
    const samples = findSamples(this.#settings);
    const links = [
      productsStep(this.model, this.#summary),
      ...Object.entries(SETTINGS_STEPS).map(([section, [title, explanation, isDone]]) => {
        const text = isDone(this.#settings) ? samples[section] : explanation;
        return text && [`#settings?show=${section}`, title, text];
      }),
    ].filter(Boolean);
    const signature = JSON.stringify([links, this.#hasMail]);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    const steps = links.map(([href, ...texts]) => h("a", { href }, label(...texts), icon("arrow")));
    if (!this.#hasMail) steps.push(mailStep());
    this.#isComplete = steps.length === 0;
    setText(this.#title, `Setup guide: ${plural(steps.length, "step")} left`);
    const rows = steps.map((step) => h("li", {}, step));
    setChildren(this.#steps, rows);
    if (this.#isComplete) this.element.replaceChildren();
    else this.element.append(this.#guide);
  }

  /** Show the steps without waiting for a click. */
  expand() {
    this.#guide.open = true;
  }

  #createGuide() {
    const onclick = () => this.#dismiss();
    return todoRow({
      title: this.#title,
      text: "Get your shop ready for customers.",
      calmIcon: "shop",
      label: "Steps",
      details: h(
        "section",
        { class: "setup", "aria-label": "Setup guide" },
        this.#steps,
        h("button", { type: "button", class: "button small", onclick }, "Dismiss"),
      ),
    });
  }

  #dismiss() {
    writeStored("setup.hidden", true);
    this.#isDismissed = true;
    this.element.replaceChildren();
    document.getElementById("title").focus();
  }
}

/** Return an explanation for each section that still has a value from `cartnet sample --shop`. */
function findSamples(settings) {
  const find = (list, fields, samples = SAMPLE_SETTINGS[list]) => {
    const values = (entry) => JSON.stringify(entry, fields);
    return settings[list].find((entry) => samples.map(values).includes(values(entry)));
  };
  // Under another name, the sample's delivery would still go everywhere for its low price.
  const deliveries = SAMPLE_SETTINGS.shipping_methods.filter((method) => !method.pickup);
  const shipping =
    find("shipping_methods", ["name"]) ??
    find("shipping_methods", ["id", "price", "countries"], deliveries);
  const tax = find("tax_rates", ["country", "rate"]);
  const payment = find("payment_methods", ["name"]);
  // The owner may want this currency too, so its step ends with the last of the other samples.
  const currency = settings.currency === SAMPLE_CURRENCY && (shipping || tax || payment);
  return {
    details: settings.name === SAMPLE_BRAND.name && `Replace the sample's name, ${settings.name}.`,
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

/** Return the step for products as `[href, title, explanation]`, or null if it is done. */
function productsStep(model, summary) {
  if (model.hasOnlyDemoItems(summary))
    return ["#import", "Import your products", "They replace the demo products."];
  const onSale = [...model.demoItems.values()].filter(({ hidden }) => !hidden);
  if (onSale.length === 0) return null;
  const names = onSale.map(({ name }) => name).join(", ");
  return ["#items", "Remove the demo products", `Customers can still buy ${names}.`];
}

function label(title, explanation) {
  return h("span", {}, title, h("small", { class: "muted" }, explanation));
}

/** Create the step for email, whose password stays in the configuration file. */
function mailStep() {
  return h(
    "details",
    {},
    h("summary", {}, label("Connect a mail server", "It sends order and shipping confirmations.")),
    h(
      "div",
      { class: "stack-s" },
      h(
        "p",
        {},
        "Your customers get no emails yet. Ask your email provider for its SMTP details, and give ",
        "them to whoever runs your server, with the lines below. The lines go into ",
        h("code", {}, "cartnet.ini"),
        ", and take effect after a restart.",
      ),
      h("pre", { tabindex: "0" }, MAIL_SECTION),
      h("div", {}, copyButton(MAIL_SECTION, "Copy lines")),
    ),
  );
}
