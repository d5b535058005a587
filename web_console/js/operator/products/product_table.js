// The table of the product list, which keeps the items of one page up to date.

import { h, KeyedList } from "../../lib/dom.js";
import { GroupRow, ItemRow } from "./item_row.js";
import { LiveItems } from "./live_items.js";
import { ProductSelection } from "./product_selection.js";

/**
 * The product table and its selection. `drawn(isEmpty)` is called after each redraw, and `reload()`
 * after a bulk action.
 */
export class ProductTable {
  #found = [];
  #shown = [];

  constructor(socket, shop, account, drawn, reload) {
    this.drawn = drawn;
    this.selection = new ProductSelection(shop, account, () => this.#draw(), reload);
    this.live = new LiveItems(socket, () => this.#draw());
    const body = h("tbody", { role: "rowgroup" });
    this.element = h(
      "table",
      { class: "table items", role: "table", "aria-label": "Products", tabindex: "-1" },
      h(
        "thead",
        { role: "rowgroup" },
        h(
          "tr",
          { role: "row" },
          h("td", { role: "cell", class: "item-box" }),
          ["Product", "Category", "Price", "Stock"].map((label, index) =>
            h("th", { scope: "col", role: "columnheader", class: index > 1 ? "num" : null }, label),
          ),
        ),
      ),
      body,
    );
    const restock = async (id, delta, key) => {
      const change = { item: id, quantity_change: delta };
      const { items } = await socket.call("update_inventory", change, { key });
      return items.find((item) => item.id === id);
    };
    this.rows = new KeyedList(
      body,
      (row) => (row.members ? `group ${row.members[0].id}` : `item ${row.id}`),
      (row) =>
        row.members
          ? new GroupRow(this.selection)
          : new ItemRow(row, restock, shop, this.selection),
    );
  }

  /** Show these items. A row that is in use keeps its place, even if it is not among them. */
  show(items) {
    this.#found = [...items];
    const ids = new Set(items.map(({ id }) => id));
    for (const [index, item] of this.#shown.entries()) {
      if (!ids.has(item.id) && this.rows.get(`item ${item.id}`).isInUse)
        this.#found.splice(index, 0, item);
    }
    this.live.watch(this.#found.map(({ id }) => id));
    this.#draw();
  }

  stop() {
    this.live.stop();
  }

  #draw() {
    this.#shown = this.#found
      .filter(({ id }) => this.live.get(id) !== null)
      .map((item) => this.live.get(item.id) ?? item);
    this.selection.show(this.#shown);
    this.rows.show(withGroupHeadings(this.#shown));
    this.drawn(this.#shown.length === 0);
  }
}

/** Insert a heading row before each run of two or more variants of one product. */
function withGroupHeadings(items) {
  const runs = [];
  for (const item of items) {
    if (item.group && item.group === runs.at(-1)?.[0].group) runs.at(-1).push(item);
    else runs.push([item]);
  }
  return runs.flatMap((members) =>
    members.length > 1
      ? [{ members }, ...members.map((item) => ({ ...item, isUnderHeading: true }))]
      : members,
  );
}
