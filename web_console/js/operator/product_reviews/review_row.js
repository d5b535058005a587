// @ts-check
// One review in the list for staff, with its actions.

import { ApiError, newIdempotencyKey } from "../../lib/api.js";
import { h, svg } from "../../lib/dom.js";
import { showErrorIn } from "../widgets/error_notice.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { Submission } from "../widgets/requests.js";
import {
  changeReview,
  openEraseDialog,
  openHideDialog,
  openReplyDialog,
  REASONS,
  reloadReview,
} from "./review_dialogs.js";

const HIDDEN_MEANWHILE = "Somebody has hidden this review meanwhile. See why under Hidden.";

const STAR = "M12 3l2.7 5.8 6.3.8-4.6 4.4 1.2 6.3L12 17.2l-5.6 3.1L7.6 14 3 9.6l6.3-.8z";

/**
 * Create a review's list item. Nothing but its stars depends on the rating.
 *
 * @param {Api.StaffProductReview} review
 * @param {import("../widgets/shop.js").Shop} shop
 * @param {(message: string) => unknown} onChanged is called after staff have changed the review
 * @returns {HTMLElement}
 */
export function reviewRow(review, shop, onChanged) {
  const { id, rating, product, option, text, reply } = review;
  const problem = h("div", { role: "alert" });
  return h(
    "li",
    { class: "review card-pad stack-s wrap-anywhere" },
    h(
      "div",
      { class: "row-s" },
      stars(rating),
      h(
        "h2",
        { id: `review-${id}`, class: "card-title", tabindex: -1 },
        h("bdi", {}, product),
        option && h("span", { class: "review-option muted" }, " · ", h("bdi", {}, option)),
      ),
      review.imported && h("span", { class: "badge" }, "From your previous shop"),
    ),
    origin(review, shop),
    text && h("p", { class: "typed", dir: "auto" }, text),
    reply &&
      h(
        "div",
        { class: "review-quote" },
        h("p", { class: "small muted" }, "Your reply"),
        h("p", { class: "typed", dir: "auto" }, reply),
      ),
    decision(review),
    actions(review, problem, onChanged),
    problem,
  );
}

function stars(/** @type {number} */ rating) {
  return h(
    "span",
    { class: "review-stars", role: "img", "aria-label": `${rating} of 5 stars` },
    [1, 2, 3, 4, 5].map((number) =>
      svg(
        "svg",
        {
          class: number <= rating ? "icon filled" : "icon",
          viewBox: "0 0 24 24",
          "aria-hidden": "true",
        },
        svg("path", { d: STAR }),
      ),
    ),
  );
}

/**
 * Say who wrote a review and when, with a link to its order if the user may see that.
 * @param {Api.StaffProductReview} review
 * @param {import("../widgets/shop.js").Shop} shop
 */
function origin({ name, created_at: createdAt, order }, shop) {
  return h(
    "p",
    { class: "small muted" },
    name ? h("bdi", {}, name) : "No name given",
    ` · ${shop.formatDate(createdAt)}`,
    order && [" · ", h("a", { href: `#orders/${encodeURIComponent(order)}` }, "View order")],
  );
}

/** Say who published or hid a review, and why. */
function decision(/** @type {Api.StaffProductReview} */ { status, decided_by: by, reason }) {
  if (!by) return null;
  return h(
    "p",
    { class: "small muted" },
    status === "hidden" ? "Hidden by " : "Published by ",
    h("bdi", {}, by),
    reason && `. Reason: ${REASONS[reason] ?? reason}.`,
  );
}

/**
 * @param {Api.StaffProductReview} review
 * @param {HTMLElement} problem shows the error if publishing fails
 * @param {(message: string) => unknown} onChanged
 * @returns {HTMLElement}
 */
function actions(review, problem, onChanged) {
  /** @type {(label: string, open: import("./review_dialogs.js").Dialog, style?: string) => HTMLElement} */
  const dialogButton = (label, open, style = "small") =>
    h(
      "button",
      { type: "button", class: `button ${style}`, onclick: () => open(review, onChanged) },
      label,
    );
  const rare = [
    ...(review.status === "hidden" ? [] : [dialogButton("Hide …", openHideDialog, "")]),
    dialogButton("Erase …", openEraseDialog, "away"),
  ];
  return h(
    "div",
    { class: "row-s", role: "group", "aria-labelledby": `review-${review.id}` },
    review.status !== "published" && publishButton(review, problem, onChanged),
    dialogButton(review.reply ? "Edit reply …" : "Reply …", openReplyDialog),
    new MoreMenu(rare, { small: true }).element,
  );
}

/** @type {typeof actions} */
function publishButton(review, problem, onChanged) {
  const submission = new Submission();
  const publish = async () => {
    problem.replaceChildren();
    if (review.status !== "hidden" && (await reloadReview(review))?.status === "hidden")
      throw new ApiError("conflict", HIDDEN_MEANWHILE);
    await changeReview(review, { status: "published" }, newIdempotencyKey());
    await onChanged("Review published.");
  };
  const onclick = (/** @type {MouseEvent} */ { detail: clicks }) => {
    // The second half of a double click would publish the review that has moved up.
    if (clicks <= 1) submission.run(button, publish, showErrorIn(problem));
  };
  const button = h("button", { type: "button", class: "button small", onclick }, "Publish");
  return button;
}
