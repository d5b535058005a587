// The link from an order's page to the withdrawal form.

import { h } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { isCancelled, stageOf } from "../../lib/order_state.js";
import { linkButton } from "../components.js";

/** Create the button that opens the form for an order, unless there is no contract to leave. */
export function withdrawalLink(order) {
  if (stageOf(order) === "pending" || isCancelled(order)) return null;
  const { id, access_key: key } = order;
  // The key is in the hash, so that it reaches no server's log.
  const query = new URLSearchParams({ order: id, ...(key && { key }) });
  const url = `/withdraw#${query}`;
  return h("div", { class: "order-past" }, linkButton(url, gettext("Withdraw from contract here")));
}
