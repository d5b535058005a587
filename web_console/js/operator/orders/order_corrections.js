// The steps that correct an order's details and texts, send its confirmation again, and add a staff
// note or a parcel to it.

import {
  ADDRESS_FIELD_CHARACTERS_MAX,
  ALIAS_PREFIX,
  CONTACT_CHARACTERS_MAX,
  CONTACT_FIELDS,
  GUEST_PREFIX,
  NOTE_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { EMAIL_INPUT, normaliseEmail } from "../../lib/input.js";
import { isBilled } from "../../lib/invoice_terms.js";
import { allows, isCancelled, isShipped, stageOf } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { getItems } from "../items/item_api.js";
import { LineTexts } from "../personal_text/line_texts.js";
import { removeConsent } from "../product_reviews/consent_removal.js";
import { SelectField } from "../widgets/fields.js";
import { CheckboxField, openFormDialog, TextField } from "../widgets/form_dialog.js";
import { loadCountries } from "../widgets/place_fields.js";
import { Correction, valueAt } from "./correction.js";
import { updateOrder } from "./order_api.js";
import { nameLinkedOrders } from "./order_copies.js";
import { isGuest, isPickup, orderName, textWording } from "./order_labels.js";
import { resendConfirmation } from "./resend_steps.js";

const ADDRESS_LABELS = {
  name: "Name",
  company: "Company",
  line1: "Street address",
  line2: "Apartment, suite or building",
  postcode: "Postcode",
  city: "City",
};

/** Return the steps for the card "Customer", in the form that order_steps.js describes. */
export function customerSteps(order) {
  if (order.user === GUEST_PREFIX) return [];
  const steps = [
    step("correct", "Correct details …", (done, { shop }) => correct(order, shop, done)),
  ];
  // With a due date, the same call sends a reminder, which is among the main steps.
  if (order.contact?.email && !isCancelled(order) && !isBilled(order))
    steps.push(step("resend", "Resend confirmation …", (done) => resendConfirmation(order, done)));
  return steps;
}

/** Return the steps for an order that has a marketing consent. */
export function consentSteps(order) {
  return [step("consent", "Remove consent …", (done) => removeConsent(order, done))];
}

/** Return the steps for an order that has a source. */
export function sourceSteps(order) {
  return [step("source", "Remove source …", (done) => removeSource(order, done))];
}

/** Return whether an order's texts and choices can still be changed. */
export function canChangeTexts(/** @type {Api.Order} */ order) {
  return allows(order, "edit");
}

/** Return the steps for the card with the order's items. `textFields` has their fields by id. */
export function textSteps(order, textFields) {
  const lines = order.lines.map((line) => ({ ...line, text_field: textFields.get(line.item) }));
  const isPersonal =
    lines.some(takesTexts) || order.changes?.some(({ what }) => what === "text_corrected");
  if (!isPersonal || !canChangeTexts(order)) return [];
  const { button, title } = textWording({ lines });
  const run = (done, { account }) => correctTexts(order, title, account, done);
  return [step("texts", `${button} …`, run)];
}

function takesTexts(line) {
  return line.texts || line.choice_label || line.text_field;
}

/** Return the steps for the card "Shipping". */
export function parcelSteps(order) {
  if (!allows(order, "edit_tracking")) return [];
  return [step("parcel", "Add parcel …", (done, { account }) => addParcel(order, done, account))];
}

/** Return the steps for the card "Staff notes". */
export function noteSteps(order) {
  return [step("note", "Add note …", (done) => addNote(order, done))];
}

function step(name, label, run) {
  return { name, label, className: "", run };
}

function addNote(order, done) {
  openFormDialog({
    title: `Add a note to order ${orderName(order)}`,
    fields: [
      new TextField("internal_note", "Note", {
        hint:
          "Only staff with the permission Orders see it, so packers do not. It cannot be edited " +
          "later. To put a text on the packing slip, change the order note under “Correct details”.",
        missing: "Enter a note.",
        lines: 4,
        maxlength: NOTE_CHARACTERS_MAX,
      }),
    ],
    confirmLabel: "Add note",
    send: (body, options) => updateOrder(order, "note", body, options),
    done: (updated) => {
      toast("Note added.");
      done(updated);
    },
  });
}

function addParcel(order, done, account) {
  const numbers = order.tracking_numbers ?? [order.tracking];
  openFormDialog({
    title: `Add a parcel to order ${orderName(order)}`,
    fields: [
      new TextField("tracking", "Tracking number", {
        hint: numbers.some(Boolean)
          ? "The customer sees it with the earlier numbers."
          : "Visible to the customer.",
        missing: "Enter the parcel's tracking number.",
        check: (text) => numbers.includes(text) && "This order has that number already.",
        maxlength: CONTACT_CHARACTERS_MAX,
        spellcheck: "false",
      }),
      !account.isPacker &&
        new TextField("note", "Message to the customer", {
          hint: "For example, what this parcel contains.",
          maxlength: NOTE_CHARACTERS_MAX,
        }),
    ].filter(Boolean),
    confirmLabel: "Add parcel",
    send: (values, options) =>
      updateOrder(order, "mark", { ...values, delivery: "shipped", another_parcel: true }, options),
    done: (updated) => {
      toast("Parcel added.");
      done(updated);
    },
  });
}

// --- Corrections -------------------------------------------------------------------------------

function removeSource(order, done) {
  openFormDialog({
    title: `Remove the source of order ${orderName(order)}?`,
    description:
      "Do this if the customer objects to your keeping it. Overview then counts this order under " +
      "“Not known”. You cannot put the source back.",
    confirmLabel: "Remove source",
    danger: true,
    cancelLabel: "Keep source",
    send: (_, options) => updateOrder(order, "correct", { remove: ["source"] }, options),
    done: (updated) => {
      toast("Source removed.");
      done(updated);
    },
  });
}

async function correctTexts(order, title, account, done) {
  const ids = order.lines.map(({ item }) => item);
  const items = await getItems(ids, account.hasPermission("catalogue"));
  const editors = order.lines
    .map((line) => ({ ...line, text_field: items.get(line.item)?.text_field }))
    .filter(takesTexts)
    .map((line) => {
      const list = new LineTexts(line, { value: line.quantity });
      list.showValue(line.texts ?? [{ quantity: 1 }]);
      if (!line.texts) list.followQuantity();
      return { line, list, initial: JSON.stringify(list.texts) };
    });
  // The dialog treats all editors as one field, and focuses its `input` if `read` returns null.
  const read = () => {
    const changed = editors.filter(({ list, initial }) => JSON.stringify(list.texts) !== initial);
    const invalid = changed.flatMap(({ list }) => list.findInvalidField() ?? []);
    field.input = invalid[0]?.input;
    if (field.input) return null;
    return changed.map(({ line, list }) => ({ item: line.item, texts: list.texts }));
  };
  const correction = new Correction(order);
  const field = { name: "lines", input: editors[0]?.list.fields[0].input, read };
  openFormDialog({
    title: `${title} of order ${orderName(order)}`,
    notice:
      stageOf(order) === "packed" &&
      h("p", { class: "notice warn" }, "This order is packed, so check the items in its parcel."),
    description: "The price does not change. If you have printed the packing slip, print it again.",
    fields: field.input ? [field] : [],
    content: editors.map(({ line, list }) =>
      h(
        "fieldset",
        { class: "correction" },
        h("legend", {}, `${line.quantity} × `, h("bdi", {}, line.name)),
        list.element,
      ),
    ),
    confirmLabel: "Save",
    send: (body, options) => correction.send(body, options),
    done: (updated) => {
      toast(`Order ${orderName(order)} updated.`);
      done(updated);
    },
  });
}

/** Open the dialog for an order's details. Each field is named by its path in the API call. */
async function correct(order, shop, done) {
  const countries = await loadCountries();
  const contact = contactFields(order, shop);
  const address = order.address ? addressFields("address", order.address) : [];
  const billing = billingFields(order, countries, shop);
  const hasBilling = new CheckboxField("has_billing", "Separate billing address", {
    checked: Boolean(order.billing_address),
  });
  const showBilling = () => {
    for (const { element } of billing) element.hidden = !hasBilling.value;
  };
  hasBilling.input.addEventListener("change", showBilling);
  // A new billing address starts as a copy of the address, which may just have been corrected.
  const copyAddress = () => {
    for (const { name, value } of address)
      billing.find((field) => field.name === `billing_${name}`).showValue(value);
  };
  if (!order.billing_address)
    hasBilling.input.addEventListener("change", copyAddress, { once: true });
  showBilling();
  const vatId = new TextField("vat_id", "VAT ID", {
    value: order.vat_id ?? "",
    hint: "Printed on the invoice. It does not change the tax.",
    spellcheck: "false",
  });
  const fields = [...address, ...contact, hasBilling, ...billing, vatId];
  const shown = Object.fromEntries(fields.map(({ name, value }) => [name, value]));
  const linked = nameLinkedOrders(order);
  // After a conflict, the fields that the user has not edited show the other person's values.
  const correction = new Correction(order, (current) => {
    const unbilled = current.billing_address ? [] : billing;
    for (const field of fields.filter((each) => !unbilled.includes(each))) {
      const value = field === hasBilling ? unbilled.length === 0 : valueAt(current, field.name);
      if (field.value === shown[field.name]) field.showValue(value);
      shown[field.name] = value;
    }
    showBilling();
  });
  openFormDialog({
    title: `Correct order ${orderName(order)}`,
    description:
      linked &&
      `The corrections also apply to ${linked}, wherever the details were the same. A shipped ` +
        "order there keeps its shipping address.",
    notice:
      isShipped(order) &&
      !isPickup(order) &&
      h(
        "p",
        { class: "notice warn" },
        "This order has been shipped. Its parcel is not redirected.",
      ),
    fields,
    content: [
      order.address && fieldset("Address", address, fixedPlace(order.address, countries)),
      fieldset("Contact", contact),
      fieldset("Invoice", [hasBilling, ...billing, vatId]),
    ],
    confirmLabel: "Save",
    send: (values, options) =>
      correction.send(changesBetween(correction.order, shown, values), options),
    done: (updated) => {
      toast(`Order ${orderName(order)} updated.`);
      done(updated);
      if (invoicedDetails(updated) !== invoicedDetails(order)) offerNewInvoice(updated, done);
    },
  });
}

function fieldset(title, fields, footer = null) {
  return h(
    "fieldset",
    { class: "correction" },
    h("legend", {}, title),
    h(
      "div",
      { class: "correction-fields" },
      fields.map(({ element }) => element),
      footer,
    ),
  );
}

function fixedPlace({ country, region }, countries) {
  const place = [region, countries.get(country) ?? country].filter(Boolean).join(", ");
  return h(
    "p",
    { class: "hint" },
    h("strong", {}, h("bdi", {}, place)),
    " cannot be changed, because shipping and tax depend on it. To send the order elsewhere, " +
      "cancel it and change a copy.",
  );
}

/** Create fields for the contact. A structured address has the name and the address already. */
function contactFields({ contact = {}, address, marketing_consent: consent, user }, shop) {
  const isRecipient = (name) => name === "name" || name === "address";
  const isUsed = (name) =>
    ["email", "phone", "note"].includes(name) || contact[name] || shop.info?.ask?.includes(name);
  return Object.entries(CONTACT_FIELDS)
    .filter(([name]) => (isRecipient(name) ? !address : isUsed(name)))
    .map(
      ([name, { label, multiline }]) =>
        new TextField(`contact.${name}`, label, {
          value: contact[name] ?? "",
          missing: isRecipient(name) && contact[name] && "This cannot be empty.",
          lines: multiline ? 3 : 1,
          maxlength: multiline ? NOTE_CHARACTERS_MAX : CONTACT_CHARACTERS_MAX,
          ...(name === "note" && {
            hint: "Printed on the packing slip. The customer sees it too.",
          }),
          ...(name === "email" && {
            ...EMAIL_INPUT,
            hint:
              "A new address gets a new private link, and the old link stops working." +
              describeRelease(user) +
              (consent ? " The marketing consent is removed." : ""),
          }),
        }),
    );
}

/** Say when a new email address takes an order out of its account, if it is in one. */
function describeRelease(user) {
  if (!user || (isGuest(user) && !user.startsWith(ALIAS_PREFIX))) return "";
  return " If staff added the order to an account, an address that is not the account's takes it out.";
}

export function addressFields(argument, address, labels = ADDRESS_LABELS) {
  return Object.entries(labels).map(
    ([name, label]) =>
      new TextField(`${argument}.${name}`, label, {
        value: address[name] ?? "",
        maxlength: ADDRESS_FIELD_CHARACTERS_MAX,
      }),
  );
}

function billingFields(order, countries, shop) {
  const address = order.billing_address ?? order.address ?? {};
  const choices = [[undefined, "Choose a country"], ...countries];
  const country = new SelectField("billing_address.country", "Country", choices, {
    missing: "Choose a country.",
  });
  country.showValue(address.country ?? shop.info?.country);
  const labels = { ...ADDRESS_LABELS, region: "State or region" };
  return [...addressFields("billing_address", address, labels), country];
}

/** Return the arguments for the values that differ from those `shown`, so that no other is lost. */
function changesBetween(order, shown, values) {
  const body = { contact: {}, remove: [] };
  const changed = Object.keys(values).filter((path) => values[path] !== shown[path]);
  const objectOf = (argument) =>
    Object.fromEntries(
      Object.entries(values)
        .filter(([path]) => path.startsWith(`${argument}.`))
        .map(([path, value]) => [path.split(".")[1], value]),
    );
  for (const path of changed) {
    const [argument, name = argument] = path.split(".");
    const value = values[path];
    if (argument === "address") {
      body.address = { ...order.address, ...objectOf("address") };
    } else if (argument === "billing_address" || argument === "has_billing") {
      if (values.has_billing) body.billing_address = objectOf("billing_address");
      else body.remove.push("billing_address");
    } else if (value === undefined) {
      body.remove.push(name);
    } else if (argument === "contact") {
      body.contact[name] = name === "email" ? normaliseEmail(value) : value;
    } else {
      body[name] = value;
    }
  }
  return body;
}

/** Return a text that changes if a new invoice would name its recipient differently. */
function invoicedDetails({ contact = {}, billing_address: billing, vat_id: vatId }) {
  return JSON.stringify([contact.name, contact.address, billing, vatId]);
}

function offerNewInvoice(order, done) {
  if (!order.documents?.length || isCancelled(order)) return;
  if (order.refunds?.length) {
    toast("The invoice keeps the old details. It cannot be replaced, because it has refunds.");
    return;
  }
  openFormDialog({
    title: "Replace the invoice too?",
    description:
      "This order's invoice has the old details. The shop can write a credit note for it, and a " +
      "new invoice with the next number. No money is refunded.",
    confirmLabel: "Replace invoice",
    cancelLabel: "Keep the invoice",
    send: (_, options) => updateOrder(order, "invoice", { replace: true }, options),
    done: (updated) => {
      toast("Invoice replaced.");
      done(updated);
    },
  });
}
