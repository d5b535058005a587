// @ts-check
// The fields for a new order's delivery and payment. Each is named by its path in the API call.

import { CONTACT_CHARACTERS_MAX } from "../../../generated/constants.js";
import { setText } from "../../lib/dom.js";
import { formatAmount, formatMoney, plural } from "../../lib/format.js";
import { paymentMethodName } from "../../lib/invoice.js";
import { transferLabel } from "../orders/order_labels.js";
import { warningNotice } from "../widgets/error_notice.js";
import { integerField, moneyField, percentField, SelectField } from "../widgets/fields.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";

/** The choice among the payment methods that stands for the argument `invoice_days`. */
const INVOICE = "invoice";
const USUAL_INVOICE_DAYS = 14;
const INVOICE_DAYS_MAX = 365;

/** The delivery, discount and payment of a new order. */
export class OrderTerms {
  handedOver = new CheckboxField("handed_over", "Handed over now", { isSwitch: true });
  method = new SelectField("shipping_method", "Shipping method", []);
  code = new TextField("discount_code", "Discount code", { spellcheck: "false" });
  percent = percentField("discount_percent", "Percentage off", { max: 100 });
  isPaid = new CheckboxField("", "Paid now", { isSwitch: true });
  paidBy = new SelectField("paid.by", "Paid by", []);
  reference = new TextField("paid.reference", "Reference", { maxlength: CONTACT_CHARACTERS_MAX });
  payment = new SelectField("payment_method", "Payment method", []);
  days = integerField("invoice_days", "Days to pay", {
    min: 1,
    max: INVOICE_DAYS_MAX,
    missing: "Enter the number of days.",
  });
  /** @type {string | undefined} The shipping method that staff chose, or else the cheapest is used. */
  wanted;
  /** @type {string | undefined} The payment method that staff chose, which some quotes may lack. */
  #wantedPayment;
  /** @type {Api.Quote["payment_methods"]} The payment methods of the latest quote. */
  #quotedPayments = [];
  #isPrepaid = false; // Whether the payment comes from the order that this one replaces.

  constructor(/** @type {import("./new_order.js").Context} */ { shop, mayCharge }) {
    this.mayCharge = mayCharge;
    this.shop = shop;
    this.mayInvoice =
      mayCharge && Boolean(shop.info.payment_methods?.some(({ id }) => id === "bank_transfer"));
    /** @type {Record<string, string>} */
    this.paidByLabels = {
      cash: "Cash",
      card: "Card terminal",
      transfer: transferLabel(shop.info),
      other: "Other",
    };
    this.paidBy.setChoices(Object.entries(this.paidByLabels));
    this.price = moneyField("shipping_price", "Shipping price", shop.info);
    const { handedOver, method, price, code, percent, paidBy, reference, payment, days } = this;
    this.fields = [handedOver, method, price, code, percent, paidBy, reference, payment, days];
    days.showValue(USUAL_INVOICE_DAYS);
    method.setChoices(shop.info.shipping_methods.map(describeMethod));
    handedOver.input.oninput = () => this.isPaid.showValue(this.#isPrepaid);
    this.isPaid.input.oninput = () => {
      if (handedOver.value) this.#wantedPayment = this.isPaid.value ? undefined : INVOICE;
    };
    method.input.addEventListener("input", () => {
      this.wanted = method.value;
    });
    payment.input.addEventListener("input", () => {
      this.#wantedPayment = payment.value;
    });
  }

  /**
   * Fill in arguments of `create_order`.
   * @param {import("./new_order_draft.js").DraftArguments} copied
   */
  show(copied) {
    const { handed_over, shipping_method, shipping_price, discount_code, paid } = copied;
    this.handedOver.showValue(this.mayCharge && handed_over);
    this.wanted = shipping_method ?? undefined;
    this.#wantedPayment = copied.invoice_days && this.mayInvoice ? INVOICE : copied.payment_method;
    this.days.showValue(copied.invoice_days ?? USUAL_INVOICE_DAYS);
    this.price.showValue(shipping_price);
    this.code.showValue(discount_code);
    this.#isPrepaid = Boolean(paid);
    this.isPaid.showValue(paid);
    if (paid) this.paidBy.showValue(paid.by);
    this.reference.showValue(paid?.reference);
  }

  /** Make the order unpaid. A handover would count as paid, so that is turned off too. */
  clearPayment() {
    this.#isPrepaid = false;
    for (const field of [this.handedOver, this.isPaid, this.reference]) field.showValue(undefined);
  }

  get isOnInvoice() {
    return !this.payment.element.hidden && this.payment.value === INVOICE;
  }

  /** Create a warning if an order was on invoice, but one that follows from it cannot be. */
  invoiceRefusal(/** @type {Api.Order} */ original) {
    if (!original.invoice_days || this.mayInvoice) return null;
    const advice = this.mayCharge
      ? "For that, turn on the bank transfer under Settings → Payment."
      : "For that, ask someone with the Payments permission.";
    return warningNotice("Unlike its original, this order cannot be on invoice", advice);
  }

  get isPickup() {
    const isChosen = (/** @type {Api.ShippingMethod} */ { id, pickup }) =>
      pickup && id === this.method.value;
    return !this.method.element.hidden && this.shop.info.shipping_methods.some(isChosen);
  }

  /** Offer the shipping and payment methods of a quote. */
  showQuote(/** @type {Api.Quote} */ quote) {
    this.price.input.placeholder = formatAmount(quote.shipping ?? 0);
    this.#quotedPayments = quote.payment_methods;
    if (this.handedOver.value || !quote.requires_shipping) return;
    const none = quote.shipping_method ? [] : [[undefined, "Enter the address first"]];
    this.method.setChoices([...none, ...quote.shipping_options.map(describeMethod)]);
    this.method.showValue(quote.shipping_method);
  }

  /** Offer every method that staff can choose when the shipping classes leave no delivery. */
  offerAllMethods() {
    const methods = this.shop.info.shipping_methods.filter((each) => each.pickup || this.mayCharge);
    this.method.setChoices([[undefined, "Choose a method"], ...methods.map(describeMethod)]);
    this.method.showValue(methods.find(({ id }) => id === this.wanted)?.id);
  }

  /** Show only the fields that apply. `isFree` means that the total is 0. */
  draw(/** @type {Record<string, boolean>} */ { hasParcel, isFree, isMailed, hasLineDiscount }) {
    const { handedOver, isPaid, code, percent, mayCharge } = this;

    if (handedOver.value && this.#wantedPayment !== INVOICE) isPaid.showValue(true);
    isPaid.input.disabled = (handedOver.value && !this.mayInvoice) || this.#isPrepaid;
    this.paidBy.input.disabled = this.reference.input.disabled = this.#isPrepaid;
    // An order has one kind of discount.
    code.element.hidden = hasLineDiscount;
    percent.element.hidden = hasLineDiscount || !mayCharge;
    code.input.disabled = !code.value && Boolean(percent.value);
    percent.input.disabled = !percent.input.value && Boolean(code.value);
    handedOver.element.hidden = !mayCharge;
    this.method.element.hidden = !hasParcel || this.shop.info.shipping_methods.length === 0;
    this.price.element.hidden = !hasParcel || !mayCharge;
    isPaid.element.hidden = !mayCharge || isFree;
    this.paidBy.element.hidden = !isPaid.value || isFree;
    this.reference.element.hidden = !isPaid.value || isFree;
    this.#offerPayments();
    const { payment, days } = this;
    payment.element.hidden = isPaid.value || isFree || payment.input.length === 0;
    const hint = isMailed
      ? "The email says how to pay."
      : "Tell the customer how to pay: no email is sent.";
    setText(payment.element.querySelector(".hint"), payment.value === "on_delivery" ? "" : hint);
    days.element.hidden = !this.isOnInvoice;
    const start = handedOver.value
      ? "They count from today, because the invoice is issued now."
      : "They count from the shipment, or from an earlier invoice.";
    setText(days.element.querySelector(".hint"), start);
  }

  /** Offer the ways to pay later. The invoice is never selected unless staff have chosen it. */
  #offerPayments() {
    const methods = this.handedOver.value ? [] : this.#quotedPayments;
    /** @type {[string | undefined, string][]} */
    const choices = methods.map((each) => [each.id, paymentMethodName(each)]);
    if (this.mayInvoice) {
      if (choices.length === 0 && !this.handedOver.value) choices.push([undefined, "Not chosen"]);
      const { value: days } = this.days;
      choices.push([INVOICE, days ? `Invoice, due in ${plural(days, "day")}` : "Invoice"]);
    }
    this.payment.setChoices(choices);
    const wanted = choices.findIndex(([id]) => id === this.#wantedPayment);
    this.payment.input.selectedIndex = Math.max(0, wanted);
  }
}

function describeMethod(
  /** @type {Api.ShippingMethod | Api.ShippingOption} */ { id, name, price, pickup },
) {
  return [id, `${name}${pickup ? " (pickup)" : ""} · ${formatMoney(price)}`];
}
