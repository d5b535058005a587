// @ts-check
// The section of the Settings view that opens and closes the shop, and sets its announcement.

import { h, setText } from "../../lib/dom.js";
import { closeButton, openButton, trialButton } from "../setup/opening.js";
import { TextField } from "../widgets/form_dialog.js";

/**
 * @param {object} context
 * @param {import("../widgets/shop.js").Shop} context.shop
 * @param {import("../setup/progress.js").Account} context.account
 */
export function openingSection({ shop, account }) {
  const announcement = new TextField("announcement", "Announcement", {
    hint: "One line at the top of every page, whether the shop is open or closed. For example: “We are back on 3 August.”",
  });
  const state = h("h2", { class: "card-title" });
  const whileClosed = h("div", { class: "row-s" }, openButton(shop, account), trialButton());
  // Customers of the closed shop should also see the announcement that has just been typed.
  const saveAnnouncement = () => {
    if ((announcement.value ?? null) !== shop.info?.announcement)
      announcement.input.form.requestSubmit();
  };
  const whileOpen = h("div", {}, closeButton(shop, saveAnnouncement));
  return {
    description:
      "Close the shop before its opening, or for a holiday. Customers can still browse, and see " +
      "or pay their earlier orders. You can still enter orders.",
    fields: [announcement],
    content: [
      h("div", { class: "panel stack-s" }, state, whileClosed, whileOpen),
      announcement.element,
    ],
    update(/** @type {Api.Settings} */ saved) {
      // The buttons save without the form, so either copy of the settings may be the newer one.
      const { closed } =
        shop.info && shop.info.settings_version > saved.version ? shop.info : saved;
      setText(state, closed ? "Your shop is closed" : "Your shop is open");
      whileClosed.hidden = !closed;
      whileOpen.hidden = closed;
    },
  };
}
