// @ts-check
// The form that previews a file of reviews from the previous shop, and publishes them.

import { REVIEW_FILE_BYTES_MAX } from "../../../generated/constants.js";
import { h } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { table } from "../widgets/sections.js";
import { upload } from "../widgets/upload.js";
import { UploadPreview } from "../widgets/upload_preview.js";

/**
 * Create the form.
 * @param {import("../widgets/shop.js").Shop} app the shop, whose time zone the dates are shown in
 * @param {() => unknown} onUploaded called once a file's reviews have been published
 * @returns {HTMLElement}
 */
export function reviewUpload(app, onUploaded) {
  const file = new UploadPreview({
    title: "Drop the reviews of your previous shop here",
    hint: "Use the export of Judge.me, Shopify Product Reviews, WordPress or WebToffee. You see a preview first.",
    bytesMax: REVIEW_FILE_BYTES_MAX,
    check,
  });

  /** @param {Blob} content */
  async function check(content) {
    /** @type {Api.ReviewUploadReport} */
    const report = await upload("/product-reviews.csv?check=true", content);
    const count = plural(report.added, "review");
    file.show(
      h("p", {}, `Nothing has changed yet. ${count} can be published.`),
      describeRemarks(report),
      report.added > 0 && [
        h(
          "p",
          { class: "muted" },
          'Uploaded reviews are marked "From our previous shop, not verified here". An upload ' +
            "cannot be undone: you can only hide or erase its reviews one by one, in a list " +
            "that has no search. If a large upload is interrupted, repeat it. No review is " +
            "added twice.",
        ),
        file.confirmButton(`Publish ${count}`, () => publish(content)),
        exampleTable(app, report.examples),
      ],
    );
  }

  /** @param {Blob} content */
  async function publish(content) {
    /** @type {Api.ReviewUploadReport} */
    const report = await upload("/product-reviews.csv", content);
    file.show(h("p", {}, `${plural(report.added, "review")} published.`), describeRemarks(report));
    file.preview.focus();
    onUploaded();
  }

  return h("div", { class: "stack" }, file.elements);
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
