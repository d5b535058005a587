// @ts-check
// The swap dialog's warnings about shipping. An order keeps its method and its shipping price.

import { h, setChildren } from "../../lib/dom.js";
import { formatMoney, isolateText, plural } from "../../lib/format.js";
import { canCarry, deliveriesTo, fitsClasses, surchargeFor } from "../../lib/shipping_rules.js";
import { getItems } from "../items/item_api.js";
import { warningNotice } from "../widgets/error_notice.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { formatList } from "../widgets/words.js";

/** @typedef {import("./swap_line.js").SwapLine} SwapLine */
/** @typedef {import("../../lib/shipping_rules.js").Line} Line */

/** Warns if the new items do not suit the order's shipping, and lets staff accept that. */
export class SwapShipping {
  element = h("div", { class: "swap-refusal stack-s", role: "status" });
  accept = new CheckboxField("any_shipping", "Swap anyway, and keep the order's shipping");
  /** @type {Map<string, Api.Item>} The ordered items as they are today, once they have loaded. */
  #ordered = new Map();

  /**
   * @param {Api.Order} order @param {SwapLine[]} lines
   * @param {Api.ShippingMethod[]} methods the shop's methods today @param {boolean} seesHidden
   */
  constructor(order, lines, methods, seesHidden) {
    this.option = order.shipping_method;
    this.usesStripe = order.payment_method?.id === "stripe";
    this.method = methods.find(({ id }) => id === this.option?.id);
    this.lines = lines;
    const country = order.address?.country;
    const deliveries = country
      ? deliveriesTo(methods, country)
      : methods.filter((each) => !each.pickup);
    /** The methods by which the order could reach its customer. */
    this.candidates = [...deliveries, ...methods.filter(({ pickup }) => pickup)];
    if (this.method) attempt(() => this.#load(seesHidden));
  }

  async #load(/** @type {boolean} */ seesHidden) {
    const ids = this.lines.map(({ line }) => line.item);
    this.#ordered = await getItems(ids, seesHidden);
    this.draw();
  }

  draw() {
    const added = this.lines.flatMap(({ to, swap }) =>
      to && swap?.quantity ? { item: to, quantity: swap.quantity } : [],
    );
    const mismatch = added.length > 0 && this.#checkMethod(added);
    setChildren(
      this.element,
      mismatch && [mismatch, this.accept.element],
      added.length > 0 && [this.#checkDays(), this.#checkPreorder()],
    );
  }

  /** Offer the checkbox after a refusal, because the page's items or methods may be outdated. */
  offerAcceptance() {
    if (!this.element.contains(this.accept.element)) this.element.append(this.accept.element);
  }

  /** Return the ordered lines, less some units of each. An item that is gone is left out. */
  #remaining(/** @type {(line: SwapLine) => number} */ countRemoved) {
    return this.lines.flatMap((each) => {
      const item = this.#ordered.get(each.line.item);
      const quantity = each.line.quantity - countRemoved(each);
      return item && quantity > 0 ? { item, quantity } : [];
    });
  }

  #checkMethod(/** @type {{ item: Api.Item, quantity: number }[]} */ added) {
    const { method } = this;
    if (!method || this.#ordered.size === 0) return null;
    const name = isolateText(method.name);
    const before = this.#remaining(() => 0);
    const after = [...this.#remaining(({ swap }) => swap?.quantity ?? 0), ...added];
    if (!canCarry(method, after))
      return warningNotice(
        `${name} is not offered for these items`,
        `${explainMismatch(method, after)} ${nameFitting(this.candidates, after)} ` +
          `If you swap, the order still keeps ${name} and its shipping price. ` +
          "The packing slip will not warn about this, so tell whoever packs the order.",
      );
    const extra = surchargeFor(method, after) - surchargeFor(method, before);
    return (
      extra > 0 &&
      warningNotice(
        `${name} usually costs ${formatMoney(extra)} more for these items`,
        "A swap does not charge the difference.",
      )
    );
  }

  #checkDays() {
    const days = this.lines.map(
      ({ to }) => (to?.requires_shipping !== false && to?.lead_days) || 0,
    );
    const extra = Math.max(...days) - (this.option?.lead_days ?? 0);
    if (!this.option?.max_days || extra <= 0) return null;
    const title = `The order will take ${plural(extra, "working day")} longer`;
    return warningNotice(title, "The order's page and the email state the new time.");
  }

  /** The shop does not know which of Stripe's payment methods a customer has chosen. */
  #checkPreorder() {
    if (!this.usesStripe || !this.lines.some(({ to }) => to?.preorder_date)) return null;
    return warningNotice(
      "The order becomes a pre-order",
      "Klarna and Afterpay do not allow payment for pre-orders. Check in Stripe's dashboard " +
        "that the customer pays in another way.",
    );
  }
}

/** Return a sentence that says why a method cannot carry some lines. */
function explainMismatch(/** @type {Api.ShippingMethod} */ method, /** @type {Line[]} */ lines) {
  if (fitsClasses(method, lines)) return "They are over its weight limit.";
  const refused = lines.filter((line) => !fitsClasses({ ...method, required_classes: [] }, [line]));
  if (refused.length === 0) {
    const required = (method.required_classes ?? []).map(describeClass);
    return `It is only for orders with ${required.join(" or ")}.`;
  }
  const classes = new Set(refused.map(({ item }) => describeClass(item.shipping_class)));
  return `It does not carry ${formatList([...classes])}.`;
}

function describeClass(/** @type {string | null | undefined} */ name) {
  return name ? `the class “${isolateText(name)}”` : "items without a class";
}

/** Return a sentence that names the methods that can carry some lines. */
function nameFitting(/** @type {Api.ShippingMethod[]} */ methods, /** @type {Line[]} */ lines) {
  const names = methods
    .filter((each) => canCarry(each, lines))
    .map(({ name, pickup }) => `${isolateText(name)}${pickup ? " (pickup)" : ""}`);
  return names.length > 0 ? `${formatList(names)} would fit.` : "No other method fits.";
}
