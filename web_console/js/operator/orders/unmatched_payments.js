// The payments that could not pay for their order, and so are due to be refunded.

import { CONTACT_CHARACTERS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatMoney, isolateText } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { errorNotice } from "../widgets/error_notice.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { attempt, beforeWrite } from "../widgets/requests.js";
import { section, table } from "../widgets/sections.js";
import { orderName } from "./order_labels.js";

const REASONS = {
  wrong_amount: "The amount is not the order's total",
  already_paid: "The order was already paid",
  unknown_order: "The order does not exist",
};

/** Resolve to the unmatched payments that are due, or to none if `account` may not see them. */
export async function listUnmatchedPayments(account) {
  if (!account.hasPermission("payments")) return [];
  return (await api("GET", "/payments/unmatched")).payments;
}

/** Open the dialog that records a second payment for an order, as an unmatched payment. */
export function openAnotherPaymentDialog(order, account) {
  const listReferences = async () =>
    (await listUnmatchedPayments(account))
      .filter((each) => each.order === order.id)
      .map((each) => each.reference);
  const warnedOf = new Set();
  const send = async ({ reference }, { key, isRetry }) => {
    const recorded = await beforeWrite(listReferences());
    if (recorded.includes(reference)) {
      if (isRetry) return;
      throw duplicateReferenceError();
    }
    if (recorded.some((each) => !warnedOf.has(each))) {
      for (const each of recorded) warnedOf.add(each);
      throw alreadyListedError(recorded);
    }
    const body = { amount: order.total, reference, another_payment: true };
    try {
      await api("POST", `/orders/${encodeURIComponent(order.id)}/payment`, { body, key });
    } catch (error) {
      // The order refuses the payment, and the shop then records it as unmatched.
      if (error.code !== "conflict") throw error;
    }
    if (!(await listReferences()).includes(reference)) throw duplicateReferenceError();
  };
  openFormDialog({
    title: `Record another payment for order ${orderName(order)}`,
    description:
      `Use this if the customer has paid the ${formatMoney(order.total, order)} twice. The second ` +
      "payment is listed under “Unmatched payments”, for you to refund. The customer gets no email.",
    fields: [
      new TextField("reference", "Reference", {
        hint: "Required. If the first payment had the same one, add the date.",
        required: true,
        missing: "Enter a payment reference.",
        maxlength: CONTACT_CHARACTERS_MAX,
        spellcheck: "false",
      }),
    ],
    confirmLabel: "Record payment",
    send,
    done: () => toast("Payment recorded. It is listed above the orders until you refund it."),
  });
}

function duplicateReferenceError() {
  const problem = "A payment with this reference is already recorded. Enter another reference.";
  return new ApiError("conflict", problem, { details: { field: "reference" } });
}

function alreadyListedError(references) {
  const names = references.map((each) => `“${isolateText(each)}”`).join(", ");
  return new ApiError(
    "conflict",
    `“Unmatched payments” already lists ${names} for this order. If yours is the same money, ` +
      "click “Cancel”. If it is a further payment, click “Record payment” again.",
  );
}

function explain(payments) {
  const isStripe = ({ provider }) => provider === "stripe";
  const sentences = ["This money arrived, but could not pay for an order."];
  if (payments.some(isStripe)) {
    sentences.push(
      "Part of a Stripe payment may already be refunded.",
      "Refund whatever is left of it in Stripe's dashboard.",
    );
    if (!payments.every(isStripe)) sentences.push("Send the other payments back to their payers.");
  } else sentences.push("Send it back to the payer.");
  if (payments.some(({ reason }) => reason === "unknown_order"))
    sentences.push("If a restore has lost the order, first check whether you shipped it.");
  return sentences.join(" ");
}

/** The card that lists the unmatched payments. It is empty if there are none. */
export class UnmatchedPayments {
  element = h("div", {});
  #shownSignature = "";

  constructor(shop, account, onResolved = () => {}) {
    Object.assign(this, { shop, account, onResolved });
  }

  async load() {
    const showError = (error) => {
      this.#shownSignature = "";
      setChildren(this.element, errorNotice(error, { read: true }));
    };
    await attempt(async () => {
      this.#show(await listUnmatchedPayments(this.account));
    }, showError);
  }

  #show(payments) {
    const signature = JSON.stringify(payments);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    setChildren(
      this.element,
      payments.length > 0 &&
        section(
          "unmatched",
          "Unmatched payments",
          explain(payments),
          table(
            "Unmatched payments",
            ["Amount", "Noticed", "Reference", "Problem", ""],
            payments.map((payment) => this.#cells(payment)),
          ),
        ),
    );
  }

  #cells(payment) {
    const { order, reference, reason, provider } = payment;
    const problem = REASONS[reason] ?? reason;
    return [
      this.#formatAmount(payment),
      this.shop.formatDateTime(payment.received_at),
      [provider === "stripe" && "Stripe ", h("bdi", { class: "mono wrap-anywhere" }, reference)],
      reason === "unknown_order"
        ? problem
        : h("a", { href: `#orders/${encodeURIComponent(order)}` }, problem),
      h(
        "button",
        { type: "button", class: "button small", onclick: () => this.#resolve(payment) },
        "Mark as refunded …",
      ),
    ];
  }

  #resolve(payment) {
    const { order, reference, provider } = payment;
    const named = `the payment ${isolateText(reference)}`;
    const what =
      provider === "stripe" ? `whatever is left of ${named} in Stripe's dashboard` : named;
    openFormDialog({
      title: `Mark ${this.#formatAmount(payment)} as refunded?`,
      description: `Refund ${what} first. This only records it.`,
      confirmLabel: "Mark as refunded",
      send: (_, { key }) =>
        api("POST", "/payments/unmatched/resolve", { body: { order, reference }, key }),
      done: () => {
        toast("Payment marked as refunded.");
        this.load();
        this.onResolved();
      },
    });
  }

  #formatAmount({ amount, currency }) {
    if (!currency || currency === this.shop.info?.currency) return formatMoney(amount);
    const format = new Intl.NumberFormat("en-US", { style: "currency", currency });
    return formatMoney(amount, {
      currency,
      decimals: format.resolvedOptions().maximumFractionDigits,
    });
  }
}
