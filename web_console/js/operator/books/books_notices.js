// The warnings about the books: no series yet, lost documents and missing numbers.

import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { warningNotice } from "../widgets/error_notice.js";
import { attempt } from "../widgets/requests.js";
import { todoRow } from "../widgets/todo.js";

/** Create the notice that tells an upgraded shop to start its first series. */
export function noSeriesNotice(account) {
  const canStart = account.hasPermission("settings");
  return warningNotice(
    "Start an invoice series to keep books",
    "Until then, invoices are not stored, their numbers have gaps, and there is no journal or " +
      "tax report. Your older invoices are then added, and keep their numbers." +
      (canStart ? "" : " Ask someone who may change the settings."),
    canStart &&
      h("a", { class: "button small", href: "#settings?show=invoices" }, "Set up invoices"),
  );
}

/** Create the to-do row for a shop without a series. */
export function noSeriesRow() {
  return todoRow({
    title: "Start an invoice series to keep books",
    text: "Until then, invoices are not stored, and there is no journal or tax report.",
    label: "Set up invoices",
    href: "#settings?show=invoices",
  });
}

/** Resolve to whether the shop lacks a series that `account` could start now. */
export async function needsSeries(account) {
  if (!account.hasPermission("settings")) return false;
  // If this fails, the page reports an outage anyway.
  const series = await attempt(() => api("GET", "/invoice-series"));
  return series?.next_number === null;
}

/** Create the notices about everything that a tax report says is missing from its sums. */
export function lossNotices({ lost, missing_numbers: missing, awaits_older_orders: isEarly }) {
  const notices = [
    isEarly &&
      warningNotice(
        "The books are not complete yet",
        "The shop is still adding your older orders. Reload this page in a few minutes, before " +
          "you download anything.",
      ),
    lost.length > 0 &&
      warningNotice(
        "Documents of this period were lost",
        "The shop has lost data, for example in a restore. Customers may have the documents " +
          "that the journal marks as lost. The tax report lists their amounts separately: ask " +
          "your accountant whether to declare them.",
      ),
    missing.length > 0 &&
      warningNotice(
        "Invoice numbers are missing",
        `The shop has lost data, and has no record of these numbers: ${missing.join(", ")}. ` +
          "Customers may have their documents, whose amounts are in no report. Tell your " +
          "accountant.",
      ),
  ].filter(Boolean);
  for (const notice of notices) notice.classList.replace("warn", "bad");
  return notices;
}
