// The checkout form: contact details, delivery, payment method and discount code.

import { h, isRendered } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { withItems } from "../cart/class_notes.js";
import { declineText, fieldOf } from "../error_texts.js";
import { consentCheckbox } from "./consent_checkbox.js";
import { contactFields } from "./contact.js";
import { Countries } from "./countries.js";
import { deliverySection } from "./delivery.js";
import { discountField } from "./discount_field.js";
import { Draft } from "./draft.js";
import { EarlierAddresses } from "./earlier_addresses.js";
import { formSection } from "./form_section.js";
import { fillDraft } from "./order_draft.js";
import { paymentSection } from "./payment_methods.js";

/**
 * Create the form. It shows only the parts that the shop and the cart need.
 *
 * @param onchange called when the customer has changed an entry, or the form must be redrawn
 */
export function checkoutForm({ cart, checkout, inventory, session, settings }, quotes, onchange) {
  const draft = new Draft(session, checkout);
  const countries = new Countries();
  const earlier = new EarlierAddresses(draft);
  const contact = contactFields(draft);
  const consent = consentCheckbox(settings);
  const contactSection = formSection("contact", gettext("Your details"));
  const delivery = deliverySection(settings, draft, countries, earlier, contact.setPhone);
  const payment = paymentSection(draft, settings);
  const discount = discountField(draft, onchange);
  const demanded = new Set(); // Fields that the server has required, although the settings do not.
  const storageNote = h(
    "p",
    { class: "small muted storage-note" },
    gettext("This browser remembers your details for your next order."),
    " ",
    h(
      "button",
      { type: "button", class: "link-button small", onclick: clearDetails },
      gettext("Clear details"),
    ),
  );
  const sections = [contactSection.element, delivery.element, payment.element];
  const element = h(
    "form",
    {
      class: "checkout-form stack-l",
      "aria-label": gettext("Checkout details"),
      novalidate: true,
      // Enter must not place the order. Only the button that shows the total does.
      onsubmit: (event) => event.preventDefault(),
      oninput: onchange,
      onchange,
    },
    sections,
    storageNote,
  );
  contactSection.body.append(contact.element, consent.element);
  countries.subscribe(onchange);
  // The draft outlives an expired session, but the account's addresses must not.
  session.subscribe(() => session.user === null && earlier.clear());
  draft.subscribe(consent.reset); // Another customer has logged in, or the details were cleared.

  function clearDetails() {
    draft.clear();
    onchange();
    [...element.elements].find(isRendered)?.focus();
  }

  function draw() {
    const asked = new Set([...settings.ask, ...demanded, ...(draft.isGuest ? ["email"] : [])]);
    // With shipping methods, the method decides whether an address is needed.
    const asksForAddress = asked.has("address") && settings.shipping_methods.length === 0;
    const goods = withItems(cart.displayLines(), inventory);
    delivery.draw(quotes.quote, asksForAddress || demanded.has("address"), goods);
    asked.delete("address");
    if (delivery.hasAddress) asked.delete("name");
    else if (!delivery.element.hidden) asked.add("name"); // The shop must know who picks it up.
    contact.show([...asked]);
    consent.draw(asked.has("email"));
    contactSection.element.hidden = asked.size === 0;
    payment.draw(quotes.quote);
    discount.draw(quotes.quote);
    storageNote.hidden = draft.isEmpty;
  }

  return {
    element,
    discountElement: discount.element,
    earlierAddresses: earlier,
    draw,
    drawMethods: () => delivery.drawMethods(quotes, payment.value === "bank_transfer"),
    get paymentMethod() {
      return payment.value;
    },
    get isEmpty() {
      return sections.every((section) => section.hidden);
    },
    /** Whether the form has chosen the pickup, because no delivery accepts the cart. */
    get isPickupOnly() {
      return delivery.isPickupOnly;
    },
    /** Whether the form has loaded all that it needs to know its choices. */
    get isReady() {
      return delivery.isReady;
    },
    /** The arguments for the quote. */
    get choices() {
      return { ...delivery.choices, discount_code: discount.choice };
    },
    /** The `contact` argument for the checkout, and its other arguments as `choices`. */
    get value() {
      const choices = {
        ...delivery.value,
        discount_code: discount.value,
        payment_method: payment.value,
        marketing_consent: consent.value,
      };
      return { contact: contact.value, choices };
    },
    /** Show all errors and focus the first. Returns true if there are none. */
    check() {
      const invalid = [contact, delivery, payment].flatMap((part) => part.check());
      if (invalid.length === 0) invalid.push(...discount.check());
      invalid[0]?.focus();
      return invalid.length === 0;
    },
    /** Show the server's error at its field. Returns that control, or null if there is none. */
    showError(error) {
      const field = fieldOf(error) ?? "";
      const [argument, name] = field.split(".");
      if (argument === "contact" || field === "address") {
        demanded.add(name ?? "address");
        draw();
      }
      if (argument === "contact") return contact.showError(name, declineText(error));
      if (argument === "discount_code") return discount.showError(error);
      if (argument === "payment_method") return payment.showError(error);
      const isDelivery = ["address", "shipping_method", "billing_address", "vat_id"].includes(
        argument,
      );
      return isDelivery ? delivery.showError(field, error) : null;
    },
    /** Fill in the entries of an order that has been moved back to the cart. */
    restore(order) {
      fillDraft(draft, order);
      contact.keepEmail();
    },
    expire: contact.expire,
    /** Clear the entries that applied only to the order that has just been placed. */
    finishOrder() {
      contact.finishOrder();
      consent.reset();
      draft.set("shipping_method", "");
      discount.clear();
      demanded.clear();
      delivery.finishOrder();
      earlier.clear();
    },
  };
}
