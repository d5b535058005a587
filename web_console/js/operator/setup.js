// The setup checklist of a new shop. It disappears when it is complete or dismissed.

import { api } from "../lib/api.js";
import { copyButton } from "../lib/clipboard.js";
import { h, setChildren } from "../lib/dom.js";
import { plural } from "../lib/format.js";
import { readStored, writeStored } from "../lib/storage.js";
import { icon } from "./icons.js";
import { hasOnlySamples } from "./products.js";
import { suggestedConfig } from "./setup_config.js";

/** The setup steps that need settings in cartnet.ini, each as `[name, explanation]`. */
const SETTINGS = {
  name: ["shop name", "Shown on every page, in emails and on packing slips."],
  currency: ["currency", "Prices have no currency until you set one."],
  ask: ["customer details", "You need a name and an address to ship an order."],
  payment: [
    "payment",
    "Customers are told how to pay only with payment = outside. With a payment provider, use " +
      "payment_url in place of payment_text.",
  ],
  imprint: [
    "legal pages",
    "Most countries require a legal notice, terms and a privacy policy. The links appear in the " +
      "shop's footer.",
  ],
  mail: [
    "email",
    "Customers get order and shipping confirmations, and you are notified of new orders.",
  ],
};

/** The setup checklist, which updates itself. */
export class SetupChecklist {
  #hasMail = null; // Whether email is configured, or null until that is known.
  #shownSignature = "";

  constructor(model, shop) {
    Object.assign(this, { model, shop });
    this.element = h("div", {});
    if (readStored("setup.hidden", false)) return;
    this.stop = model.subscribe(() => this.#draw());
    this.#load();
  }

  async #load() {
    await this.shop.ready;
    try {
      const { receivers } = await api("GET", "/receivers");
      this.#hasMail = receivers.some(({ name }) => name.startsWith("mail to "));
    } catch {
      return; // Skip the checklist until the next page load.
    }
    this.#draw();
  }

  #draw() {
    const { info } = this.shop;
    const { items, inventory } = this.model;
    if (info === null || this.#hasMail === null || !inventory.received) return;
    const done = {
      name: info.name !== "cartnet",
      currency: info.currency !== null,
      ask: info.ask.length > 0,
      payment:
        info.payment_minutes !== null && (info.payment_url !== null || info.payment_text !== null),
      imprint: info.pages.length > 0,
      mail: this.#hasMail,
    };
    const missing = Object.keys(done).filter((name) => !done[name]);
    const onlySamples = hasOnlySamples(items);
    const signature = JSON.stringify([missing, onlySamples]);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    const count = missing.length + Number(onlySamples);
    setChildren(
      this.element,
      count > 0 &&
        h(
          "section",
          { class: "card setup", "aria-labelledby": "setup-title" },
          h(
            "header",
            { class: "card-head" },
            h(
              "div",
              { class: "grow" },
              h("h2", { class: "card-title", id: "setup-title" }, "Setup guide"),
              h("p", { class: "muted small" }, `${plural(count, "step")} left`),
            ),
            h(
              "button",
              { type: "button", class: "button small quiet", onclick: () => this.#hide() },
              "Dismiss",
            ),
          ),
          h(
            "ul",
            {},
            onlySamples &&
              h(
                "li",
                {},
                h("a", { href: "#import" }, h("span", {}, "Import your products"), icon("arrow")),
              ),
            missing.length > 0 &&
              h("li", {}, settingsStep(missing, suggestedConfig(info, missing))),
          ),
        ),
    );
  }

  #hide() {
    writeStored("setup.hidden", true);
    this.stop();
    this.element.replaceChildren();
    document.getElementById("title").focus();
  }
}

function settingsStep(missing, { lines, keep }) {
  const code = (text) => h("code", {}, text);
  return h(
    "details",
    {},
    h(
      "summary",
      {},
      h(
        "span",
        {},
        "Configure your shop",
        h(
          "small",
          { class: "muted" },
          `Still to set: ${missing.map((name) => SETTINGS[name][0]).join(", ")}`,
        ),
      ),
    ),
    h(
      "div",
      { class: "stack-s" },
      h(
        "ul",
        { class: "setup-why" },
        missing.map((name) =>
          h(
            "li",
            {},
            h("strong", {}, SETTINGS[name][0]),
            h("span", { class: "muted" }, SETTINGS[name][1]),
          ),
        ),
      ),
      h(
        "p",
        {},
        "Copy these lines into ",
        code("cartnet.ini"),
        " and fill in your own values. ",
        keep && [
          "They replace the ",
          code("[shop]"),
          " section. If the old section has ",
          keep.map((key, index) => [
            index === 0 ? "" : index === keep.length - 1 ? " or " : ", ",
            code(key),
          ]),
          ", keep those lines. ",
        ],
        "Restart cartnet to apply them.",
      ),
      h("pre", { tabindex: "0" }, lines),
      h("div", {}, copyButton(lines, "Copy settings")),
    ),
  );
}
