// @ts-check
// The view that previews a file of discount codes, and creates them.

import { DISCOUNT_FILE_BYTES_MAX } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { backLink, table } from "../widgets/sections.js";
import { UploadPreview } from "../widgets/upload_preview.js";
import { describePeriod, describeTerms } from "./discounts.js";

export class DiscountUpload {
  title = "Upload discount codes";
  backLink = backLink("Discounts", "#discounts");
  file = new UploadPreview({
    title: "Drop Shopify's discount export, WordPress's export of coupons or a list here",
    hint: "A list needs the columns Code and Discount. You see a preview first.",
    bytesMax: DISCOUNT_FILE_BYTES_MAX,
    check: (content) => this.#send(content, true),
  });
  element = h("div", { class: "stack" }, this.file.elements);

  /** @param {import("../widgets/shop.js").Shop} shop */
  constructor(shop) {
    this.shop = shop;
  }

  draw() {}

  /** @type {(content: Blob, check: boolean, trust?: boolean) => Promise<void>} */
  async #send(content, check, trust = false) {
    const path = `/discounts.csv?check=${check}&trust_minimums=${trust}`;
    /** @type {Api.DiscountReport} */
    const report = await this.file.encoding.upload(path, content);
    const { discounts, skipped, notices } = report;
    const count = plural(discounts.length, "code");
    const create = () => this.#send(content, false, trust);
    const box = h("input", { type: "checkbox", checked: trust });
    box.onchange = () => this.file.run(box, () => this.#send(content, true, !trust));
    const label =
      "Also create codes with a minimum. All minimums are amounts, and include tax if this shop's prices do.";
    const rows = discounts.map((discount) => [
      h("bdi", { class: "mono wrap-anywhere" }, discount.code),
      describeTerms(discount),
      discount.uses === null ? "No limit" : formatInteger(discount.uses),
      describePeriod(this.shop, discount),
    ]);
    this.file.show(
      h("p", {}, check ? `Nothing has changed yet. ${count} can be created.` : `${count} created.`),
      notices.map((text) => h("p", { class: "notice warn wrap-anywhere" }, text)),
      Object.entries(skipped).map(([reason, codes]) => {
        const summary = h("summary", {}, `${formatInteger(codes.length)} skipped: ${reason}`);
        return h("details", { class: "wrap-anywhere" }, summary, codes.join(", "));
      }),
      check && (trust || report.has_unclear_minimums) && h("label", { class: "check" }, box, label),
      check && rows.length > 0 && this.file.confirmButton(`Create ${count}`, create),
      rows.length > 0 && table("New codes", ["Code", "Discount", "Uses left", "Valid"], rows),
    );
    this.file.preview.focus();
  }
}
