// What the import page shows after an import.

import { h } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { icon } from "../widgets/icons.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { badRowList, importNotices } from "./import_report.js";

const LARGE_IMPORT = 10_000; // The number of items from which search takes a while to catch up.
const NEXT_STEP = /copy-pictures|\bslugs\b|^No shipping method has a rule/;

/** Return whether a notice asks to copy pictures, keep old addresses or add shipping rules. */
const isNextStep = ({ text }) => NEXT_STEP.test(text);

const button = (label, onclick) => h("button", { type: "button", class: "button", onclick }, label);

/** Return the result's heading. The retry of an import that succeeded has nothing left to change. */
export const resultTitle = ({ added, changed, removed }) =>
  added + changed + removed > 0
    ? `${plural(added + changed, "item")} imported.`
    : "The import is complete. The shop already has everything in this file.";

/**
 * Create the summary of a finished import.
 * @param sheets the previews of the sheets that were imported
 * @param onMore opens the same file again, for another of its tables or sheets
 * @param onAnother lets the owner choose another file
 */
export function importResult(report, sheets, onMore, onAnother) {
  const { added, changed, removed, units_added: units } = report;
  const viewLink = h("a", { class: "button primary", href: "#items" }, "View products");
  const parts = [
    `${formatInteger(added)} new`,
    `${formatInteger(changed)} changed`,
    removed && `${formatInteger(removed)} removed`,
    units && `${plural(Math.abs(units), "unit")} ${units > 0 ? "more" : "fewer"} in stock`,
  ];
  return [
    h(
      "section",
      { class: "card empty", "aria-label": "Imported" },
      icon("check"),
      h("h2", {}, resultTitle(report)),
      h("p", {}, parts.filter(Boolean).join(", ")),
      added + changed + removed >= LARGE_IMPORT &&
        h("p", { class: "muted" }, "Lists and search may take a few minutes to show every change."),
      h(
        "div",
        { class: "row" },
        viewLink,
        h("a", { class: "button", href: "/" }, "View shop"),
        (report.source === "WordPress" || sheets.some(({ fields }) => fields.includes("handle"))) &&
          h("a", { class: "button", href: "#redirects" }, "View redirects"),
        new MoreMenu([
          button("Import more from this file", onMore),
          button("Import another file", onAnother),
        ]).element,
      ),
    ),
    badRowList(report),
    importNotices({ notices: report.notices.filter(isNextStep) }),
  ];
}
