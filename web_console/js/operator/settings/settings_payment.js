// The section of the Settings view for payment methods.

import {
  BANK_TRANSFER_DAYS_DEFAULT,
  PAYMENT_DAYS_MAX,
  PAYMENT_MINUTES_MAX,
} from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { stripeLines } from "../setup/server_lines.js";
import { ChipsField } from "../widgets/chips_field.js";
import {
  areValid,
  FieldGroup,
  fieldRow,
  integerField,
  moneyField,
  optionalArguments,
  SelectField,
} from "../widgets/fields.js";
import { CheckboxField, TextField } from "../widgets/form_dialog.js";
import { formatList } from "../widgets/words.js";
import { linkField } from "./settings_checkout.js";

/** Each method's `[label, description]`. */
const METHODS = {
  stripe: [
    "Stripe",
    "Customers pay on Stripe's page, for example by card. Refunds go back automatically.",
  ],
  bank_transfer: [
    "Bank transfer, or a method of your own",
    "The order waits until you mark it as paid. Instead of bank transfer, you can offer PayPal.me, Venmo or Twint: enter its name and your instructions, and leave the IBAN and the account holder empty.",
  ],
  on_delivery: ["Payment on delivery", "You ship the order first, and mark it as paid later."],
  outside: ["Outside provider", "Your own payment page or program confirms each payment."],
};

export function paymentSection({ draft, shop }) {
  const url = linkField("payment_url", "Payment page", {
    hint: "The order's id is added to the end of this address.",
  });
  const text = new TextField("payment_text", "Instructions", { lines: 2 });
  const minutes = integerField("payment_minutes", "Time to pay online", {
    min: 1,
    max: PAYMENT_MINUTES_MAX,
    expected: () => "a whole number of minutes, from 1 minute to a year",
    unit: "minutes",
    hint: "After this time, an unpaid order is cancelled and its stock is released.",
    missing: "Enter a whole number of minutes.",
  });
  const methods = new PaymentMethods(draft);
  methods.rows.outside.details.prepend(url.element, text.element);
  const iban = new TextField("iban", "IBAN", {
    spellcheck: "false",
    hint: "The account that customers pay into. Leave this empty if yours has no IBAN.",
  });
  const holder = new TextField("account_holder", "Account holder", {
    hint: "Exactly as your bank has it. With an EU or EEA account, orders in euros then get a QR code for banking apps.",
  });
  methods.rows.bank_transfer.details.prepend(fieldRow(iban, holder));
  methods.rows.bank_transfer.find(["instructions"]).check = (details) =>
    !details &&
    !(iban.value && holder.value) &&
    "Enter the account and its holder, here or above. For a method of your own, say here how to pay.";
  const keysNote = h(
    "p",
    { class: "notice", id: "stripe-keys-note" },
    "To take cards, ask whoever runs your server to connect your Stripe account.",
  );
  const keysLines = h("details", {}, h("summary", {}, "Lines for your operator"), stripeLines());
  const stripeMethods = new SelectField(
    "stripe_methods",
    "Methods on Stripe's page",
    [
      ["cards", "Cards only"],
      ["dashboard", "All that are turned on in Stripe's dashboard"],
    ],
    {
      hint: "The dashboard can add Klarna, iDEAL or SEPA debit, and PayPal for most shops in Europe. A debit takes days.",
    },
  );
  methods.rows.stripe.details.prepend(stripeMethods.element);
  const stripeToggle = methods.rows.stripe.toggle;
  stripeToggle.element.after(keysNote, keysLines);
  const hintIds = stripeToggle.input.getAttribute("aria-describedby");
  const note = h("p", { class: "notice" }, "Without a method, orders are placed without payment.");
  const unpaid = new CheckboxField("unpaid", "Take orders without payment", {
    hint: "The checkout asks for no payment, and you arrange it with each customer yourself.",
  });
  methods.isConfirmed = () => {
    const isConfirmed = unpaid.element.hidden || unpaid.value;
    unpaid.showError(isConfirmed ? null : "Turn on a payment method, or tick this box.");
    return isConfirmed;
  };
  const gaps = h("p", { class: "notice warn wrap-anywhere" });
  return {
    description: "Customers choose from the methods that you turn on.",
    fields: [methods, stripeMethods, iban, holder, url, text, minutes],
    content: [note, unpaid.element, methods.element, gaps, fieldRow(minutes)],
    update(saved) {
      const { stripe, outside } = methods.rows;
      const lacksKeys = shop.info?.stripe === false;
      const wasOn = saved.payment_methods.some(({ id }) => id === "stripe");
      // Without keys the server would refuse the whole form. Turning Stripe off is always possible.
      stripeToggle.input.disabled = lacksKeys && !wasOn && !stripeToggle.value;
      stripeToggle.input.setAttribute("aria-describedby", lacksKeys ? keysNote.id : hintIds);
      keysNote.hidden = keysLines.hidden = !lacksKeys;
      keysNote.classList.toggle("warn", wasOn);
      const shipping = draft.shipping_methods.filter(({ name }) => name);
      for (const row of Object.values(methods.rows)) {
        row.details.hidden = !row.toggle.value;
        row.limit.update(shipping);
      }
      const unpayable = shipping.filter(({ id }) => !methods.allow(id)).map(({ name }) => name);
      gaps.hidden = unpayable.length === 0;
      setText(
        gaps,
        `Customers cannot order with ${formatList(unpayable)} until a payment method allows it.`,
      );
      url.element.hidden = text.element.hidden = !outside.toggle.value;
      iban.element.hidden = holder.element.hidden = !methods.rows.bank_transfer.toggle.value;
      minutes.element.hidden = !stripe.toggle.value && !outside.toggle.value;
      note.hidden = methods.value.length > 0;
      // A closed shop gets this question when it opens.
      const isPaid = saved.payment_methods.length > 0 || saved.payment === "outside";
      unpaid.element.hidden = note.hidden || !isPaid || saved.closed;
      if (unpaid.element.hidden) unpaid.showValue(false);
    },
    alsoSaves: ["payment"],
    complete(changes, saved) {
      const account = iban.element.hidden ? undefined : iban.value;
      const name = holder.element.hidden ? undefined : holder.value;
      if (!changes.payment_methods && !changes.iban && !changes.account_holder) return {};
      const completed = methods.value.map(({ shipping_methods = [], ...method }) => {
        const old = saved.payment_methods.find(({ id }) => id === method.id);
        const isNew = !old || !method.instructions;
        if (name && method.id === "bank_transfer" && (changes.account_holder || isNew))
          method.instructions = withHolder(method.instructions, name, saved.account_holder);
        // An unedited IBAN that the bank details lack may be that of a closed account.
        if (account && method.id === "bank_transfer" && (changes.iban || isNew))
          method.instructions = withIban(method.instructions, account, saved.iban);
        return { ...method, ...optionalArguments({ shipping_methods }, old) };
      });
      // With the IBAN and its holder, the server checks that the bank details agree with them.
      const checked = { ...(account && { iban: account }), ...(name && { account_holder: name }) };
      return { payment_methods: completed, payment: "none", ...checked };
    },
  };
}

/** Put a holder's name in place of the `old` one in bank details, or add it if they lack it. */
function withHolder(details = "", name, old) {
  // The old name must stand between separators, because it may be a part of the bank's name too.
  const parts = old ? details.split(old) : [details];
  const text = parts.reduce((before, after) => {
    const standsAlone = /(^|[\n:,;]) *$/.test(before) && /^ *($|[\n,;])/.test(after);
    return before + (standsAlone ? name : old) + after;
  });
  return text.includes(name) ? text : `${name}\n${text}`.trim();
}

/** Put an IBAN in place of the `old` one in bank details, or add it if they have none at all. */
function withIban(details = "", iban, old) {
  const compact = iban.replace(/[^A-Z0-9]/gi, "").toUpperCase();
  const printed = compact.replace(/.{4}(?=.)/g, "$& ");
  const pattern = (account) => new RegExp([...account].join("[^A-Z0-9]*"), "gi");
  const text = old && old !== compact ? details.replace(pattern(old), printed) : details;
  const hasOne =
    pattern(compact).test(text) || /\b[A-Z]{2} ?\d\d([ .-]?\w){4}([ .-]?\d){6}/i.test(text);
  return hasOne ? text : `${text}\nIBAN ${printed}`;
}

/** The field for the shipping methods that a payment method is limited to. */
class ShippingLimitField extends ChipsField {
  #shown = "";

  constructor() {
    super("shipping_methods", "Only with these shipping methods", {
      noun: "shipping method",
      hint: "If you add none, every order can be paid this way, even one that needs no shipping.",
    });
  }

  /** Offer the form's shipping methods, including those that are not saved yet. */
  update(methods) {
    this.element.hidden = methods.length === 0 && this.chosen.length === 0;
    const isUnique = (name) => methods.filter((each) => each.name === name).length === 1;
    const choices = methods.map(({ id, name }) => [id, isUnique(name) ? name : `${name} (${id})`]);
    if (JSON.stringify(choices) === this.#shown) return;
    this.#shown = JSON.stringify(choices);
    this.offer(choices);
    this.draw();
  }
}

/** The setting `payment_methods`, with a switch and further fields for each method. */
class PaymentMethods {
  name = "payment_methods";
  isConfirmed = () => true; // Whether the methods may be saved, even if there is none.
  #order = []; // The saved methods come first, because the first method is the default.

  constructor(draft) {
    this.rows = Object.fromEntries(Object.keys(METHODS).map((id) => [id, methodRow(id, draft)]));
    this.element = h(
      "div",
      { class: "field-rows" },
      Object.values(this.rows).map(({ element }) => element),
    );
  }

  get #offered() {
    return this.#order.map((id) => this.rows[id]).filter(({ toggle }) => toggle.value);
  }

  get value() {
    return this.#offered.map(({ value }) => value);
  }

  read() {
    return areValid(this.#offered) && this.isConfirmed() ? this.value : null;
  }

  /** Return whether a customer can order with a shipping method. */
  allow(id) {
    const limits = this.#offered.map(({ limit }) => limit.chosen);
    return limits.length === 0 || limits.some((ids) => ids.length === 0 || ids.includes(id));
  }

  /** Show the methods. Without any, `payment = outside` appears as the outside provider. */
  showValue(saved, { payment }) {
    const methods = !saved.length && payment === "outside" ? [{ id: "outside" }] : saved;
    this.#order = [...new Set([...methods.map(({ id }) => id), ...Object.keys(METHODS)])];
    for (const [id, row] of Object.entries(this.rows)) {
      const method = methods.find((each) => each.id === id);
      row.toggle.showValue(method !== undefined);
      row.showValue(
        method ?? { id, days: id === "bank_transfer" ? BANK_TRANSFER_DAYS_DEFAULT : undefined },
      );
    }
  }

  find([index, ...path]) {
    const row = this.#offered[index];
    return row?.find(path) ?? row?.toggle;
  }
}

function methodRow(id, draft) {
  const [label, hint] = METHODS[id];
  const toggle = new CheckboxField("id", label, { hint, isSwitch: true });
  const common = [
    new TextField("name", "Name at checkout", { placeholder: "The usual name" }),
    moneyField("minimum", "Minimum order", draft, { placeholder: "None" }),
  ];
  const own = {
    bank_transfer: () => [
      new TextField("instructions", "Bank details or instructions", {
        lines: 3,
        hint: "Customers see this text. Saving adds the IBAN and the account holder to it. Add anything else that they need, such as a BIC or an account number. For a method of your own, an address such as https://paypal.me/yourshop becomes a link.",
      }),
      integerField("days", "Time to pay", {
        min: 1,
        max: PAYMENT_DAYS_MAX,
        unit: "days",
        missing: "Enter a whole number of days.",
      }),
    ],
    on_delivery: () => [new TextField("instructions", "Instructions", { lines: 2 })],
  };
  const [instructions, ...others] = own[id]?.() ?? [];
  const limit = new ShippingLimitField();
  const details = h(
    "div",
    { class: "stack" },
    instructions?.element,
    fieldRow(...others, ...common),
    limit.element,
  );
  const element = h(
    "div",
    { class: "panel stack", role: "group", "aria-label": label },
    toggle.element,
    details,
  );
  const fields = [instructions, ...others, ...common, limit].filter(Boolean);
  return Object.assign(new FieldGroup(fields, element), { toggle, details, limit });
}
