// The steps that staff can take on an order, such as packing, shipping and refunding it.

import { formatMoney, isolateText } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { CheckboxField, openFormDialog, TextField } from "./form_dialog.js";
import { updateOrder } from "./order_api.js";
import { orderName, owesRefund } from "./order_labels.js";

/**
 * Return the steps available for an order, the most likely one first.
 *
 * Each is `{ name, label, className, secondary, run }`. `run(done, { key })` starts the step and
 * passes the updated order to `done`. A step without a dialog throws an ApiError if it fails. A
 * `secondary` step is rarely needed, and appears in the payment card instead of the header.
 */
export function availableSteps(order, account) {
  const { status, delivery = "open", payment } = order;
  const steps = [];
  if (owesRefund(order)) steps.push(REFUND);
  if (status === "unpaid") steps.push(CONFIRM_PAYMENT);
  if (status === "placed") {
    if (delivery === "open") steps.push(PACK, SHIP);
    if (delivery === "packed") steps.push(SHIP, UNPACK);
    if (delivery === "shipped") steps.push(TRACKING);
  }
  steps.push(PRINT);
  if (status !== "cancelled") steps.push(delivery === "shipped" ? RETURN : CANCEL);
  const needsAction =
    owesRefund(order) ||
    status === "unpaid" ||
    (status === "placed" && ["open", "packed"].includes(delivery));
  if (status !== "unpaid" && !payment) steps.push(CONFIRM_PAYMENT);
  const allowed = steps.filter(
    ([name]) => account.hasPermission("payments") || !["payment", "refund"].includes(name),
  );
  return allowed.map(([name, label, className, run], index) => ({
    name,
    label,
    className: needsAction && index === 0 && name !== "print" ? "primary" : className,
    secondary: name === "payment" && status !== "unpaid",
    run: (done, options) => run(order, done, options),
  }));
}

/** Set an order's delivery status without asking for confirmation. */
export function setDelivery(order, delivery, options) {
  return updateOrder(order, "mark", { delivery }, options);
}

const PACK = ["packed", "Mark as packed", "", markStep("packed", "marked as packed")];
const UNPACK = ["open", "Mark as unpacked", "", markStep("open", "marked as unpacked")];
const SHIP = [
  "shipped",
  "Mark as shipped …",
  "",
  (order, done) =>
    ship(order, done, {
      title: `Ship order ${orderName(order)}`,
      confirmLabel: "Mark as shipped",
      outcome: "marked as shipped",
    }),
];
const TRACKING = [
  "tracking",
  "Edit tracking …",
  "",
  (order, done) =>
    ship(order, done, {
      title: `Tracking for order ${orderName(order)}`,
      confirmLabel: "Save",
      outcome: "updated",
    }),
];
const CONFIRM_PAYMENT = ["payment", "Mark as paid …", "", confirmPayment];
const REFUND = ["refund", "Mark as refunded …", "", recordRefund];
const PRINT = ["print", "Print packing slip", "", () => print()];
const CANCEL = [
  "cancel",
  "Cancel order …",
  "quiet away",
  (order, done) =>
    cancel(order, done, {
      title: `Cancel order ${orderName(order)}?`,
      confirmLabel: "Cancel order",
      outcome: "cancelled",
    }),
];
const RETURN = [
  "cancel",
  "Mark as returned …",
  "quiet away",
  (order, done) =>
    cancel(order, done, {
      title: `Mark order ${orderName(order)} as returned?`,
      confirmLabel: "Mark as returned",
      outcome: "marked as returned",
    }),
];

/** Create a step that needs no confirmation, because it can be undone. */
function markStep(delivery, outcome) {
  return async (order, done, options) => {
    const updated = await setDelivery(order, delivery, options);
    toast(`Order ${orderName(order)} ${outcome}.`);
    done(updated);
  };
}

function ship(order, done, { title, confirmLabel, outcome }) {
  openFormDialog({
    title,
    fields: [
      new TextField("tracking", "Tracking number", {
        hint: "Optional. Visible to the customer.",
        value: order.tracking ?? "",
        maxlength: 200,
        spellcheck: "false",
      }),
      ...noteFields("Shown on the order's page, and in the shipping email."),
    ],
    confirmLabel,
    send: ({ tracking = "", ...notes }, options) =>
      updateOrder(order, "mark", { delivery: "shipped", tracking, ...notes }, options),
    done: onSuccess(order, outcome, done),
  });
}

function cancel(order, done, { title, confirmLabel, outcome }) {
  const paid = order.payment && !order.payment.refund;
  openFormDialog({
    title,
    description: `This cannot be undone.${
      paid
        ? ` ${formatMoney(order.payment.amount, order)} was paid, so the order will be listed under “Refund due”.`
        : ""
    }`,
    fields: [
      new CheckboxField("restock", "Restock items", {
        checked: true,
        hint: "Untick this if the items cannot be sold again.",
      }),
      new TextField("reason", "Reason", { hint: "Visible to the customer.", maxlength: 500 }),
    ],
    confirmLabel,
    danger: true,
    cancelLabel: "Go back",
    send: (body, options) => updateOrder(order, "cancel", body, options),
    done: onSuccess(order, outcome, done),
  });
}

function confirmPayment(order, done) {
  openFormDialog({
    title: `Mark order ${orderName(order)} as paid?`,
    description: `Confirm that you have received the full ${formatMoney(order.total, order)}.${
      order.status === "cancelled"
        ? " The order is cancelled, so it will be listed under “Refund due”."
        : ""
    }`,
    fields: [
      new TextField("reference", "Reference", {
        hint: "For example, the bank's transaction number or “cash”. Visible to the customer.",
        missing: "Enter a payment reference.",
        maxlength: 200,
        spellcheck: "false",
      }),
    ],
    confirmLabel: "Mark as paid",
    send: ({ reference }, options) =>
      updateOrder(order, "payment", { amount: order.total, reference }, options),
    done: onSuccess(order, "marked as paid", done),
  });
}

function recordRefund(order, done) {
  const { amount, reference } = order.payment;
  openFormDialog({
    title: `Mark ${formatMoney(amount, order)} as refunded?`,
    description:
      `Order ${orderName(order)} was paid with the ` +
      `reference ${isolateText(reference)}. Send the refund first. This only records it.`,
    fields: noteFields("Shown on the order's page."),
    confirmLabel: "Mark as refunded",
    send: (body, options) => updateOrder(order, "refund", body, options),
    done: onSuccess(order, "marked as refunded", done),
  });
}

function noteFields(hint) {
  return [
    new TextField("note", "Message to the customer", { hint, maxlength: 500 }),
    new TextField("internal_note", "Internal note", {
      hint: "Visible only to staff.",
      maxlength: 500,
    }),
  ];
}

function onSuccess(order, outcome, done) {
  return (updated) => {
    toast(`Order ${orderName(order)} ${outcome}.`);
    done(updated);
  };
}
