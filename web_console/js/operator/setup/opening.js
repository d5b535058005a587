// @ts-check
// The buttons and dialogs that open and close the shop, and that create a trial link.

import { TRIAL_SECONDS } from "../../../generated/constants.js";
import { api, newIdempotencyKey } from "../../lib/api.js";
import { copyButton } from "../../lib/clipboard.js";
import { openDialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { toast } from "../../lib/toast.js";
import { CheckboxField, openFormDialog } from "../widgets/form_dialog.js";
import { attempt, Submission } from "../widgets/requests.js";
import { loadSetup } from "./progress.js";
import { missingSteps, stepLabel } from "./steps.js";

/**
 * @typedef {import("../widgets/shop.js").Shop} Shop
 * @typedef {import("./progress.js").Account} Account
 */

export const OPENING_URL = "#settings?show=opening";

/** Create the button that lists what is still missing, and then opens the shop. */
export function openButton(/** @type {Shop} */ shop, /** @type {Account} */ account, style = "") {
  return actionButton("Open the shop", style, async () => {
    // The list is only advice, so its failure must not keep the shop closed.
    const setup = await attempt(() => loadSetup(account));
    const steps = setup ? missingSteps(setup, shop.info?.stripe !== false) : [];
    const announcement = setup?.settings.announcement;
    let status = "No step of the setup is missing.";
    if (!setup) status = "The setup could not be checked.";
    else if (steps.length > 0) status = "These steps are still missing:";
    const rows = steps.map((step) =>
      h("li", {}, h(step.href ? "a" : "span", { href: step.href }, stepLabel(step))),
    );
    const isUnpaid = setup?.settings.payment === "none" && !setup.settings.payment_methods.length;
    const fields = isUnpaid ? [new NoPaymentField()] : [];
    openFormDialog({
      title: "Open the shop?",
      description: `Customers can order from then on. ${status}`,
      fields,
      content: [
        rows.length > 0 && h("ul", { class: "missing-steps stack-s" }, rows),
        announcement &&
          h("p", { class: "notice wrap-anywhere" }, `The announcement stays: “${announcement}”`),
        fields.map(({ element }) => element),
      ],
      confirmLabel: "Open the shop",
      cancelLabel: "Not yet",
      send: (choice) => saveClosed(shop, false, choice),
      done: () => finish("Your shop is open."),
    });
  });
}

/** The choice to open a shop that has no payment method. */
class NoPaymentField extends CheckboxField {
  constructor() {
    super("payment", "Take orders without payment", {
      hint: "The checkout asks for no payment, and you arrange it with each customer yourself.",
    });
  }

  /** Return the value for the setting `payment`. Unless the box is ticked, show an error. */
  read() {
    this.showError(this.value ? null : "Choose how customers pay first, or tick this box.");
    return this.value ? "none" : null;
  }
}

/** Create the button that closes the shop after a question, and then calls `onClosed`. */
export function closeButton(/** @type {Shop} */ shop, /** @type {() => void} */ onClosed) {
  return actionButton("Close the shop", "", () =>
    openFormDialog({
      title: "Close the shop?",
      description:
        "Customers cannot order until you open it again, even when a drop begins. Their carts are kept.",
      confirmLabel: "Close the shop",
      send: () => saveClosed(shop, true),
      done() {
        finish("Your shop is closed.");
        onClosed();
      },
    }),
  );
}

/** Create the button that shows a new link for one order in the closed shop. */
export function trialButton() {
  return actionButton("Get a trial link", "", async () => {
    const { path } = await api("POST", "/trial-link", { body: {}, key: newIdempotencyKey() });
    const url = location.origin + path;
    const onclick = () => dialog.close();
    const copy = copyButton(url, "Copy link", { class: "button primary" });
    /** @type {HTMLDialogElement} */
    const dialog = openDialog({
      title: "Place a trial order",
      body: [
        h("p", {}, "Open this link in a private browser window, and order as a customer would."),
        h("p", { class: "mono wrap-anywhere" }, url),
        h(
          "p",
          { class: "muted" },
          `It allows one order within ${TRIAL_SECONDS / 60} minutes, and replaces any earlier link. `,
          "The order takes stock, but stays out of your books and your revenue, ",
          "unless Stripe or an outside provider takes real money for it.",
        ),
      ],
      actions: [h("button", { type: "button", class: "button", onclick }, "Close"), copy],
    });
    copy.focus();
  });
}

/** @type {(label: string, style: string, action: () => unknown) => HTMLElement} */
function actionButton(label, style, action) {
  const submission = new Submission();
  const onclick = () => submission.run(button, action, (error) => toast(error.message));
  /** @type {HTMLElement} */
  const button = h("button", { type: "button", class: `button ${style}`, onclick }, label);
  return button;
}

/** Open or close the shop. Repeating that does no harm, so it needs no idempotency key. */
async function saveClosed(/** @type {Shop} */ shop, /** @type {boolean} */ closed, more = {}) {
  let settings = await api("GET", "/settings");
  if (settings.closed !== closed) {
    const body = { ...more, closed, expected_version: settings.version };
    settings = await api("PATCH", "/settings", { body });
  }
  shop.applySettings(settings);
}

/** Report success, and take the focus from a button that is about to disappear. */
function finish(/** @type {string} */ message) {
  toast(message);
  document.getElementById("title")?.focus();
}
