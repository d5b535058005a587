// The dialogs that confirm an action on the selected items of the product list.
//
// Each function takes a function that returns the items, and the data that was collected for the
// action. It returns some options of `openFormDialog`, together with:
//
//   verb          the word in the title and on the button
//   edit(values)  returns the edit for `changeItems`
//   outcome       the words after the number of items, in the toast that confirms the action
//   update()      optional: is called when the items or the fields change
//   afterEdit()   optional: is awaited once the edit is saved
//   columns       optional: further columns for the list of affected items
//   includesVariants  optional: true if a product should stay together by default

import { CATEGORY_CHARACTERS_MAX, ITEM_IDS_MAX } from "../../../generated/constants.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { formatMoney, plural } from "../../lib/format.js";
import { describeEffects, movedCategories } from "../arranging/category_moves.js";
import { redirectEmptiedCategories } from "../arranging/category_redirects.js";
import { AvailableFromField } from "../items/available_from_field.js";
import { listCategories } from "../items/item_api.js";
import { categoryPath } from "../items/item_fields.js";
import { changesTo, variantName } from "../items/item_values.js";
import { regularPrice } from "../items/sale_api.js";
import { leadDaysField, ShippingClassField } from "../items/shipping_fields.js";
import { fieldRow, SelectField } from "../widgets/fields.js";
import { TextField } from "../widgets/form_dialog.js";
import { METHODS, newPrice } from "./reprice.js";

export const REMOVAL_WARNING =
  "This cannot be undone. Customers must take removed items out of their carts before they can " +
  "check out. Past orders are not affected.";

function setAll(items, fields) {
  return { changes: items.map(({ id }) => [id, fields]) };
}

export function hideDialog(getItems) {
  return {
    verb: "Hide",
    description: "Customers can no longer see or buy hidden items. Their stock is kept.",
    edit: () => setAll(getItems(), { hidden: true }),
    outcome: "hidden",
  };
}

export function showDialog(getItems) {
  return {
    verb: "Show",
    description: "The items will be visible in the shop.",
    edit: () => setAll(getItems(), { hidden: false }),
    outcome: "shown in the shop",
  };
}

export function removeDialog(getItems) {
  return {
    verb: "Remove",
    description: REMOVAL_WARNING,
    danger: true,
    edit: () => ({ remove: getItems().map(({ id }) => id) }),
    outcome: "removed",
  };
}

export function moveDialog(getItems, { from, promotions, withCodes }) {
  const category = new TextField("category", "New category", {
    list: "move-categories",
    maxlength: CATEGORY_CHARACTERS_MAX,
    hint: "Garden > Chairs is a subcategory of Garden. Leave it empty for no category.",
  });
  const suggestions = h("datalist", { id: "move-categories" });
  listCategories().then(
    (found) => suggestions.append(...found.map(({ path }) => h("option", { value: path }))),
    () => {}, // The dialog works without suggestions.
  );
  const target = () => categoryPath(category.value ?? "");
  const moved = (item) => movedCategories(item, from, target());
  const moves = () => getItems().map((item) => [item, { ...item, ...moved(item) }]);
  const changesOf = (item) => {
    const { category: main, extra_categories: extra } = moved(item);
    return changesTo(item, { categories: [main, ...extra] });
  };
  const warning = h("p", { class: "notice warn move-effects wrap-anywhere", role: "status" });
  const replaced = from ? `“${from}”` : "the main one";
  return {
    verb: "Move",
    description:
      `The new category replaces ${replaced}. Other categories stay.` +
      (from ? " Its subcategories move along." : "") +
      (withCodes ? "" : " You have no access to discount codes, so they are not checked."),
    fields: [category],
    content: [category.element, suggestions, warning],
    includesVariants: true,
    update() {
      setText(warning, describeEffects(promotions, moves()).join("\n"));
    },
    edit: () => ({
      changes: getItems().map((item) => [item.id, changesOf(item)]),
      expected: getItems().map(({ id, category = null, extra_categories = null }) => [
        id,
        { category, extra_categories },
      ]),
    }),
    afterEdit: () => redirectEmptiedCategories(moves(), from, target()),
    outcome: "moved",
  };
}

export function shippingClassDialog(getItems) {
  return fieldDialog(getItems, new ShippingClassField("selected"), "Class now");
}

export function leadDaysDialog(getItems) {
  return fieldDialog(getItems, leadDaysField("selected"), "Days now");
}

export function availableFromDialog(getItems, shop) {
  const field = new AvailableFromField(shop, "selected");
  const dialog = fieldDialog(getItems, field, "So far", (time) => shop.formatDateTime(time));
  return { ...dialog, includesVariants: true };
}

/** Create a dialog that sets or clears one field of the items. */
function fieldDialog(getItems, field, heading, format = String) {
  return {
    verb: "Change",
    description:
      "Your entry replaces the items' current one. Leave the field empty to remove that.",
    fields: [field],
    columns: [[heading, (item) => (item[field.name] ? format(item[field.name]) : "None")]],
    edit: (values) => setAll(getItems(), values),
    outcome: "changed",
  };
}

export function repriceDialog(getItems) {
  const choices = Object.entries(METHODS).map(([method, [label]]) => [method, label]);
  const method = new SelectField("method", "Change", choices);
  const kind = () => METHODS[method.value][1];
  let value = null; // The amount or percentage, if it is valid.
  const priceOf = (item) =>
    value === null ? undefined : newPrice(regularPrice(item), method.value, value);
  const amount = new TextField("amount", "Amount", {
    inputmode: "decimal",
    dir: null,
    check: (text) => {
      if (kind().parse(text) === null) return `Enter ${kind().expected()}.`;
      const item = getItems().find((each) => priceOf(each) === null);
      return item && `The price of ${variantName(item)} would be negative or too high.`;
    },
  });
  const free = h("p", { class: "hint warning", role: "status" });
  return {
    verb: "Reprice",
    description:
      "This changes the regular prices permanently. Sales are taken off the new prices. Sale prices that an import or an app has scheduled are cancelled.",
    fields: [method, amount],
    content: [fieldRow(method, amount), free],
    update() {
      value = kind().parse(amount.value ?? "");
      setText(amount.element.querySelector("label"), kind().label);
      const isFree = getItems().some((item) => regularPrice(item) > 0 && priceOf(item) === 0);
      setText(free, isFree ? "Some of these items will be free of charge." : "");
    },
    columns: [
      ["Price", (item) => formatMoney(regularPrice(item))],
      ["New price", (item) => formatMoney(priceOf(item))],
    ],
    edit: () => ({
      changes: getItems().map((item) => [
        item.id,
        { price: priceOf(item), expected_price: regularPrice(item) },
      ]),
    }),
    outcome: "repriced",
  };
}

/** The list of the items that an action will change. */
export class AffectedItems {
  /** @param {[heading: string, textOf: (item: any) => string][]} columns the further columns */
  constructor(columns = []) {
    this.columns = columns;
    this.body = h("tbody", {});
    const headings = columns.map(([text]) => h("th", { scope: "col", class: "num" }, text));
    this.element = h(
      "div",
      { class: "affected-items", tabindex: "0", role: "group", "aria-label": "Affected items" },
      h(
        "table",
        { class: "table" },
        h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "Item"), headings)),
        this.body,
      ),
    );
  }

  show(items) {
    const row = (item) => {
      const name = variantName(item);
      return h(
        "tr",
        {},
        h("th", { scope: "row", class: "wrap-anywhere", dir: "auto" }, name),
        this.columns.map(([, textOf]) => h("td", { class: "num" }, textOf(item))),
      );
    };
    const more = items.length - ITEM_IDS_MAX;
    const wide = { colspan: this.columns.length + 1, class: "muted" };
    setChildren(
      this.body,
      items.slice(0, ITEM_IDS_MAX).map(row),
      more > 0 && h("tr", {}, h("td", wide, `and ${plural(more, "more item")}`)),
    );
  }
}
