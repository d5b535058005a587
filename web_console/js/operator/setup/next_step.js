// @ts-check
// The line that leads from one step of the setup to the next, without a return to the overview.

import { h, setChildren } from "../../lib/dom.js";
import { isGuideDismissed } from "./guide.js";
import { OPENING_URL, openButton } from "./opening.js";
import { allSteps } from "./steps.js";

/** Shows the next step under the tabs, until a new shop is opened. */
export class NextStep {
  #link = h("p", { class: "grow" });
  #isOnOtherView = false; // Whether the view is one that lacks a button to open the shop.
  #shownSignature = "";

  /**
   * @param {import("./progress.js").SetupProgress} progress
   * @param {import("../widgets/shop.js").Shop} shop
   */
  constructor(progress, shop) {
    this.progress = progress;
    this.shop = shop;
    this.element = h(
      "nav",
      { class: "next-step", "aria-label": "Setup", hidden: true },
      this.#link,
      openButton(shop, progress.account, "small"),
    );
    const draw = () => this.#draw();
    progress.watch(() => this.#isNeeded, draw);
    shop.subscribe(draw);
  }

  get #isNeeded() {
    const mayBeNew = Boolean(this.shop.info?.closed);
    return mayBeNew && this.#isOnOtherView && !isGuideDismissed();
  }

  /** Follow the owner to a view. @param {string | null} name null after a logout */
  show(name) {
    this.#isOnOtherView = name !== null && name !== "sales" && location.hash !== OPENING_URL;
    this.#draw();
  }

  #draw() {
    const { setup } = this.progress;
    this.element.hidden = !setup?.settings.awaits_opening || !this.#isNeeded;
    if (setup === null) return;
    const steps = allSteps(setup, this.shop.info?.stripe !== false);
    // A skipped step stays in the guide, but must not keep the owner from the later ones.
    const current = steps.findLastIndex(({ href }) => href === location.hash && href !== "#items");
    const next = steps.slice(current + 1).find(({ text, href }) => text && href);
    const { href = "#sales", title = "Review the setup guide" } = next ?? {};
    if (href + title === this.#shownSignature) return;
    this.#shownSignature = href + title;
    setChildren(this.#link, h("a", { href }, `Next: ${title}`));
  }
}
