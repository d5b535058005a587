// @ts-check
// The dialog “Edit order”, which leads from a customer's wish to the step that fulfils it.

import { openDialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { allows, paymentOf } from "../../lib/order_state.js";
import { awaitsLaterPayment, orderName } from "../orders/order_labels.js";
import { mainSteps } from "../orders/steps/order_steps.js";
import { icon } from "../widgets/icons.js";
import { openSwapDialog } from "./swap_dialog.js";
import { HAS_REFUNDS } from "./swap_refusals.js";

/**
 * @typedef {import("../orders/steps/order_steps.js").Options} Context
 * @typedef {import("../orders/steps/order_steps.js").Done} Done
 * @typedef {Context["account"]} Account
 */

/**
 * A wish without `start` cannot be fulfilled now, and its `hint` says why.
 * @typedef {{ label: string, hint: string, start?: () => void }} Wish
 */

/** Return the steps that edit an order, in the form that order_steps.js describes. */
export function editSteps(/** @type {Api.Order} */ order) {
  if (!allows(order, "edit")) return [];
  const run = (/** @type {Done} */ done, /** @type {Context} */ context) =>
    openEditDialog(order, done, context);
  return [{ name: "edit", label: "Edit order …", className: "", run }];
}

/** @param {Api.Order} order @param {Done} done @param {Context} context */
function openEditDialog(order, done, context) {
  const rows = listWishes(order, done, context).map(({ label, hint, start }) => {
    const text = h("span", {}, h("strong", {}, label), h("span", { class: "hint" }, hint));
    const onclick = () => {
      dialog.close();
      start?.();
    };
    const row = start
      ? h("button", { type: "button", class: "wish", onclick }, text, icon("arrow"))
      : h("div", { class: "wish" }, text);
    return h("li", {}, row);
  });
  const dialog = openDialog({
    title: `Edit order ${orderName(order)}`,
    body: [h("ul", { class: "wishes" }, rows)],
    actions: [h("button", { class: "button", onclick: () => dialog.close() }, "Close")],
  });
}

/** @param {Api.Order} order @param {Done} done @param {Context} context @returns {Wish[]} */
function listWishes(order, done, context) {
  const { buttons, more } = mainSteps(order, context.account);
  const [refund, cancel] = ["refund", "cancel"].map((name) =>
    [...buttons, ...more].find((step) => step.name === name),
  );
  /** @type {import("./swap_dialog.js").RefundAndAdd | undefined} */
  const refundAndAdd =
    refund &&
    ((units, lines) => refund.run(() => openAdditionForm(order, lines), { ...context, units }));
  const swap = (/** @type {boolean} */ startsWithSearch) => () =>
    openSwapDialog(order, done, { ...context, refundAndAdd, startsWithSearch });
  const swaps = [
    {
      label: "Swap an item",
      hint: "For example, L instead of M. The order keeps its number, payment and discount.",
      start: swap(false),
    },
    {
      label: "Swap for an item at another price",
      hint: order.payment
        ? "Keep the price that was paid, or charge the new price in a separate order."
        : "Keep the price in the order. To charge the new price, cancel the order and change a copy.",
      start: swap(true),
    },
  ];
  const add = {
    label: "Add an item",
    hint: "It goes into a second order, which is paid separately and packed with this one.",
    start: () => openAdditionForm(order),
  };
  const remove = {
    label: "Remove an item",
    hint: refund
      ? "Refund it. If you also want to swap an item, do that first."
      : explainNoRefund(context.account),
    start: refund && (() => refund.run(done, context)),
  };
  const copy = () => location.assign(`#new-order?${new URLSearchParams({ copy: order.id })}`);
  const replace = {
    label: "Remove an item, or change the total",
    hint: "Nothing is paid yet, so cancel this order, and change the copy that then opens.",
    start: () => cancel?.run(copy, { ...context, isReplacing: true }),
  };
  const isOwed = paymentOf(order) === "awaited" || awaitsLaterPayment(order);
  return [
    ...(order.refunds?.length ? [{ label: "Swap an item", hint: HAS_REFUNDS }] : swaps),
    add,
    isOwed ? replace : remove,
  ];
}

function explainNoRefund(/** @type {Account} */ account) {
  return account.hasPermission("payments")
    ? "This is a refund, but the order has no payment that can be refunded now."
    : "This is a refund. Ask someone with the Payments permission.";
}

/** Go to the form of an addition. */
function openAdditionForm(
  /** @type {Api.Order} */ { id },
  /** @type {Api.RequestedLine[]} */ lines = [],
) {
  const query = new URLSearchParams({ add: id });
  if (lines.length > 0) query.set("lines", JSON.stringify(lines));
  location.assign(`#new-order?${query}`);
}
