// @ts-check
// The section of the Settings view that turns the counting of visits on.

import { h, setText } from "../../lib/dom.js";
import { warningNotice } from "../widgets/error_notice.js";
import { linkButton } from "./link_dialog.js";

/** Each choice's label, and what it records. */
const CHOICES = {
  off: ["Off", "The shop records nothing new. Turning statistics off deletes nothing."],
  visits: [
    "Count visits",
    "The shop counts each day's visits, and the websites that they came from. It stores nothing " +
      "about a person, and nothing in the visitor's browser.",
  ],
  all: [
    "Count visits, and remember where orders come from",
    "The shop also counts campaigns, and saves the source with each order. For that, the " +
      "visitor's browser remembers its last source for 30 days, which normally needs consent in " +
      "the EU.",
  ],
};

/** The setting `statistics`, as radio buttons that each have an explanation. */
class StatisticsField {
  name = "statistics";
  #inputs = Object.keys(CHOICES).map((value) =>
    h("input", {
      type: "radio",
      name: this.name,
      value,
      "aria-describedby": `statistics-${value}`,
    }),
  );
  #error = h("p", { class: "field-error", role: "alert" });

  element = h(
    "fieldset",
    { class: "field explained-choices" },
    h("legend", { class: "label" }, "What to record"),
    Object.entries(CHOICES).map(([value, [label, hint]], index) =>
      h(
        "div",
        {},
        h("label", { class: "check" }, this.#inputs[index], label),
        h("p", { class: "hint", id: `statistics-${value}` }, hint),
      ),
    ),
    this.#error,
  );

  /** @returns {string | undefined} */
  get value() {
    return this.#inputs.find(({ checked }) => checked)?.value;
  }

  read() {
    return this.value;
  }

  /** @param {string | null} [choice] */
  showValue(choice) {
    for (const input of this.#inputs) input.checked = input.value === (choice ?? "off");
    this.showError(null);
  }

  /** @param {string | null} text */
  showError(text) {
    setText(this.#error, text ?? "");
  }
}

/** @param {{ draft: Partial<Api.Settings> }} context */
export function statisticsSection({ draft }) {
  const choice = new StatisticsField();
  const consent = warningNotice(
    "The shop does not ask visitors for consent",
    "Ask your legal adviser whether you may use this, and what your privacy notice must say.",
  );
  const links = h("div", {}, linkButton());
  return {
    description:
      "See under Overview how many visits your shop gets, and which newsletters, posts and " +
      "adverts bring orders. Nothing is reported to Google or Meta. Visits are counted only if " +
      "your shop's address begins with https://.",
    fields: [choice],
    content: [choice.element, consent, links],
    update(/** @type {Api.Settings | null} */ saved) {
      consent.hidden = draft.statistics !== "all";
      links.hidden = saved?.statistics !== "all";
    },
  };
}
