// @ts-check
// The card with an order's items and totals.

import { h, icon } from "../../lib/dom.js";
import { formatIsoDate, formatMoney, formatPercent, plural } from "../../lib/format.js";
import { totalParts } from "../../lib/invoice.js";
import { isPlaced } from "../../lib/order_state.js";
import { thumbnail } from "../items/thumbnails.js";
import { countPlainUnits, createTextLabels, textList } from "../personal_text/line_texts.js";
import { card } from "./order_card.js";
import { canChangeTexts, textSteps } from "./order_corrections.js";
import { describeWaiting } from "./order_payment_notices.js";
import { Refundable } from "./refund_amounts.js";

/**
 * Create the card with an order's lines, and with its totals unless the user is a packer.
 * @param {Api.Order} order
 * @param {import("./order_card.js").Page} page
 * @param {Map<string, HTMLElement>} thumbnails the pictures by item, which outlive each redraw
 * @param {Map<string, Api.Item["text_field"]>} textFields the items' fields, as far as they are known
 * @param {(order: Api.Order) => import("./steps/order_steps.js").Step[]} editSteps returns the steps that change the items
 */
export function linesCard(
  order,
  { shop, account, stepButtons },
  thumbnails,
  textFields,
  editSteps,
) {
  const total = order.total ?? 0;
  const { lines, amount: kept } = new Refundable(order);
  const sum = (/** @type {string} */ label, /** @type {number} */ amount, classes = "") =>
    h(
      "tr",
      { class: classes },
      h("th", { scope: "row", colspan: 2 }, label),
      h("td", { class: "num" }, formatMoney(amount, order)),
    );
  const { isPacker } = account;
  const titles = isPacker ? ["Quantity", "Product"] : ["Quantity", "Product", "Amount"];
  const textButtons = !isPacker && stepButtons(textSteps(order, textFields));
  for (const { item } of lines)
    if (!thumbnails.has(item)) thumbnails.set(item, thumbnail(item, account));
  const textLabels = createTextLabels(lines, account);
  const waiting = describeWaiting(order, shop);
  const unitCount = lines.reduce((all, { quantity }) => all + quantity, 0);
  const element = card(
    "lines",
    plural(unitCount, "item"),
    waiting && h("p", { class: "notice order-waiting" }, icon("info"), waiting),
    h(
      "table",
      { class: "table order-lines", "aria-label": "Order items" },
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          titles.map((title, index) =>
            h("th", { scope: "col", class: index > 1 ? "num" : null }, title),
          ),
        ),
      ),
      h(
        "tbody",
        {},
        lines.map(({ item, name, quantity, price, left, tax_rate: rate }, index) =>
          h(
            "tr",
            {},
            h("td", { class: "order-quantity" }, `${quantity} ×`),
            h(
              "th",
              { scope: "row", class: "wrap-anywhere" },
              h(
                "div",
                { class: "item-what" },
                thumbnails.get(item),
                h(
                  "div",
                  {},
                  h("bdi", {}, name),
                  h(
                    "p",
                    { class: "item-id" },
                    h("bdi", { class: "mono" }, item),
                    !isPacker && quantity > 1 && ` · ${formatMoney(price, order)} each`,
                    rate && ` · ${formatPercent(rate)} tax`,
                  ),
                  left < quantity &&
                    isPlaced(order) &&
                    h("span", { class: "badge" }, `${quantity - left} refunded`),
                  preorderBadge(lines[index]),
                  left > 0 &&
                    canChangeTexts(order) &&
                    missingTextBadge(lines[index], textFields.get(item)),
                  textLabels.get(item),
                  textList(lines[index], left > 0 && left < quantity),
                ),
              ),
            ),
            !isPacker && h("td", { class: "num" }, formatMoney((price ?? 0) * quantity, order)),
          ),
        ),
      ),
      !isPacker &&
        h(
          "tfoot",
          {},
          totalParts(order).map(([label, amount]) => sum(label, amount)),
          sum("Total", total, "order-total"),
          includedTaxes(order).map(([label, amount]) => sum(label, amount, "faint")),
          kept < total && [sum("Refunds", kept - total), sum("After refunds", kept)],
        ),
    ),
    textButtons && h("div", { class: "card-pad" }, textButtons),
  );
  if (!isPacker) element.firstElementChild?.append(stepButtons(editSteps(order)) ?? "");
  return element;
}

/**
 * Create the badge with the promised date of a line that waits for its goods.
 * @param {Api.Order["lines"][number]} line
 */
function preorderBadge({ waiting, preorder_date: date }) {
  if (!waiting) return null;
  const badge = h("span", { class: "badge" }, `Pre-order for ${formatIsoDate(date)}`);
  return h("p", { class: "order-awaited" }, badge);
}

/**
 * Create the badge for a line that lacks a text or a choice which its item requires today.
 * @param {Api.Order["lines"][number]} line @param {Api.Item["text_field"]} field
 */
function missingTextBadge(line, field) {
  if (!field?.required || countPlainUnits(line) === 0) return null;
  const text = `${field.choices ? "Choice" : "Personal text"} missing`;
  return h("p", { class: "order-awaited" }, h("span", { class: "badge warn" }, text));
}

/**
 * Return the taxes that an order's prices contain, as pairs of label and amount.
 * @param {Pick<Api.Order, "tax" | "taxes" | "prices_include_tax">} order
 * @returns {[string, number][]}
 */
export function includedTaxes({ tax, taxes, prices_include_tax: isIncluded = true }) {
  if (!isIncluded || tax === undefined) return [];
  if (!taxes) return [["Tax included", tax ?? 0]];
  return taxes.map((each) => [`Tax included (${formatPercent(each.rate)})`, each.tax]);
}
