// @ts-check
// The form of a new order, which keeps its quote up to date and submits it once.

import { ApiError, api, newIdempotencyKey } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { normaliseEmail } from "../../lib/input.js";
import { totalParts } from "../../lib/invoice.js";
import { includedTaxes } from "../orders/lines_card.js";
import { storeRequest } from "../orders/new_order_request.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { fieldRow } from "../widgets/fields.js";
import { showFieldError } from "../widgets/form_dialog.js";
import { OrderAddition } from "./new_order_addition.js";
import { buyerFields } from "./new_order_buyer.js";
import { confirmPrices, invoiceNotice } from "./new_order_checks.js";
import { OrderCopy } from "./new_order_copy.js";
import { FormDraft } from "./new_order_draft.js";
import { OrderLines } from "./new_order_lines.js";
import { OrderTerms } from "./new_order_terms.js";

const NEW_TOTAL = "The total has changed. Check it, and create the order again.";
const NOT_REPLACEABLE =
  /^(not_cancelled|already_replaced|is_exchange|payment_(refunded|moved|not_movable|differs))$/;

/** The form. It has no `form` element, so that a scanner's Enter cannot submit it. */
export class OrderForm {
  /** @type {Api.Quote | null} The latest quote. */
  quote = null;
  /** @type {import("../orders/new_order_request.js").OrderRequest | null} The request whose outcome is unknown. */
  #unconfirmed = null;
  #asked = "";
  totals = h("dl", { class: "new-totals" });
  invoice = h("div");
  invoiceWarning = h("p", { class: "badge warn" });
  difference = h("p", { role: "status" });
  draft = new FormDraft(this);
  copy = new OrderCopy(this);
  addition = new OrderAddition(this);
  problem = h("div", { role: "alert" });
  button = h("button", { class: "button primary", onclick: () => this.#submit() });

  /**
   * @param {import("./new_order.js").Context} context
   * @param {(order: Api.Order) => void} done called with the created order
   */
  constructor(context, done) {
    this.done = done;
    this.user = context.account.user;
    this.lines = new OrderLines(context);
    this.buyer = buyerFields(context);
    /** @type {any} */
    this.notify = this.buyer.fields.find(({ name }) => name === "notify");
    this.terms = new OrderTerms(context);
    const { lines, buyer, terms } = this;
    const shipping = fieldRow(terms.method, terms.price);
    const accept = this.addition.accept.element;
    this.delivery = card(
      "Delivery",
      buyer.address,
      shipping,
      this.addition.warning.element,
      accept,
    );
    const products = card("Products", lines.search.element, lines.list);
    products.firstChild.append(terms.handedOver.element);
    const cards = [products, card("Customer", buyer.content, this.invoice), this.delivery];
    const main = h("div", { onrecount: () => this.update(true) }, cards);
    const payment = [terms.isPaid, terms.paidBy, terms.reference, terms.payment, terms.days];
    const discounts = [this.draft.note, fieldRow(terms.code, terms.percent)];
    const side = card("Payment", this.totals, discounts, ...payment.map(({ element }) => element));
    this.inputs = h("fieldset", { class: "two-columns new-order" }, main, side);
    // A discount code or a postcode is priced only once it is complete.
    this.inputs.oninput = (/** @type {any} */ { target }) => {
      this.draft.keep(target);
      if (!target.name?.endsWith("code")) this.update();
    };
    this.inputs.onchange = () => this.update();
    const notes = [this.problem, this.invoiceWarning, this.difference];
    const dock = h("div", { class: "dock" }, notes, this.button);
    this.element = h("div", {}, this.inputs, dock);
  }

  /** Whether a request is under way, or its outcome is unknown. */
  get isSending() {
    return this.#unconfirmed !== null || this.button.hasAttribute("aria-busy");
  }

  /** The fields that apply to this order. */
  get #fields() {
    const rows = [...this.lines.rows.values()];
    const lines = rows.flatMap(({ quantity, price, discount }) => [quantity, price, discount]);
    const all = [...lines, ...this.buyer.fields, ...this.terms.fields];
    return all.filter(({ element }) => !element.closest("[hidden]"));
  }

  /** Return the arguments of `create_order`. Invalid numbers are null. */
  #read() {
    const lines = [...this.lines.rows.values()].map(({ item, quantity, price, discount }) => ({
      item: item.id,
      quantity: quantity.value ?? null,
      price: price.value,
      discount: discount.value === 0 ? undefined : discount.value,
    }));
    /** @type {any} */
    const body = { lines, notify: false };
    for (const { name, value } of this.#fields) {
      if (!name || value === undefined) continue;
      const [argument, key] = name.split(".");
      const text = key === "email" ? normaliseEmail(value) : value;
      body[argument] = key ? { ...body[argument], [key]: text } : value;
    }
    if (this.terms.isOnInvoice) delete body.payment_method;
    if (body.discount_percent && Number(body.discount_percent) === 0) delete body.discount_percent;
    return body;
  }

  #draw() {
    const { lines, terms, quote } = this;
    const rows = [...lines.rows.values()];
    for (const row of rows) row.draw();
    const hasParcel = !rows.length || rows.some(({ item }) => item.requires_shipping !== false);
    this.buyer.draw();
    this.buyer.owner.draw(Boolean(this.copy.link.replaces || this.addition.original));
    const hasLineDiscount = rows.some(({ discount }) => discount.value);
    terms.draw({
      hasParcel,
      hasLineDiscount,
      isFree: quote?.total === 0,
      isMailed: this.#read().notify,
    });
    this.addition.draw();
    if (this.addition.original) terms.handedOver.element.hidden = true;
    this.delivery.hidden = terms.handedOver.value;
    this.buyer.address.hidden = terms.isPickup;
    const row = (/** @type {unknown[]} */ [label, amount], style = "muted") =>
      h("div", { class: style }, h("dt", {}, label), h("dd", {}, formatMoney(amount)));
    const shown = {
      lines: [],
      ...quote,
      tax: 0,
      ...(terms.handedOver.value && { shipping: null }),
    };
    setChildren(
      this.totals,
      totalParts(shown).map((part) => row(part)),
      row([quote?.needs ? "Estimated total" : "Total", quote?.total], "order-name"),
      quote && includedTaxes(shown).map((/** @type {unknown[]} */ part) => row(part, "hint")),
    );
    const needsAddress = hasParcel && !terms.handedOver.value && !terms.isPickup;
    const notice = !needsAddress && invoiceNotice(this.#read(), quote?.total, terms.shop.info);
    setChildren(this.invoice, notice);
    // The Customer card may be out of sight, so repeat a warning's title beside the button.
    setText(this.invoiceWarning, this.invoice.querySelector(".title")?.textContent ?? "");
    const [was, now] = [this.copy.total, quote && formatMoney(quote.total)];
    const differs = was && now && was !== now;
    setText(this.difference, differs ? `The original cost ${was}. This copy costs ${now}.` : "");
    // On a phone, the button is visible while the Payment card is not.
    const paidBy = !terms.paidBy.element.hidden && terms.paidByLabels[terms.paidBy.value];
    const payment = terms.isOnInvoice ? "Invoice" : paidBy;
    const label = ["Create order", quote && formatMoney(quote.total), payment]
      .filter(Boolean)
      .join(" · ");
    setText(this.button, this.#unconfirmed ? "Check again" : label);
  }

  /** Bring the draft up to date, and resolve to whether that has succeeded. */
  async #redraft() {
    try {
      if (!this.#unconfirmed) await this.draft.refresh();
      return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.quote = null;
      this.#asked = "";
      this.#showError(error, false);
      return false;
    } finally {
      this.#draw();
    }
  }

  /** Redraw the form, and fetch a quote if anything that affects the total has changed. */
  async update(isForced = false) {
    this.#draw();
    if (!(await this.#redraft())) return;
    const { lines, handed_over, shipping_price, discount_code, discount_percent } = this.#read();
    const shipping_method = this.terms.method.element.closest("[hidden]")
      ? undefined
      : this.terms.wanted;
    // With a pickup, the address still decides which deliveries are offered instead.
    const address = handed_over ? undefined : this.buyer.place();
    const amounts = { shipping_price, discount_code, discount_percent };
    const body = { lines, handed_over, address, shipping_method, ...amounts };
    const asked = JSON.stringify(body);
    if ((asked === this.#asked && !isForced) || asked.includes('":null')) return;
    this.#asked = asked;
    try {
      const quote = lines.length ? await fetchQuote(body) : null;
      if (asked !== this.#asked) return;
      this.quote = quote;
      for (const { item, price } of quote?.lines ?? []) {
        const row = this.lines.rows.get(item);
        if (row && row.price.value === undefined) row.item.price = price;
      }
      if (quote) this.terms.showQuote(quote);
      for (const field of [...this.terms.fields, ...this.buyer.fields]) field.showError(null);
      if (!this.#unconfirmed) this.problem.replaceChildren();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (asked !== this.#asked) return;
      this.quote = null;
      if (error.details.reason === "not_shippable") this.terms.offerAllMethods();
      this.#showError(error, isForced);
    }
    await this.update(); // The response may have changed which fields apply.
  }

  /** Show an error at the field that it names, or else above the button. */
  #showError(/** @type {ApiError} */ error, isFocused = true) {
    const { field: path, reason } = error.details;
    if (this.copy.link.replaces && NOT_REPLACEABLE.test(reason))
      return setChildren(this.problem, this.copy.refusal(error.message));
    if (reason === "account_unavailable") return setChildren(this.problem, this.#offerGuestOrder());
    if (this.addition.showShippingRefusal(error)) return;
    const refusal = this.addition.refusal(error);
    if (refusal) return setChildren(this.problem, refusal);
    const name = { address: "address.line1", "address.name": "contact.name" }[String(path)] ?? path;
    const isNamed = (/** @type {{ name: string }} */ each) => each.name === name;
    const field = this.#fields.find(isNamed) ?? this.buyer.fields.findLast(isNamed);
    field?.element.removeAttribute("hidden");
    if (!field || field.element.closest("[hidden]"))
      return setChildren(this.problem, errorNotice(error, { read: true }));
    if (reason === "missing") field.showError("The address needs this.");
    else if (reason === "not_shippable") field.showError(this.#explainUnshippable(error));
    else showFieldError(field, error);
    field.element.closest("details")?.setAttribute("open", "");
    if (isFocused) field.input.focus();
  }

  /** Create the notice that offers to do without the account. */
  #offerGuestOrder() {
    const onclick = () => {
      this.buyer.owner.untick();
      this.#submit();
    };
    const button = h("button", { class: "button small", onclick }, "Create as a guest's order");
    const text = "No order was created. The customer can add a guest's order to the account later.";
    return warningNotice("This account cannot be reached at the moment", text, button);
  }

  /** Name the product that no delivery carries, and say what staff can do. */
  #explainUnshippable(/** @type {ApiError} */ { details }) {
    const name = this.lines.rows.get(details.item)?.item.name ?? details.item;
    const advice = this.terms.mayCharge
      ? "To ship it anyway, choose a method and enter a shipping price."
      : "To ship it anyway, ask someone with the Payments permission.";
    return `No delivery to this address can carry this order with “${name}”. ${advice}`;
  }

  /** Return a new request, or show why the order is incomplete. */
  async #prepare() {
    const { quote, lines } = this;
    await lines.scans;
    const texts = [...lines.rows.values()].flatMap((row) => row.texts.findInvalidField() ?? []);
    const [invalid] = lines.rows.size
      ? [...texts, ...this.#fields.filter((each) => each.read() === null)]
      : [lines.search];
    if (invalid === lines.search) invalid.showError("Add at least one product.");
    invalid?.input.focus();
    if (!invalid && !quote) await this.update(true);
    if (invalid || !quote || !(await this.#redraft())) return null;
    if (!(await confirmPrices(lines, this.terms))) return null;
    const body = {
      ...this.#read(),
      ...this.copy.link,
      ...this.addition.link,
      user: this.buyer.owner.user,
      expected_total: quote.total,
    };
    // Texts change no amount, so quotes go without them.
    for (const line of body.lines) {
      const entered = lines.rows.get(line.item)?.texts.texts;
      if (entered?.length) line.texts = entered;
    }
    // An order without a parcel needs an address only in some shops, which the server knows.
    if (body.address?.line1 || (body.address && quote.requires_shipping))
      body.address.name ??= body.contact?.name;
    else delete body.address;
    return { body, key: newIdempotencyKey(), sentAt: Date.now() };
  }

  /** Lock the form until the outcome of a request is known. */
  lock(/** @type {import("../orders/new_order_request.js").OrderRequest} */ request) {
    this.#unconfirmed = request;
    this.inputs.disabled = true;
    const total = formatMoney(request.body.expected_total);
    const text = `It is not known yet whether the order for ${total} was created. Checking again creates it at most once.`;
    this.#draw();
    this.#showError(new ApiError("unavailable", text));
  }

  /** While the outcome is unknown, the form is locked: an edited order would be a second one. */
  async #submit() {
    if (this.button.hasAttribute("aria-busy")) return;
    this.button.setAttribute("aria-busy", "true");
    this.problem.replaceChildren();
    let request = this.#unconfirmed;
    try {
      request ??= await this.#prepare();
      this.inputs.disabled = request !== null;
      if (request) {
        storeRequest(this.user, request);
        const order = await api("POST", "/orders", request);
        storeRequest(this.user, null);
        return this.done(order);
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const { code, details } = error;
      // An unavailable account means that this attempt created nothing. An earlier one may have.
      const isAccountDown = error.details.reason === "account_unavailable";
      const isOpen = isAccountDown ? !!this.#unconfirmed : error.isTransient;
      this.inputs.disabled = isOpen || (!!this.#unconfirmed && code === "unauthenticated");
      this.#unconfirmed = this.inputs.disabled ? request : null;
      if (request) storeRequest(this.user, this.#unconfirmed);
      for (const { item, stock } of details.shortages ?? [])
        Object.assign(this.lines.rows.get(item)?.item ?? {}, { stock });
      if (code === "price_changed") await this.update(true);
      if (code === "price_changed") error.message = NEW_TOTAL;
      this.#draw();
      if (this.#unconfirmed) this.lock(this.#unconfirmed);
      else this.#showError(error);
    }
    this.button.removeAttribute("aria-busy");
  }
}

/** Fetch a quote, with the cheapest shipping method if the chosen one is not available. */
async function fetchQuote(/** @type {Record<string, unknown>} */ body) {
  try {
    return await api("POST", "/orders/quote", { body });
  } catch (error) {
    const isUnavailable = error instanceof ApiError && error.details.field === "shipping_method";
    if (!isUnavailable || !body.shipping_method) throw error;
    return api("POST", "/orders/quote", { body: { ...body, shipping_method: undefined } });
  }
}

function card(/** @type {string} */ title, /** @type {unknown[]} */ ...content) {
  const heading = h("h2", { class: "card-title", tabindex: -1 }, title);
  const header = h("div", { class: "row between" }, heading);
  return h("section", { class: "card card-pad stack", "aria-label": title }, header, content);
}
