// @ts-check
// Sends a correction of an order, which must not replace a detail that the user has not seen.

import { ApiError } from "../../lib/api.js";
import { isolateText } from "../../lib/format.js";
import { changedMeanwhile } from "../widgets/conditional_write.js";
import { getOrder, updateOrder } from "./order_api.js";

/** @typedef {{ contact?: object, remove?: string[], lines?: { item: string }[] }} Changes */

/** @type {Record<string, string>} */
const LABELS = {
  address: "address",
  billing_address: "billing address",
  "contact.address": "address",
  "contact.email": "email address",
  "contact.name": "name",
  "contact.note": "order note",
  "contact.phone": "phone number",
  vat_id: "VAT ID",
};

/** Return an order's detail at a path such as `contact.email`, `address` or `texts.ITEM`. */
export function valueAt(/** @type {Api.Order} */ order, /** @type {string} */ path) {
  const [field, ...rest] = path.split(".");
  const name = rest.join(".");
  if (field === "texts") return order.lines.find(({ item }) => item === name)?.texts;
  const value = Reflect.get(order, field);
  return (name ? value?.[name] : value) ?? undefined;
}

export class Correction {
  /**
   * @param {Api.Order} order as the user has seen it
   * @param {(current: Api.Order) => void} [show] is called once the user is told of other changes
   */
  constructor(order, show) {
    this.order = order;
    this.show = show;
  }

  /**
   * Resolve to the corrected order. If somebody has changed the same details, fail with their
   * values. The next attempt then replaces those.
   * @param {Changes} body @param {{ key: string, isRetry: boolean }} attempt
   */
  async send(body, attempt) {
    const seen = pathsOf(body).map((path) => [path, valueAt(this.order, path) ?? null]);
    const condition = { expected: Object.fromEntries(seen) };
    try {
      return await updateOrder(this.order, "correct", body, { ...attempt, condition });
    } catch (error) {
      const changed = changedMeanwhile(error);
      if (changed.length === 0) throw error;
      this.order = await getOrder(this.order.id);
      this.show?.(this.order);
      const news = changed.map(({ field }) => describeDetail(this.order, field)).join(" ");
      const advice = "Nothing was saved. Check your changes, and save again.";
      throw new ApiError(
        "conflict",
        `Somebody has corrected this order meanwhile. ${news} ${advice}`,
      );
    }
  }
}

/** Return the paths of the details that a correction replaces. */
function pathsOf(/** @type {Changes} */ { contact = {}, remove = [], lines = [], ...rest }) {
  return [
    ...[...Object.keys(rest), ...remove].map((name) => (name in LABELS ? name : `contact.${name}`)),
    ...Object.keys(contact).map((name) => `contact.${name}`),
    ...lines.map(({ item }) => `texts.${item}`),
  ];
}

function describeDetail(/** @type {Api.Order} */ order, /** @type {string} */ path) {
  const label = LABELS[path] ?? "personal text";
  const value = valueAt(order, path);
  if (!value) return `The ${label} was removed.`;
  const written = { address: order.contact?.address, billing_address: order.billing_label }[path];
  const parts = Array.isArray(value)
    ? value.map(({ text }) => text)
    : [value.name ?? [], (written ?? value).split("\n")].flat();
  return `The ${label} is now “${isolateText(parts.join(", "))}”.`;
}
