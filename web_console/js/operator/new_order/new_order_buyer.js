// @ts-check
// The fields for a new order's customer and addresses. Each is named by its path in the API call.

import { CONTACT_CHARACTERS_MAX, NOTE_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { EMAIL_INPUT } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { findBuyers } from "../accounts/buyer_api.js";
import { addressFields } from "../orders/order_corrections.js";
import { combobox } from "../widgets/combobox.js";
import { fieldRow, reportEdit, SelectField } from "../widgets/fields.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";
import { placeFields } from "../widgets/place_fields.js";
import { canEmailCustomers } from "../widgets/shop.js";
import { fetchDraft } from "./new_order_draft.js";

/** @typedef {import("./new_order.js").Context} Context */
/** @typedef {Partial<Omit<Api.BuyerSummary, "email"> & Api.FoundAccount>} Customer */
/** @typedef {Pick<Api.Order, "contact" | "address" | "billing_address" | "vat_id">} BuyerData */

const BUYERS_SHOWN = 10;

/** Create the customer's fields. Picking a customer fills them, and fires `input`. */
export function buyerFields(/** @type {Context} */ context) {
  const search = customerSearch((found) => pick(found).catch((error) => toast(error.message)));
  search.element.hidden = !context.account.hasPermission("customers");
  const maxlength = CONTACT_CHARACTERS_MAX;
  const name = new TextField("contact.name", "Name", { maxlength });
  const email = new TextField("contact.email", "Email address", { ...EMAIL_INPUT, maxlength });
  const phone = new TextField("contact.phone", "Phone number", { type: "tel", maxlength });
  const notify = new CheckboxField("notify", "Email the order to the customer", { checked: true });
  const owner = ownerField();
  const note = new TextField("contact.note", "Customer note", {
    maxlength: NOTE_CHARACTERS_MAX,
    lines: 2,
  });
  const vatId = new TextField("vat_id", "VAT ID", { spellcheck: "false" });
  const hasBilling = new CheckboxField("", "Separate billing address");
  const [address, billing] = ["address", "billing_address"].map((each) => postal(each, context));
  const earlier = new SelectField("", "Earlier addresses", []);
  earlier.element.hidden = true;
  address.element.prepend(earlier.element);
  const more = h(
    "details",
    {},
    h("summary", {}, "Note, VAT ID and billing address"),
    h("div", { class: "stack" }, fieldRow(note, vatId), hasBilling.element, billing.element),
  );
  let fills = 0; // A slow response must not overwrite a later customer.
  /** @type {BuyerData["billing_address"]} */
  let shownBilling;
  let isBillingChosen = false; // Otherwise the draft may suggest one.
  for (const element of [hasBilling.element, billing.element])
    element.addEventListener("input", () => {
      isBillingChosen = true;
    });
  let canEmail = false;
  canEmailCustomers(context).then((result) => {
    canEmail = result;
    drawNotify();
  });

  function drawNotify() {
    notify.element.hidden = !(email.value && canEmail);
  }

  /** Replace all fields with those of an order, or of the arguments of `create_order`. */
  function show(/** @type {BuyerData} */ order) {
    fills += 1;
    email.showValue(order.contact?.email);
    phone.showValue(order.contact?.phone);
    note.showValue(order.contact?.note);
    search.showValue("");
    owner.show(undefined);
    email.input.oninput = null;
    earlier.element.hidden = true;
    more.open = Boolean(note.value);
    showAddresses(order);
  }

  function showAddresses(/** @type {BuyerData} */ order) {
    name.showValue(order.contact?.name ?? order.address?.name);
    address.show(order.address ?? undefined);
    vatId.showValue(order.vat_id);
    showBilling(order.billing_address);
    isBillingChosen = Boolean(order.billing_address);
  }

  function showBilling(/** @type {BuyerData["billing_address"]} */ billed) {
    shownBilling = billed;
    billing.show(billed ?? undefined);
    hasBilling.showValue(billed);
    more.open ||= Boolean(billed || vatId.value);
  }

  /** Drop what would otherwise pass unseen from the picked customer to another. */
  function forgetCustomer() {
    owner.untick();
    if (address.element.closest("[hidden]")) address.show();
  }

  async function pick(/** @type {Customer} */ found) {
    const fill = ++fills;
    const { arguments: drafted, account, addresses = [] } = await draftFor(found);
    if (fill !== fills) return;
    show({ ...drafted, contact: { ...drafted.contact, note: note.value } });
    owner.show(account ?? undefined);
    if (!drafted.user) owner.untick();
    // Staff who have picked the wrong customer may just type over the details.
    if (drafted.contact?.email) email.input.oninput = forgetCustomer;
    earlier.setChoices(addresses.map((each, index) => [index, describeAddresses(each)]));
    earlier.showValue(0);
    earlier.element.hidden = addresses.length < 2;
    earlier.input.oninput = () => showAddresses(addresses[earlier.value]);
    reportEdit(name.element);
  }

  return {
    fields: [name, email, phone, notify, note, vatId, ...billing.fields, ...address.fields],
    content: [search.element, owner.element, fieldRow(name, email, phone), notify.element, more],
    address: address.element,
    place: address.place,
    owner,
    draw() {
      billing.element.hidden = !hasBilling.value;
      drawNotify();
    },
    show,
    pick,
    /** Return the delivery address, if it has a street and staff have not decided on billing. */
    unbilledAddress() {
      /** @type {Record<string, unknown>} */
      const given = { name: name.value };
      for (const field of address.fields) given[field.name.split(".")[1]] ??= field.value;
      return given.line1 && given.country && !isBillingChosen ? given : null;
    },
    suggestBilling(/** @type {BuyerData["billing_address"]} */ billed) {
      if (!isBillingChosen && billed !== shownBilling) showBilling(billed);
    },
  };
}

/** Create the box that gives the order to the account that was picked in the search. */
function ownerField() {
  const box = new CheckboxField("", "Add the order to the account");
  const label = h("bdi", { class: "wrap-anywhere" });
  const text = /** @type {ChildNode} */ (box.input.nextSibling);
  text.replaceWith(h("span", {}, text.textContent, " ", h("strong", {}, label)));
  box.element.hidden = true;
  /** @type {string | undefined} */
  let picked;
  return {
    element: box.element,
    /** The argument `user` of `create_order`. */
    get user() {
      return box.value && !box.element.hidden ? picked : undefined;
    },
    show(/** @type {string | undefined} */ user) {
      picked = user;
      label.textContent = user ?? "";
      box.showValue(user);
    },
    untick: () => box.showValue(false),
    /** An addition or a successor belongs to its original's owner, so it offers no choice. */
    draw(/** @type {boolean} */ isInherited) {
      box.element.hidden = !picked || isInherited;
    },
  };
}

function customerSearch(/** @type {(found: Customer) => void} */ pick) {
  return combobox("Find a customer", {
    placeholder: "Name, email or phone",
    /** @returns {Promise<Customer[]>} */
    async search(text) {
      const page = await findBuyers({ text, limit: BUYERS_SHOWN });
      return [...page.buyers, ...page.without_email, ...page.accounts];
    },
    describe({ name, user, email, phone, address, orders }) {
      const hint = [email ?? address?.line1, phone].filter(Boolean).join(" · ");
      const lines = [h("bdi", {}, name ?? user), h("p", { class: "item-id" }, hint)];
      const kind = user ? "Account" : "No email";
      return [h("div", { class: "grow" }, lines), orders ? plural(orders, "order") : kind];
    },
    pick,
  });
}

/**
 * Resolve to the draft for a result of the search. Without an email address or an account, that
 * result has all that is known.
 * @returns {Promise<Pick<Api.OrderDraft, "account" | "addresses"> &
 *   { arguments: BuyerData & { user?: string } }>}
 */
async function draftFor(/** @type {Customer} */ found) {
  const { user, email, name, phone, address: own, other_addresses: others = [], vat_id } = found;
  if (user || email) return fetchDraft(user ? { user } : { email });
  // A parcel for somebody else is still invoiced to the buyer.
  const addresses = [own, ...others].map((address) => ({
    address,
    billing_address: address?.name === own?.name ? null : own,
    vat_id,
  }));
  return { arguments: { contact: { name, phone }, ...addresses[0] }, addresses };
}

function describeAddresses(/** @type {Api.AddressSet} */ { address, billing_address: billed }) {
  const line = addressLine(address ?? {});
  return billed ? `${line} (billed to ${addressLine(billed)})` : line;
}

function addressLine(
  /** @type {Partial<Api.PostalAddress>} */ { name, company, line1, line2, city },
) {
  return [name, company, line1, line2, city].filter(Boolean).join(", ");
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
  const show = (
    /** @type {Record<string, unknown>} */ address = { country: shop.info.country },
  ) => {
    for (const field of [...texts, country, region])
      field.showValue(address[field.name.split(".")[1]]);
    typedRegion.showValue("");
    typedRegion.element.hidden = true;
  };
  show();
  const element = h("div", { class: "stack" }, ...rows.map((row) => fieldRow(...row)));
  const place = () =>
    country.value && { country: country.value, region: region.value, postcode: postcode.value };
  return { fields: rows.flat(), element, show, place };
}
