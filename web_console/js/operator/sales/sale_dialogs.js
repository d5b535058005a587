// @ts-check
// The dialogs that create, edit and end a sale.

import { ITEM_ID_CHARACTERS_MAX } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { h, setText } from "../../lib/dom.js";
import { writeIf } from "../widgets/conditional_write.js";
import { fieldRow, percentField } from "../widgets/fields.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { formatList } from "../widgets/words.js";
import { ExclusionFields } from "./exclusion_fields.js";
import { historyWarning, settingWarning, sizeWarning } from "./prior_prices.js";
import { SalePreview } from "./sale_preview.js";
import { SelectionFields } from "./selection_fields.js";
import { UnreducedItems } from "./unreduced_items.js";

/** @typedef {import("../widgets/shop.js").Shop} Shop */

/** No sale has this name, because `nameField` refuses it. */
const PREVIEW_NAME = "...";

const path = (/** @type {string} */ name) => `/sales/${encodeURIComponent(name)}`;

/**
 * Open the dialog for a sale's terms. A running sale takes only another end, and exclusions.
 * @param {Shop} shop
 * @param {Api.ListedSale | null} sale null to create one
 * @param {Api.ListedSales} list
 * @param {{ done: () => void, reload: () => void }} callbacks `reload` updates an outdated list
 */
export function editSale(shop, sale, list, { done, reload }) {
  const others = list.sales.filter((each) => each.sale !== sale?.sale);
  const name = nameField(others);
  const percent = percentField("percent", "Percentage off", {
    min: 0.0001,
    expected: () => "a percentage below 100, such as 20. Below 1, type the % too, as in 0.5 %",
    missing: "Enter a percentage.",
  });
  percent.showValue(sale?.percent);
  const start = new TimeField("starts_at", "Starts", shop, sale?.starts_at, {
    hint: "Leave empty to start now.",
  });
  const end = new TimeField("ends_at", "Ends", shop, sale?.ends_at ?? undefined, {
    missing: (!sale || sale.ends_at) && "Enter a date and a time.", // The API allows no end.
    check: () => end.value <= start.value && "The end must be after the start.",
  });
  const selection = new SelectionFields(sale ?? {}, {
    all: true,
    reducedHint: "These have a compare-at price.",
  });
  const exclusions = new ExclusionFields(sale);
  const fields = [name, percent, start, end, ...selection.fields, ...exclusions.fields];
  name.element.hidden = sale !== null;
  if (sale?.state === "running")
    for (const { element } of [percent, start, ...selection.fields]) element.hidden = true;
  const terms = () => ({
    ...{ percent: percent.value, starts_at: start.value, ends_at: end.value },
    ...selection.value,
    ...exclusions.value,
  });
  const period = h("p", { class: "hint" });
  const notice = h("p", { class: "hint" });
  const overlap = h("p", { class: "hint warning", role: "status" });
  const preview = new SalePreview();
  const unreduced = new UnreducedItems();
  const draw = () => {
    setText(period, describePeriod(shop, start.value, end.value));
    setText(notice, describeNotice(shop, list.notice_days ?? 0, start.value));
    notice.hidden = sale?.state === "running";
    setText(overlap, describeOverlap(others, start.value, end.value));
    preview.show(selection.isEmpty ? null : selection.value, exclusions.names, percent.value);
    // The end affects nothing at the start, and a new sale's name may not have been typed yet.
    const planned = { ...terms(), ends_at: undefined, sale: sale?.sale ?? PREVIEW_NAME };
    unreduced.show(selection.isEmpty || !percent.value ? null : planned);
  };
  draw();
  openFormDialog({
    title: sale ? `Edit ${sale.sale}` : "Create sale",
    fields,
    content: h(
      "div",
      { class: "stack sale-form", oninput: draw, onkeydown: ignoreEnter },
      [fieldRow(name, percent), fieldRow(start, end), period, notice, overlap],
      selection.fields.map(({ element }) => element),
      [fieldRow(...exclusions.fields), exclusions.note],
      [preview.element, unreduced.element],
      shop.info?.prior_prices ? historyWarning(shop, list) : settingWarning(shop),
      sizeWarning(list),
    ),
    confirmLabel: sale ? "Save" : "Create sale",
    send: (_, { key }) => {
      const condition = sale ? { expected_version: sale.version } : { if_absent: true };
      return writeIf("PUT", path(sale?.sale ?? name.value), condition, { body: terms(), key });
    },
    showRefusal: ({ code }) => {
      if (code === "conflict") reload();
      return false;
    },
    done,
  });
}

/**
 * Keep Enter in a field from starting a sale on all products before the user has seen the preview.
 * @param {KeyboardEvent} event
 */
function ignoreEnter(event) {
  if (event.key === "Enter" && event.target instanceof HTMLInputElement) event.preventDefault();
}

/** @param {Api.ListedSale[]} others */
function nameField(others) {
  return new TextField("sale", "Name", {
    maxlength: ITEM_ID_CHARACTERS_MAX,
    hint: "Customers do not see it.",
    missing: "Enter a name, such as Black Friday.",
    check: (/** @type {string} */ text) =>
      (/^\.+$/.test(text) && "Add a letter or a digit.") || // A URL cannot hold such a name.
      (others.some(({ sale }) => sale === text) && "Another sale has this name."),
  });
}

/** @type {(shop: Shop, start?: number, end?: number) => string} */
function describePeriod({ info }, start, end) {
  const timeZone = info?.timezone;
  const { format } = new Intl.DateTimeFormat(undefined, {
    dateStyle: "full",
    timeStyle: "short",
    timeZone,
  });
  const times = end
    ? `From ${start ? format(start * 1000) : "now"} until ${format(end * 1000)},`
    : "Times are";
  return `${times} in the shop's time zone (${timeZone}).`;
}

/** @type {(shop: Shop, days: number, start?: number) => string} */
function describeNotice(shop, days, start = 0) {
  const time = start - days * 24 * 3600;
  const when = time > Date.now() / 1000 ? `on ${shop.formatDateTime(time)}` : "as soon as you save";
  const reason = ", in the product feed. Set the notice period under Settings → Reductions";
  return `The prices become public ${when}${start ? reason : ""}.`;
}

/** @type {(others: Api.ListedSale[], start?: number, end?: number) => string} */
function describeOverlap(others, start = Date.now() / 1000, end = 0) {
  const names = others
    .filter((each) => each.starts_at < end && start < (each.ends_at ?? Infinity))
    .map(({ sale }) => sale);
  return names.length > 0
    ? `This overlaps with ${formatList(names)}. A product in several sales gets only the highest percentage.`
    : "";
}

/** A field for a future date and time in the shop's time zone. Its value is in Unix seconds. */
class TimeField extends TextField {
  /**
   * @param {string} name
   * @param {string} label
   * @param {Shop} shop
   * @param {number | undefined} time
   * @param {object} options
   */
  constructor(name, label, shop, time, options) {
    const value = time ? shop.formatLocalTime(time) : "";
    const range = { min: "2000-01-01T00:00", max: "2999-12-31T23:59" };
    super(name, label, { type: "datetime-local", dir: null, value, ...range, ...options });
    this.shop = shop;
    this.shown = { value, time };
  }

  /** @returns {any} An unchanged time keeps its seconds, which the input does not show. */
  get value() {
    const { value, validity } = this.input;
    if (value === this.shown.value) return this.shown.time;
    return value && validity.valid ? this.shop.parseLocalTime(value) : undefined;
  }

  read() {
    const error =
      (!this.input.validity.valid && "Enter a complete date and time.") ||
      (this.value < Date.now() / 1000 && "This time has passed.");
    if (!error) return super.read();
    this.showError(error);
    return null;
  }
}

/**
 * Ask for confirmation, and then remove a scheduled sale or end a running one.
 * @param {Api.ListedSale} sale
 * @param {() => void} done
 */
export function removeSale({ sale, state }, done) {
  const [verb, description] =
    state === "running"
      ? ["End", "The reduction stops at once, also in carts. Past orders are not affected."]
      : ["Remove", "The sale will not take place."];
  openFormDialog({
    title: `${verb} ${sale}?`,
    description,
    confirmLabel: `${verb} sale`,
    danger: true,
    send: (_, { key }) => api("DELETE", path(sale), { key }),
    done,
  });
}
