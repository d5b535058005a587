// @ts-check
// The view that previews, loads and removes the table of tax rates by postcode.

import { TAX_FILE_BYTES_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { showReadErrorIn, warningNotice } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { backLink, table } from "../widgets/sections.js";
import { UploadPreview } from "../widgets/upload_preview.js";

/**
 * Show a warning in `element` if the table has postcodes that no address has, or else hide it.
 * @param {HTMLElement} element
 */
async function warnOfUnusablePostcodes(element) {
  // If this fails, the page reports an outage anyway.
  /** @type {Partial<Api.CheckedTaxTable>} */
  const saved = (await attempt(() => api("GET", "/tax-table"))) ?? {};
  const { unusable_count: count = 0, unusable = [] } = saved;
  const list = `${unusable.join(", ")}${count > unusable.length ? " and more" : ""}`;
  element.hidden = count === 0;
  setChildren(
    element,
    count > 0 &&
      warningNotice(
        `The tax rates of ${plural(count, "postcode")} are never charged`,
        `No address has these postcodes: ${list}. Load your rate file again, and correct the ` +
          "postcodes that its preview still lists.",
      ),
  );
}

/** Show some of a file's rates, so that the owner can check how they were read. */
function exampleTable(/** @type {Api.PostcodeRateArgs[]} */ rates) {
  const title = "Examples from the file";
  const rows = rates.map((each) => [
    [each.name, each.region, each.country].filter(Boolean).join(", "),
    each.postcodes?.[0] === "*" ? "All" : each.postcodes?.[0],
    each.tax_class ?? "standard",
    `${each.rate} %`,
  ]);
  return table(title, [title, "Postcode", "Tax class", "Rate"], rows);
}

export class TaxTable {
  title = "Rates by postcode";
  backLink = backLink("Tax", "#settings?show=tax");
  #rows = 0;

  constructor() {
    const onclick = () => this.#remove();
    this.actions = h(
      "button",
      { type: "button", class: "button", hidden: true, onclick },
      "Remove all …",
    );
    this.status = h("p", { role: "status" }, "Loading …");
    this.unusable = h("div", { hidden: true });
    this.file = new UploadPreview({
      title: "Drop a rate file from Avalara, WooCommerce or Magento here",
      hint:
        "You see a preview first. The rates apply only in the countries and states that have " +
        "a saved tax rate in the settings.",
      bytesMax: TAX_FILE_BYTES_MAX,
      check: (content) => this.#preview(content),
    });
    this.element = h("div", { class: "stack" }, this.status, this.unusable, this.file.elements);
  }

  draw() {}

  opened() {
    attempt(() => this.#loadCount(), showReadErrorIn(this.status));
    warnOfUnusablePostcodes(this.unusable);
  }

  async #loadCount() {
    this.#showCount((await api("GET", "/tax-table")).rows);
  }

  /**
   * Throw if the shop has another number of rates than the user has agreed to lose.
   * @param {number} rows
   * @param {string} advice
   */
  async #checkCount(rows, advice) {
    await this.#loadCount();
    if (this.#rows === rows || this.#rows === 0) return;
    const change = `The shop's rates have changed meanwhile: it now has ${plural(this.#rows, "rate")}.`;
    throw new ApiError("conflict", `${change} ${advice}`);
  }

  /** @param {number} rows */
  #showCount(rows) {
    this.#rows = rows;
    this.actions.hidden = rows === 0;
    setText(this.status, `The shop has ${rows ? plural(rows, "rate") : "no rates"} by postcode.`);
  }

  /** @param {Blob} content */
  async #preview(content) {
    const { encoding } = this.file;
    /** @type {Api.TaxTableReport} */
    const { rows, notices, examples } = await encoding.upload("/tax-table?check=true", content);
    await this.#loadCount();
    const replaces = ` This file will replace the ${plural(this.#rows, "rate")} that the shop has, in all states.`;
    const outlook = h("p", {}, "Nothing has changed yet.", this.#rows > 0 && replaces);
    const load = async () => {
      outlook.remove(); // Even an attempt that seems to fail can make it untrue.
      await this.#checkCount(this.#rows, "Load again to replace them with this file's.");
      /** @type {Api.TaxTableReport} */
      const report = await encoding.upload("/tax-table?check=false", content);
      this.#changed(report.rows, "Rates loaded.");
    };
    this.file.show(
      outlook,
      notices.map((text) => h("p", { class: "notice warn wrap-anywhere" }, text)),
      examples.length > 0 && exampleTable(examples),
      this.file.confirmButton(`Load ${plural(rows, "rate")}`, load),
    );
  }

  #remove() {
    const rows = this.#rows;
    openFormDialog({
      title: `Remove ${plural(rows, "rate")}?`,
      description: "New orders are then taxed at the rates in the settings.",
      confirmLabel: "Remove all",
      danger: true,
      send: async (_, { key }) => {
        await this.#checkCount(rows, "Cancel, and start again to remove them.");
        await api("DELETE", "/tax-table", { key });
      },
      done: () => this.#changed(0, "Rates removed."),
    });
  }

  /**
   * @param {number} rows
   * @param {string} message
   */
  #changed(rows, message) {
    toast(message);
    this.#showCount(rows);
    warnOfUnusablePostcodes(this.unusable);
    this.file.close();
  }
}
