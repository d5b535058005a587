// Warns that hosts sell on different terms, because their [shop] sections differ.

import { shopNotices } from "../widgets/shop_notices.js";
import { formatList } from "../widgets/words.js";

let disputedKeys = [];

/** Show a report's `shop_differences`, or remove the notice if there are none. */
export function showShopSectionNotice(differences) {
  disputedKeys = differences?.keys ?? [];
  const notice = differences && {
    title: "Your servers sell on different terms",
    text:
      `Customers get other values for ${formatList(differences.keys)} on ` +
      `${formatList(differences.processes)} than on this server. Check these values under ` +
      "Settings: the next save there applies them to all servers.",
    isUrgent: true,
  };
  shopNotices.set("servers", notice ? [notice] : []);
}

/**
 * Return those of the unsaved `settings` on which the servers disagree. The first save must name
 * them, because a load balancer may send it to another server than the one that filled the form.
 */
export function disputedValues(settings) {
  const keys = settings.version === 0 ? disputedKeys : [];
  return Object.fromEntries(keys.map((key) => [key, settings[key]]));
}
