// @ts-check
// The steps that pack an order, and that ship it or hand it over.

import { CONTACT_CHARACTERS_MAX } from "../../../../generated/constants.js";
import { toast } from "../../../lib/toast.js";
import { openFormDialog, TextField } from "../../widgets/form_dialog.js";
import { capitalise } from "../../widgets/words.js";
import { updateOrder } from "../order_api.js";
import { nameLinkedOrders } from "../order_copies.js";
import { listOrders, orderName } from "../order_labels.js";
import { loadPartners, PartnerChoices } from "../order_partners.js";
import { describeBilling, loadWithdrawalWarnings, openShippingDialog } from "../shipping_dialog.js";
import { holdsOf } from "../shipping_holds.js";
import { noteFields, onSuccess } from "./step_forms.js";

/** @import { Done, Options, Run } from "./order_steps.js" */

export const PACK = packStep("Mark as packed", "packed");
export const READY = packStep("Mark as ready to collect", "ready to collect");
export const UNPACK = { name: "open", label: "Mark as unpacked", run: unpack };
export const SHIP = { name: "shipped", label: "Mark as shipped …", run: ship };
export const COLLECTED = { name: "shipped", label: "Mark as collected …", run: markCollected };
export const TRACKING = { name: "tracking", label: "Edit tracking …", run: editTracking };
export const PRINT = { name: "print", label: "Print packing slip", run: () => print() };

/**
 * Set an order's delivery status without asking for confirmation.
 * @param {Api.Order} order @param {string} delivery @param {{ key: string }} options
 */
export function setDelivery(order, delivery, options) {
  return updateOrder(order, "mark", { delivery }, options);
}

/** Create the step that packs an order. It can be undone, so it asks only if there is a hold. */
function packStep(/** @type {string} */ label, /** @type {string} */ status) {
  /** @type {Run} */
  const run = async (order, done, options) => {
    if (holdsOf(order).length === 0) {
      onSuccess(order, `marked as ${status}`, done)(await setDelivery(order, "packed", options));
    } else {
      const form = { title: `Pack order ${orderName(order)}?`, confirmLabel: label };
      await confirmDelivery(order, "packed", status, form, done, options);
    }
  };
  return { name: "packed", label, run };
}

/** @type {Run} */
async function unpack(order, done, options) {
  onSuccess(order, "marked as unpacked", done)(await setDelivery(order, "open", options));
}

/** @type {Run} */
function ship(order, done, options) {
  const form = {
    title: `Ship order ${orderName(order)}`,
    fields: trackingFields(order, options),
    confirmLabel: "Mark as shipped",
  };
  return confirmDelivery(order, "shipped", "shipped", form, done, options);
}

/** @type {Run} */
function markCollected(order, done, options) {
  const form = {
    title: `Mark order ${orderName(order)} as collected?`,
    fields: options.account.isPacker ? [] : noteFields("Shown on the order's page."),
    confirmLabel: "Mark as collected",
  };
  return confirmDelivery(order, "shipped", "collected", form, done, options);
}

/**
 * Open the dialog that sets the delivery status of an order and its partners, unless the user
 * leaves the page while its warnings are loading. `status` is the name of that status.
 * @param {Api.Order} order @param {string} delivery @param {string} status
 * @param {{ title: string, confirmLabel: string, fields?: TextField[] }} form @param {Done} done
 * @param {Options} options
 */
async function confirmDelivery(
  order,
  delivery,
  status,
  { fields = [], ...form },
  done,
  { account },
) {
  const { hash } = location;
  const [withdrawals, partners] = await Promise.all([
    delivery === "shipped" && loadWithdrawalWarnings(account, [order]),
    loadPartners(order),
  ]);
  if (location.hash !== hash) return;
  const choices = new PartnerChoices(order, partners, delivery, status);
  const hasTracking = fields.some(({ name }) => name === "tracking");
  const dialog = {
    ...form,
    description: delivery === "shipped" && describeBilling([order]),
    notice: [withdrawals, choices.warnings, choices.amountNotices],
    fields: [...choices.fields, ...fields],
    send: (
      /** @type {Record<string, unknown>} */ values,
      /** @type {{ key: string, isRetry: boolean }} */ options,
    ) => choices.mark(hasTracking ? withTracking(values) : values, options),
    done: (/** @type {Api.Order} */ updated) => {
      toast(`${capitalise(listOrders(choices.marked))} marked as ${status}.`);
      done(updated);
    },
  };
  openShippingDialog([order], dialog);
}

/** @type {Run} */
function editTracking(order, done, options) {
  const linked = order.tracking && nameLinkedOrders(order);
  openFormDialog({
    title: `Tracking for order ${orderName(order)}`,
    description: linked && `The change also applies to ${linked}, if the number is the same there.`,
    fields: trackingFields(order, options),
    confirmLabel: "Save",
    send: (values, options) =>
      updateOrder(order, "mark", { delivery: "shipped", ...withTracking(values) }, options),
    done: onSuccess(order, "updated", done),
  });
}

function trackingFields(/** @type {Api.Order} */ order, /** @type {Options} */ { account }) {
  const hint = "Shown on the order's page, and in the shipping email.";
  return [
    new TextField("tracking", "Tracking number", {
      hint: "Optional. Visible to the customer.",
      value: order.tracking ?? "",
      maxlength: CONTACT_CHARACTERS_MAX,
      spellcheck: "false",
    }),
    ...(account.isPacker ? [] : noteFields(hint)),
  ];
}

/** Return a form's values with an empty text for a missing number, which removes a stored one. */
function withTracking(/** @type {Record<string, unknown>} */ values) {
  return { ...values, tracking: values.tracking ?? "" };
}
