// The dialogs that create, edit and remove a discount code.

import { DISCOUNT_CODE_CHARACTERS_MAX } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { decimals } from "../../lib/format.js";
import { SelectionFields } from "../sales/selection_fields.js";
import { ChipsField } from "../widgets/chips_field.js";
import { writeIf } from "../widgets/conditional_write.js";
import {
  fieldRow,
  integerField,
  moneyField,
  optionalArguments,
  percentField,
  SelectField,
} from "../widgets/fields.js";
import { CheckboxField, openFormDialog, TextField } from "../widgets/form_dialog.js";

const USES_MAX = 1_000_000_000;
const KINDS = [
  ["percent", "Percentage off"],
  ["amount", "Amount off"],
  ["free_shipping", "Free shipping"],
];

const path = (code) => `/discounts/${encodeURIComponent(code)}`;

/**
 * Open the dialog for a code's terms.
 *
 * @param discount the code to edit, or null to create one
 * @param existing all codes, which a new one must not replace
 * @param callbacks `done` is called with the saved code, and `reload` updates an outdated list
 */
export function editDiscount({ shop, account }, discount, existing, { done, reload }) {
  const money = { currency: shop.info?.currency, decimals };
  const code = new TextField("code", "Code", {
    class: "input mono",
    hint: "Customers enter it at checkout, in upper or lower case.",
    missing: "Enter a code, such as WELCOME10.",
    check: (text) => codeError(text, existing),
    maxlength: DISCOUNT_CODE_CHARACTERS_MAX,
    autocapitalize: "characters",
    spellcheck: "false",
  });
  const kind = new SelectField("kind", "Type", KINDS);
  const percent = percentField("percent", "Percentage", {
    min: 0.0001,
    max: 100,
    expected: () => "a percentage up to 100, such as 10. Below 1, type the % too, as in 0.5 %",
    missing: "Enter a percentage.",
  });
  const amount = moneyField("amount", "Amount", money, { min: 1, missing: "Enter an amount." });
  const minimum = moneyField("minimum", "Minimum order", money, { placeholder: "None" });
  const uses = integerField("uses", "Limit", {
    min: 1,
    max: USES_MAX,
    unit: "orders",
    placeholder: "No limit",
    hint: discount?.used ? `${discount.used} used so far.` : null,
  });
  const once = new CheckboxField("once_per_customer", "Limit to one use per customer", {
    checked: discount?.once_per_customer,
    hint: "Customers are recognised by their email address. Earlier uses do not count.",
  });
  const start = new DayField("starts_at", "First day", shop, 0);
  const end = new DayField("ends_at", "Last day", shop, 1);
  end.check = () => end.value <= start.value && "The last day is before the first day.";
  const methods = shippingMethodsField();
  const selection = new SelectionFields(discount ?? {}, {
    all: account.hasPermission("catalogue"),
    reducedHint: "These are in a sale, or have a compare-at price.",
  });
  const terms = [percent, amount, methods, minimum, uses, start, end];
  if (discount) {
    for (const field of terms) field.showValue(discount[field.name]);
    kind.showValue(KINDS.find(([name]) => discount[name])[0]);
  }
  const showKind = () => {
    for (const field of [percent, amount]) field.element.hidden = field.name !== kind.value;
    methods.element.hidden = kind.value !== "free_shipping";
  };
  kind.input.addEventListener("input", showKind);
  showKind();
  openFormDialog({
    title: discount ? `Edit ${discount.code}` : "Create discount",
    fields: [...(discount ? [] : [code]), kind, ...terms, once, ...selection.fields],
    content: [
      !discount && code.element,
      fieldRow(kind, percent, amount),
      methods.element,
      selection.fields.map(({ element }) => element),
      fieldRow(minimum, uses),
      once.element,
      fieldRow(start, end),
      h(
        "p",
        { class: "hint" },
        `The days are optional, and are in the shop's time zone (${shop.info?.timezone}).`,
      ),
    ],
    confirmLabel: discount ? "Save" : "Create discount",
    send: (values, { key }) => {
      const rules = { ...selection.value, shipping_methods: values.shipping_methods ?? [] };
      const body = {
        ...Object.fromEntries(terms.map(({ name }) => [name, values[name]])),
        ...optionalArguments({ ...rules, once_per_customer: once.value }, discount),
        free_shipping: values.kind === "free_shipping",
      };
      const condition = discount ? { expected_version: discount.version } : { if_absent: true };
      return writeIf("PUT", path(values.code ?? discount.code), condition, { body, key });
    },
    showRefusal: (error) => {
      if (error.code === "conflict") reload();
      return false;
    },
    done,
  });
}

function shippingMethodsField() {
  const search = async () =>
    (await api("GET", "/settings")).shipping_methods.map(({ id, name }) => [id, `${name} (${id})`]);
  return new ChipsField("shipping_methods", "Only these shipping methods", {
    noun: "method",
    hint: "If you add none, even your most expensive method is free.",
    search,
  });
}

function codeError(text, existing) {
  const stored = normaliseCode(text);
  if (/\s/.test(stored)) return "A code cannot contain spaces.";
  if (/^\.+$/.test(stored)) return "Add a letter or a digit."; // A URL cannot hold such a code.
  if ([...stored].length > DISCOUNT_CODE_CHARACTERS_MAX)
    return `In capitals, this code has more than ${DISCOUNT_CODE_CHARACTERS_MAX} characters. Shorten it.`;
  return existing.some(({ code }) => code === stored) && "This code already exists.";
}

/** Return the form in which the server stores a code. */
export function normaliseCode(code) {
  // Lower case comes first, because the server turns the capital ẞ into SS too.
  return code.toLowerCase().toUpperCase().normalize("NFKC").trim();
}

/** A field for a day, whose value is a time in Unix seconds. */
class DayField extends TextField {
  #shown = {};

  /** @param offset 0 if the value is the start of the day, and 1 if it is the end */
  constructor(name, label, shop, offset) {
    super(name, label, { type: "date", min: "2000-01-01", max: "2999-12-31", dir: null });
    Object.assign(this, { shop, offset });
  }

  /** An unchanged day keeps its time, which the API may have set to any second. */
  get value() {
    const day = this.input.value;
    if (!day || !this.input.validity.valid) return undefined;
    return day === this.#shown.day ? this.#shown.time : this.shop.startOfDay(day, this.offset);
  }

  read() {
    if (this.input.validity.valid || (this.input.value && this.input.value === this.#shown.day))
      return super.read();
    this.showError("Enter a complete date, or clear the field.");
    return null;
  }

  showValue(time) {
    const day = time === null ? "" : this.shop.formatDay(new Date((time - this.offset) * 1000));
    this.#shown = { day, time };
    super.showValue(day);
  }
}

/** Ask for confirmation, remove a code, and call `done`. */
export function removeDiscount(code, done) {
  openFormDialog({
    title: `Remove ${code}?`,
    description: "Customers can no longer use this code. Past orders keep their discount.",
    confirmLabel: "Remove",
    danger: true,
    send: (_, { key }) => api("DELETE", path(code), { key }),
    done,
  });
}
