// @ts-check
// Offers the portrait frame to a shop that has chosen no shape and shows portrait photos.

import { api, newIdempotencyKey } from "../../lib/api.js";
import { h, icon } from "../../lib/dom.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { toast } from "../../lib/toast.js";
import { showErrorIn } from "../widgets/error_notice.js";
import { attempt, Submission } from "../widgets/requests.js";

const ANSWERED = "portrait_offer.answered";
/** From this ratio of height to width, a 3:4 frame crops less than a square one. */
const PORTRAIT_RATIO = Math.sqrt(4 / 3);

/** The notice below a product's pictures. Once answered, it stays away in this browser. */
export class PortraitOffer {
  /** @type {Api.Settings | undefined} */
  #settings;
  /** @type {number | undefined} */
  #loadedFor;
  #submission = new Submission();
  #problem = h("div", { role: "alert" });
  #accept = button("Use portrait frames", () =>
    this.#submission.run(this.#accept, () => this.#save(), showErrorIn(this.#problem)),
  );
  #link = h(
    "a",
    { class: "button small", href: "#settings?show=brand", target: "_blank" },
    "Choose the shape in Settings",
  );
  element = h(
    "div",
    { class: "notice", role: "group", "aria-label": "Portrait frames", hidden: true },
    icon("info"),
    h(
      "div",
      { class: "stack-s pictures" },
      h(
        "p",
        {},
        "These photos are portrait, but your shop's lists crop them to a square. ",
        "Portrait frames (3:4) would show more of them, and apply to all products.",
      ),
      h(
        "div",
        { class: "row-s" },
        this.#accept,
        this.#link,
        button("No, thanks", () => this.#close()),
      ),
      this.#problem,
    ),
  );

  /**
   * @param {import("../widgets/shop.js").Shop} shop
   * @param {{ hasPermission(name: string): boolean }} account
   */
  constructor(shop, account) {
    this.shop = shop;
    this.account = account;
  }

  /** Join the card that shows the product's pictures. @param {HTMLElement} card */
  addTo(card) {
    card.append(this.element);
    card.tabIndex = -1; // It takes the focus from the buttons that disappear.
    for (const name of ["load", "error"]) card.addEventListener(name, () => this.draw(), true);
  }

  draw() {
    const images = [...(this.element.parentElement?.querySelectorAll("img") ?? [])];
    if (images.some(({ complete }) => !complete)) return;
    const portraits = images.filter(
      ({ naturalHeight, naturalWidth }) => naturalHeight / naturalWidth > PORTRAIT_RATIO,
    );
    const isWanted =
      portraits.length > images.length / 2 &&
      this.account.hasPermission("settings") &&
      !readStored(ANSWERED, false);
    if (isWanted) this.#load();
    const settings = this.#settings;
    this.element.hidden = !isWanted || !settings || Boolean(settings.picture_shape);
    // The first save ends the use of cartnet.ini's settings, so it is left to the Settings page.
    this.#accept.hidden = !settings?.version;
    this.#link.hidden = !this.#accept.hidden;
  }

  /** Load the settings once for each version. If that fails, there is no offer. */
  async #load() {
    const version = this.shop.info?.settings_version;
    if (version === this.#loadedFor) return;
    this.#loadedFor = version;
    this.#settings = await attempt(() => api("GET", "/settings"));
    this.draw();
  }

  async #save() {
    this.#problem.replaceChildren();
    let settings = await api("GET", "/settings");
    if (settings.version > 0 && !settings.picture_shape) {
      const body = { picture_shape: "portrait", expected_version: settings.version };
      settings = await api("PATCH", "/settings", { body, key: newIdempotencyKey() });
    }
    if (settings.picture_shape) {
      toast(`Your shop uses ${settings.picture_shape} frames. Change that under Settings → Brand.`);
      this.#close();
    }
    this.shop.applySettings(settings);
  }

  #close() {
    writeStored(ANSWERED, true);
    if (this.element.contains(document.activeElement))
      this.element.parentElement?.focus({ preventScroll: true });
    this.element.hidden = true;
  }
}

/** @param {string} label @param {() => unknown} onclick */
function button(label, onclick) {
  return h("button", { type: "button", class: "button small", onclick }, label);
}
