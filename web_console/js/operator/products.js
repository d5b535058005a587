// The Products view: a live, searchable list of items whose stock can be edited in place.

import { ApiError, api, newIdempotencyKey } from "../lib/api.js";
import { confirmDialog } from "../lib/dialog.js";
import { h, KeyedList, setChildren, setText } from "../lib/dom.js";
import { formatInteger, formatMoney, plural } from "../lib/format.js";
import { searchPredicate } from "../lib/input.js";
import { toast } from "../lib/toast.js";
import { downloadFile } from "./download.js";
import { DropZone } from "./drop_zone.js";
import { errorNotice } from "./error_notice.js";
import { icon } from "./icons.js";
import { FILE_TYPES, openImport } from "./import_file.js";
import { sortItems } from "./item_groups.js";
import { GroupRow, ItemRow, isLowOnStock } from "./item_row.js";
import { usesPostgres } from "./model.js";
import { searchField } from "./sections.js";

const PAGE_SIZE = 100;

/** The list's filters, each as `[label, predicate(item, shop)]`. */
const FILTERS = {
  all: ["All", () => true],
  low: ["Low stock", (item, shop) => isLowOnStock(item, shop) && !item.hidden],
  hidden: ["Hidden", ({ hidden }) => hidden],
};

/** Return whether an item is one of the samples that every new shop starts with. */
export function isSample({ id, name }) {
  return ["A", "B", "C"].includes(id) && name === `Item ${id}`;
}

/** Return whether the shop has no items of its own yet. */
export function hasOnlySamples(items) {
  return [...items.values()].every(isSample);
}

/** The Products view. */
export class Products {
  title = "Products";
  #limit = PAGE_SIZE;
  #inventory = null;
  #filter = "all";

  constructor(model, socket, shop) {
    Object.assign(this, { model, socket, shop });
    shop.subscribe(() => this.#drawItems());
    this.actions = [
      h("a", { class: "button primary", href: "#add-item" }, "Add product"),
      h("a", { class: "button", href: "#import" }, "Import"),
      h(
        "button",
        { type: "button", class: "button", onclick: (event) => this.#export(event.currentTarget) },
        "Export",
      ),
    ];
    this.notice = h("div", { class: "notice warn", role: "status", hidden: true });
    this.problem = h("div", { role: "alert" });
    this.chips = h(
      "div",
      { class: "chips", role: "group", "aria-label": "Filter products" },
      Object.entries(FILTERS).map(([name, [label]]) =>
        h(
          "button",
          {
            type: "button",
            class: "chip",
            "data-show": name,
            "aria-pressed": String(name === this.#filter),
            onclick: () => this.#setFilter(name),
          },
          label,
        ),
      ),
    );
    this.search = searchField("Name, SKU or category", () => this.#drawItems());
    this.count = h("p", { class: "muted small", role: "status" });
    this.#makeTable();
    this.welcome = importInvitation();
    this.element = h(
      "div",
      { class: "stack" },
      this.notice,
      this.problem,
      this.welcome,
      h(
        "div",
        { class: "card list" },
        h("div", { class: "list-tools" }, this.chips, this.search),
        this.table,
        this.emptyState,
      ),
      h(
        "div",
        { class: "row between" },
        this.count,
        this.more,
        h(
          "button",
          {
            type: "button",
            class: "link-button small",
            onclick: () => this.#reset(),
          },
          "Reset to sample products …",
        ),
      ),
    );
  }

  #makeTable() {
    const body = h("tbody", { role: "rowgroup" });
    this.table = h(
      "table",
      { class: "table items", role: "table", "aria-label": "Products" },
      h(
        "thead",
        { role: "rowgroup" },
        h(
          "tr",
          { role: "row" },
          ["Product", "Category", "Price", "In stock"].map((label, index) =>
            h("th", { scope: "col", role: "columnheader", class: index > 1 ? "num" : null }, label),
          ),
        ),
      ),
      body,
    );
    const restock = async (id, delta, key) => {
      const { items } = await this.socket.call(
        "update_inventory",
        { item: id, quantity_change: delta },
        { key },
      );
      return items.find((item) => item.id === id);
    };
    this.rows = new KeyedList(
      body,
      (row) => (row.variants ? `group ${row.group}` : `item ${row.id}`),
      (row) => (row.variants ? new GroupRow() : new ItemRow(row, restock, this.shop)),
    );
    this.more = h("button", {
      type: "button",
      class: "button",
      onclick: () => {
        this.#limit += PAGE_SIZE;
        this.#drawItems();
      },
    });
    this.emptyState = h("div", { class: "empty" });
  }

  /** Apply the filter of a URL such as `#items?show=low`. */
  opened(query) {
    if (Object.hasOwn(FILTERS, query.get("show"))) this.#setFilter(query.get("show"));
  }

  /** Redraw only if the inventory has changed. Cluster reports call this four times a second. */
  draw() {
    const { inventory, report } = this.model;
    const group = report?.groups.find(({ kind }) => kind === "inventory");
    const stale = Boolean(report && (inventory.stale || (group && !group.leader)));
    if (inventory === this.#inventory && stale !== this.notice.hidden) return;
    this.#inventory = inventory;
    this.#drawStale(stale);
    this.#drawItems();
  }

  #drawStale(stale) {
    this.notice.hidden = !stale;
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

  #setFilter(filter) {
    this.#filter = filter;
    for (const chip of this.chips.children) {
      chip.setAttribute("aria-pressed", String(chip.dataset.show === filter));
    }
    this.#drawItems();
  }

  #drawItems() {
    const { items, inventory } = this.model;
    const text = this.search.value.trim();
    const matchesSearch = searchPredicate(text);
    const [, matchesFilter] = FILTERS[this.#filter];
    const matching = sortItems(
      [...items.values()].filter((item) => matchesFilter(item, this.shop) && matchesSearch(item)),
    );
    const shown = matching.slice(0, this.#limit);
    // Keep rows that have a pending change or an error message, even if they no longer match.
    const shownIds = new Set(shown.map(({ id }) => id));
    for (const { item, hasMessage } of this.rows.rows.values()) {
      if (hasMessage && !shownIds.has(item.id) && items.has(item.id))
        shown.push(items.get(item.id));
    }
    this.rows.show(withGroupHeadings(shown));
    const all = text || this.#filter !== "all" ? ` of ${formatInteger(items.size)}` : "";
    setText(this.count, inventory.received ? `${plural(matching.length, "product")}${all}` : "");
    this.more.hidden = matching.length <= this.#limit;
    setText(this.more, `Show ${Math.min(PAGE_SIZE, matching.length - this.#limit)} more`);
    this.welcome.hidden = !inventory.received || !hasOnlySamples(items);
    this.#drawEmptyState(shown.length === 0, text);
  }

  #drawEmptyState(isEmpty, text) {
    this.table.hidden = isEmpty;
    this.emptyState.hidden = !isEmpty;
    const message = !this.model.inventory.received
      ? "Loading products …"
      : text
        ? "No products match your search."
        : this.#filter === "low"
          ? "No products are low on stock."
          : this.#filter === "hidden"
            ? "No products are hidden."
            : "No products yet.";
    if (isEmpty && this.emptyState.textContent !== message)
      setChildren(this.emptyState, h("p", {}, message));
  }

  async #export(button) {
    this.problem.replaceChildren();
    button.setAttribute("aria-busy", "true");
    try {
      toast(`${await downloadFile("/catalogue.csv")} downloaded.`);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(this.problem, errorNotice(error));
    } finally {
      button.removeAttribute("aria-busy");
    }
  }

  async #reset() {
    const confirmed = await confirmDialog({
      title: "Reset the inventory?",
      text:
        "The sample products A, B and C will be restored with 100 units each, " +
        `at ${formatMoney(100)}, ${formatMoney(250)} and ${formatMoney(999)}. All other ` +
        "products will be removed.",
      confirmLabel: "Reset",
      danger: true,
      requiredText: "reset",
    });
    if (!confirmed) return;
    this.problem.replaceChildren();
    try {
      await api("POST", "/inventory/reset", { key: newIdempotencyKey() });
      toast("Inventory reset.");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(this.problem, errorNotice(error));
    }
  }
}

/** Insert a heading row before each group that has more than one item in the list. */
function withGroupHeadings(items) {
  const groups = Map.groupBy(
    items.filter(({ group }) => group),
    ({ group }) => group,
  );
  const rows = [];
  let previousGroup = null;
  for (const item of items) {
    const variants = groups.get(item.group);
    if (item.group && item.group !== previousGroup && variants.length > 1)
      rows.push({ group: item.group, variants });
    previousGroup = item.group;
    rows.push(item);
  }
  return rows;
}

/** Create the invitation to import products, for a shop that has none of its own yet. */
function importInvitation() {
  const zone = new DropZone({
    accept: FILE_TYPES,
    label: "Choose a file",
    onFile: openImport,
    children: [
      icon("up"),
      h("h2", {}, "Import your products"),
      h(
        "p",
        { class: "muted" },
        "Drop a spreadsheet or an export from another shop here. You can preview the changes " +
          "before you import. The import replaces the sample products A, B and C.",
      ),
    ],
  });
  return h(
    "section",
    { class: "card welcome", "aria-label": "Import your products", hidden: true },
    zone.element,
  );
}
