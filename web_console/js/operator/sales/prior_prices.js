// @ts-check
// The settings for reductions, and the warnings that they share with sales.

import { SALE_NOTICE_DAYS_MAX } from "../../../generated/constants.js";
import { h, setChildren } from "../../lib/dom.js";
import { listSales } from "../items/sale_api.js";
import { warningNotice } from "../widgets/error_notice.js";
import { isMember } from "../widgets/european_union.js";
import { integerField } from "../widgets/fields.js";
import { CheckboxField } from "../widgets/form_dialog.js";

/** @typedef {import("../widgets/shop.js").Shop} Shop */

const PERIOD_SECONDS = 30 * 24 * 3600;

/**
 * Create a warning if the recorded prices do not cover the last 30 days.
 * @param {Shop} shop
 * @param {Api.ListedSales} list
 */
export function historyWarning(shop, { recorded_since: recordedSince }) {
  const now = Date.now() / 1000;
  const since = recordedSince ?? now;
  return (
    now < since + PERIOD_SECONDS &&
    warningNotice(
      `Prices before ${shop.formatDate(since)} are unknown`,
      `For a reduction that starts before ${shop.formatDate(since + PERIOD_SECONDS)}, check ` +
        "yourself that the products were no cheaper in the 30 days before it.",
    )
  );
}

/** Create a warning for a shop in the EU that shows no prior prices. */
export function settingWarning(/** @type {Shop} */ { info }) {
  return (
    isMember(info?.country) &&
    warningNotice(
      "In the EU, a reduction must state the 30-day price",
      "Your shop strikes through the regular price instead. If you sell to consumers, tick " +
        "“Show the lowest price of the previous 30 days” under Settings → Reductions.",
    )
  );
}

/** @param {Api.ListedSales} list */
export function sizeWarning({ large_during_sales: isLarge }) {
  return (
    isLarge &&
    warningNotice(
      "Connected programs may stop working",
      "With the additional prices, your catalogue is too large for get_inventory and " +
        "watch_inventory. Tell whoever wrote such programs. The shop itself is not affected.",
    )
  );
}

/** @param {{ shop: Shop, account: { hasPermission(name: string): boolean } }} context */
export function reductionsSection({ shop, account }) {
  const field = new CheckboxField("prior_prices", "Show the lowest price of the previous 30 days", {
    hint: "It replaces the struck-through price. If it is not higher, no reduction is shown.",
  });
  const loss = warningNotice(
    "Existing reductions may lose their struck-through price",
    "A compare-at price is no longer enough. The shop must have recorded a higher price before.",
  );
  const history = h("div", { class: "stack", role: "status", hidden: true });
  const notice = integerField("sale_notice_days", "Notice of a sale", {
    min: 0,
    max: SALE_NOTICE_DAYS_MAX,
    unit: "days",
    hint: "Anyone can read a sale's prices in the product feed this long before it starts.",
  });
  const showDefault = async () => {
    notice.input.placeholder = "Default";
    if (!account.hasPermission("catalogue")) return;
    const list = await listSales().catch(() => null);
    if (list) notice.input.placeholder = String(list.notice_days);
  };
  return {
    description:
      "In the EU, a reduction must be based on the lowest price in the 30 days before it.",
    fields: [field, notice],
    content: [field.element, loss, history, notice.element],
    update(/** @type {Api.Settings} */ saved) {
      if (saved.sale_notice_days === null && !notice.input.placeholder) showDefault();
      loss.hidden = !field.value || Boolean(saved.prior_prices);
      if (field.value && history.hidden)
        listSales().then(
          (list) => setChildren(history, historyWarning(shop, list), sizeWarning(list)),
          // Reading the sales needs another permission than the settings.
          () => setChildren(history, "The shop may not have recorded 30 days of prices yet."),
        );
      history.hidden = !field.value;
    },
  };
}
