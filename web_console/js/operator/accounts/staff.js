// @ts-check
// The Staff view: who may use the operator's page, and with which permissions.

import { ApiError, api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { normaliseText } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { writeIf } from "../widgets/conditional_write.js";
import { errorNotice } from "../widgets/error_notice.js";
import { CheckboxField, openFormDialog, TextField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { section, table } from "../widgets/sections.js";
import {
  formatPermissions,
  PERMISSIONS,
  permissionFields,
  selectedPermissions,
} from "./permissions.js";

export class Staff {
  title = "Staff";

  constructor() {
    this.staff = h("div", {}, h("p", { class: "card-pad muted" }, "Loading staff …"));
    this.addButton = h(
      "button",
      {
        type: "button",
        class: "button primary",
        onclick: () => this.#editPermissions(null, ["orders"]),
      },
      "Add staff member …",
    );
    this.requirement = new CheckboxField("required", "Require a second factor", {
      hint: "Staff cannot use their permissions until they have set up an authenticator app.",
      isSwitch: true,
    });
    this.requirement.input.addEventListener("change", () => this.#saveRequirement());
    this.element = section(
      "staff",
      "Staff members",
      "Staff log in here with their shop account, and see only what their permissions allow.",
      [this.staff, h("div", { class: "card-pad" }, this.requirement.element)],
      this.addButton,
    );
  }

  draw() {}

  async opened() {
    const showError = (/** @type {Error} */ error) =>
      setChildren(this.staff, h("div", { class: "card-pad" }, errorNotice(error, { read: true })));
    await attempt(async () => {
      const { staff, totp_required: required } = await api("GET", "/staff");
      this.#showStaff(staff);
      this.requirement.showValue(required);
    }, showError);
  }

  async #saveRequirement() {
    const required = this.requirement.value;
    const confirm = () =>
      toast(required ? "Staff now need a second factor." : "A second factor is now optional.");
    const check = async (/** @type {ApiError} */ error) => {
      const stored = error.outcomeUnknown && (await attempt(() => api("GET", "/staff")));
      if (stored && Boolean(stored.totp_required) === required) return confirm();
      const doubt = stored === undefined ? " Reload the page to see whether this was saved." : "";
      this.requirement.showValue(!required);
      this.requirement.showError(error.message + doubt);
    };
    await attempt(async () => {
      await api("PUT", "/totp-requirement", { body: { required } });
      confirm();
    }, check);
  }

  /** Reload the list if a dialog's error means that it may be out of date. */
  #reloadAfter = (/** @type {ApiError} */ { code, outcomeUnknown }) => {
    if (code === "conflict" || outcomeUnknown) this.opened();
    return false;
  };

  #showStaff(/** @type {Api.StaffMember[]} */ staff) {
    if (!staff.length) {
      setChildren(
        this.staff,
        h(
          "p",
          { class: "card-pad muted" },
          "No staff yet. To let someone pack orders, add their shop username with the “Packing” " +
            "permission.",
        ),
      );
      return;
    }
    const factors = new Map(staff.map(({ user }) => [user, h("span", {}, "…")]));
    setChildren(
      this.staff,
      table(
        "Staff",
        ["Username", "Permissions", "Second factor", ""],
        staff.map(({ user, rights, version }) => [
          h("span", { class: "wrap-anywhere", dir: "auto" }, user),
          formatPermissions(rights),
          factors.get(user),
          h(
            "div",
            { class: "row-s" },
            h(
              "button",
              {
                type: "button",
                class: "button small",
                "aria-label": `Edit permissions of ${user}`,
                onclick: () => this.#editPermissions(user, rights, version),
              },
              "Edit …",
            ),
            h(
              "button",
              {
                type: "button",
                class: "button small quiet",
                "aria-label": `Remove ${user} from the staff`,
                onclick: () => this.#removeStaff(user),
              },
              "Remove …",
            ),
          ),
        ]),
      ),
    );
    this.#showFactors(factors);
  }

  /** Show who has a second factor. Only each account's shard knows, and it may be down. */
  async #showFactors(/** @type {Map<string, Element>} */ cells) {
    for (const [user, cell] of cells) {
      if (!this.staff.contains(cell)) return; // A newer list has replaced this one.
      const showUnknown = () => setText(cell, "Unknown");
      await attempt(async () => {
        const { totp } = await api("GET", `/account?${new URLSearchParams({ user })}`);
        cell.className = totp ? "badge ok" : "badge warn";
        cell.textContent = totp ? "On" : "Not set up";
      }, showUnknown);
    }
  }

  /**
   * Open the dialog that sets a user's permissions. If `user` is null, it also asks for the
   * username.
   *
   * @param {string | null} user
   * @param {string[]} granted
   * @param {number} [version] the version of the granted permissions
   */
  #editPermissions(user, granted, version) {
    const boxes = permissionFields(Object.keys(PERMISSIONS), granted);
    const [orders, packing, payments] = boxes;
    // Payments are confirmed on the order page, so they need the orders permission too.
    payments.input.addEventListener("change", () => {
      orders.input.checked ||= payments.input.checked;
      packing.input.checked &&= !orders.input.checked;
    });
    packing.input.addEventListener("change", () => {
      payments.input.checked &&= !packing.input.checked;
    });
    openFormDialog({
      title: user === null ? "Add staff member" : `Permissions of ${user}`,
      fields: [
        user === null &&
          new TextField("user", "Username", {
            hint: "The username of their shop account. They must create an account first.",
            missing: "Enter a username.",
            spellcheck: "false",
            autocapitalize: "none",
          }),
        ...boxes,
      ].filter(Boolean),
      confirmLabel: user === null ? "Add" : "Save",
      send: ({ user: typed, ...ticked }, { key }) => {
        const rights = selectedPermissions(ticked);
        if (!rights.length) throw new ApiError("bad_request", "Select at least one permission.");
        const path = `/staff/${encodeURIComponent(user ?? normaliseText(typed))}`;
        const condition = user === null ? { if_absent: true } : { expected_version: version };
        return writeIf("PUT", path, condition, { body: { rights }, key });
      },
      showRefusal: this.#reloadAfter,
      done: ({ staff }) => {
        toast("Permissions saved.");
        this.#showStaff(staff);
        this.addButton.focus();
      },
    });
  }

  #removeStaff(/** @type {string} */ user) {
    openFormDialog({
      title: `Remove ${user} from the staff?`,
      description: "They can still shop, but will lose access to this page.",
      confirmLabel: "Remove",
      danger: true,
      send: (_, { key }) =>
        api("PUT", `/staff/${encodeURIComponent(user)}`, { body: { rights: [] }, key }),
      showRefusal: this.#reloadAfter,
      done: ({ staff }) => {
        toast(`${user} is no longer on the staff.`);
        this.#showStaff(staff);
        this.addButton.focus();
      },
    });
  }
}
