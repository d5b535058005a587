// @ts-check
// Explains which orders keep a customer's data from being erased.

import { ApiError } from "../../lib/api.js";
import { formatList } from "../widgets/words.js";
import { describeDebt, isDebt } from "./debt_warning.js";
import { getOrder } from "./order_api.js";
import { listOrders } from "./order_labels.js";

/**
 * Throw an erasure's error again, with any open orders that have caused it, and their debts.
 *
 * @param {ApiError} error
 * @returns {Promise<never>}
 */
export async function nameOpenOrders(error) {
  /** @type {string[] | undefined} */
  const ids = error.details?.orders;
  if (!ids) throw error;
  const open = await Promise.all(ids.map((id) => getOrder(id).catch(() => ({ id }))));
  const owed = open.filter((order) => "status" in order).filter(isDebt);
  const others = open.filter(({ id }) => !owed.some((order) => order.id === id));
  const debts = owed.map(describeDebt);
  const sentences = [
    others.length > 0 && `${error.message} Still open: ${listOrders(others)}.`,
    debts.length > 0 &&
      `This customer still owes you ${formatList(debts)}. Their data can be erased once you ` +
        "have marked that as paid, or 90 days after it was due.",
  ];
  throw new ApiError(error.code, sentences.filter(Boolean).join(" "));
}
