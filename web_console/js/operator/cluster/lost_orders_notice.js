// @ts-check
// Warns that the shop runs on an old copy of its data, and so uses numbers again.

import { shopNotices } from "../widgets/shop_notices.js";

const NOTICE = {
  title: "The shop has lost recent orders",
  text:
    "It runs on an old copy of its data, and gives order and invoice numbers out again. Tell " +
    "whoever runs your server at once. The Cluster tab says how to get the orders back.",
  isUrgent: true,
};

/**
 * Show the notice while a cluster report lists the problem `backup_ahead`.
 * @param {{ kind: string }[]} [problems]
 */
export function showLostOrdersNotice(problems = []) {
  const hasLostOrders = problems.some(({ kind }) => kind === "backup_ahead");
  shopNotices.set("lost orders", hasLostOrders ? [NOTICE] : []);
}
