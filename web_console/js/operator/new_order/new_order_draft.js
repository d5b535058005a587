// @ts-check
// Keeps a new order's form in line with the server's draft, except in the fields that staff typed in.

import { api } from "../../lib/api.js";
import { h, setText } from "../../lib/dom.js";

/**
 * The arguments of `create_order` in a draft, which the API's schema leaves open.
 * @typedef {import("./new_order_buyer.js").BuyerData & {
 *   lines: Api.OrderLineArgs[], handed_over?: boolean, shipping_method?: string,
 *   shipping_price?: number, discount_code?: string, discount_percent?: string,
 *   paid?: Api.PaidArgs, copied_from?: string, replaces?: boolean, ships_with?: string,
 *   user?: string, payment_method?: string, invoice_days?: number | null }} DraftArguments
 */

/** @typedef {Omit<Api.OrderDraft, "arguments"> & { arguments: DraftArguments }} Draft */

/** @typedef {{ copy?: string, add_to?: string, plain?: boolean, todays_prices?: boolean }} Source */

export async function fetchDraft(/** @type {Record<string, unknown>} */ body) {
  return /** @type {Draft} */ (await api("POST", "/orders/draft", { body }));
}

/** Fetches a draft only when its request changes. */
class LatestDraft {
  #asked = "null";
  /** @type {Promise<Draft | null>} */
  #response = Promise.resolve(null);

  /**
   * Resolve to the draft for the latest request, which may be a later one than this.
   * @param {Record<string, unknown> | null} body null if there is nothing to ask
   * @throws ApiError
   */
  async ask(body) {
    const asked = JSON.stringify(body);
    if (asked !== this.#asked) this.#response = body ? fetchDraft(body) : Promise.resolve(null);
    this.#asked = asked;
    for (;;) {
      const awaited = this.#response;
      const [{ status }] = await Promise.allSettled([awaited]);
      if (awaited !== this.#response) continue;
      if (status === "rejected") this.#asked = ""; // The next call asks again.
      return awaited;
    }
  }
}

/** Fills in a form's prices, discounts, shipping price and billing address. */
export class FormDraft {
  /** @type {Source | null} The order from which the amounts come. */
  source = null;
  /** Names the code that the discount comes from. */
  note = h("p", { class: "hint", hidden: true });
  /** @type {WeakSet<object>} */
  #typed = new WeakSet();
  /** An order has one kind of discount, so typing in any of these fields takes over all. */
  #isDiscountTyped = false;
  #amounts = new LatestDraft();
  #billing = new LatestDraft();

  constructor(/** @type {import("./new_order_form.js").OrderForm} */ form) {
    this.form = form;
  }

  /** Leave an input as it is from now on. */
  keep(/** @type {object} */ input) {
    const { lines, terms } = this.form;
    const discounts = [
      terms.code,
      terms.percent,
      ...[...lines.rows.values()].map((r) => r.discount),
    ];
    this.#typed.add(input);
    this.#isDiscountTyped ||= discounts.some((field) => field.input === input);
    this.note.hidden ||= this.#isDiscountTyped;
  }

  /** Draft again, if the lines or the delivery have changed. @throws ApiError */
  async refresh() {
    const { lines, terms, buyer } = this.form;
    const chosen = [...lines.rows.values()].map(({ item, quantity, price }) => ({
      item: item.id,
      quantity: quantity.value,
      price: this.#typed.has(price.input) ? (price.value ?? item.price) : undefined,
    }));
    if (chosen.some(({ quantity }) => !quantity)) return;
    const handed_over = terms.handedOver.value;
    const { country, region } = buyer.place() || {};
    const delivery = {
      handed_over,
      shipping_method: terms.wanted,
      address: country && { country, region },
    };
    // The customer may no longer be the original's, so this draft has no source.
    const address = (handed_over || terms.isPickup) && buyer.unbilledAddress();
    const [amounts, billing] = await Promise.all([
      this.#amounts.ask(this.source && { ...this.source, lines: chosen, ...delivery }),
      this.#billing.ask(
        address ? { handed_over, shipping_method: terms.method.value, address } : null,
      ),
    ]);
    if (amounts) this.showAmounts(amounts);
    buyer.suggestBilling(billing?.arguments.billing_address);
  }

  showAmounts(/** @type {Draft} */ { arguments: drafted, discount_from: code }) {
    const { lines, terms } = this.form;
    for (const { item, price, discount } of drafted.lines) {
      const row = lines.rows.get(item);
      if (row && !this.#typed.has(row.price.input)) row.price.showValue(price);
      if (!this.#isDiscountTyped) row?.showDiscount(discount);
    }
    if (!this.#typed.has(terms.price.input)) terms.price.showValue(drafted.shipping_price);
    if (this.#isDiscountTyped) return;
    terms.percent.showValue(drafted.discount_percent);
    setText(this.note, code ? `The discount comes from the original's code ${code}.` : "");
    this.note.hidden = !code;
  }
}
