// The items: live, searched, their stock changed in place.

import { ApiError, api, newKey } from "../lib/api.js";
import { confirmDialog } from "../lib/dialog.js";
import { KeyedList, fill, h, setText } from "../lib/dom.js";
import { integer, money, plural } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { searchFor } from "../lib/typing.js";
import { downloadFile } from "./downloading.js";
import { DropZone } from "./drop_zone.js";
import { errorNotice } from "./error_notice.js";
import { FILES, bring } from "./import_file.js";
import { inOrder } from "./item_groups.js";
import { GroupRow, ItemRow, LOW_STOCK } from "./item_row.js";
import { inDatabase } from "./model.js";
import { picture } from "./pictures.js";
import { searchField } from "./sections.js";

const SHOWN_STEP = 100;

/** What the list can show. */
const FILTERS = {
  all: ["All", () => true],
  low: ["Running out", ({ stock, hidden }) => stock < LOW_STOCK && !hidden],
  hidden: ["Hidden", ({ hidden }) => hidden],
};

/** Whether there is nothing but what every new shop has, to try it. */
export function isDemo(items) {
  return [...items.values()].every(
    ({ id, name }) => ["A", "B", "C"].includes(id) && name === `Item ${id}`,
  );
}

/** The view. */
export class Inventory {
  title = "Items";
  #shown = SHOWN_STEP;
  #inventory = null;
  #show = "all";

  constructor(model, socket) {
    Object.assign(this, { model, socket });
    this.actions = [
      h("a", { class: "button primary", href: "#add-item" }, "Add an item"),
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
      { class: "chips", role: "group", "aria-label": "Which items" },
      Object.entries(FILTERS).map(([name, [label]]) =>
        h(
          "button",
          {
            type: "button",
            class: "chip",
            "data-show": name,
            "aria-pressed": String(name === this.#show),
            onclick: () => this.#choose(name),
          },
          label,
        ),
      ),
    );
    this.search = searchField("Name, number or category", () => this.#drawItems());
    this.count = h("p", { class: "muted small", role: "status" });
    this.#makeTable();
    this.welcome = welcome();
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
        this.none,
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
          "Reset to A, B and C …",
        ),
      ),
    );
  }

  #makeTable() {
    const body = h("tbody", { role: "rowgroup" });
    this.table = h(
      "table",
      { class: "table items", role: "table", "aria-label": "Items" },
      h(
        "thead",
        { role: "rowgroup" },
        h(
          "tr",
          { role: "row" },
          ["Item", "Category", "Price", "In stock"].map((label, index) =>
            h("th", { scope: "col", role: "columnheader", class: index > 1 ? "num" : null }, label),
          ),
        ),
      ),
      body,
    );
    const restock = async (id, by, key) => {
      const { items } = await this.socket.call(
        "update_inventory",
        { item: id, quantity_change: by },
        { key },
      );
      return items.find((item) => item.id === id);
    };
    this.rows = new KeyedList(
      body,
      (row) => (row.of ? `group ${row.group}` : `item ${row.id}`),
      (row) => (row.of ? new GroupRow() : new ItemRow(row, restock)),
    );
    this.more = h("button", {
      type: "button",
      class: "button",
      onclick: () => {
        this.#shown += SHOWN_STEP;
        this.#drawItems();
      },
    });
    this.none = h("div", { class: "empty" });
  }

  /** Draw what has changed: reports come four times a second, the rest rarely. */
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
      const [title, until] = inDatabase(this.model.report)
        ? ["The database does not answer.", "it does"]
        : ["The inventory has no leader.", "it has one"];
      this.notice.append(
        picture("warning"),
        h(
          "div",
          {},
          h("p", { class: "title" }, title),
          h("p", {}, `What you see may be old, and changes are refused until ${until}.`),
        ),
      );
    }
  }

  #choose(show) {
    this.#show = show;
    for (const chip of this.chips.children) {
      chip.setAttribute("aria-pressed", String(chip.dataset.show === show));
    }
    this.#drawItems();
  }

  #drawItems() {
    const { items, inventory } = this.model;
    const text = this.search.value.trim();
    const found = searchFor(text);
    const [, wanted] = FILTERS[this.#show];
    const fits = inOrder([...items.values()].filter((item) => wanted(item) && found(item)));
    const shown = fits.slice(0, this.#shown);
    // What somebody still has to read an error of stays.
    const there = new Set(shown.map(({ id }) => id));
    for (const { item, telling } of this.rows.rows.values()) {
      if (telling && !there.has(item.id) && items.has(item.id)) shown.push(items.get(item.id));
    }
    this.rows.show(withHeads(shown));
    const all = text || this.#show !== "all" ? ` of ${integer(items.size)}` : "";
    setText(this.count, inventory.received ? `${plural(fits.length, "item")}${all}` : "");
    this.more.hidden = fits.length <= this.#shown;
    setText(this.more, `Show ${Math.min(SHOWN_STEP, fits.length - this.#shown)} more`);
    this.welcome.hidden = !inventory.received || !isDemo(items);
    this.#drawNone(shown.length === 0, text);
  }

  #drawNone(none, text) {
    this.table.hidden = none;
    this.none.hidden = !none;
    const words = !this.model.inventory.received
      ? "Waiting for the inventory …"
      : text
        ? "No item has that in its name, number or category."
        : this.#show === "low"
          ? "There is enough of everything."
          : this.#show === "hidden"
            ? "Everything is for sale."
            : "There is nothing in the shop.";
    if (none && this.none.textContent !== words) fill(this.none, h("p", {}, words));
  }

  async #export(button) {
    this.problem.replaceChildren();
    button.setAttribute("aria-busy", "true");
    try {
      toast(`${await downloadFile("/catalogue.csv")} is in your downloads.`);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.problem, errorNotice(error));
    } finally {
      button.removeAttribute("aria-busy");
    }
  }

  async #reset() {
    const sure = await confirmDialog({
      title: "Reset the inventory?",
      text:
        `A, B and C, which a new shop has, come back with 100 each, at ${money(100)}, ${money(250)}` +
        ` and ${money(999)}. All other items go.`,
      confirm: "Reset",
      danger: true,
      typed: "reset",
    });
    if (!sure) return;
    this.problem.replaceChildren();
    try {
      await api("POST", "/inventory/reset", { key: newKey() });
      toast("The inventory is reset.");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.problem, errorNotice(error));
    }
  }
}

/** Put a heading before the items of each group of which more than one is shown. */
function withHeads(items) {
  const groups = Map.groupBy(
    items.filter(({ group }) => group),
    ({ group }) => group,
  );
  const rows = [];
  let before = null;
  for (const item of items) {
    const of = groups.get(item.group);
    if (item.group && item.group !== before && of.length > 1) rows.push({ group: item.group, of });
    before = item.group;
    rows.push(item);
  }
  return rows;
}

/** What an owner sees first who has no items yet. */
function welcome() {
  const zone = new DropZone({
    accept: FILES,
    label: "Choose a file",
    taken: bring,
    children: [
      picture("up"),
      h("h2", {}, "Bring your catalogue"),
      h(
        "p",
        { class: "muted" },
        "Drop a spreadsheet here, or what another shop has exported. You see" +
          " what would come of it before anything changes. A, B and C are there to try the shop, and" +
          " can go then.",
      ),
    ],
  });
  return h(
    "section",
    { class: "card welcome", "aria-label": "Bring your catalogue", hidden: true },
    zone.element,
  );
}
