// The checkout's optional fields for the invoice: a billing address and a VAT ID.

import { h, setText } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { declineText } from "../error_texts.js";
import { field, textOf } from "../field.js";
import { addressFields } from "./address_fields.js";
import { earlierAddressField } from "./earlier_addresses.js";

const INVALID_VAT_ID = gettext("Enter your VAT ID with its country code, such as DE123456789.");

export function billingFields(draft, countries, earlier) {
  const address = addressFields(draft, countries, "billing");
  let typedVatId = null; // The VAT ID that the customer has typed since the last order.
  const vatId = field("vat-id", gettext("VAT ID"), {
    type: "text",
    name: "vat_id",
    required: true,
    autocomplete: "off",
    autocapitalize: "characters",
    spellcheck: "false",
    oninput: () => {
      typedVatId = vatId.input.value;
      vatId.setError("");
    },
  });
  draft.bind(vatId.input);
  draft.subscribe(() => vatId.setError(""));
  const earlierField = earlierAddressField(draft, earlier, "billing", (chosen) => {
    address.fill(chosen.address);
    setVatId(chosen.vatId);
  });
  const addressBox = h("div", { class: "stack" }, earlierField.element, address.element);
  const addressPart = optionalPart("billing_address", draft, addressBox);
  const vatPart = optionalPart("vat_id", draft, vatId.element);

  /** Fill in the VAT ID of an earlier order. An order without one leaves a newly typed ID alone. */
  function setVatId(text) {
    if (text === "" && vatId.input.value === typedVatId) return;
    draft.set("vat_id", text);
    draft.set("has_vat_id", text === "" ? "" : "yes");
    vatId.setError("");
  }

  return {
    element: h("div", { class: "stack" }, addressPart.element, vatPart.element),
    /**
     * Update the fields.
     *
     * @param isShown whether the section that contains them is shown
     * @param isShipped false if that section's address is only for the invoice anyway
     * @param likely the countries to preselect, best first
     */
    draw({ isShown, isShipped, hasAddress, likely }) {
      const label = hasAddress
        ? gettext("Use a different billing address")
        : gettext("Add a billing address");
      addressPart.draw(isShown && isShipped, label);
      vatPart.draw(isShown, gettext("Add a VAT ID to the invoice"));
      if (addressPart.isChosen) address.draw(null, likely);
      earlierField.draw(true, null);
    },
    setVatId,
    finishOrder() {
      typedVatId = null;
    },
    /** Whether the invoice has an address of its own. */
    get hasAddress() {
      return addressPart.isChosen;
    },
    /** Whether the billing address, if there is one, has the fields of its country. */
    get isReady() {
      return !addressPart.isChosen || address.isReady;
    },
    /** The arguments for the checkout. */
    get value() {
      return {
        billing_address: addressPart.isChosen ? address.value : undefined,
        vat_id: vatPart.isChosen ? textOf(vatId.input) : undefined,
      };
    },
    /** Show the errors, and return the invalid controls. */
    check() {
      const invalid = addressPart.isChosen ? address.check() : [];
      if (!vatPart.isChosen || textOf(vatId.input) !== "") return invalid;
      vatId.setError(INVALID_VAT_ID);
      return [...invalid, vatId.input];
    },
    /** Show the server's error. Returns the control at fault, or null if it is not shown. */
    showError(path, error) {
      const [argument, name] = path.split(".");
      const part = argument === "vat_id" ? vatPart : addressPart;
      if (!part.isChosen) return null;
      if (name !== undefined) return address.showError(name, declineText(error));
      if (argument !== "vat_id") return null;
      vatId.setError(INVALID_VAT_ID);
      return vatId.input;
    },
  };
}

/** Create a checkbox that reveals `content`. The draft remembers whether it is ticked. */
function optionalPart(name, draft, content) {
  const [id, entry] = [`has-${name.replace("_", "-")}`, `has_${name}`];
  const input = h("input", {
    type: "checkbox",
    id,
    oninput: () => draft.set(entry, input.checked ? "yes" : ""),
  });
  const label = h("label", { for: id });
  const checkbox = h("div", { class: "check" }, input, label);
  const element = h("div", { class: "stack" }, checkbox);

  return {
    element,
    draw(isOffered, text) {
      element.hidden = !isOffered;
      setText(label, text);
      input.checked = draft.get(entry) !== "";
      // Unwanted fields leave the form, so that a browser cannot autofill them.
      if (!input.checked) content.remove();
      else if (content.parentNode === null) element.append(content);
    },
    get isChosen() {
      return input.checked && !element.hidden;
    },
  };
}
