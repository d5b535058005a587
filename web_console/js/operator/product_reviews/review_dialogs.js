// @ts-check
// The dialogs in which staff reply to a review, hide it or erase it.

import { REVIEW_TEXT_CHARACTERS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { isolateText } from "../../lib/format.js";
import { SelectField } from "../widgets/fields.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { beforeWrite } from "../widgets/requests.js";

/** @typedef {(review: Api.StaffProductReview, done: (message: string) => void) => void} Dialog */

/**
 * The reasons for which a review may be hidden or erased.
 * @type {Record<string, string>}
 */
export const REASONS = {
  off_topic: "It is not about the product",
  abusive: "It is abusive or unlawful",
  personal_data: "It contains personal data",
  author_request: "Its author asked for it",
};

/**
 * Change a review's status or its reply.
 * @param {Api.StaffProductReview} review
 * @param {{ status?: string, reason?: string, reply?: string }} body
 * @param {string} key the idempotency key
 */
export function changeReview({ id }, body, key) {
  return api("POST", `/product-reviews/${encodeURIComponent(id)}`, { body, key });
}

/** Fetch a review again, before it is changed. Resolves to undefined if it is no longer listed. */
export async function reloadReview(/** @type {Api.StaffProductReview} */ { id, item }) {
  const query = new URLSearchParams({ item });
  for (;;) {
    /** @type {Api.FoundProductReviews | null} */
    const page = await beforeWrite(api("GET", `/product-reviews/find?${query}`)).catch((error) => {
      if (error.code !== "not_found") throw error;
      return null; // The item has been removed.
    });
    const found = page?.reviews.find((each) => each.id === id);
    if (found || !page?.next) return found;
    query.set("after", page.next);
  }
}

/** @type {Dialog} */
export function openReplyDialog(review, done) {
  let seen = review.reply;
  const save = async (/** @type {string} */ reply, /** @type {string} */ key) => {
    const stored = (await reloadReview(review))?.reply;
    if (!stored || stored === seen || stored === reply) return changeReview(review, { reply }, key);
    seen = stored;
    const problem = `The reply has been changed meanwhile to “${isolateText(stored)}”.`;
    throw new ApiError("conflict", `${problem} Save again to replace it.`);
  };
  const field = new TextField("reply", "Your reply", {
    lines: 5,
    value: review.reply ?? "",
    hint: review.reply && "To remove your reply, delete its text and save.",
    missing: !review.reply && "Enter a reply.",
    check: (/** @type {string} */ text) =>
      [...text].length > REVIEW_TEXT_CHARACTERS_MAX &&
      `Enter at most ${REVIEW_TEXT_CHARACTERS_MAX} characters.`,
  });
  openFormDialog({
    title: "Reply to this review",
    notice: quote(review),
    description:
      "Everybody can read your reply while the review is published, so leave out personal " +
      "details. The author gets no email.",
    fields: [field],
    confirmLabel: "Save reply",
    // Text that is pasted from a document has tabs, which the server refuses.
    send: ({ reply = "" }, { key }) => save(reply.replace(/[^\P{Cc}\n]/gu, " "), key),
    done: () => done(field.value ? "Reply saved." : "Reply removed."),
  });
}

/** @type {Dialog} */
export function openHideDialog(review, done) {
  openFormDialog({
    title: "Hide this review?",
    notice: quote(review),
    description:
      "The shop will neither show it nor count its stars. The reason and your name are " +
      "recorded. You can still publish it later.",
    fields: [reasonField()],
    confirmLabel: "Hide review",
    send: ({ reason }, { key }) => changeReview(review, { status: "hidden", reason }, key),
    done: () => done("Review hidden."),
  });
}

/** @type {Dialog} */
export function openEraseDialog(review, done) {
  openFormDialog({
    title: "Erase this review?",
    notice: quote(review),
    description:
      "This cannot be undone. Its stars, name and text are erased, together with your reply. " +
      "The reason and your name are recorded.",
    fields: [reasonField()],
    confirmLabel: "Erase review",
    danger: true,
    cancelLabel: "Keep review",
    send: ({ reason }, { key }) => changeReview(review, { status: "erased", reason }, key),
    done: () => done("Review erased."),
  });
}

function reasonField() {
  const choices = [[undefined, "Choose a reason"], ...Object.entries(REASONS)];
  return new SelectField("reason", "Reason", choices, {
    hint: "A low rating is not a reason. Treat criticism as you treat praise.",
    missing: "Choose a reason.",
  });
}

/** Repeat the start of a review, because the dialog covers the list. */
function quote(/** @type {Api.StaffProductReview} */ { product, rating, text }) {
  return h(
    "blockquote",
    { class: "review-quote wrap-anywhere" },
    h("p", { class: "small muted" }, h("bdi", {}, product), ` · ${rating} of 5 stars`),
    text && h("p", { class: "review-excerpt typed", dir: "auto" }, text),
  );
}
