// @ts-check
// The fields for a new order's customer and addresses. Each is named by its path in the API call.

import { CONTACT_CHARACTERS_MAX, NOTE_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { EMAIL_INPUT } from "../../lib/input.js";
import { isPlaced } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { findBuyers } from "../accounts/buyer_api.js";
import { findUsersOf } from "../accounts/owners.js";
import { getAccount } from "../orders/aliases.js";
import { findOrders } from "../orders/order_api.js";
import { addressFields } from "../orders/order_corrections.js";
import { isGuest } from "../orders/order_labels.js";
import { combobox } from "../widgets/combobox.js";
import { fieldRow, reportEdit, SelectField } from "../widgets/fields.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";
import { placeFields } from "../widgets/place_fields.js";
import { canEmailCustomers } from "../widgets/shop.js";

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
    vatId.showValue(order.vat_id);
    search.showValue("");
    owner.show(undefined);
    email.input.oninput = null;
    earlier.element.hidden = true;
    more.open = Boolean(note.value || vatId.value);
    showAddresses(order);
  }

  function showAddresses(/** @type {BuyerData} */ order) {
    name.showValue(order.contact?.name ?? order.address?.name);
    address.show(order.address ?? undefined);
    billing.show(order.billing_address ?? undefined);
    hasBilling.showValue(order.billing_address);
    more.open ||= hasBilling.value;
  }

  async function pick(/** @type {Customer} */ found) {
    const fill = ++fills;
    const details = await loadDetails(found);
    if (fill !== fills) return;
    const { address: own, other_addresses: others = [], vat_id, ...contact } = details;
    show({ contact: { ...contact, note: note.value }, address: own, vat_id });
    owner.show(found.user);
    // Staff who have picked the wrong customer may just type over the details.
    if (contact.email) email.input.oninput = owner.untick;
    const all = [own, ...others];
    earlier.setChoices(all.map((each, index) => [index, addressLine(each ?? {})]));
    earlier.showValue(0);
    earlier.element.hidden = others.length === 0;
    earlier.input.oninput = () => {
      const chosen = all[earlier.value];
      // A parcel for somebody else is still invoiced to the buyer.
      showAddresses({ address: chosen, billing_address: chosen?.name === own?.name ? null : own });
    };
    reportEdit(name.element);
  }

  /** Fill in an address's buyer, and offer an account that has some of the buyer's orders. */
  async function showBuyer(/** @type {string} */ email) {
    const [{ owners, holders }] = await Promise.all([findUsersOf(email), pick({ email })]);
    const users = owners.filter((user) => !isGuest(user));
    const holder = users.find((user) => holders.includes(user));
    owner.show(holder ?? users[0]);
    // Anybody can order with any address, so the account may be a stranger's if it shares this one.
    if (!holder || owners.length > 1) owner.untick();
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
    showBuyer,
    showAccount: async (/** @type {string} */ user) => pick(await getAccount(user)),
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

/** @returns {Promise<Customer>} all that is known about a result of the search */
async function loadDetails(/** @type {Customer} */ found) {
  const { email, user } = found;
  if (user) return loadAccount(found);
  const [buyer] = email ? (await findBuyers({ text: email, limit: 1 })).buyers : [];
  return buyer && buyer.email === email?.toLowerCase() ? buyer : found;
}

/** Take an account's details from its own orders only, since it can give any email address. */
async function loadAccount(/** @type {Customer} */ { user, email }) {
  /** @type {Api.Order[]} */
  const orders = (await findOrders({ user })).orders;
  const order = orders.find(isPlaced) ?? orders[0] ?? {};
  const { contact, vat_id, billing_address: address = order.address } = order;
  const name = address?.name ?? contact?.name;
  return { name, email: email ?? contact?.email, phone: contact?.phone, address, vat_id };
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
