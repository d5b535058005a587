// What a new shop still lacks: a short list, gone once it is done or hidden.

import { api } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { plural } from "../lib/format.js";
import { recall, remember } from "../lib/storage.js";
import { copyButton } from "../lib/copying.js";
import { isDemo } from "./inventory.js";
import { picture } from "./pictures.js";
import { linesFor } from "./setup_lines.js";

/** What is set up in cartnet.ini, and what it is for. */
const SETTINGS = {
  name: ["its name", "It stands on every page, in mails and on packing slips."],
  currency: ["the currency", "Prices are shown without one until then."],
  ask: ["who gets an order", "Without a name and an address nothing can be sent."],
  payment: [
    "how it is paid",
    "Customers are told how to pay only with payment = outside. With a payment provider, use payment_url in place of payment_text.",
  ],
  imprint: [
    "your imprint",
    "Most countries want one, with terms and privacy. The links stand at the foot of the shop.",
  ],
  mail: [
    "mails",
    "Customers hear that their order has come and is on its way, and you that there is one.",
  ],
};

/** The list; it looks after itself. */
export class Setup {
  #mail = null; // Whether anybody is sent any; null while that is not known.
  #said = "";

  constructor(model, shop) {
    Object.assign(this, { model, shop });
    this.element = h("div", {});
    if (recall("setup.hidden", false)) return;
    this.stop = model.subscribe(() => this.#draw());
    this.#learn();
  }

  async #learn() {
    await this.shop.ready;
    try {
      const { receivers } = await api("GET", "/receivers");
      this.#mail = receivers.some(({ name }) => name.startsWith("mail to "));
    } catch {
      return; // The list can wait for another visit.
    }
    this.#draw();
  }

  #draw() {
    const { info } = this.shop;
    const { items, inventory } = this.model;
    if (info === null || this.#mail === null || !inventory.received) return;
    const done = {
      name: info.name !== "cartnet",
      currency: info.currency !== null,
      ask: info.ask.length > 0,
      payment:
        info.payment_minutes !== null && (info.payment_url !== null || info.payment_text !== null),
      imprint: info.pages.length > 0,
      mail: this.#mail,
    };
    const left = Object.keys(done).filter((name) => !done[name]);
    const demo = isDemo(items);
    const said = JSON.stringify([left, demo]);
    if (said === this.#said) return;
    this.#said = said;
    const count = left.length + Number(demo);
    fill(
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
              h("h2", { class: "card-title", id: "setup-title" }, "Your new shop"),
              h("p", { class: "muted small" }, `${plural(count, "thing")} left to do`),
            ),
            h(
              "button",
              { type: "button", class: "button small quiet", onclick: () => this.#hide() },
              "Hide this",
            ),
          ),
          h(
            "ul",
            {},
            demo &&
              h(
                "li",
                {},
                h(
                  "a",
                  { href: "#import" },
                  h("span", {}, "Bring your catalogue"),
                  picture("arrow"),
                ),
              ),
            left.length > 0 && h("li", {}, settings(left, linesFor(info, left))),
          ),
        ),
    );
  }

  #hide() {
    remember("setup.hidden", true);
    this.stop();
    this.element.replaceChildren();
    document.getElementById("title").focus();
  }
}

function settings(left, { lines, keep }) {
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
        "Set the shop up",
        h(
          "small",
          { class: "muted" },
          `Still to say: ${left.map((name) => SETTINGS[name][0]).join(", ")}`,
        ),
      ),
    ),
    h(
      "div",
      { class: "stack-s" },
      h(
        "ul",
        { class: "setup-why" },
        left.map((name) =>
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
        ", and put in what is yours. ",
        keep && [
          "They replace the ",
          code("[shop]"),
          " section: where the old one has ",
          keep.map((key, index) => [
            index === 0 ? "" : index === keep.length - 1 ? " or " : ", ",
            code(key),
          ]),
          ", keep that. ",
        ],
        "They count once cartnet is started again.",
      ),
      h("pre", { tabindex: "0" }, lines),
      h("div", {}, copyButton(lines, "Copy the lines")),
    ),
  );
}
