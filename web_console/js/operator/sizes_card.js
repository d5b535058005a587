// What tells an item from others that are the same thing: sizes, colours.

import { fill, h } from "../lib/dom.js";
import { integer, money } from "../lib/format.js";
import { changeItem } from "./item_calls.js";
import { ItemField } from "./item_fields.js";
import { itemAddress, sameGroup } from "./item_groups.js";
import { Once } from "./once.js";

/** A card of an item's page, and two fields of its form. */
export class SizesCard {
  #shown = "";

  /** @param like the id of the item of which a new one is a size */
  constructor(model, id, like) {
    Object.assign(this, { model, id, like, original: null, once: new Once() });
    const groups = new Set([...model.items.values()].map(({ group }) => group).filter(Boolean));
    this.option = new ItemField("option", "This one is", {
      check: "label",
      placeholder: "M, or blue",
      missing: like && "Say what tells it from the other one.",
    });
    this.group = new ItemField("group", "All of them together are called", {
      check: "label",
      options: [...groups].sort(),
      missing: like && "Shoppers need a heading for them.",
      hint: "The heading of their page in the shop. Empty it to sell this one by itself.",
    });
    this.fields = [this.option, this.group];
    this.first = h("div", { hidden: true });
    this.others = h("div", {});
    this.more = h("p", {});
    this.both = h(
      "div",
      { class: "stack", hidden: true },
      this.option.element,
      this.first,
      this.group.element,
    );
    this.element = h(
      "section",
      { class: "card card-pad stack", "aria-label": "Sizes and colours" },
      h("h2", { class: "card-title" }, "Sizes and colours"),
      this.others,
      this.both,
      this.more,
    );
    fill(
      this.more,
      id === null
        ? like === null &&
            h(
              "span",
              { class: "muted small" },
              "Does it come in several? Add one of them first: its page then has a button for the next.",
            )
        : h(
            "a",
            { class: "button", href: `#add-item?${new URLSearchParams({ like: id })}` },
            "Add another size or colour",
          ),
    );
    this.more.hidden = like !== null;
  }

  /** A new item is to be another one of `original`, which may have to be told from it. */
  begin(original) {
    this.original = original;
    this.both.hidden = false;
    if (original.option) return;
    this.originalOption = new ItemField("original-option", `${original.name} (${original.id}) is`, {
      check: "label",
      placeholder: "S, or red",
      missing: "Say what tells it from the new one.",
    });
    this.fields.push(this.originalOption);
    this.first.hidden = false;
    fill(this.first, this.originalOption.element);
  }

  /** What orders and packing slips call a size: they have no heading to tell. */
  nameOf(name) {
    if (this.like === null) return name;
    return [this.group.input.value.trim(), this.option.input.value.trim()]
      .filter(Boolean)
      .join(", ");
  }

  /** Have the item there was stand on one page with the new one. */
  async saveOriginal() {
    if (!this.original || (this.original.group && this.original.option)) return;
    const group = this.group.read();
    const option = this.original.option ?? this.originalOption.read();
    const changes = { group, option };
    if (!this.original.option) changes.name = `${this.original.name}, ${option}`;
    try {
      await changeItem(this.original.id, changes, this.once.of(changes).key);
      Object.assign(this.original, changes);
    } catch (error) {
      this.once.failed(error);
      throw error;
    }
  }

  draw() {
    const of = this.original ?? this.model.items.get(this.id);
    const items = of?.group ? sameGroup(this.model.items, of) : [];
    if (this.id !== null)
      this.both.hidden = !of?.group && !this.fields.some(({ touched }) => touched);
    const said = JSON.stringify(items);
    if (said === this.#shown) return;
    this.#shown = said;
    fill(
      this.others,
      items.length > 0 &&
        h(
          "ul",
          { class: "size-list" },
          items.map((item) =>
            h(
              "li",
              {},
              item.id === this.id
                ? h("strong", {}, item.option ?? item.name)
                : h("a", { href: itemAddress(item.id) }, item.option ?? item.name),
              h(
                "span",
                { class: "muted" },
                `${money(item.price)} · ${integer(item.stock)} in stock`,
              ),
            ),
          ),
        ),
    );
  }
}
