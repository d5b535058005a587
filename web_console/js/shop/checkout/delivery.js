// The checkout's section for delivery: shipping or pickup, the addresses and the shipping method.

import { OTHER_COUNTRIES, VAT_TERRITORIES } from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { isolateText } from "../../lib/format.js";
import { gettext, interpolate, pgettext } from "../../lib/i18n.js";
import { canCarry } from "../../lib/shipping_rules.js";
import { pickupReason, surchargeNote } from "../cart/class_notes.js";
import { shippingPrice } from "../cart/price_notes.js";
import { declineText } from "../error_texts.js";
import { deliveryTimeAfter } from "../items/order_delivery_time.js";
import { addressFields } from "./address_fields.js";
import { billingFields } from "./billing.js";
import { choiceList } from "./choice_list.js";
import { earlierAddressField } from "./earlier_addresses.js";
import { formSection } from "./form_section.js";

const SHIP = { id: "ship", name: gettext("Ship to my address") };
const PICKUP = { id: "pickup", name: pgettext("delivery", "Pick up") };

/** @param setPhone called with the phone number of an earlier address that the customer chooses */
export function deliverySection(settings, draft, countries, earlier, setPhone) {
  const section = formSection("delivery", "");
  const address = addressFields(draft, countries);
  const billing = billingFields(draft, countries, earlier);
  const earlierField = earlierAddressField(draft, earlier, null, (chosen) => {
    if (chosen.address.country !== address.value.country) forgetMethod();
    address.fill(chosen.address);
    if (chosen.phone !== null) setPhone(chosen.phone);
    // The VAT ID follows the invoice's address, or a company's ID could end up on a private invoice.
    if (!billing.hasAddress) billing.setVatId(chosen.vatId);
  });
  const modes = choiceList("delivery-mode", section.title, (id) => {
    draft.set("delivery", id);
    forgetMethod();
  });
  const methodTitle = h("h3", { id: "shipping-method-title" });
  const methods = choiceList("shipping-method", methodTitle, (id) =>
    draft.set("shipping_method", id),
  );
  const methodBox = h("div", { class: "stack-s" }, methodTitle, methods.element);
  const addressHint = h(
    "p",
    { class: "small muted" },
    gettext("Nothing in this order is shipped. Your address is for the invoice."),
  );
  section.body.append(
    modes.element,
    addressHint,
    earlierField.element,
    address.element,
    methodBox,
    billing.element,
  );
  address.element.addEventListener("input", ({ target }) => {
    if (target.id === "address-country") forgetMethod();
  });
  let isPickup = false;
  let isPickupOnly = false; // Whether no delivery can carry the goods.
  let goods = [];
  let hasAddress = false;
  let hasMethods = false;
  let isMethodMissing = false; // Whether the list shows the error for an order without a method.
  let isTaxedByPostcode = false; // Otherwise a new postcode needs no new quote.
  let quote = null;

  function forgetMethod() {
    draft.set("shipping_method", "");
    methods.setError("");
  }

  /** Return the id of the method to price, or undefined for the cheapest delivery. */
  function wantedMethod() {
    if (!hasMethods) return undefined;
    const wanted = settings.shipping_methods.find(({ id }) => id === draft.get("shipping_method"));
    if (wanted !== undefined && Boolean(wanted.pickup) === isPickup) return wanted.id;
    if (!isPickup) return undefined;
    const pickups = settings.shipping_methods.filter((each) => each.pickup);
    return (pickups.find((each) => canCarry(each, goods)) ?? pickups[0]).id;
  }

  /** Return the text below a method: the cause of its surcharge, and its instructions. */
  function detailsOf(option) {
    const method = settings.shipping_methods.find(({ id }) => id === option.id);
    const surcharge = method && option.price > 0 && surchargeNote(method, goods);
    return [surcharge, option.instructions].filter(Boolean).join("\n");
  }

  function drawAddresses(isShipped) {
    const served = settings.ships_to;
    const isLimited = hasMethods && served.length > 0 && !served.includes(OTHER_COUNTRIES);
    const browserCountry = /-([A-Z]{2})\b/.exec(navigator.language)?.[1];
    const likely = [settings.country, browserCountry, isLimited && served[0]];
    const codes = isLimited ? served : null;
    if (hasAddress) address.draw(codes, likely);
    earlierField.draw(!isShipped, hasAddress ? codes : []);
    billing.draw({
      isShown: !section.element.hidden,
      isShipped,
      hasAddress,
      likely: [draft.get("country"), ...likely],
    });
  }

  return {
    finishOrder: billing.finishOrder,
    element: section.element,
    /**
     * Update the section.
     *
     * @param latestQuote the latest quote, or null
     * @param asksForAddress whether the shop requires an address whatever the order
     * @param lines the cart's lines with their items' details
     */
    draw(latestQuote, asksForAddress, lines) {
      goods = lines;
      quote = latestQuote;
      isTaxedByPostcode ||= quote?.needs === "address.postcode";
      // Most orders are shipped. Assume so, and the first quote already includes the delivery.
      const assumesShipping = quote === null && !countries.hasFailed;
      const isShipped = quote?.requires_shipping ?? assumesShipping;
      const deliveries = settings.shipping_methods.filter((method) => !method.pickup);
      const hasPickups = deliveries.length < settings.shipping_methods.length;
      hasMethods = isShipped && settings.shipping_methods.length > 0;
      const reason = pickupReason(settings.shipping_methods, goods);
      isPickupOnly = reason !== "";
      const mustPickUp = deliveries.length === 0 || isPickupOnly;
      isPickup = hasMethods && hasPickups && (mustPickUp || draft.get("delivery") === "pickup");
      hasAddress =
        (quote !== null || assumesShipping) &&
        !isPickup &&
        (hasMethods || asksForAddress || settings.tax_rates.length > 0);

      section.element.hidden = !hasAddress && !hasMethods;
      setText(section.title, isShipped ? gettext("Delivery") : gettext("Billing address"));
      modes.element.hidden = !(hasMethods && hasPickups && deliveries.length > 0);
      const ship = { ...SHIP, details: reason, isDisabled: isPickupOnly };
      modes.show([ship, PICKUP], isPickup ? "pickup" : "ship");
      addressHint.hidden = isShipped;
      address.element.hidden = !hasAddress;
      drawAddresses(isShipped);
      methodBox.hidden = !hasMethods;
      setText(methodTitle, isPickup ? gettext("Pickup location") : gettext("Shipping method"));
    },
    /**
     * Update the list of shipping methods. Until a new quote arrives, it shows the last one's.
     *
     * @param isByTransfer whether the customer has chosen to pay by bank transfer
     */
    drawMethods({ isCurrent, declined }, isByTransfer) {
      if (!hasMethods || quote === null) return;
      const dates = quote.lines.map((line) => line.preorder_date);
      const options = quote.shipping_options
        .filter((option) => Boolean(option.pickup) === isPickup)
        .map((option) => ({
          id: option.id,
          name: option.name,
          price: shippingPrice(option.price),
          time: deliveryTimeAfter(option, dates, isByTransfer),
          details: detailsOf(option),
        }));
      let emptyText = gettext("Choose a country to see the shipping methods.");
      if (!isCurrent) emptyText = gettext("Loading…");
      else if (declined !== null) emptyText = noMethodText(declined, quote) ?? emptyText;
      else if (quote.needs === "address.region")
        emptyText = gettext("Choose a state or region to see the shipping methods.");
      const chosen = (!isCurrent && wantedMethod()) || quote.shipping_method;
      methods.show(options, chosen, emptyText);
      if (isMethodMissing && chosen !== null) methods.setError("");
      isMethodMissing &&= chosen === null;
    },
    get hasAddress() {
      return hasAddress && quote !== null;
    },
    get isPickupOnly() {
      return isPickupOnly;
    },
    get isReady() {
      return (!hasAddress || address.isReady) && billing.isReady;
    },
    /** The arguments for the quote. */
    get choices() {
      const { country, region } = hasAddress ? address.value : {};
      const typed = address.finishedPostcode;
      // A territory outside the VAT area changes the included tax, although not the total.
      const prefixes = Object.keys(VAT_TERRITORIES[country] ?? {});
      const matters = isTaxedByPostcode || prefixes.some((prefix) => typed?.startsWith(prefix));
      const postcode = matters ? typed : undefined;
      return {
        address: country ? { country, region, postcode } : undefined,
        shipping_method: wantedMethod(),
      };
    },
    /** The arguments for the checkout. */
    get value() {
      return {
        address: hasAddress ? address.value : undefined,
        shipping_method: quote?.shipping_method ?? undefined,
        ...billing.value,
      };
    },
    /** Show the errors, and return the invalid controls. */
    check() {
      const invalid = hasAddress ? address.check() : [];
      isMethodMissing = hasMethods && quote.shipping_method === null;
      if (isMethodMissing)
        invalid.push(methods.setError(gettext("This order needs a delivery method.")));
      return [...invalid, ...billing.check()];
    },
    /** Show the server's error. Returns the control at fault, or null if it is not shown. */
    showError(field, error) {
      if (/^(billing_address|vat_id)/.test(field)) return billing.showError(field, error);
      if (field !== "shipping_method") {
        const [, name = "country"] = field.split(".");
        return hasAddress ? address.showError(name, declineText(error)) : null;
      }
      if (!hasMethods) return null;
      draft.set("shipping_method", "");
      // If no method can carry the order, the list says so in place of its options.
      const hasNoOptions = ["too_heavy", "not_shippable"].includes(error.details.reason);
      return methods.setError(hasNoOptions ? "" : declineText(error));
    },
  };
}

/**
 * Explain why no shipping method is offered, and name the item that is the cause, if there is one.
 *
 * @param quote the quote without an address, which still has the pickups
 */
function noMethodText(declined, quote) {
  const { reason, item } = declined.details;
  const hasPickup = quote.shipping_options.some((option) => option.pickup);
  if (reason === "too_heavy" && hasPickup)
    return gettext(
      "This order is too heavy to ship to your address. Choose “Pick up”, or order fewer items.",
    );
  const line = quote.lines.find((each) => each.item === item);
  if (reason !== "not_shippable" || line === undefined) return declineText(declined);
  const message = hasPickup
    ? gettext(
        "We cannot ship this order to your address, because it contains “%(name)s”. Choose “Pick up”, or remove that item from your cart.",
      )
    : gettext(
        "We cannot ship this order to your address, because it contains “%(name)s”. Use another address, or remove that item from your cart.",
      );
  return interpolate(message, { name: isolateText(line.name) });
}
