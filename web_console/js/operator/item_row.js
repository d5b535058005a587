// A row of the list of items: what an item is, and its stock, which can be changed there.

import { newKey } from "../lib/api.js";
import { announceError } from "../lib/announce.js";
import { h, setAttribute, setText } from "../lib/dom.js";
import { integer, money } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { tidied, wholeOf } from "../lib/typing.js";
import { pictureUrl } from "./item_calls.js";
import { itemAddress } from "./item_groups.js";
import { picture as icon } from "./pictures.js";
import { sentence } from "./quorum.js";

export const LOW_STOCK = 10;

let forget = () => {}; // Takes away what could be undone: the last change alone can.

/** The heading of some items that share a page. */
export class GroupRow {
  constructor() {
    this.name = h("span", { class: "wrap-anywhere", dir: "auto" });
    this.count = h("span", { class: "muted small" });
    this.element = h(
      "tr",
      { role: "row", class: "group-row" },
      h("th", { scope: "rowgroup", role: "rowheader", colspan: 4 }, this.name, " ", this.count),
    );
  }

  update({ group, of }) {
    setText(this.name, group);
    setText(
      this.count,
      `${of.length} sizes or colours, ${integer(of.reduce((sum, { stock }) => sum + stock, 0))} in stock`,
    );
  }
}

/** A row; `restock(id, by, key)` changes the stock by so many, and resolves to the item. */
export class ItemRow {
  #seen = null; // The stock when somebody began to type another.
  #pending = false;

  constructor(item, restock) {
    Object.assign(this, { item, restock });
    const { id } = item;
    this.image = h("img", {
      alt: "",
      hidden: true,
      width: 36,
      height: 36,
      loading: "lazy",
      decoding: "async",
      onerror: () => {
        this.image.hidden = true;
      },
    });
    this.name = h("a", { href: itemAddress(id), dir: "auto" });
    this.hidden = h("span", { class: "badge" }, "Hidden");
    this.category = h("span", { class: "wrap-anywhere", dir: "auto" });
    this.price = h("span", {});
    this.stock = h("input", {
      class: "input num",
      inputmode: "numeric",
      autocomplete: "off",
      "aria-label": `Stock of ${id}`,
      title: "Type what there is, or +12 for what has come in",
      oninput: () => {
        this.#seen ??= this.item.stock;
      },
      onchange: () => this.#typed(),
      onkeydown: (event) => {
        if (event.key === "Escape") this.#follow();
      },
    });
    this.note = h("div", { class: "item-note", hidden: true });
    const cell = (name, ...children) => h("td", { role: "cell", class: `item-${name}` }, children);
    this.element = h(
      "tr",
      { "data-item": id, role: "row" },
      h(
        "th",
        { scope: "row", role: "rowheader" },
        h(
          "div",
          { class: "item-what" },
          h("div", { class: "item-thumb" }, icon("box"), this.image),
          h(
            "div",
            { class: "wrap-anywhere" },
            this.name,
            " ",
            this.hidden,
            h("div", { class: "item-id mono" }, id),
            this.note,
          ),
        ),
      ),
      cell("category", this.category),
      cell("price num", this.price),
      cell("stock num", this.stock),
    );
  }

  update(item) {
    const before = this.item;
    this.item = item;
    setText(this.name, item.name);
    this.hidden.hidden = !item.hidden;
    this.element.classList.toggle("in-group", Boolean(item.group));
    setText(this.category, item.category ?? "");
    setText(this.price, money(item.price));
    if (this.#seen === null) this.#follow();
    if (before.stock !== item.stock) this.#flash();
    const source = item.picture ? pictureUrl(item.picture) : null;
    if (source !== this.image.getAttribute("src")) {
      setAttribute(this.image, "src", source);
      this.image.hidden = source === null;
    }
  }

  /** Show the stock that there is. */
  #follow() {
    const { stock } = this.item;
    this.#seen = null;
    this.stock.value = stock;
    this.stock.dataset.level = stock === 0 ? "out" : stock < LOW_STOCK ? "low" : "";
    this.stock.removeAttribute("aria-invalid");
  }

  #flash() {
    this.stock.classList.remove("changed");
    void this.stock.offsetWidth; // Begins the animation anew.
    this.stock.classList.add("changed");
  }

  /** Change the stock by as much as what is typed is more than what was seen: it is sold. */
  #typed() {
    const [, sign, figure] = /^([-+−–]?)(.*)$/.exec(tidied(this.stock.value));
    const count = wholeOf(figure);
    if (count === null) {
      this.stock.setAttribute("aria-invalid", "true");
      this.#say("A whole number, or one such as +12 for what has come in.");
      return;
    }
    const by =
      sign === "" ? count - (this.#seen ?? this.item.stock) : sign === "+" ? count : -count;
    this.#say(null);
    if (by !== 0) this.#change(by);
    else this.#follow();
  }

  #change(by) {
    const key = newKey();
    this.#attempt(async () => {
      this.item = (await this.restock(this.item.id, by, key)) ?? this.item;
      forget();
      forget = toast(`${this.item.name}: ${by > 0 ? "+" : "−"}${integer(Math.abs(by))} in stock.`, [
        "Undo",
        () => {
          this.stock.focus();
          this.#change(-by);
        },
      ]);
    });
  }

  /** Do `write`, showing that it is under way and, in the row, what went wrong. */
  async #attempt(write) {
    if (this.#pending) return;
    this.#mark(true);
    this.#say(null);
    try {
      await write();
    } catch (error) {
      if (error.code === undefined) throw error;
      const words = error.unknown
        ? "We do not know whether it was done."
        : sentence(error.message).replace(/\.?$/, ".");
      // With the same key it has one effect, however often it is sent.
      this.#say(
        words,
        error.passing
          ? [error.unknown ? "Find out" : "Try again", () => this.#attempt(write)]
          : null,
      );
    } finally {
      this.#mark(false);
      this.#follow();
    }
  }

  #mark(pending) {
    this.#pending = pending;
    this.element.classList.toggle("pending", pending);
    this.element.setAttribute("aria-busy", String(pending));
  }

  /** Whether there is something to read that must not go away. */
  get telling() {
    return this.#pending || !this.note.hidden;
  }

  #say(words, action = null) {
    this.note.hidden = words === null;
    this.note.replaceChildren();
    if (words === null) return;
    announceError(`${this.item.id}: ${words}`);
    this.note.append(icon("warning"), h("span", { class: "wrap-anywhere" }, words));
    if (action) {
      this.note.append(
        h(
          "button",
          {
            type: "button",
            class: "link-button",
            onclick: action[1],
          },
          action[0],
        ),
      );
    }
  }
}
