// @ts-check
// The Reviews view, and the to-do row for the reviews that wait for a decision.

import { api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { errorNotice } from "../widgets/error_notice.js";
import { FilterTabs } from "../widgets/filter_tabs.js";
import { icon } from "../widgets/icons.js";
import { attempt, RequestSequence } from "../widgets/requests.js";
import { backLink } from "../widgets/sections.js";
import { todoRow } from "../widgets/todo.js";
import { reviewRow } from "./review_row.js";
import { reviewUpload } from "./review_upload.js";

/** @typedef {{ hasPermission(name: string): boolean }} Account */

/** @type {[status: string, title: string][]} */
const TABS = [
  ["pending", "Waiting"],
  ["published", "Published"],
  ["hidden", "Hidden"],
];

/** @type {Record<string, string>} */
const EMPTY_TEXTS = {
  pending: "No reviews are waiting for you.",
  published: "There are no published reviews.",
  hidden: "There are no hidden reviews.",
};

/** @type {(status: string, after?: string | null) => string} */
function urlOf(status, after) {
  const query = new URLSearchParams({ show: status, ...(after && { after }) });
  return `#product-reviews?${query}`;
}

/** @type {(status: string, after?: string | null) => Promise<Api.FoundProductReviews>} */
function findReviews(status, after) {
  const query = new URLSearchParams({ status, ...(after && { after }) });
  return api("GET", `/product-reviews/find?${query}`);
}

/** Create the to-do row for waiting reviews. `load()` refreshes its `element`. */
export function waitingReviewsNotice(/** @type {Account} */ account) {
  const element = h("div", {});
  const load = async () => {
    if (!account.hasPermission("catalogue")) return;
    const page = await attempt(() => findReviews("pending"));
    if (!page) return;
    const row = todoRow({
      title: `${plural(page.pending, "review")} waiting`,
      text: "Customers see a review only once you have published it.",
      calmIcon: "shop",
      label: "View reviews",
      href: urlOf("pending"),
    });
    if (page.pending === 0) element.replaceChildren();
    else if (!row.isEqualNode(element.firstChild)) element.replaceChildren(row);
  };
  return { element, load };
}

/**
 * The Reviews view. It does not refresh by itself, because a new review would move the others just
 * as staff click on one.
 */
export class ProductReviews {
  title = "Reviews";
  backLink = backLink("Products", "#items");
  #status = "pending";
  /** @type {string | null} */
  #after = null;
  #loads = new RequestSequence();
  #tabs = new FilterTabs("Filter reviews", TABS);
  #problem = h("div", { role: "alert" });
  #list = h("div", { class: "review-list", tabindex: -1 });
  #pager = h("nav", { class: "row-s", "aria-label": "Pages", hidden: true });

  /**
   * @param {import("../widgets/shop.js").Shop} shop
   * @param {Account} account
   */
  constructor(shop, account) {
    this.shop = shop;
    this.offNotice = turnedOffNotice(account);
    const form = reviewUpload(shop, () => this.#showUploaded());
    const upload = h("div", { id: "review-upload", hidden: true }, form);
    this.actions = disclosureButton("Upload reviews", upload);
    this.element = h(
      "div",
      { class: "stack reviews" },
      h("p", { class: "muted" }, "The shop's pages show your changes within a minute."),
      this.offNotice,
      upload,
      this.#problem,
      h("div", { class: "card" }, this.#tabs.element, this.#list),
      this.#pager,
    );
  }

  draw() {
    this.offNotice.hidden = this.shop.info?.product_reviews !== false;
  }

  /** Load the page that a URL such as `#product-reviews?show=hidden` names. */
  opened(/** @type {URLSearchParams} */ query) {
    this.#status = TABS.find(([status]) => status === query.get("show"))?.[0] ?? "pending";
    this.#after = query.get("after");
    this.#tabs.select(this.#status, urlOf);
    if (this.#pager.contains(document.activeElement)) this.#list.focus({ preventScroll: true });
    this.#pager.hidden = true;
    setChildren(this.#list, h("p", { class: "card-pad muted" }, "Loading reviews …"));
    this.#load();
  }

  stop() {
    this.#loads.start(); // Discard the response that is on its way.
  }

  #showUploaded() {
    if (!this.element.isConnected) return;
    if (location.hash === urlOf("published")) this.#load();
    else location.hash = urlOf("published");
  }

  async #load() {
    const isOutdated = this.#loads.start();
    await this.shop.ready;
    const showError = (/** @type {import("../../lib/api.js").ApiError} */ error) => {
      if (isOutdated()) return;
      const onclick = () => this.#reload(0);
      const retry = h("button", { type: "button", class: "button small", onclick }, "Try again");
      const notice = errorNotice(error, { read: true });
      notice.lastChild.append(retry);
      setChildren(this.#problem, notice);
      this.#list.replaceChildren();
    };
    const page = await attempt(() => findReviews(this.#status, this.#after), showError);
    if (page && !isOutdated()) this.#show(page);
  }

  #show(/** @type {Api.FoundProductReviews} */ { reviews, next, pending }) {
    if (reviews.length === 0 && this.#after) {
      location.replace(urlOf(this.#status)); // The last page has become empty.
      return;
    }
    this.#problem.replaceChildren();
    this.#tabs.showCounts({ pending });
    const rows = reviews.map((review, index) =>
      reviewRow(review, this.shop, (message) => {
        toast(message);
        return this.element.isConnected && this.#reload(index);
      }),
    );
    const empty = h("div", { class: "empty" }, h("p", {}, EMPTY_TEXTS[this.#status]));
    setChildren(this.#list, rows.length > 0 ? h("ul", {}, rows) : empty);
    /** @type {(label: string, after?: string) => HTMLElement} */
    const link = (label, after) =>
      h(
        "a",
        { class: "button", href: urlOf(this.#status, after), onclick: () => scrollTo(0, 0) },
        label,
      );
    setChildren(
      this.#pager,
      this.#after && link("Newest reviews"),
      next && link("Older reviews", next),
    );
    this.#pager.hidden = !this.#pager.hasChildNodes();
  }

  /**
   * Load the page again, and pass a lost focus to the review at a position. Its heading gets the
   * focus, because a repeated Enter would press a button.
   */
  async #reload(/** @type {number} */ position) {
    await this.#load();
    if (document.activeElement !== document.body) return;
    const headings = [...this.#list.querySelectorAll("h2")];
    (headings[position] ?? headings.at(-1) ?? this.#list).focus({ preventScroll: true });
  }
}

/**
 * Create a button that shows and hides an element.
 * @param {string} label
 * @param {HTMLElement} target
 */
function disclosureButton(label, target) {
  const onclick = () => {
    target.hidden = !target.hidden;
    button.ariaExpanded = String(!target.hidden);
  };
  const state = { "aria-expanded": "false", "aria-controls": target.id };
  const button = h("button", { type: "button", class: "button", onclick, ...state }, label);
  return button;
}

function turnedOffNotice(/** @type {Account} */ account) {
  return h(
    "div",
    { class: "notice", hidden: true },
    icon("shop"),
    h(
      "p",
      {},
      "Reviews are turned off, so customers can neither read nor write them. ",
      account.hasPermission("settings") &&
        h("a", { href: "#settings?show=reviews" }, "Turn them on in Settings"),
    ),
  );
}
