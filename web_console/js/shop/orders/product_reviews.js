// @ts-check
// The card on an order's page in which the customer reviews its products.

import {
  REVIEW_NAME_CHARACTERS_MAX,
  REVIEW_TEXT_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { h, KeyedList, setChildren, svg } from "../../lib/dom.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { errorNotice } from "../components.js";
import { errorText } from "../error_texts.js";
import { field, textOf } from "../field.js";
import { createForm } from "../form.js";
import { thumbnail } from "../picture.js";
import { currentRoute } from "../router.js";
import { fetchOwnReviews, submitReview } from "./order_api.js";

/**
 * @typedef {object} Shop
 * @property {import("../items/inventory.js").Inventory} inventory
 * @property {{ name: string, product_reviews?: boolean }} settings
 */

// templates/reviews.html draws the same star.
const STAR = "m20 0 2.5 5.6 6 .6-4.5 4.1 1.3 6-5.3-3.1-5.3 3.1 1.3-6-4.5-4.1 6-.6z";
const RATINGS = [1, 2, 3, 4, 5];

const STATUSES = {
  pending: gettext("Thank you. We will read your review before it appears."),
  published: gettext("Your review is published."),
  hidden: gettext("Your review is not published."),
  erased: gettext("Your review has been erased."),
};
/** @type {Record<string, string>} */
const REASONS = {
  off_topic: gettext("It is not about the product."),
  abusive: gettext("We found it abusive."),
  personal_data: gettext("It contains personal data."),
  author_request: gettext("You asked us to remove it."),
};

/**
 * Create the card. It is hidden unless the order has reviews, or the server lets it write some.
 *
 * @param {Shop} shop
 */
export function productReviewsCard(shop) {
  const { inventory, settings } = shop;
  const body = h("div");
  const failure = h("div", { class: "card-pad", hidden: true });
  const element = h(
    "section",
    { class: "card order-past", id: "own-reviews", "aria-labelledby": "own-title", hidden: true },
    h("div", { class: "card-head" }, h("h2", { id: "own-title" }, gettext("Your reviews"))),
    body,
    failure,
  );
  let rowCount = 0;
  const list = new KeyedList(
    body,
    (/** @type {Api.OrderedProduct} */ { item }) => item,
    (/** @type {Api.OrderedProduct} */ product) => productRow(shop, product, `own-${++rowCount}`),
  );
  let orderId = "";
  let loadedFor = ""; // The order, as JSON, for which the products were last requested.
  let scrolledFor = "";

  /**
   * @param {Api.OrderedProduct[]} products
   * @param {Element | null} notice
   */
  function draw(products, notice = null) {
    list.show(products);
    setChildren(failure, notice);
    failure.hidden = notice === null;
    element.hidden = products.length === 0 && notice === null;
  }

  /** Scroll to the card, once for each order, if the link of a review request asks for that. */
  function scrollIfLinked() {
    if (currentRoute().query.get("show") !== "reviews" || scrolledFor === orderId) return;
    scrolledFor = orderId;
    // The page shows the card only once its other cards have loaded too.
    const observer = new ResizeObserver(() => {
      if (element.offsetHeight === 0) return;
      observer.disconnect();
      element.scrollIntoView();
    });
    observer.observe(element);
  }

  function clear() {
    loadedFor = "";
    draw([]);
  }

  /**
   * Load the products of an order, unless the order is the same as last time.
   *
   * @param {Api.Order} order
   */
  async function load(order) {
    if (order.id !== orderId || !settings.product_reviews) clear();
    orderId = order.id;
    const signature = JSON.stringify(order);
    if (!settings.product_reviews || signature === loadedFor) return;
    loadedFor = signature;
    try {
      const { products, refusal } = await fetchOwnReviews();
      if (signature !== loadedFor) return;
      draw(products.filter(({ review }) => review || !refusal));
      scrollIfLinked();
    } catch (error) {
      if (signature !== loadedFor) return;
      loadedFor = "";
      if (list.rows.size > 0) return; // Keep the forms, with what has been typed.
      const title = gettext("This could not be loaded");
      draw([], errorNotice(error, { title, retry: () => load(order) }));
    }
  }

  inventory.subscribe(() => {
    for (const row of list.rows.values()) row.picture.update();
  });
  return {
    element,
    clear,
    load,
    /** Make the next `load` ask the server, because a review's status may have changed. */
    expire() {
      loadedFor = "";
    },
  };
}

/**
 * Create the row of a product, which has a form until there is a review.
 *
 * @param {Shop} shop
 * @param {Api.OrderedProduct} product
 * @param {string} id the id of the row's heading
 */
function productRow({ inventory, settings }, { item, name }, id) {
  const picture = thumbnail(inventory, item);
  const form = reviewForm(id, async (entries) => {
    update({ review: await submitReview({ item, ...entries }) });
    content.querySelector("[tabindex]").focus();
  });
  const content = h("div", { class: "own-review-content" }, form);

  /** @param {{ review: Api.OwnProductReview | null }} product */
  function update({ review }) {
    if (review) setChildren(content, reviewView(review, settings.name));
  }

  const title = h("h3", { id, class: "wrap-anywhere" }, h("bdi", {}, name));
  const element = h("div", { class: "own-review" }, picture.element, title, content);
  return { element, picture, update };
}

/**
 * Create a review's form. The style sheet shows only its stars until one of them is chosen.
 *
 * @param {string} id the id of the heading that names the product
 * @param {(entries: { rating: number, name?: string, text?: string }) => Promise<void>} send
 */
function reviewForm(id, send) {
  const optional = (/** @type {string} */ label) =>
    interpolate(gettext("%(label)s (optional)"), { label });
  const rating = ratingField(id);
  const text = field(`${id}-text`, optional(gettext("Your review")), {
    tag: "textarea",
    rows: 4,
    maxlength: REVIEW_TEXT_CHARACTERS_MAX,
    dir: "auto",
    "data-focus": `${id}-text`,
  });
  const name = field(
    `${id}-name`,
    optional(gettext("Public name")),
    {
      type: "text",
      maxlength: REVIEW_NAME_CHARACTERS_MAX,
      autocomplete: "off",
      dir: "auto",
      "data-focus": `${id}-name`,
    },
    gettext("Everybody can see this name and your review. You cannot edit them later."),
  );
  const { element } = createForm({
    fields: [rating, text, name],
    label: gettext("Send review"),
    buttonClass: "primary",
    failure: gettext("Your review could not be sent"),
    mapErrors: (/** @type {import("../../lib/api.js").ApiError} */ error) => {
      if (error.details?.reason === "already_reviewed")
        return [[null, gettext("You have already reviewed this product.")]];
      const forbidden = gettext("This form is not available.");
      return error.isTransient ? undefined : [[null, errorText(error, { forbidden })]];
    },
    submit: () =>
      send({
        rating: rating.value(),
        name: textOf(name.input) || undefined,
        text: textOf(text.input) || undefined,
      }),
  });
  element.setAttribute("aria-describedby", id);
  return element;
}

/**
 * Create five radio buttons that look like stars, as a field for `createForm`.
 *
 * @param {string} id the id of the heading that names the product
 */
function ratingField(id) {
  const inputs = RATINGS.map((value) =>
    h("input", {
      type: "radio",
      name: "rating",
      value,
      "aria-label": starsText(value),
      "data-focus": `${id}-${value}`,
      onkeydown: (/** @type {KeyboardEvent} */ event) => {
        if (event.key !== "Enter") return;
        event.preventDefault(); // This would send the review, which cannot be edited afterwards.
        inputs[value - 1].click();
      },
    }),
  );
  const star = () =>
    svg(
      "svg",
      { viewBox: "0 0 20 20", "aria-hidden": "true" },
      svg("path", { d: `M-10 1.8${STAR}` }),
    );
  const element = h(
    "div",
    { class: "star-choice", role: "radiogroup", "aria-labelledby": id, "aria-required": "true" },
    inputs.map((input) => h("label", {}, input, star())),
  );
  return {
    element,
    value: () => Number(inputs.find((input) => input.checked).value),
    setError() {}, // The form has no button until a star is chosen, so the rating is never missing.
  };
}

/**
 * Create the view of the customer's own review, with its status and the shop's reply.
 *
 * @param {Api.OwnProductReview} review
 * @param {string} shop the shop's name
 */
function reviewView({ rating, name, text, reply, status, reason }, shop) {
  /** @type {(count: number, fill?: string) => Element} */
  const stars = (count, fill) => svg("path", { d: `M-10 1.8${STAR.repeat(count)}`, fill });
  const image = { class: "stars", viewBox: "0 0 100 20", role: "img" };
  return [
    rating > 0 &&
      h(
        "div",
        { class: "product-review-head" },
        svg("svg", { ...image, "aria-label": starsText(rating) }, stars(5, "none"), stars(rating)),
        name && h("bdi", {}, name),
      ),
    text && h("p", { class: "typed", dir: "auto" }, text),
    h("p", { class: "small muted", tabindex: "-1" }, STATUSES[status], " ", REASONS[reason ?? ""]),
    reply &&
      h(
        "div",
        { class: "shop-reply" },
        h("p", { class: "small" }, interpolate(gettext("Reply from %(shop)s"), { shop })),
        h("p", { class: "typed", dir: "auto" }, reply),
      ),
  ];
}

/** @param {number} number */
function starsText(number) {
  return interpolate(gettext("%(number)s out of 5 stars"), { number });
}
