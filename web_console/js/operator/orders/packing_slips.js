// Packing slips, which are printed instead of the page, one sheet per order. They go into the
// parcels, so they are in the shop's language.

import { h, setChildren } from "../../lib/dom.js";
import { formatInteger, formatMoney } from "../../lib/format.js";
import { gettext, interpolate, loadLanguage, locale, ngettext, pgettext } from "../../lib/i18n.js";
import { customerAddress, formatDay, labelledValues } from "../../lib/invoice.js";
import { isCancelled, isOwedOnDelivery } from "../../lib/order_state.js";
import { getItems } from "../items/item_api.js";
import { markLineBreaks, textList } from "../personal_text/line_texts.js";
import { attempt } from "../widgets/requests.js";
import { isGuest, orderName } from "./order_labels.js";
import { Refundable } from "./refund_amounts.js";
import { partnersOf, stampOf } from "./shipping_holds.js";

// A text with more lines is printed as one paragraph, so that the slip stays on one sheet.
const TEXT_LINES_MAX = 12;

/** Return an order's lines without the units that were refunded. A cancelled order keeps all. */
function linesToPack(order) {
  if (isCancelled(order)) return order.lines;
  return new Refundable(order).lines
    .filter(({ left }) => left > 0)
    .map((line) => ({ ...line, quantity: line.left, ordered: line.quantity }));
}

/** Create a large warning for an order that must not be shipped. */
function warningStamp(order, lines) {
  // A shipped order has no holds, even if nothing is left of it.
  const label = stampOf(order) ?? (lines.length === 0 && gettext("Refunded: do not ship"));
  return label && h("p", { class: "slip-stamp" }, label);
}

/** Create the large instruction to pack an order with others, if it has partners. */
function partnerStamp(order) {
  const numbers = partnersOf(order).map(orderName);
  if (numbers.length === 0) return null;
  const text = ngettext(
    "Pack with order %(numbers)s",
    "Pack with orders %(numbers)s",
    numbers.length,
  );
  return h("p", { class: "slip-stamp" }, interpolate(text, { numbers: numbers.join(", ") }));
}

/** The print-only container. If it has any slips, printing the page prints them instead. */
export class PackingSlips {
  #orders = [];
  #textLabels = new Map();
  #inLanguage = (create) => create(); // English, until the shop's language has loaded.

  constructor(shop) {
    this.shop = shop;
    this.element = h("div", { class: "slips" });
    document.body.append(this.element);
    // The browser's own print command cannot wait, so load the language in advance.
    shop.subscribe(() => this.#followSettings());
  }

  /** Draw the slips of some orders, and fetch their text labels with `account`'s permissions. */
  show(orders, account) {
    this.#orders = orders;
    if (orders.length === 0) this.#textLabels.clear();
    this.#draw();
    this.#loadTextLabels(account?.hasPermission("catalogue") ?? false);
  }

  #draw() {
    setChildren(
      this.element,
      this.#inLanguage(() => this.#orders.map((order) => this.#slip(order))),
    );
  }

  /** Look up labels such as "Engraving" in the catalogue, because an order stores only a choice's. */
  async #loadTextLabels(seesHidden) {
    const unknown = this.#orders
      .flatMap(({ lines }) => lines)
      .filter(
        ({ item, texts, choice_label }) => texts && !choice_label && !this.#textLabels.has(item),
      );
    const ids = [...new Set(unknown.map(({ item }) => item))];
    const items = ids.length > 0 && (await attempt(() => getItems(ids, seesHidden)));
    if (!items) return;
    for (const id of ids) this.#textLabels.set(id, items.get(id)?.text_field?.label);
    this.#draw();
  }

  async #followSettings() {
    const { info } = this.shop;
    const inLanguage = await loadLanguage(info.language ?? "en").catch(() => this.#inLanguage);
    if (info !== this.shop.info) return;
    this.#inLanguage = inLanguage;
    this.#draw();
  }

  #slip(order) {
    const { contact = {}, placed_at: placedAt, shipping_method: method, user } = order;
    const lines = linesToPack(order);
    const { name, address } = this.shop.info ?? {};
    const unitCount = lines.reduce((sum, { quantity }) => sum + quantity, 0);
    const fitted = (text) =>
      text.split("\n").length > TEXT_LINES_MAX ? markLineBreaks(text, TEXT_LINES_MAX) : text;
    const userText = (text, classes = "") =>
      text && h("p", { class: `typed ${classes}`, dir: "auto" }, fitted(text));
    return h(
      "article",
      { class: "slip", lang: locale },
      h(
        "header",
        {},
        userText(
          address?.startsWith(name) ? address : [name, address].filter(Boolean).join("\n"),
          "slip-shop",
        ),
        h("p", {}, gettext("Packing slip")),
      ),
      warningStamp(order, lines),
      partnerStamp(order),
      h(
        "div",
        { class: "slip-head" },
        h(
          "div",
          { class: "slip-to" },
          userText(contact.name ?? (user && !isGuest(user) ? user : null), "slip-name"),
          userText(customerAddress(order)),
          userText(contact.phone),
        ),
        h(
          "div",
          {},
          h(
            "p",
            { class: "slip-number" },
            interpolate(gettext("Order %(number)s"), { number: orderName(order) }),
          ),
          h("p", {}, formatDay(placedAt, this.shop.info)),
          method && h("p", { class: "slip-method" }, h("bdi", {}, method.name)),
          method?.pickup && h("p", {}, gettext("The customer collects this order")),
          isOwedOnDelivery(order) &&
            h(
              "p",
              { class: "slip-method" },
              interpolate(gettext("To pay on delivery: %(amount)s"), {
                amount: formatMoney(order.total, order),
              }),
            ),
        ),
      ),
      contact.note && h("div", { class: "slip-note" }, userText(contact.note)),
      labelledValues(contact).map(([label, value]) =>
        h("div", { class: "slip-note" }, h("strong", {}, label), userText(value)),
      ),
      h(
        "table",
        {},
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            [
              gettext("Quantity"),
              gettext("Product"),
              gettext("SKU"),
              pgettext("packing slip", "Packed"),
            ].map((title) => h("th", { scope: "col" }, title)),
          ),
        ),
        h(
          "tbody",
          {},
          lines.map(({ item, name, quantity, texts, choice_label, ordered = quantity }) =>
            h(
              "tr",
              {},
              h("td", { class: "slip-quantity" }, `${formatInteger(quantity)} ×`),
              h(
                "td",
                {},
                h("bdi", {}, name),
                (texts || choice_label) &&
                  userText(
                    choice_label ?? this.#textLabels.get(item) ?? gettext("Personal text"),
                    "slip-label",
                  ),
                textList(
                  { texts, choice_label, quantity: ordered },
                  quantity < ordered,
                  TEXT_LINES_MAX,
                ),
              ),
              h("td", {}, h("bdi", {}, item)),
              h("td", {}, h("span", { class: "slip-box" })),
            ),
          ),
        ),
      ),
      h(
        "p",
        { class: "slip-sum" },
        interpolate(gettext("Total items: %(count)s"), { count: formatInteger(unitCount) }),
      ),
    );
  }
}
