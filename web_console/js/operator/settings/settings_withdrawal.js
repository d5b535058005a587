// The section of the Settings view for the right of withdrawal.

import { NOTICE_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { warningNotice } from "../widgets/error_notice.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";

export function withdrawalSection({ draft }) {
  const form = new CheckboxField("withdrawal", "Offer the withdrawal form", {
    hint: "Every page and order email links to it. The shop must be able to send email.",
  });
  const holds = new CheckboxField("withdrawal_holds", "Put withdrawn orders on hold", {
    hint:
      "Recommended. From a few seconds after a withdrawal until you resolve it, apps and label " +
      "files cannot ship the order. " +
      "This applies only if the statement has the order's email address or private link.",
  });
  const notice = new TextField("withdrawal_notice", "Withdrawal notice", {
    lines: 6,
    hint: "Plain text that every order confirmation includes in full.",
    check: (text) =>
      [...text].length > NOTICE_CHARACTERS_MAX &&
      `Enter at most ${NOTICE_CHARACTERS_MAX} characters.`,
  });
  // Text that is pasted from a document has tabs, which the server refuses.
  notice.input.addEventListener("input", ({ target }) => {
    const text = target.value.replace(/[^\P{Cc}\n]/gu, " ");
    if (text !== target.value) target.value = text;
  });
  const noAddress = h(
    "div",
    {},
    warningNotice(
      "Customers get no order confirmation",
      "So they do not get this notice either. Ask for their email address under Checkout.",
    ),
  );
  return {
    description:
      "Consumers in the EU must be able to withdraw from an order online, and must be told of " +
      "that right in a form that they can keep.",
    fields: [form, holds, notice],
    content: [form.element, holds.element, notice.element, noAddress],
    update() {
      noAddress.hidden = !draft.withdrawal_notice || draft.ask.includes("email");
    },
  };
}
