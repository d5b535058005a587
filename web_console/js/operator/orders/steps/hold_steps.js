// @ts-check
// The steps that end an order's wait for a pre-ordered item, or an app's hold.

import { isolateText } from "../../../lib/format.js";
import { getItems } from "../../items/item_api.js";
import { openArrival, openRelease } from "../../preorders/arrival_dialog.js";
import { openFormDialog } from "../../widgets/form_dialog.js";
import { holderName } from "../app_titles.js";
import { updateOrder } from "../order_api.js";
import { awaitedLine } from "../order_labels.js";
import { onSuccess } from "./step_forms.js";

/** @import { Definition, Run } from "./order_steps.js" */

/**
 * Create a step for each item that an order waits for, the earliest first.
 * @param {Api.Order} order @returns {Definition[]}
 */
export function arrivalSteps({ lines }) {
  const awaited = lines.filter(({ waiting }) => waiting);
  awaited.sort((a, b) => (a.preorder_date ?? "").localeCompare(b.preorder_date ?? ""));
  return awaited.map((line) => ({
    name: `arrival-${line.item}`,
    label: awaited.length === 1 ? "Record arrival …" : `Record arrival of ${line.name}\u00a0…`,
    run: (_order, _done, { reload }) => openArrivalOrRelease(line, reload),
  }));
}

/** Open the arrival dialog. If the item is no longer a pre-order, offer to release its orders. */
async function openArrivalOrRelease(
  /** @type {Api.ShownLine} */ { item, name },
  /** @type {() => void} */ reload,
) {
  const { preorder_date, track_stock } = (await getItems([item])).get(item) ?? {};
  const entry = { item, name, preorder_date, track_stock };
  if (preorder_date) openArrival([entry], reload, reload);
  else openRelease(entry, reload);
}

/** Create the step that ends one hold, so that a hold that was added meanwhile remains. */
export function releaseStep(
  /** @type {Api.Order} */ held,
  /** @type {string} */ holder,
  /** @type {Api.AppTitle[]} */ appTitles,
) {
  const preorder = awaitedLine(held, holder);
  const action = preorder ? "Stop waiting for" : "Release the hold of";
  const name = preorder?.name ?? holderName(held, holder, appTitles);
  /** @type {Run} */
  const run = (order, done) =>
    openFormDialog({
      title: `${action} ${isolateText(name)}?`,
      description: preorder
        ? "Do this if you have the units for this order. Other orders keep waiting, and the stock does not change."
        : "First check in that app why it holds the order.",
      confirmLabel: preorder ? "Stop waiting" : "Release",
      send: (_, options) => updateOrder(order, "release", { holder }, options),
      done: onSuccess(order, "updated", done),
    });
  const label = preorder && held.held_by?.length === 1 ? "Stop waiting" : `${action} ${name}`;
  return { name: `release-${holder}`, label: `${label}\u00a0…`, run };
}
