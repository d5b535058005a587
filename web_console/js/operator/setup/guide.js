// @ts-check
// The setup guide of a new shop, and the overview's rows about a shop that cannot sell.

import { h, isRendered, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { SampleCatalogue } from "../products/sample_catalogue.js";
import { icon } from "../widgets/icons.js";
import { todoRow } from "../widgets/todo.js";
import { OPENING_URL, openButton, trialButton } from "./opening.js";
import { mailLines } from "./server_lines.js";
import { missingSteps, paymentProblem, stepLabel } from "./steps.js";

export function isGuideDismissed() {
  return readStored("setup.hidden", false);
}

/**
 * The rows of the To do list that concern the setup. Only the operator gets the guide. It
 * disappears when it is complete or dismissed, but the other rows do not depend on it.
 */
export class SetupGuide {
  #sample = new SampleCatalogue();
  #rows = h("div", {});
  #title = h("span", {});
  #steps = h("ul", {});
  #shownSignature = "";

  /**
   * @param {import("./progress.js").SetupProgress} progress
   * @param {import("../widgets/shop.js").Shop} shop
   */
  constructor(progress, shop) {
    this.progress = progress;
    this.shop = shop;
    this.opening = h(
      "div",
      { class: "row-s" },
      openButton(shop, progress.account, "primary"),
      trialButton(),
    );
    /** @type {HTMLElement} */
    this.guide = this.#createGuide();
    this.element = h("div", {}, this.#rows);
    progress.watch(
      () => isRendered(this.element),
      () => this.draw(),
    );
  }

  draw() {
    const { setup, account, model } = this.progress;
    if (setup === null) return;
    const { closed } = setup.settings;
    const hasStripeKeys = this.shop.info?.stripe !== false;
    const steps = missingSteps(setup, hasStripeKeys);
    const awaitsOpening = closed && setup.settings.awaits_opening; // Reopening is no step.
    const isComplete = steps.every(({ isAdvice }) => isAdvice) && !awaitsOpening;
    const isShown = account.isOperator && !isComplete && !isGuideDismissed();
    if (isShown) this.#sample.update(model, setup.catalogue?.summary);
    const sells = !closed && (setup.catalogue?.hasOwnProducts ?? true);
    const problem = sells && paymentProblem(setup.settings, hasStripeKeys);
    const signature = JSON.stringify([steps, closed, awaitsOpening, isShown, problem]);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    const offersOpening = isShown && awaitsOpening;
    setChildren(
      this.#rows,
      problem && paymentRow(problem),
      closed && !offersOpening && closedRow(),
    );
    setText(
      this.#title,
      `Setup guide: ${plural(steps.length + Number(awaitsOpening), "step")} left`,
    );
    setChildren(this.#steps, steps.map(stepRow));
    this.opening.hidden = !awaitsOpening;
    if (isShown === this.element.contains(this.guide)) return;
    setChildren(this.element, this.#rows, isShown && [this.#sample.element, this.guide]);
  }

  /** Show the steps without waiting for a click. */
  expand() {
    this.guide.setAttribute("open", "");
  }

  #createGuide() {
    const onclick = () => this.#dismiss();
    const dismiss = h("button", { type: "button", class: "button small", onclick }, "Dismiss");
    return todoRow({
      title: this.#title,
      text: "Get your shop ready for customers.",
      calmIcon: "shop",
      label: "Steps",
      details: h(
        "section",
        { class: "setup", "aria-label": "Setup guide" },
        this.#steps,
        h("div", { class: "row between" }, this.opening, dismiss),
      ),
    });
  }

  #dismiss() {
    writeStored("setup.hidden", true);
    this.draw();
    document.getElementById("title")?.focus();
  }
}

function stepRow(/** @type {import("./steps.js").Step} */ step) {
  const { href, alternative } = step;
  if (!href) return h("li", {}, h("details", {}, h("summary", {}, stepLabel(step)), mailLines()));
  return h(
    "li",
    {},
    h("a", { href }, stepLabel(step), icon("arrow")),
    alternative && h("p", {}, h("a", { href: alternative[0] }, alternative[1])),
  );
}

function paymentRow(/** @type {string} */ text) {
  const href = "#settings?show=payment";
  return todoRow({
    title: "Your shop is open, but customers have no way to pay",
    text,
    label: "Payment",
    href,
  });
}

function closedRow() {
  return todoRow({
    title: "Your shop is closed",
    text: "Customers can browse, but cannot order.",
    calmIcon: "shop",
    label: "Open the shop",
    href: OPENING_URL,
  });
}
