// Opens the server's pages as views, and keeps the most recent ones for the Back button.

import { itemView } from "./catalogue/view_item.js";
import { listingView } from "./catalogue/view_listing.js";
import { lazyView } from "./lazy_view.js";
import { replaceUrl } from "./router.js";
import { fetchPage, RETRY_MS, readPage } from "./server_page.js";

const KEPT_VIEWS_MAX = 8;

export class Pages {
  #first = readPage(document, pageUrl());
  #script = this.#first.script;
  #language = this.#first.language;
  #recent = []; // The views of lists and items, newest first.

  constructor(shop) {
    this.shop = shop;
  }

  /** Return the view of the page that the browser loaded, if the address still names it. */
  firstView() {
    return this.#first.url === pageUrl() ? this.viewOf(this.#first) : undefined;
  }

  /** Return the list at the current address as the customer left it, if it is still kept. */
  keptList() {
    const view = this.#keptView();
    return view?.page.kind === "listing" ? view : undefined;
  }

  /**
   * Fetch the page at the current address, and resolve to its view. Resolve to null if
   * `isWanted()` has become false, or if the browser has to load the page itself.
   */
  async open(isWanted) {
    const page = await fetchPage(pageUrl());
    if (!isWanted()) return null;
    // The markup needs the scripts, styles and translations of its own release and language.
    const isForeign = page.script !== this.#script || page.language !== this.#language;
    if (page.script && isForeign && this.shop.cart.settled) {
      location.reload();
      return null;
    }
    if (page.kind === "unavailable") return this.#keptView() ?? this.viewOf(page);
    if (page.url !== pageUrl()) replaceUrl(page.url);
    return this.viewOf(page);
  }

  viewOf(page) {
    if (page.kind === "withdraw") return withdrawalPage(this.shop, page);
    const create = { listing: listingView, item: itemView }[page.kind];
    if (create === undefined) return plainView(this.shop, page);
    this.#recent = [create(this.shop, page), ...this.#recent].slice(0, KEPT_VIEWS_MAX);
    return this.#recent[0];
  }

  #keptView() {
    return this.#recent.find((view) => view.page.url === pageUrl());
  }
}

/** Return the current address as the server sees it. */
function pageUrl() {
  return location.href.split("#")[0];
}

/** Create the view of the withdrawal form, whose module is loaded on first use. */
function withdrawalPage(shop, page) {
  const loading = import("./orders/view_withdraw.js").then(({ withdrawView }) =>
    withdrawView(shop),
  );
  return { ...lazyView(page.content.querySelector("h1").textContent, loading), page };
}

/** Create the view of a page without products. An unavailable page is requested until it loads. */
function plainView(shop, page) {
  let timer = null;

  async function retry() {
    const next = await fetchPage(page.url);
    if (timer === null) return;
    if (next.kind === "unavailable") {
      timer = setTimeout(retry, RETRY_MS);
    } else {
      replaceUrl(next.url);
      shop.showPage(next);
    }
  }

  return {
    element: page.content,
    page,
    enter() {
      if (page.kind === "unavailable") timer = setTimeout(retry, RETRY_MS);
    },
    leave() {
      clearTimeout(timer);
      timer = null;
    },
  };
}
