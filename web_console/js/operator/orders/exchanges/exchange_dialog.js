// @ts-check
// The dialogs of an exchange. Staff pick the units, and the server says whether it is even.

import { QUANTITY_MAX } from "../../../../generated/constants.js";
import { ApiError, api } from "../../../lib/api.js";
import { openDialog } from "../../../lib/dialog.js";
import { h, setChildren } from "../../../lib/dom.js";
import { formatInteger, formatMoney, isolateText } from "../../../lib/format.js";
import { linkOf } from "../../../lib/order_state.js";
import { itemSearch, stockSuffix } from "../../items/item_picker.js";
import { variantName } from "../../items/item_values.js";
import { createTextLabels, LineTexts, textList } from "../../personal_text/line_texts.js";
import { warningNotice } from "../../widgets/error_notice.js";
import { areValid, integerField, SelectField } from "../../widgets/fields.js";
import { CheckboxField, openFormDialog } from "../../widgets/form_dialog.js";
import { canEmailCustomers } from "../../widgets/shop.js";
import { areAllOwed, listUnits } from "../order_copies.js";
import { awaitsLaterPayment, orderName } from "../order_labels.js";
import { Refundable } from "../refund_amounts.js";
import { RestockField } from "../restock_field.js";
import {
  mayRetry,
  requestName,
  resumeExchange,
  sendExchange,
  showExchange,
} from "./exchange_request.js";
import { isShippingRefusal, isUnfit, shippingWarnings } from "./exchange_shipping.js";
import { findReturnedTexts } from "./returned_texts.js";

/**
 * `refund` opens the refund dialog for some units, and calls `next` once they are refunded.
 * @typedef {{ shop: { info: Api.ShopInfo },
 *   account: { user: string, hasPermission(name: string): boolean },
 *   refund: (units: Api.RequestedLine[], next: () => void) => void }} Context
 */

/**
 * The arguments of `create_order` in a quote, which the API's schema does not describe.
 * @typedef {Pick<Api.Order, "contact" | "address"> & { returned: Api.RequestedLine[],
 *   lines: (Api.RequestedLine & { texts?: Api.LineText[] })[], handed_over?: boolean,
 *   shipping_method?: string }} FreeOrder
 * @typedef {Api.ExchangeQuote & { arguments: FreeOrder }} Quote
 */

/**
 * @typedef {Pick<Api.ShownLine, "item" | "name">} NamedItem
 * @typedef {(item: Api.Product, quantity: number) => Api.LineText[]} ReturnedTexts reads the returned texts for some new units
 */

/** A list of items, each with a field for its number of units. */
class UnitList {
  /** @type {(NamedItem & { field: ReturnType<typeof integerField>, texts?: LineTexts })[]} */
  lines = [];
  /** @type {Map<string, Api.Product>} The listed items that were picked from the catalogue. */
  products = new Map();
  element = h("div", { class: "stack-s" });

  /** Add an item unless it is listed, and return its field. */
  add(/** @type {NamedItem} */ { item, name }, /** @type {string} */ note, max = QUANTITY_MAX) {
    const listed = this.lines.find((line) => line.item === item);
    if (listed) return listed.field;
    const hint = [h("bdi", {}, item), note];
    const field = integerField("", h("bdi", {}, name), { min: 0, max, hint, placeholder: "0" });
    field.input.parentNode.replaceWith(field.input); // It has no unit.
    field.element.classList.add("refund-line");
    this.element.append(field.element);
    this.lines.push({ item, name, field });
    return field;
  }

  /**
   * Add fields for the texts of a listed item. They start empty, because a wrong text may be the
   * reason for the exchange.
   * @param {Api.Product} item @param {ReturnedTexts | null} returnedTexts
   */
  askForTexts(item, returnedTexts) {
    const line = this.lines.find((each) => each.item === item.id);
    if (!line || line.texts) return;
    const texts = new LineTexts(item, line.field);
    line.texts = texts;
    const [noun, verb] = texts.areChoices ? ["choice", "Choose"] : ["text", "Type"];
    const onclick = () => {
      const quantity = line.field.value || 1;
      const found = returnedTexts?.(item, quantity) ?? [];
      texts.showValue(found.length > 0 ? found : [{ quantity }]);
      if (found.length > 0) return;
      const [field] = texts.fields;
      field.showError(`The returned units do not show which ${noun} to use. ${verb} one here.`);
      field.input.focus();
    };
    const label = `Use the returned ${noun}`;
    const copy = h("button", { type: "button", class: "button", onclick }, label);
    if (returnedTexts) line.texts.buttons.append(copy);
    this.element.append(line.texts.element);
  }

  get units() {
    const units = this.lines.map(({ item, field, texts }) => ({
      item,
      quantity: field.value,
      texts: texts?.texts,
    }));
    return units.filter(({ quantity }) => quantity > 0);
  }

  get isValid() {
    const fields = this.lines.flatMap(({ field, texts }) => [field, field.value > 0 && texts]);
    return areValid(fields.filter(Boolean));
  }

  get text() {
    return listUnits(this.units, this.lines);
  }
}

/** @param {Api.Order} order @param {Context} context */
export function openExchangeDialog(order, context) {
  if (resumeExchange(requestName(order, context.account))) return;
  const [returned, wanted] = [new UnitList(), new UnitList()];
  const labels = createTextLabels(order.lines, context.account);
  for (const line of new Refundable(order).lines) {
    const count = order.unit_counts?.find(({ item }) => item === line.item);
    const left = count ? count.sold + count.owed : line.left;
    returned.add(line, ` · ${formatInteger(left)} left to exchange`, left);
    if (line.texts)
      returned.element.append(h("div", {}, labels.get(line.item), textList(line, false)));
  }
  /** @type {ReturnedTexts} */
  const returnedTexts = (item, quantity) =>
    findReturnedTexts(order.lines, returned.units, item, quantity);
  const hasTexts = order.lines.some((line) => line.texts);
  const search = productSearch(wanted, hasTexts ? returnedTexts : null, context);
  const group = (/** @type {string} */ title, /** @type {unknown[]} */ ...content) =>
    h(
      "section",
      { class: "stack-s exchange-units", "aria-label": title },
      h("h3", {}, title),
      content,
    );
  openFormDialog({
    title: `Exchange items of order ${orderName(order)}`,
    description:
      awaitsLaterPayment(order) &&
      "No payment is recorded yet, so you can only exchange items for others of the same price.",
    content: [
      group("The customer returns", returned.element),
      group("The customer gets", search, wanted.element),
    ],
    confirmLabel: "Continue",
    send: async () => {
      if (!returned.isValid || !wanted.isValid)
        throw new ApiError("bad_request", "Correct the marked fields.");
      if (!returned.units.length || !wanted.units.length)
        throw new ApiError("bad_request", "Enter how many units the customer returns and gets.");
      const body = { returned: returned.units, lines: wanted.units };
      const id = encodeURIComponent(order.id);
      const quote = await api("POST", `/orders/${id}/exchange-quote`, { body });
      const blank = wanted.lines.find(({ item }) => quote.missing_texts?.includes(item));
      if (blank) {
        const hasChoices = wanted.products.get(blank.item)?.text_field?.choices;
        const request = hasChoices ? "Make a choice" : "Enter a text";
        throw new ApiError("bad_request", `${request} for each ${isolateText(blank.name)}.`);
      }
      return quote;
    },
    done: (/** @type {Quote} */ quote) => {
      const notice = summarise(order, quote, returned, wanted);
      if (quote.is_even) confirmEven(order, quote, wanted.products, notice, context);
      else if (awaitsLaterPayment(order)) explainUnpaid(notice);
      else explainUneven(order, returned.units, wanted.units, notice, context);
      // A double click on “Continue” must not also press the button that takes its place.
      notice.closest("dialog").lastChild.onclick = (/** @type {MouseEvent} */ { detail }) =>
        detail < 2;
    },
  });
  returned.lines[0].field.input.focus();
}

/**
 * Create the summary that compares the value of the returned units with that of the new ones.
 * @param {Api.Order} order @param {Quote} quote @param {UnitList} returned @param {UnitList} wanted
 */
function summarise(order, quote, returned, wanted) {
  const today = quote.returned_value;
  const sold = quote.sold_value ?? today;
  const tax = order.prices_include_tax === false ? " plus tax" : "";
  const isExchange = linkOf(order) === "exchange";
  const origin = isExchange
    ? "The returned items came from an earlier exchange."
    : `The returned items were sold for ${formatMoney(sold, order)}${tax}.`;
  return h(
    "div",
    { class: "stack-s wrap-anywhere" },
    h("p", {}, `Returned: ${returned.text} · ${formatMoney(today)} today`),
    h("p", {}, `New: ${wanted.text} · ${formatMoney(quote.new_value)} today`),
    quote.arguments.lines.map((line) => textList(line, false)),
    quote.is_even && sold !== today && !isExchange
      ? warningNotice(
          origin,
          "That is not today's price. The difference is not charged or refunded.",
        )
      : h("p", {}, origin),
  );
}

/**
 * Create the field that adds products to a list.
 * @param {UnitList} list @param {ReturnedTexts | null} returnedTexts @param {Context} context
 */
function productSearch(list, returnedTexts, { account }) {
  const pick = (/** @type {Api.Product} */ item) => {
    const field = list.add({ item: item.id, name: variantName(item) }, stockSuffix(item));
    field.showValue((field.value ?? 0) + 1);
    list.products.set(item.id, item);
    if (item.text_field) list.askForTexts(item, returnedTexts);
  };
  return itemSearch("Add a product", account.hasPermission("catalogue"), pick).element;
}

/**
 * @param {Api.Order} order @param {Quote} quote @param {Map<string, Api.Product>} products
 * @param {unknown} notice @param {Context} context
 */
function confirmEven(order, quote, products, notice, { shop, account }) {
  const free = quote.arguments;
  const name = requestName(order, account);
  const restock = new RestockField("Restock the returned items", order, { isExchange: true });
  restock.suggestFor(free.returned);
  restock.element.hidden = areAllOwed(order, free.returned);
  const notify = new CheckboxField("notify", "Email the order to the customer", { checked: true });
  notify.element.hidden = true;
  canEmailCustomers({ shop, account }).then((canEmail) => {
    notify.element.hidden = !(canEmail && free.contact?.email);
  });
  const delivery = deliveryField(quote, shop);
  const lines = free.lines.map(({ item, quantity }) => ({
    item: products.get(item) ?? {},
    quantity,
  }));
  const warnings = h("div", { class: "stack-s", role: "status" });
  const accept = new CheckboxField("accept", "Use this delivery anyway");
  const drawWarnings = () => {
    const method = shop.info.shipping_methods?.find(({ id }) => id === delivery.value);
    setChildren(warnings, method && shippingWarnings(method, lines));
    warnings.hidden = !warnings.hasChildNodes();
    accept.showValue(false);
    accept.element.hidden = !(method && isUnfit(method, lines));
  };
  delivery.input.addEventListener("input", drawWarnings);
  drawWarnings();
  const units = listUnits(free.returned, order.lines);
  /** @type {import("./exchange_request.js").ExchangeRequest} */
  let request;
  openFormDialog({
    title: "This is an even exchange",
    notice,
    description: "Both cost the same today, so the customer gets a free order, and no refund.",
    fields: [delivery, accept, restock, notify],
    content: [delivery.element, warnings, accept.element, restock.element, notify.element],
    confirmLabel: "Create free order",
    send: async ({ delivery, accept, restock, notify }, { key }) => {
      const shipping =
        delivery === true
          ? { handed_over: true, shipping_method: undefined, shipping_price: undefined }
          : { handed_over: false, shipping_method: delivery, shipping_price: 0 };
      const choices = { restock_returned: restock, any_shipping: accept || undefined };
      const body = { ...free, ...shipping, notify, ...choices };
      request = { body, key, sentAt: Date.now(), units };
      try {
        await sendExchange(name, request);
        return true;
      } catch (error) {
        if (!(error instanceof ApiError) || !mayRetry(error)) throw error;
        return false; // Close this dialog, because an edited order would be a second one.
      }
    },
    showRefusal: (error) => {
      if (!isShippingRefusal(error)) return false;
      accept.element.hidden = false; // The page's items or methods may be outdated.
      accept.showError("This delivery does not suit the new items. Choose another, or tick this.");
      accept.input.focus();
      return true;
    },
    done: (isFinished) => (isFinished ? showExchange(request) : resumeExchange(name, request)),
  });
}

/** Create the field whose value is a shipping method's id, or true for handing over. */
function deliveryField(/** @type {Quote} */ quote, /** @type {Context["shop"]} */ shop) {
  const free = quote.arguments;
  const usable = shop.info.shipping_methods?.length
    ? shop.info.shipping_methods.filter(({ id }) => quote.shipping_methods?.includes(id) ?? true)
    : [{ id: undefined, name: "Ship" }];
  const choices = [...usable.map(({ id, name }) => [id, name]), [true, "Handed over now"]];
  const hint = free.address ? "A parcel goes to this order's address." : null;
  const field = new SelectField("delivery", "Delivery", choices, { hint });
  const method = usable.find(({ id }) => id === free.shipping_method) ?? usable[0];
  field.showValue(free.handed_over || !method || method.id);
  return field;
}

/** Explain why an order that is to be paid on delivery cannot have an uneven exchange yet. */
function explainUnpaid(/** @type {unknown} */ notice) {
  const warning = warningNotice(
    "The prices or tax classes differ, and there is no payment to refund",
    "If the customer has paid, click “Mark as paid”, and start the exchange again. Otherwise " +
      "choose “Mark as returned” and then “Copy to new order” under “More”, and change the products.",
  );
  const close = h("button", { class: "button", onclick: () => dialog.close() }, "Close");
  const title = "This order is not paid yet";
  const dialog = openDialog({ title, body: [notice, warning], actions: [close] });
}

/**
 * @param {Api.Order} order @param {Api.RequestedLine[]} returned @param {Api.RequestedLine[]} lines
 * @param {unknown} notice @param {Context} context
 */
function explainUneven(order, returned, lines, notice, { refund }) {
  const href = `#new-order?${new URLSearchParams({ copy: order.id, lines: JSON.stringify(lines) })}`;
  openFormDialog({
    title: "This is a refund and a new order",
    notice,
    description:
      order.total === 0 && "This order was free. Refund any money on the order that was paid.",
    content: warningNotice(
      "Today's prices or tax classes differ",
      "First refund what the customer paid for the returned items. The new order then opens, to " +
        "be paid in full. If you pay the refund yourself, come back and mark it as refunded. " +
        "Each step can email the customer. Nothing has been changed or sent yet.",
      h("p", {}, "Or ", h("a", { href }, "enter the new order without a refund"), "."),
    ),
    confirmLabel: "Start with the refund …",
    send: () => {},
    done: () => refund(returned, () => location.assign(href)),
  });
}
