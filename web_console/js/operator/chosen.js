// The orders that somebody has ticked in the list, and what is done to them together.

import { ApiError, newKey } from "../lib/api.js";
import { fill, h, setText } from "../lib/dom.js";
import { plural } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { ask } from "./ask.js";
import { mark } from "./order_steps.js";
import { orderName } from "./order_words.js";
import { picture } from "./pictures.js";

/** Has the bar above the list, and below that what was refused. */
export class Chosen {
  busy = false;
  #ids = new Set();
  #orders = [];
  #forget = () => {}; // Takes away what can be undone.

  /** @param reload reads the list again; resolves when that is done */
  constructor(slips, reload) {
    Object.assign(this, { slips, reload });
    this.all = h("input", {
      type: "checkbox",
      onchange: () => this.choose(this.#orders, this.all.checked),
    });
    this.count = h("span", {});
    this.pack = h(
      "button",
      {
        type: "button",
        class: "button small primary",
        onclick: () => this.#pack(),
      },
      "Mark as packed",
    );
    this.ship = h(
      "button",
      {
        type: "button",
        class: "button small",
        onclick: () => this.#ship(),
      },
      "Ship …",
    );
    this.tools = h(
      "div",
      { class: "row-s" },
      h(
        "button",
        {
          type: "button",
          class: "button small",
          onclick: () => print(),
        },
        picture("print"),
        "Print slips",
      ),
      this.pack,
      this.ship,
    );
    this.refused = h("div", { role: "alert" });
    this.element = h(
      "div",
      { class: "orders-bar" },
      h("label", { class: "check" }, this.all, this.count),
      this.tools,
    );
  }

  /** The list shows these; `rows` has their rows, `more` says whether there are others. */
  show(orders, rows, more) {
    Object.assign(this, { rows, more });
    this.#orders = orders;
    const there = new Set(orders.map(({ id }) => id));
    for (const id of this.#ids) if (!there.has(id)) this.#ids.delete(id);
    this.#draw();
  }

  choose(orders, chosen) {
    for (const { id } of orders) {
      if (chosen) this.#ids.add(id);
      else this.#ids.delete(id);
    }
    this.#draw();
  }

  #draw() {
    const orders = this.#orders;
    const chosen = orders.filter(({ id }) => this.#ids.has(id));
    for (const { id } of orders) this.rows.get(id).choose(this.#ids.has(id));
    this.all.checked = chosen.length > 0 && chosen.length === orders.length;
    this.all.indeterminate = chosen.length > 0 && chosen.length < orders.length;
    setText(
      this.count,
      chosen.length
        ? `${chosen.length} chosen`
        : `${plural(orders.length, "order")}${this.more ? " and more" : ""}`,
    );
    this.element.hidden = orders.length === 0;
    this.tools.hidden = chosen.length === 0;
    this.pack.hidden = !chosen.some(is("open"));
    this.ship.hidden = !chosen.some(is("packed"));
    this.ship.classList.toggle("primary", this.pack.hidden);
    if (this.element.isConnected) this.slips.show(chosen);
  }

  async #pack() {
    if (this.busy) return;
    const packed = await this.#mark(this.#chosen("open"), "packed");
    if (packed.length) {
      this.#forget = toast(
        `${plural(packed.length, "order")} packed.`,
        ["Undo", () => this.#mark(packed, "open")],
        { stays: this.element.isConnected },
      );
    }
  }

  /** Their customers are told, which cannot be taken back: it is asked first. */
  #ship() {
    const orders = this.#chosen("packed");
    const count = plural(orders.length, "packed order");
    ask({
      title: `Ship ${count}?`,
      says:
        "Customers see that their order is on its way, and get mail if the shop sends any." +
        " Where there is a tracking number, add it on the order's own page.",
      confirm: orders.length === 1 ? "It is on its way" : "They are on their way",
      send: () => this.#mark(orders, "shipped"),
      done: (shipped) => {
        if (shipped.length) toast(`${plural(shipped.length, "order")} shipped.`);
      },
    });
  }

  #chosen(delivery) {
    return this.#orders.filter((order) => this.#ids.has(order.id) && is(delivery)(order));
  }

  /** The page goes on to another place. */
  stop() {
    this.#forget();
  }

  /** Mark orders one after the other; resolves to those for which that was done. */
  async #mark(orders, delivery) {
    this.busy = true;
    this.#forget();
    this.refused.replaceChildren();
    this.pack.setAttribute("aria-busy", "true");
    const [done, refused] = [[], []];
    for (const order of orders) {
      try {
        done.push(await mark(order, delivery, { key: newKey() }));
        this.#ids.delete(order.id);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        refused.push(h("li", {}, `Order ${orderName(order)}: ${error.message}`));
      }
    }
    this.busy = false;
    this.pack.removeAttribute("aria-busy");
    await this.reload();
    if (refused.length) {
      fill(
        this.refused,
        h(
          "div",
          { class: "notice bad" },
          picture("warning"),
          h("ul", { class: "wrap-anywhere" }, refused),
        ),
      );
    }
    return done;
  }
}

/** Tells the orders that are to be delivered, and have come so far. */
function is(wanted) {
  return ({ status, delivery = "open" }) => status === "placed" && delivery === wanted;
}
