// The Products view: a live, searchable list of items, one page at a time, whose stock can be
// edited in place.

import { DEMO_ITEMS } from "../../../generated/constants.js";
import { api, BASE, newIdempotencyKey } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { formatInteger, formatMoney, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { usesPostgres } from "../cluster/model.js";
import { openImport } from "../imports/import_file.js";
import { findItems, getStockSummary, listCategories, PAGE_SIZE } from "../items/item_api.js";
import { DropZone } from "../widgets/drop_zone.js";
import { errorNotice, showErrorIn } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { Poller } from "../widgets/poller.js";
import { attempt } from "../widgets/requests.js";
import { FILE_TYPES } from "../widgets/upload.js";
import { formatList } from "../widgets/words.js";
import { ProductFilters } from "./product_filters.js";
import { ProductTable } from "./product_table.js";
import { SampleCatalogue } from "./sample_catalogue.js";

const LOADING = "Loading products …";

/**
 * The Products view. It repeats its query to learn which items are on the page, and its table
 * watches those items for changes.
 */
export class Products {
  title = "Products";
  #cursors = []; // The `after` argument of each page from the second to the current one.
  #next = null;
  #summary = null;

  constructor(model, socket, shop, account) {
    Object.assign(this, { model, shop });
    const exportUrl = `${BASE}/catalogue.csv?for_editing=true`;
    const reset = { type: "button", class: "button away", onclick: () => this.#reset() };
    this.actions = [
      h("a", { class: "button primary", href: "#add-item" }, "Add product"),
      h("a", { class: "button", href: "#import" }, "Import"),
      new MoreMenu([
        h("a", { class: "button", href: exportUrl, download: true }, "Export"),
        h("a", { class: "button", href: "#arrange" }, "Arrange"),
        h("a", { class: "button", href: "#discounts" }, "Sales"),
        h("a", { class: "button", href: "#product-reviews" }, "Reviews"),
        h("a", { class: "button", href: "#google" }, "Google"),
        h("button", reset, "Reset to demo products …"),
      ]).element,
    ];
    this.notice = h("div", { class: "notice warn", role: "status", hidden: true });
    this.problem = h("div", { role: "alert" });
    this.loadProblem = h("div", { role: "alert" });
    this.sample = new SampleCatalogue();
    this.welcome = importInvitation();
    this.filters = new ProductFilters(shop, account, () => this.#showPage([]));
    this.emptyMessage = h("p", {}, LOADING);
    this.emptyState = h("div", { class: "empty" }, this.emptyMessage);
    this.table = new ProductTable(
      socket,
      shop,
      account,
      (isEmpty) => {
        this.table.element.hidden = isEmpty;
        this.emptyState.hidden = !isEmpty;
      },
      () => {
        this.#summary = null; // The categories may have changed.
        this.#showPage(this.#cursors);
      },
    );
    this.table.element.hidden = true;
    this.poller = new Poller(
      () => this.#load(),
      (result) => this.#show(result),
      (error) => this.#showLoadProblem(error),
    );
    this.element = h(
      "div",
      { class: "stack" },
      this.notice,
      this.problem,
      this.loadProblem,
      this.sample.element,
      this.welcome,
      h(
        "div",
        { class: "card list" },
        this.filters.element,
        this.table.selection.element,
        this.table.element,
        this.emptyState,
      ),
      this.#footer(),
    );
  }

  #footer() {
    const pageButton = (label, getCursors) => {
      const onclick = async () => {
        if (button.ariaDisabled === "true" || this.table.element.ariaBusy === "true") return;
        await this.#showPage(getCursors());
        scrollTo(0, 0);
        this.table.element.focus({ preventScroll: true });
      };
      const button = h("button", { type: "button", class: "button", onclick }, label);
      return button;
    };
    this.previous = pageButton("Previous", () => this.#cursors.slice(0, -1));
    this.next = pageButton("Next", () => [...this.#cursors, this.#next]);
    this.pager = h(
      "nav",
      { class: "row-s", "aria-label": "Pages", hidden: true },
      this.previous,
      this.next,
    );
    this.count = h("p", { class: "muted small", role: "status" });
    return h("div", { class: "row between" }, this.count, this.pager);
  }

  /** Load the list. A URL such as `#items?show=low` or `#items?find=mug` starts a new query. */
  opened(query) {
    this.filters.setFilter(query.get("show"));
    if (query.has("find")) this.filters.search.value = query.get("find");
    this.#summary = null;
    this.#showPage(query.size > 0 ? [] : this.#cursors);
  }

  stop() {
    this.filters.stop();
    this.poller.stop();
    this.table.stop();
  }

  draw() {
    const { inventory, report } = this.model;
    const group = report?.groups.find(({ kind }) => kind === "inventory");
    this.#drawStale(Boolean(report && (inventory.stale || (group && !group.leader))));
    if (!this.#summary) return;
    this.welcome.hidden = !this.model.hasOnlyDemoItems(this.#summary);
    this.sample.update(this.model, this.#summary);
  }

  #showPage(cursors) {
    this.#cursors = cursors;
    this.table.element.ariaBusy = "true";
    return this.poller.start();
  }

  async #load() {
    await this.shop.ready; // The settings say what counts as low stock.
    const { query } = this.filters;
    const [page, summary] = await Promise.all([
      findItems({ ...query, after: this.#cursors.at(-1) }),
      getStockSummary(),
    ]);
    const isKnown = summary.items === this.#summary?.items && !this.filters.isOutdated;
    const categories = isKnown ? null : await listCategories();
    return { query, page, summary, categories };
  }

  #show({ query, page, summary, categories }) {
    if (page.items.length === 0 && !page.next && this.#cursors.length > 0) {
      this.#showPage(this.#cursors.slice(0, -1)); // The last page has become empty.
      return;
    }
    this.#next = page.next;
    this.#summary = summary;
    this.loadProblem.replaceChildren();
    if (categories) this.filters.showCategories(categories);
    // The table also empties when its items are removed. Only the next query shows what is left.
    const hasNoMatch = page.items.length === 0 && (this.filters.isNarrowed || summary.items === 0);
    setText(this.emptyMessage, hasNoMatch ? this.filters.emptyMessage : LOADING);
    this.table.show(page.items);
    this.table.element.ariaBusy = null;
    this.pager.hidden = !page.next && this.#cursors.length === 0;
    this.table.selection.setQuery(query, !this.pager.hidden);
    setAttribute(this.previous, "aria-disabled", this.#cursors.length === 0 && "true");
    setAttribute(this.next, "aria-disabled", !page.next && "true");
    setText(this.count, this.#describe(page, summary));
    this.draw();
  }

  /** Describe the page as "3 items of 120" or "51–100 of 4,200 items". Variants count. */
  #describe({ items, total, total_capped: isCapped }, summary) {
    const { isNarrowed } = this.filters;
    const count = isCapped && !isNarrowed ? summary.items : total;
    const matches = `${isCapped && isNarrowed ? "more than " : ""}${plural(count, "item")}`;
    if (this.pager.hidden)
      return isNarrowed ? `${matches} of ${formatInteger(summary.items)}` : matches;
    const skipped = this.#cursors.length * PAGE_SIZE;
    return `${formatInteger(skipped + 1)}–${formatInteger(skipped + items.length)} of ${matches}`;
  }

  #showLoadProblem(error) {
    // Keep an existing notice, so that screen readers do not repeat it at every attempt.
    if (this.loadProblem.firstChild || !this.notice.hidden) return;
    setChildren(this.loadProblem, errorNotice(error, { read: true }));
  }

  #drawStale(stale) {
    this.notice.hidden = !stale;
    if (stale) this.loadProblem.replaceChildren(); // The notice explains why the list fails to load.
    if (stale && !this.notice.firstChild) {
      const [title, until] = usesPostgres(this.model.report)
        ? ["The database is not responding.", "it is back"]
        : ["The inventory has no leader.", "one is elected"];
      this.notice.append(
        icon("warning"),
        h(
          "div",
          {},
          h("p", { class: "title" }, title),
          h("p", {}, `This list may be out of date, and changes cannot be saved until ${until}.`),
        ),
      );
    }
  }

  async #reset() {
    const ids = formatList(DEMO_ITEMS.map(({ id }) => id));
    const prices = formatList(DEMO_ITEMS.map(({ price }) => formatMoney(price)));
    const confirmed = await confirmDialog({
      title: "Reset the inventory?",
      text:
        `The demo products ${ids} will be restored with ${DEMO_ITEMS[0].stock} units each, ` +
        `at ${prices}. All other products will be removed.`,
      confirmLabel: "Reset",
      danger: true,
      requiredText: "reset",
    });
    if (!confirmed) return;
    this.problem.replaceChildren();
    await attempt(async () => {
      await api("POST", "/inventory/reset", { key: newIdempotencyKey() });
      toast("Inventory reset.");
      this.#showPage([]);
    }, showErrorIn(this.problem));
  }
}

/** Create the invitation to import products, for a shop that has none of its own yet. */
function importInvitation() {
  const zone = new DropZone({
    accept: FILE_TYPES,
    label: "Choose a file",
    onFiles: ([file]) => openImport(file),
    children: [
      icon("up"),
      h("h2", {}, "Import your products"),
      h(
        "p",
        { class: "muted" },
        "Drop a spreadsheet or an export from another shop here. You can preview the changes " +
          "before you import. The import replaces any demo products.",
      ),
    ],
  });
  zone.button.className = "link-button";
  return h(
    "section",
    { class: "card welcome", "aria-label": "Import your products", hidden: true },
    zone.element,
  );
}
