// What can be done to an order, the usual next step first.

import { isolated, money } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { TextField, TickField, ask } from "./ask.js";
import { handle } from "./order_calls.js";
import { orderName, owesRefund } from "./order_words.js";

/**
 * The steps of an order as `{ name, label, look, aside, take }`. `take(done, { key })`
 * begins one, and `done` gets the order as it is then; one that asks nothing fails with an
 * ApiError. What is `aside` is rarely wanted, and stands with what it is about.
 */
export function stepsOf(order, person) {
  const { status, delivery = "open", payment } = order;
  const steps = [];
  if (owesRefund(order)) steps.push(PAY_BACK);
  if (status === "unpaid") steps.push(CONFIRM_PAYMENT);
  if (status === "placed") {
    if (delivery === "open") steps.push(PACK, SHIP);
    if (delivery === "packed") steps.push(SHIP, UNPACK);
    if (delivery === "shipped") steps.push(TRACKING);
  }
  steps.push(PRINT);
  if (status !== "cancelled") steps.push(delivery === "shipped" ? TAKE_BACK : CANCEL);
  const awaited =
    owesRefund(order) ||
    status === "unpaid" ||
    (status === "placed" && ["open", "packed"].includes(delivery));
  if (status !== "unpaid" && !payment) steps.push(CONFIRM_PAYMENT);
  const allowed = steps.filter(
    ([name]) => person.may("payments") || !["payment", "refund"].includes(name),
  );
  return allowed.map(([name, label, look, take], index) => ({
    name,
    label,
    look: awaited && index === 0 && name !== "print" ? "primary" : look,
    aside: name === "payment" && status !== "unpaid",
    take: (done, options) => take(order, done, options),
  }));
}

/** Mark an order without asking. */
export function mark(order, delivery, options) {
  return handle(order, "mark", { delivery }, options);
}

const PACK = ["packed", "Mark as packed", "", marking("packed", "is packed")];
const UNPACK = ["open", "Not packed yet", "", marking("open", "is to be packed again")];
const SHIP = [
  "shipped",
  "Ship …",
  "",
  (order, done) =>
    ship(order, done, {
      title: `Ship order ${orderName(order)}`,
      confirm: "It is on its way",
      said: "is on its way",
    }),
];
const TRACKING = [
  "tracking",
  "Change the tracking …",
  "",
  (order, done) =>
    ship(order, done, {
      title: `Tracking of order ${orderName(order)}`,
      confirm: "Save",
      said: "has its tracking",
    }),
];
const CONFIRM_PAYMENT = ["payment", "Confirm a payment …", "", confirmPayment];
const PAY_BACK = ["refund", "It is paid back …", "", payBack];
const PRINT = ["print", "Print slip", "", () => print()];
const CANCEL = [
  "cancel",
  "Cancel the order …",
  "quiet away",
  (order, done) =>
    cancel(order, done, {
      title: `Cancel order ${orderName(order)}?`,
      confirm: "Cancel the order",
      said: "is cancelled",
    }),
];
const TAKE_BACK = [
  "cancel",
  "Take it back …",
  "quiet away",
  (order, done) =>
    cancel(order, done, {
      title: `Take order ${orderName(order)} back?`,
      confirm: "It has come back",
      said: "is taken back",
    }),
];

/** A step that needs no words: it can be taken back. */
function marking(delivery, said) {
  return async (order, done, options) => {
    const now = await mark(order, delivery, options);
    toast(`Order ${orderName(order)} ${said}.`);
    done(now);
  };
}

function ship(order, done, { title, confirm, said }) {
  ask({
    title,
    fields: [
      new TextField("tracking", "Tracking number", {
        hint: "The customer sees it. Leave it empty where there is none.",
        value: order.tracking ?? "",
        maxlength: 200,
        spellcheck: "false",
      }),
      ...noteFields("Shown on the order's page, and in the mail that says it was sent."),
    ],
    confirm,
    send: ({ tracking = "", ...notes }, options) =>
      handle(order, "mark", { delivery: "shipped", tracking, ...notes }, options),
    done: finished(order, said, done),
  });
}

function cancel(order, done, { title, confirm, said }) {
  const paid = order.payment && !order.payment.refund;
  ask({
    title,
    says: `This cannot be undone.${
      paid
        ? ` ${money(order.payment.amount, order)} was paid: it is listed as to be paid back.`
        : ""
    }`,
    fields: [
      new TickField("restock", "Put the stock back", {
        ticked: true,
        hint: "Untick it where the goods cannot be sold again.",
      }),
      new TextField("reason", "Reason", { hint: "The customer sees it.", maxlength: 500 }),
    ],
    confirm,
    danger: true,
    refuse: "Leave it as it is",
    send: (body, options) => handle(order, "cancel", body, options),
    done: finished(order, said, done),
  });
}

function confirmPayment(order, done) {
  ask({
    title: `Has order ${orderName(order)} been paid?`,
    says: `${money(order.total, order)} has to be there, all of it.${
      order.status === "cancelled"
        ? " The order is cancelled, so that it will be listed as to be paid back."
        : ""
    }`,
    fields: [
      new TextField("reference", "Reference", {
        hint: "What finds the payment again: the bank's number, or “cash”. The customer sees it.",
        missing: "Say how it was paid.",
        maxlength: 200,
        spellcheck: "false",
      }),
    ],
    confirm: `${money(order.total, order)} is paid`,
    send: ({ reference }, options) =>
      handle(order, "payment", { amount: order.total, reference }, options),
    done: finished(order, "is paid", done),
  });
}

function payBack(order, done) {
  const { amount, reference } = order.payment;
  ask({
    title: `Is ${money(amount, order)} paid back?`,
    says:
      `It was paid for order ${orderName(order)} by ${isolated(reference)}. Pay it back first:` +
      " this only notes that it is done.",
    fields: noteFields("Shown on the order's page."),
    confirm: "It is paid back",
    send: (body, options) => handle(order, "refund", body, options),
    done: finished(order, "is paid back", done),
  });
}

function noteFields(hint) {
  return [
    new TextField("note", "Message to the customer", { hint, maxlength: 500 }),
    new TextField("internal_note", "Internal note", { hint: "Only staff see it.", maxlength: 500 }),
  ];
}

function finished(order, said, done) {
  return (now) => {
    toast(`Order ${orderName(order)} ${said}.`);
    done(now);
  };
}
