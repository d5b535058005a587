// @ts-check
// The view of the logged-in user's own password and second factor.

import { ApiError, api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { writeStored } from "../../lib/storage.js";
import { toast } from "../../lib/toast.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { section } from "../widgets/sections.js";
import { secondFactorCard } from "./second_factor.js";

export class OwnAccount {
  title = "Your account";

  constructor(/** @type {{ user: string, isOperator: boolean }} */ account) {
    const onclick = () => changePassword();
    const change = h("button", { class: "button", onclick }, "Change password …");
    const description = account.isOperator
      ? "The operator has every permission. Do not share this password."
      : ["You are logged in as ", h("bdi", {}, account.user), "."];
    const { element, refresh } = secondFactorCard();
    const password = section("password", "Password", description, null, change);
    this.element = h("div", { class: "stack" }, password, element);
    this.opened = refresh;
  }

  draw() {}
}

export function changePassword(onchange = () => {}) {
  /** @type {(name: string, label: string, options: object) => TextField} */
  const passwordField = (name, label, options) =>
    new TextField(name, label, {
      type: "password",
      dir: null,
      autocomplete: "new-password",
      ...options,
    });
  const again = passwordField("again", "Confirm new password", {
    missing: "Enter the new password again.",
  });
  openFormDialog({
    title: "Change password",
    fields: [
      passwordField("password", "Current password", {
        autocomplete: "current-password",
        missing: "Enter your current password.",
      }),
      passwordField("new_password", "New password", {
        missing: "Enter a new password.",
        hint: "At least 8 characters. A phrase of several words is easy to remember.",
      }),
      again,
    ],
    confirmLabel: "Change password",
    send: ({ password, new_password: next, again: repeated }, { key }) => {
      if (next !== repeated) throw new ApiError("bad_request", "The new passwords do not match.");
      const body = { password, new_password: next, refuse_common: true };
      return api("POST", "/account/password", { body, key });
    },
    done: () => {
      writeStored("commonPassword", undefined);
      toast("Password changed. You have been logged out on your other devices.");
      onchange();
    },
  });
}
