// What an order's state is called, and which orders a person looks for.

import { h } from "../lib/dom.js";

/** What the list can show: its name, and what is searched for. */
export const FILTERS = {
  "to-pack": ["To pack", { status: "placed", delivery: "open" }],
  packed: ["Packed", { status: "placed", delivery: "packed" }],
  shipped: ["Shipped", { status: "placed", delivery: "shipped" }],
  unpaid: ["Unpaid", { status: "unpaid" }],
  "pay-back": ["To pay back", { refund: true }],
  cancelled: ["Cancelled", { status: "cancelled" }],
  all: ["All", {}],
};

const DELIVERIES = {
  open: ["To pack", "accent"],
  packed: ["Packed", "accent"],
  shipped: ["Shipped", "ok"],
  returned: ["Returned", ""],
};

/** An order's state in words, and its tone. */
export function stateOf({ status, delivery = "open" }) {
  if (status === "unpaid") return ["Unpaid", "warn"];
  if (status === "cancelled") {
    return [delivery === "returned" ? "Taken back" : "Cancelled", ""];
  }
  return DELIVERIES[delivery];
}

/** Whether what was paid for an order has to be paid back. */
export function owesRefund({ payment }) {
  return payment?.refund === "due";
}

/** What has become of an order since it was `before`, in words; null for nothing. */
export function newsOf(before, now) {
  const [state] = stateOf(now);
  if (state !== stateOf(before)[0]) return `is now “${state}”`;
  if (owesRefund(now) === owesRefund(before)) return null;
  return owesRefund(now) ? "has to be paid back now" : "is already paid back";
}

/** An order's state as badges. */
export function badges(order) {
  const [word, tone] = stateOf(order);
  return [
    h("span", { class: `badge ${tone}` }, word),
    owesRefund(order) ? h("span", { class: "badge bad" }, "To pay back") : null,
  ];
}

/** Who shops without an account has a name that begins so; alone, a deleted account. */
const GUEST = "~";

export function isGuest(user) {
  return user?.startsWith(GUEST) ?? false;
}

/** What to call a user whom nobody has asked for a name. */
export function userName(user) {
  if (!user || user === GUEST) return "Account deleted";
  return isGuest(user) ? "Guest" : user;
}

/** What people call an order; those of early releases have an id alone. */
export function orderName({ number, id }) {
  return String(number ?? id);
}

/** What an order's history calls a change. */
export const CHANGES = {
  open: "Back to packing",
  packed: "Packed",
  shipped: "Shipped",
  returned: "Returned",
  cancelled: "Cancelled",
  paid: "Paid",
  refunded: "Paid back",
  settled: "Paid",
  unpaid: "Waits for payment",
  placed: "Placed",
};
