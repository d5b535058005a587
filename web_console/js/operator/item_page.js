// One item: all that the shop says of it, and what there is of it. Also a new one.

import { ApiError } from "../lib/api.js";
import { confirmDialog } from "../lib/dialog.js";
import { fill, h, setText } from "../lib/dom.js";
import { integer } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { errorNotice } from "./error_notice.js";
import { changeItem, getItem, putItem, removeItem } from "./item_calls.js";
import { ItemField, ShownField, readAll } from "./item_fields.js";
import { itemAddress, newItemId, sameGroup } from "./item_groups.js";
import { Once } from "./once.js";
import { PictureField } from "./picture_field.js";
import { picture as icon } from "./pictures.js";
import { SizesCard } from "./sizes_card.js";

/** What every item has; the rest is left out where there is none. */
const ALWAYS = ["name", "price", "stock"];

/** The view. */
export class ItemPage {
  title = "Item";
  #known = null;
  #seen = false; // Whether it is among all items by now.
  #revision = 0; // Of the inventory, with what was saved here.
  #busy = false;

  /**
   * @param id of the item; without it a new one is made
   * @param like the id of another one, of which the new one is a size or colour
   */
  constructor(model, { id = null, like = null, retitle }) {
    Object.assign(this, { model, id, like, retitle, once: new Once() });
    if (id === null) this.title = like === null ? "New item" : "Another size or colour";
    this.lead = h("a", { class: "back-link", href: "#items" }, icon("back"), "Items");
    this.#makeFields();
    this.problem = h("div", { role: "alert" });
    this.save = h(
      "button",
      { type: "submit", class: "button primary" },
      id === null ? "Add it to the shop" : "Save",
    );
    this.form = h(
      "form",
      {
        novalidate: true,
        hidden: true,
        "aria-label": "Item",
        onsubmit: (event) => {
          event.preventDefault();
          this.#submit();
        },
      },
      this.#cards(),
      h(
        "div",
        { class: "dock" },
        this.problem,
        this.save,
        id === null &&
          h(
            "a",
            {
              class: "button",
              href: "#items",
              onclick: () => this.#saved(),
            },
            "Cancel",
          ),
      ),
    );
    this.actions = h("div", { class: "row-s", hidden: true }, id !== null && this.#others());
    this.wait = h("p", { class: "muted", role: "status" }, "Looking for the item …");
    this.element = h("div", { class: "stack" }, this.wait, this.form);
  }

  #makeFields() {
    const { items } = this.model;
    const categories = new Set([...items.values()].map(({ category }) => category).filter(Boolean));
    const text = (name, label, options) => new ItemField(name, label, options);
    this.number =
      this.id === null &&
      text("id", "Article number", {
        hint: "As on your labels. It cannot be changed later.",
        spellcheck: "false",
        maxlength: 64,
      });
    this.name = text("name", "Name", { maxlength: 200 });
    this.price = text("price", "Price");
    this.stock = text("stock", "In stock");
    this.description = text("description", "Description", {
      lines: 5,
      hint: "What its page in the shop says.",
    });
    this.category = text("category", "Category", {
      check: "label",
      options: [...categories].sort(),
      hint: "Shoppers find it by that.",
    });
    this.tax = text("tax", "Tax in %", { hint: "Only where it is not the shop's." });
    this.shown = new ShownField();
    this.picture = new PictureField();
    this.sizes = new SizesCard(this.model, this.id, this.like);
    this.#listFields();
    if (!this.number) return;
    // Until somebody types them, they follow from the rest.
    const suggest = () => this.#suggest();
    for (const { input } of [this.name, ...this.sizes.fields])
      input.addEventListener("input", suggest);
  }

  #listFields() {
    this.fields = [
      this.name,
      this.price,
      this.stock,
      this.number,
      this.description,
      this.picture,
      ...this.sizes.fields,
      this.category,
      this.tax,
      this.shown,
    ].filter(Boolean);
  }

  #cards() {
    const card = (title, ...children) =>
      h(
        "section",
        {
          class: "card card-pad stack",
          "aria-label": title,
        },
        children,
      );
    const basics = card(
      "What it is",
      this.name.element,
      h("div", { class: "two-fields" }, this.price.element, this.stock.element),
      this.number && this.number.element,
      this.description.element,
    );
    // Of another size, what tells it apart comes first.
    const main = [basics, this.sizes.element];
    return h(
      "div",
      { class: "two-columns" },
      h("div", {}, this.id === null && this.like !== null ? main.reverse() : main),
      h(
        "div",
        {},
        card("Picture", h("h2", { class: "card-title" }, "Picture"), this.picture.element),
        card("Where it is found", this.shown.element, this.category.element, this.tax.element),
      ),
    );
  }

  #others() {
    this.visit = h(
      "a",
      {
        class: "button",
        href: `/items/${encodeURIComponent(this.id)}`,
        target: "_blank",
        rel: "noopener",
      },
      "See it in the shop",
    );
    return [
      this.visit,
      h(
        "button",
        {
          type: "button",
          class: "button quiet away",
          onclick: () => this.#remove(),
        },
        "Remove it …",
      ),
    ];
  }

  get unsaved() {
    return !this.form.hidden && this.fields.some(({ touched }) => touched);
  }

  opened() {
    document.addEventListener("paste", this.picture.zone.paste);
    if (this.#known) return;
    if (this.id === null && this.like === null) this.#show({ price: null, stock: 1 });
    else this.#load();
  }

  stop() {
    document.removeEventListener("paste", this.picture.zone.paste);
  }

  async #load() {
    try {
      const item = await getItem(this.id ?? this.like);
      if (this.id === null) this.#begin(item);
      else this.#show(item);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.wait, error.code === "not_found" ? "There is no such item." : errorNotice(error));
    }
  }

  /** Begin with what another size has: only what tells them apart is missing. */
  #begin(like) {
    const { id: _, name, option, group = name, stock, ...same } = like;
    this.sizes.begin(like);
    this.#listFields();
    this.#show({ ...same, name: group, group, stock: 0 });
    this.#suggest();
  }

  #show(item) {
    this.#known = item;
    this.wait.hidden = true;
    this.form.hidden = false;
    this.actions.hidden = false;
    this.#fill();
    this.draw();
    if (this.id !== null) {
      this.title = item.name;
      this.retitle();
    } else {
      (this.like === null ? this.name : this.sizes.option).input.focus();
    }
  }

  /** Others change it, too, and it is sold: what nobody types here is as it is now. */
  draw() {
    if (!this.#known) return;
    if (this.id !== null) this.#follow();
    this.sizes.draw();
  }

  #fill() {
    for (const field of this.fields) field.follow(this.#known[field.name]);
  }

  #follow() {
    const { items, inventory } = this.model;
    if (inventory.revision < this.#revision) return; // What was saved is not told yet.
    const now = items.get(this.id);
    this.#seen ||= now !== undefined;
    this.gone = this.#seen && now === undefined;
    if (now) this.#known = { ...now, description: this.#known.description };
    setText(
      this.stock.hint,
      this.gone
        ? "Removed meanwhile: saving adds it again."
        : this.stock.touched
          ? `Now ${integer(this.#known.stock)}.`
          : "Goes down as it is sold, until you type.",
    );
    this.visit.hidden = this.gone || Boolean(this.#known.hidden);
    this.#fill();
  }

  #suggest() {
    const { option } = this.sizes;
    const name = this.sizes.nameOf(this.name.input.value.trim());
    if (this.like !== null && !this.name.touched) this.name.input.value = name;
    if (!this.number.touched) {
      const from = this.like === null ? name : `${this.like} ${option.input.value}`;
      this.number.input.value = newItemId(from, this.model.items);
    }
  }

  async #submit() {
    const values = readAll(this.fields);
    if (!values || this.#busy) return;
    this.#busy = true;
    this.save.setAttribute("aria-busy", "true");
    this.problem.replaceChildren();
    try {
      if (this.id === null) await this.#add(values);
      else await this.#change(values);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.once.failed(error);
      fill(this.problem, errorNotice(error));
    } finally {
      this.#busy = false;
      this.save.removeAttribute("aria-busy");
    }
  }

  async #add({ id, "original-option": _, ...values }) {
    const { key, again } = this.once.of({ id, ...values });
    if (!again && this.model.items.has(id)) {
      throw new ApiError(
        "conflict",
        `There is an item ${id} already: give this one another number`,
      );
    }
    await this.sizes.saveOriginal();
    await putItem(id, said(values), key);
    this.#saved();
    toast(`“${values.name}” is in the shop.`, [
      "Add another",
      () => {
        location.hash = "#add-item";
      },
    ]);
    location.replace(itemAddress(id));
  }

  /** Send what somebody has changed, and nothing else. */
  async #change(values) {
    let answer = null;
    if (this.gone) {
      answer = await putItem(this.id, said(values), this.once.of(values).key);
    } else {
      const changes = Object.fromEntries(
        this.fields
          .filter(
            ({ name, touched }) => touched && values[name] !== (this.#known[name] ?? blank(name)),
          )
          .map(({ name }) => [name, values[name]]),
      );
      if (Object.keys(changes).length) {
        answer = await changeItem(this.id, changes, this.once.of(changes).key);
      }
    }
    this.#revision = answer?.revision ?? 0;
    this.#known = { ...this.#known, ...values };
    this.#saved();
    this.title = values.name;
    this.retitle();
    this.draw();
    toast("Saved.");
  }

  #saved() {
    for (const field of this.fields) field.touched = false;
    this.once = new Once();
  }

  async #remove() {
    const others = sameGroup(this.model.items, this.#known).length - 1;
    const sure = await confirmDialog({
      title: `Remove ${this.id}?`,
      text: h(
        "p",
        { class: "muted wrap-anywhere" },
        `${this.#known.name} leaves the shop${others > 0 ? "; its other sizes and colours stay" : ""}.` +
          " Carts that hold it cannot check out until it is taken out of them. Past orders keep it.",
      ),
      confirm: "Remove",
      danger: true,
    });
    if (!sure || this.#busy) return;
    try {
      await removeItem(this.id, this.once.of("remove").key);
      this.#saved();
      toast(`${this.id} is removed.`);
      location.replace("#items");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.once.failed(error);
      fill(this.problem, errorNotice(error));
    }
  }
}

/** A new item's values, without those that say nothing. */
function said(values) {
  return Object.fromEntries(
    Object.entries(values).filter(([name, value]) => ALWAYS.includes(name) || value),
  );
}

function blank(name) {
  return name === "hidden" ? false : "";
}
