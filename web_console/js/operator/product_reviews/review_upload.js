// @ts-check
// The form that previews a file of reviews from the previous shop, and publishes them.

import { REVIEW_FILE_BYTES_MAX } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { table } from "../widgets/sections.js";
import { UploadPreview } from "../widgets/upload_preview.js";
import { removeUploadsButton } from "./review_removal.js";

/**
 * Create the form.
 * @param {import("../widgets/shop.js").Shop} app the shop, whose time zone the dates are shown in
 * @param {() => unknown} onChanged called once reviews have been published or removed
 * @returns {HTMLElement}
 */
export function reviewUpload(app, onChanged) {
  const file = new UploadPreview({
    title: "Drop the reviews of your previous shop here",
    hint: "Use the export of Judge.me, Loox, Yotpo, Shopify Product Reviews, WordPress or WebToffee. You see a preview first.",
    bytesMax: REVIEW_FILE_BYTES_MAX,
    check,
  });

  /** @param {Blob} content */
  async function check(content) {
    /** @type {Api.ReviewUploadReport} */
    const report = await file.encoding.upload("/product-reviews.csv?check=true", content);
    const count = plural(report.added, "review");
    file.show(
      h("p", {}, `Nothing has changed yet. ${count} can be published.`),
      describeRemarks(report),
      report.added > 0 && [
        h(
          "p",
          { class: "muted" },
          'Uploaded reviews are marked "From our previous shop, not verified here". You can ' +
            "hide or erase them one by one, or remove all uploaded reviews at once. If a large " +
            "upload is interrupted, repeat it. No review is added twice.",
        ),
        file.confirmButton(`Publish ${count}`, () => publish(content)),
        exampleTable(app, report.examples),
      ],
    );
  }

  /** @param {Blob} content */
  async function publish(content) {
    /** @type {Api.ReviewUploadReport} */
    const report = await file.encoding.upload("/product-reviews.csv?check=false", content);
    file.show(h("p", {}, `${plural(report.added, "review")} published.`), describeRemarks(report));
    file.preview.focus();
    onChanged();
  }

  const removal = removeUploadsButton(() => {
    file.preview.hidden = true; // Its numbers no longer hold.
    onChanged();
  });
  return h("div", { class: "stack" }, file.elements, h("div", {}, removal));
}

/** @param {Api.ReviewUploadReport} report */
function describeRemarks({ known, notices, skipped }) {
  return [
    known > 0 && h("p", {}, `Uploaded before, and left unchanged: ${plural(known, "review")}.`),
    notices.map((text) => h("p", { class: "notice warn wrap-anywhere" }, text)),
    skipped.map(({ reason, count, places }) => {
      const summary = h("summary", {}, `${formatInteger(count)} skipped: ${reason}`);
      const more = count > places.length ? ` and ${formatInteger(count - places.length)} more` : "";
      return h("details", { class: "wrap-anywhere" }, summary, places.join(", ") + more);
    }),
  ];
}

/**
 * @param {import("../widgets/shop.js").Shop} shop
 * @param {Api.ExampleReview[]} examples
 */
function exampleTable(shop, examples) {
  const rows = examples.map((review) => [
    h("bdi", {}, review.product),
    `${review.rating} of 5`,
    shop.formatDate(review.created_at),
    h("bdi", {}, review.name ?? ""),
    h("bdi", {}, review.text ?? ""),
  ]);
  return table("The first new reviews", ["Product", "Stars", "Date", "Name", "Text"], rows);
}
