// @ts-check
// The fields for the shop's address, whose printed text is composed from its parts.

import { h } from "../../lib/dom.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";

/** The countries that write the postcode last, and those of them that put the region before it. */
const POSTCODE_LAST = ["AU", "CA", "GB", "IE", "IN", "NZ", "SG", "US", "ZA"];
const WITH_REGION = ["AU", "CA", "US"];

/** @param {Partial<Api.Settings>} settings */
function composeAddress({ street, postcode, city, region, country }) {
  const town = POSTCODE_LAST.includes(country ?? "")
    ? [city, city && WITH_REGION.includes(country ?? "") && region, postcode]
    : [postcode, city];
  return [street, town.filter(Boolean).join(" ")].filter(Boolean).join("\n");
}

/** The setting `address`. It follows the parts in `draft`, unless the owner writes it herself. */
export class AddressField extends TextField {
  isOwn = new CheckboxField("", "Write the address differently on pages and invoices");
  #wasOwn = false;

  constructor(/** @type {Partial<Api.Settings>} */ draft) {
    super("address", "Business address", {
      lines: 3,
      hint: "E-invoices use the street, postcode and city above, which must also be in this text.",
    });
    this.draft = draft;
    this.wrapper = h("div", {}, this.element); // A field that is itself hidden would not be saved.
  }

  showValue(/** @type {string | null} */ text, settings = {}) {
    super.showValue(text);
    this.#wasOwn = (text ?? "") !== composeAddress(settings);
    this.isOwn.showValue(this.#wasOwn);
  }

  /** True if the text is composed of the address's parts, and was so before this edit. */
  get isDerived() {
    return !this.#wasOwn && !this.isOwn.value;
  }

  update() {
    this.wrapper.hidden = !this.isOwn.value;
    // Without a street, unticking would delete the address out of sight.
    this.isOwn.input.disabled = Boolean(this.isOwn.value && this.value && !this.draft.street);
    if (!this.isOwn.value) super.showValue(composeAddress(this.draft));
  }
}
