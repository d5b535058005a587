// @ts-check
// The welcome step: a form on the overview that saves the first settings of a new shop.

import { api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { toast } from "../../lib/toast.js";
import { errorNotice } from "../widgets/error_notice.js";
import { areValid, fieldRow } from "../widgets/fields.js";
import { showFieldError, TextField } from "../widgets/form_dialog.js";
import { IdempotencyKeys } from "../widgets/idempotency.js";
import { countryField, loadCountries } from "../widgets/place_fields.js";
import { attempt, RequestSequence, Submission } from "../widgets/requests.js";
import { acceptCurrency } from "./currency_notice.js";
import { LanguageField } from "./settings_brand.js";
import { currencyField, isoDecimals, LOCAL_ZONE, timezoneField } from "./settings_general.js";
import { pricesField } from "./settings_tax.js";
import { disputedValues } from "./shop_section_notice.js";

/**
 * @typedef {import("../setup/progress.js").SetupProgress} SetupProgress
 * @typedef {import("../widgets/shop.js").Shop} Shop
 */

/** Shows the form while a shop has neither saved settings nor orders, until the owner skips it. */
export class Welcome {
  element = h("div", { hidden: true });
  #isStarted = false;

  /** @param {SetupProgress} progress @param {Shop} shop @param {() => void} onDone */
  constructor(progress, shop, onDone) {
    this.onDone = onDone;
    this.progress = progress;
    this.shop = shop;
    progress.subscribe(() => this.#draw());
    shop.subscribe(() => this.#draw());
  }

  get #isDue() {
    const { setup, hasOrders } = this.progress;
    const isNew = setup?.settings.version === 0 && !this.shop.info?.settings_version && !hasOrders;
    return isNew && !("demo" in document.documentElement.dataset) && !readStored("welcome.skipped");
  }

  async #draw() {
    if (this.#isDue && !this.#isStarted) {
      this.#isStarted = true;
      const countries = await attempt(loadCountries);
      this.#isStarted = countries !== undefined;
      if (countries) {
        const form = new WelcomeForm(this.progress, this.shop, countries, () => this.#finish());
        await form.propose();
        setChildren(this.element, form.element);
      }
    }
    this.element.hidden = !this.#isDue || !this.element.hasChildNodes();
  }

  #finish() {
    this.#draw();
    this.onDone();
    scrollTo(0, 0);
    document.getElementById("title")?.focus();
  }
}

class WelcomeForm {
  #proposals = new RequestSequence();
  /** @type {Promise<Api.SettingsProposal | void> | null} The latest request for a proposal. */
  #proposing = null;
  #edited = new Set(); // The proposed fields that the owner has changed.
  /** @type {unknown} The decimals that existing amounts need, or null if there are none. */
  #keptDecimals = null;
  #idempotency = new IdempotencyKeys();
  #submission = new Submission();
  #problem = h("div", { role: "alert" });

  /**
   * @param {SetupProgress} progress @param {Shop} shop
   * @param {Map<string, string>} countries @param {() => void} onDone
   */
  constructor(progress, shop, countries, onDone) {
    this.progress = progress;
    this.shop = shop;
    this.onDone = onDone;
    const name = progress.setup?.settings.name;
    this.name = new TextField("name", "Shop name", {
      value: name === "cartnet" ? "" : name,
      missing: "Enter the shop's name.",
    });
    this.country = countryField(countries, { missing: "Choose a country." });
    this.country.input.addEventListener("input", () => this.propose());
    this.currency = currencyField();
    this.currency.input.addEventListener("input", () => this.#drawCurrencyHint());
    const [timezone, formats, prices] = [timezoneField(), new LanguageField(), pricesField()];
    this.proposed = [this.currency, timezone, formats, prices];
    this.fields = [this.name, this.country, ...this.proposed];
    for (const field of this.proposed)
      field.input.addEventListener("input", () => this.#edited.add(field));
    formats.language.input.addEventListener("input", () => this.#edited.add(formats));
    this.save = h("button", { type: "submit", class: "button primary" }, "Save and continue");
    const skip = () => {
      writeStored("welcome.skipped", true);
      onDone();
    };
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.#submit();
    };
    this.element = h(
      "form",
      { class: "card card-pad stack", novalidate: true, "aria-label": "Welcome", onsubmit },
      h("h2", {}, "Welcome to your shop"),
      fieldRow(this.name, this.country),
      h("p", { class: "muted" }, "These follow from your country. Check them before you save."),
      fieldRow(this.currency, timezone, prices),
      fieldRow(formats.language, formats),
      h("p", { class: "muted small" }, "The checkout will ask customers for an email address."),
      this.#problem,
      h(
        "div",
        { class: "row-s" },
        this.save,
        h("button", { type: "button", class: "button quiet", onclick: skip }, "Skip"),
      ),
    );
    progress.subscribe(() => this.#hasPrices !== this.hadPrices && this.propose());
  }

  get #hasPrices() {
    return Boolean(this.progress.setup?.catalogue?.hasOwnProducts);
  }

  /** Fill in the server's proposal. Until a country is chosen, the time zone decides it. */
  propose() {
    const isOutdated = this.#proposals.start();
    this.hadPrices = this.#hasPrices;
    const query = new URLSearchParams({ timezone: LOCAL_ZONE, has_prices: `${this.hadPrices}` });
    if (this.country.value) query.set("country", this.country.value);
    this.#proposing = attempt(
      async () => {
        const proposal = await api("GET", `/settings/proposal?${query}`);
        if (!isOutdated()) this.#show(proposal);
        return proposal;
      },
      (error) => {
        setChildren(this.#problem, errorNotice(error, { read: true }));
      },
    );
    return this.#proposing;
  }

  #show(/** @type {Record<string, unknown>} */ proposal) {
    this.#problem.replaceChildren();
    const isFixed = this.#hasPrices && Boolean(this.progress.setup?.settings.currency);
    this.currency.input.disabled = isFixed;
    if (isFixed) this.#edited.delete(this.currency);
    for (const field of [this.country, ...this.proposed])
      if (!this.#edited.has(field)) field.showValue(proposal[field.name]);
    this.#keptDecimals = proposal.decimals;
    this.#drawCurrencyHint();
  }

  #drawCurrencyHint() {
    const [currency, kept] = [this.currency.value, this.#keptDecimals];
    let hint = "";
    if (this.currency.input.disabled) hint = "Your products already have prices in it.";
    else if (currency && kept !== null && kept !== isoDecimals(currency))
      hint =
        `Amounts keep their ${kept} decimal places, which ${currency} does not use. ` +
        "To drop or add places, first delete your products and fees.";
    setText(this.currency.element.querySelector(".hint"), hint);
  }

  #submit() {
    const { fields } = this;
    if (!areValid(fields)) return this.element.querySelector("[aria-invalid]").focus();
    const showError = (/** @type {import("../../lib/api.js").ApiError} */ error) => {
      this.#idempotency.recordFailure(error);
      if (error.code === "conflict" && error.details.version) return this.#giveWay();
      const field = fields.find(({ name }) => name === error.details.field);
      if (field) showFieldError(field, error);
      else setChildren(this.#problem, errorNotice(error));
      field?.input.focus();
    };
    return this.#submission.run(this.save, () => this.#send(), showError);
  }

  /** End the step, because someone else or an earlier attempt has saved the first settings. */
  async #giveWay() {
    const settings = await attempt(() => api("GET", "/settings"));
    if (settings) this.shop.applySettings(settings);
    const text = "Not saved, because the shop has been set up meanwhile. Check its settings.";
    toast(text, null, { persistent: true });
    this.onDone();
  }

  async #send() {
    const proposal = await this.#proposing;
    const settings = this.progress.setup?.settings;
    if (!proposal || !settings) return this.propose(); // The owner must see it first.
    const body = {
      ...disputedValues(settings),
      ...Object.fromEntries(this.fields.map(({ name, value }) => [name, value ?? null])),
      ...(proposal.decimals !== null && { decimals: proposal.decimals }),
      ask: [...new Set([...settings.ask, "email"])],
      expected_version: 0,
    };
    const { key } = this.#idempotency.keyFor(body);
    const saved = await api("PATCH", "/settings", { body, key });
    if (!this.#hasPrices) acceptCurrency(saved);
    this.shop.applySettings(saved);
    toast("Settings saved. The setup guide has your next steps.");
    this.onDone();
  }
}
