// @ts-check
// The checkboxes with which the dialog that cancels an order also cancels its additions.
// The server cancels only the order that a call names, so each addition needs a call of its own.

import { ApiError, newIdempotencyKey } from "../../../lib/api.js";
import { openDialog } from "../../../lib/dialog.js";
import { h } from "../../../lib/dom.js";
import { isCancelled, isShipped } from "../../../lib/order_state.js";
import { CheckboxField } from "../../widgets/form_dialog.js";
import { getOrder, updateOrder } from "../order_api.js";
import { listUnits, orderLink } from "../order_copies.js";
import { orderName } from "../order_labels.js";

/** @typedef {{ addition: Api.Order, error: ApiError }} Failure */

/** Resolve to an order's uncancelled additions. */
export async function loadAdditions(/** @type {Api.Order} */ { additions = [] }) {
  /** @type {Api.Order[]} */
  const loaded = await Promise.all(additions.map(({ id }) => getOrder(id)));
  return loaded.filter((addition) => !isCancelled(addition));
}

/** The checkbox for one addition. */
export class AdditionBox extends CheckboxField {
  /**
   * @param {Api.Order} addition
   * @param {{ refund: string, checked: boolean }} options `refund` says what the customer gets
   *   back. A shipped addition always starts unticked, because its goods may not have come back.
   */
  constructor(addition, { refund, checked }) {
    const name = `the addition, order ${orderName(addition)}`;
    super(
      `also-${addition.id}`,
      isShipped(addition) ? `Also mark ${name}, as returned` : `Also cancel ${name}`,
      {
        hint: `${listUnits(addition.lines, addition.lines)}. ${refund}`,
        checked: checked && !isShipped(addition),
      },
    );
    this.addition = addition;
  }
}

/**
 * Cancel the ticked additions, and resolve to the failures. One failure does not stop the others.
 * @param {AdditionBox[]} boxes @param {object} body the arguments that cancelled the first order
 */
export async function cancelAdditions(boxes, body) {
  /** @type {Failure[]} */
  const failures = [];
  for (const { addition } of boxes.filter((box) => box.value)) {
    const returned = isShipped(addition) || undefined;
    try {
      await updateOrder(addition, "cancel", { ...body, returned }, { key: newIdempotencyKey() });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      failures.push({ addition, error });
    }
  }
  return failures;
}

/** Open a dialog that lists the additions that could not be cancelled, if there are any. */
export function reportFailures(/** @type {Failure[]} */ failures) {
  if (failures.length === 0) return;
  const close = () => dialog.close();
  const rows = failures.map(({ addition, error }) => {
    const link = orderLink(addition, `Order ${orderName(addition)}`);
    link.addEventListener("click", close);
    return h("p", {}, link, `: ${error.message}`);
  });
  const dialog = openDialog({
    title: failures.every(({ error }) => error.outcomeUnknown)
      ? "An addition may not have been cancelled"
      : "Not every addition was cancelled",
    body: [h("p", { class: "muted" }, "The first order is cancelled. Check these orders:"), rows],
    actions: [h("button", { class: "button", onclick: close }, "Close")],
  });
}
