// @ts-check
// The fields for a new order's customer and addresses. Each is named by its path in the API call.

import { CONTACT_CHARACTERS_MAX, NOTE_CHARACTERS_MAX } from "../../../generated/constants.js";

import { h } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { EMAIL_INPUT } from "../../lib/input.js";
import { findBuyers } from "../accounts/buyer_api.js";
import { combobox } from "../combobox.js";
import { fieldRow } from "../fields.js";
import { CheckboxField, TextField } from "../form_dialog.js";
import { placeFields } from "../settings/place_fields.js";
import { addressFields } from "./order_corrections.js";

/** @typedef {import("./new_order.js").Context} Context */

const BUYERS_SHOWN = 10;

/** Create the customer's fields. `pick` is called with the email address of an earlier buyer. */
export function buyerFields(/** @type {Context} */ context, /** @type {any} */ pick) {
  const search = combobox("Find a customer", {
    placeholder: "Name or email address",
    search: async (text) => (await findBuyers({ text, limit: BUYERS_SHOWN })).buyers,
    describe: ({ name, email, orders }) => [
      h("div", { class: "grow" }, h("bdi", {}, name), h("p", { class: "item-id" }, email)),
      plural(orders, "order"),
    ],
    pick: ({ email }) => pick(email),
  });
  search.element.hidden = !context.account.hasPermission("customers");
  const maxlength = CONTACT_CHARACTERS_MAX;
  const name = new TextField("contact.name", "Name", { maxlength });
  const email = new TextField("contact.email", "Email address", { ...EMAIL_INPUT, maxlength });
  const phone = new TextField("contact.phone", "Phone number", { type: "tel", maxlength });
  const notify = new CheckboxField("notify", "Email the order to the customer", { checked: true });
  const note = new TextField("contact.note", "Customer note", { maxlength: NOTE_CHARACTERS_MAX });
  const vatId = new TextField("vat_id", "VAT ID", { spellcheck: "false" });
  const hasBilling = new CheckboxField("", "Separate billing address");
  const [address, billing] = ["address", "billing_address"].map((each) => postal(each, context));

  const more = h(
    "details",
    {},
    h("summary", {}, "Note, VAT ID and billing address"),
    h("div", { class: "stack" }, fieldRow(note, vatId), hasBilling.element, billing.element),
  );
  return {
    fields: [name, email, phone, notify, note, vatId, ...billing.fields, ...address.fields],
    content: [search.element, fieldRow(name, email, phone), notify.element, more],
    address: address.element,
    place: address.place,
    draw() {
      billing.element.hidden = !hasBilling.value;
      notify.element.hidden = !(email.value && context.shop.info.mail);
    },
    /** Fill in an order's customer. */
    show(/** @type {any} */ order) {
      for (const [key, field] of Object.entries({ name, email, phone }))
        field.showValue(order.contact?.[key]);
      vatId.showValue(order.vat_id);
      address.show(order.address);
      billing.show(order.billing_address);
      hasBilling.showValue(order.billing_address);
      more.open ||= Boolean(order.vat_id || order.billing_address);
    },
  };
}

function postal(/** @type {string} */ argument, /** @type {Context} */ { countries, shop }) {
  const texts = addressFields(argument, {});
  const [name, company, line1, line2, postcode, city] = texts;
  name.element.hidden = argument === "address"; // A parcel goes to the customer's name.
  const [country, region] = placeFields(countries, { anyRegion: "Choose a state or region" });
  // A few countries need a region but have no list of them. The server's refusal reveals this field.
  const typedRegion = new TextField(`${argument}.region`, "State or region");
  [country.name, region.name] = [`${argument}.country`, typedRegion.name];
  country.input.oninput = () => typedRegion.element.toggleAttribute("hidden", true);
  const rows = [
    [country, name, company],
    [line1, line2],
    [postcode, city, region, typedRegion],
  ];
  const show = (/** @type {any} */ address = { country: shop.info.country }) => {
    for (const field of [...texts, country, region])
      field.showValue(address[field.name.split(".")[1]]);
    typedRegion.element.hidden = true;
  };
  show();
  const element = h("div", { class: "stack" }, ...rows.map((row) => fieldRow(...row)));
  const place = () =>
    country.value && { country: country.value, region: region.value, postcode: postcode.value };
  return { fields: rows.flat(), element, show, place };
}
