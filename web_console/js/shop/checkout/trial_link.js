// @ts-check
// Checks this browser's trial link, so that no page promises an order that would be refused. Only a
// browser that has such a link loads this.

import { TRIAL_SECONDS } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { gettext } from "../../lib/i18n.js";
import { readStored, storedNames, writeStored } from "../../lib/storage.js";
import { toast } from "../../lib/toast.js";

/**
 * A stored link. `until` is the end of its validity, and is missing until the link is checked.
 *
 * @typedef {{ secret: string, until?: number }} Link
 */

/**
 * Return a function that checks the stored link. A checkout that is refused despite the link
 * removes it too.
 *
 * @param {object} shop
 * @param {import("../settings.js").ShopSettings} shop.settings
 * @param {import("./checkout.js").Checkout} shop.checkout
 */
export function trialLinkChecker({ settings, checkout }) {
  /** @param {Link} [link] */
  function store(link) {
    writeStored("trial", link);
    settings.changed();
  }

  function refuse() {
    toast(gettext("This trial link is not valid. It may be used up or have expired."));
    store();
  }

  checkout.subscribe(() => {
    const { state, error } = checkout;
    const isClosed = state === "refused" && error?.details.reason === "shop_closed";
    if (isClosed && settings.trial) refuse();
    else if (readStored("trial") === null) settings.changed(); // The checkout has used the link.
  });

  return async () => {
    /** @type {Link | null} */
    const link = readStored("trial");
    if (link === null) return settings.changed(); // It was used while this script was loading.
    const until = await validUntil(link);
    // This browser's own checkout may have used the link, or another link may have been opened.
    if (isInCheckout(link) || readStored("trial")?.secret !== link.secret) return;
    if (until > Date.now()) store({ ...link, until });
    else if (link.until === undefined || settings.trial) refuse();
    else store(); // The pages no longer promise an order.
  };
}

/**
 * Return whether a checkout with this link is under way. It may be another tab's, or one that this
 * tab has yet to resume after a reload.
 *
 * @param {Link} link
 */
function isInCheckout({ secret }) {
  const records = storedNames().filter((name) => name.startsWith("checkout."));
  return records.some((name) => readStored(name)?.choices?.trial === secret);
}

/**
 * Ask the server when a link expires. Without an answer, leave the decision to the checkout.
 *
 * @param {Link} link
 */
async function validUntil({ secret, until }) {
  try {
    const { seconds_left } = await api("POST", "/trial-link/check", { body: { trial: secret } });
    return Date.now() + seconds_left * 1000;
  } catch {
    return until ?? Date.now() + TRIAL_SECONDS * 1000;
  }
}
