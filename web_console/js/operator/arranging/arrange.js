// @ts-check
// The Arrange view, which sets the order of products in the shop's lists.

import { ITEM_IDS_MAX } from "../../../generated/constants.js";
import { announce } from "../../lib/announce.js";
import { ApiError, newIdempotencyKey } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h, KeyedList, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { findItems, findWhile } from "../items/item_api.js";
import { describeItem } from "../items/item_picker.js";
import { titleOf } from "../items/item_values.js";
import { combobox } from "../widgets/combobox.js";
import { changedMeanwhile, writeIf } from "../widgets/conditional_write.js";
import { errorNotice, showReadErrorIn } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { Poller } from "../widgets/poller.js";
import { backLink, section } from "../widgets/sections.js";

/**
 * @typedef {Api.Product} Product
 * @typedef {Product & { index: number }} Row a product with its place in the list
 */

const DESCRIPTION =
  "Drag products, or use the arrows. Numbered ones come first in the shop and in each category, " +
  "and the rest follow by name. Changes are saved at once.";
const TOO_MANY = `At most ${ITEM_IDS_MAX} products can have a number. Remove one first.`;
const OUTDATED = "The order of products was changed meanwhile. Check it, and try again.";
const SCROLL_MARGIN_PX = 140;

const keyOf = (/** @type {Product} */ { group, id }) => (group ? `group ${group}` : `item ${id}`);
const isPlaced = (/** @type {Product | undefined} */ product) => product?.position;

function describeProduct(/** @type {Product} */ product) {
  const id = product.variants ? plural(product.variants, "variant") : product.id;
  return describeItem({ ...product, name: titleOf(product), option: "", id }, null);
}

export class Arrange {
  title = "Arrange products";
  backLink = backLink("Products", "#items");
  leaveNotice = ["The order of your products is still being saved.", "Show"];
  unsaved = 0; // The number of changes that are waiting to be saved.
  /** @type {Product[]} */
  #products = [];
  #count = 0; // The number of products, from the top, that have a position.
  /** @type {Product[]} The items that have a position, as they were last loaded or saved. */
  #stored = [];
  /** Whether the next load is to fetch those too. The search may not have our own last save yet. */
  #needsStored = true;
  #saves = Promise.resolve();

  constructor() {
    const search = combobox("Find any product, and move it to the top", {
      placeholder: "Name or SKU",
      search: async (text) => (await findItems({ text, ungrouped: false })).items,
      describe: describeProduct,
      pick: (product) => this.#move(product, 0),
    });
    this.list = h("ol", { class: "arrange", "aria-label": "Products" });
    this.rows = new KeyedList(this.list, keyOf, this.#createRow);
    this.problem = h("div", { role: "alert" });
    this.note = h("p", { class: "empty muted" }, "Loading products …");
    this.actions = h("button", { class: "button", onclick: this.#reset }, "Sort by name …");
    const body = [h("div", { class: "card-pad" }, search.element), this.list, this.note];
    const card = section("arrange", "Order in the shop", DESCRIPTION, body);
    this.element = h("div", { class: "stack" }, this.problem, card);
    // The poller only repeats a load that has failed.
    this.loader = new Poller(
      // In this order, a change between the two reads makes the next save fail, and not overwrite.
      async () => [this.#needsStored ? await findPositionedItems() : null, await findProducts()],
      (/** @type {[Product[] | null, Product[]]} */ [stored, products]) => {
        this.stop();
        [this.#stored, this.#needsStored] = [stored ?? this.#stored, false];
        if (this.#products.length === 0) this.problem.replaceChildren();
        this.#show(products, products.filter(isPlaced).length);
        setText(this.note, products.length ? "" : "No products yet.");
      },
      showReadErrorIn(this.problem),
    );
  }

  draw() {}
  opened = () => {
    this.#needsStored = true;
    this.loader.start();
  };
  stop = () => this.loader.stop();

  #show(products = this.#products, count = this.#count) {
    [this.#products, this.#count] = [products, count];
    this.rows.show(products.map((each, index) => ({ ...each, index })));
  }

  #createRow = (/** @type {Row} */ product) => {
    const name = titleOf(product);
    /** @type {(label: string, symbol: string, onclick: () => void) => HTMLElement} */
    const button = (label, symbol, onclick) => {
      const names = { title: label, "aria-label": `${label}: ${name}` };
      return h(
        "button",
        { class: "button small quiet icon-only", onclick, ...names },
        icon(symbol),
      );
    };
    const buttons = [
      button("Move to the top", "top", () => this.#move(product, 0)),
      button("Move up", "up", () => this.#move(product, product.index - 1)),
      button("Move down", "down", () => this.#move(product, product.index + 1)),
      button("Remove the number", "cross", () => this.#unplace(product)),
    ];
    const number = h("span", { class: "num" });
    const grip = h("div", { class: "grip" }, icon("grip"), number);
    const onpointerdown = (/** @type {PointerEvent & { target: Element }} */ event) => {
      // A finger must still be able to scroll the page.
      const isHandle =
        event.pointerType === "mouse" || (event.isPrimary && grip.contains(event.target));
      if (isHandle && !event.button && !event.target.closest("button")) this.#drag(product, event);
    };
    const element = h("li", { onpointerdown }, grip, describeProduct(product), buttons);
    const update = (/** @type {Row} */ { index }) => {
      product.index = index;
      setText(number, index < this.#count ? index + 1 : "");
      buttons[0].ariaDisabled = String(index === 0 && this.#count > 0);
      buttons[1].ariaDisabled = String(index === 0);
      buttons[2].ariaDisabled = String(index === this.#products.length - 1);
      buttons[3].ariaDisabled = String(index >= this.#count);
    };
    return { element, update };
  };

  /** Let a row follow the pointer, and move its product when the pointer is released. */
  #drag(/** @type {Row} */ product, /** @type {PointerEvent} */ start) {
    const [{ list }, { element }] = [this, this.rows.get(keyOf(product))];
    let [y, to, frame] = [start.clientY, product.index, 0];
    const follow = () => {
      const [top, bottom] = [y - SCROLL_MARGIN_PX, y + SCROLL_MARGIN_PX / 2 - innerHeight];
      if (y !== start.clientY) scrollBy(0, (Math.min(top, 0) + Math.max(bottom, 0)) / 4);
      const offset = Math.min(y - list.getBoundingClientRect().top, list.offsetHeight);
      const others = [...list.children].filter((row) => row !== element);
      // A row changes sides when the pointer reaches it.
      to = others.filter(
        (row, at) => row.offsetTop + (at < to ? element.offsetHeight : 0) < offset,
      ).length;
      if (list.children[to] !== element) list.insertBefore(element, others[to] ?? null);
      element.style.translate = `0 ${offset - element.offsetTop - element.offsetHeight / 2}px`;
      if (list.isConnected) frame = requestAnimationFrame(follow);
    };
    this.stop();
    list.setPointerCapture(start.pointerId);
    const listeners = new AbortController();
    const track = (/** @type {PointerEvent} */ { type, pointerId, clientY }) => {
      if (pointerId !== start.pointerId) return;
      y = clientY;
      if (type === "pointermove") return;
      listeners.abort();
      cancelAnimationFrame(frame);
      element.style.translate = null;
      if (type === "pointerup" && to !== product.index) this.#move(product, to);
      this.#show();
    };
    // The list can lose its capture, and then misses a release outside it.
    for (const type of /** @type {const} */ (["pointermove", "pointerup", "pointercancel"]))
      addEventListener(type, track, { signal: listeners.signal });
    follow();
  }

  /** Move a product, and give a position to all products above it. */
  #move(/** @type {Product} */ product, /** @type {number} */ to) {
    const others = this.#products.filter((each) => keyOf(each) !== keyOf(product));
    const placed = new Set([...this.#products.slice(0, this.#count), product].map(keyOf));
    const count = Math.max(placed.size, to + 1);
    if (to < 0 || to > others.length) return;
    if (count > ITEM_IDS_MAX) return toast(TOO_MANY);
    this.#set(others.toSpliced(to, 0, product), count);
    announce(`${titleOf(product)} is now number ${to + 1}.`);
    this.list.querySelector(":focus-visible")?.scrollIntoView({ block: "nearest" });
  }

  #unplace(/** @type {Row} */ product) {
    if (product.index >= this.#count) return;
    const others = this.#products.toSpliced(product.index, 1);
    this.#set(others.toSpliced(this.#count - 1, 0, product), this.#count - 1);
    announce(`${titleOf(product)} is now sorted by name.`);
  }

  #reset = async () => {
    const text = "All products lose their numbers. This cannot be undone.";
    if (await confirmDialog({ title: "Sort by name?", text, confirmLabel: "Sort" }))
      this.#set([...this.#products], 0);
  };

  /** Show an order at once, and save it after the earlier ones. */
  #set(/** @type {Product[]} */ products, /** @type {number} */ count) {
    let needsLoad = count < this.#count; // Only the server knows the order by name.
    this.stop();
    this.#show(products, count);
    this.unsaved += 1;
    this.#saves = this.#saves.then(async () => {
      try {
        this.#stored = await savePositions(products.slice(0, count), this.#stored);
        this.problem.replaceChildren();
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (changedMeanwhile(error).length > 0) error.message = OUTDATED;
        this.#needsStored = needsLoad = true;
        setChildren(this.problem, errorNotice(error));
        this.problem.scrollIntoView({ block: "nearest" });
        if (!this.list.isConnected) toast(`The order of products was not saved. ${error.message}`);
      }
      this.unsaved -= 1;
      if (needsLoad && products === this.#products && this.list.isConnected) this.loader.start();
    });
  }
}

/** Fetch the products that have a position, and some of those that follow. */
function findProducts() {
  return findWhile({ sort: "featured", ungrouped: false }, (found) => isPlaced(found.at(-1)));
}

/**
 * Number the products, each on one of its items, and clear all other positions. Resolves to those
 * items. It fails unless the items that have a position are still the `stored` ones.
 * @type {(products: Product[], stored: Product[]) => Promise<Product[]>}
 */
async function savePositions(products, stored) {
  const placed = products.map((product, index) => {
    const item = stored.find((each) => keyOf(each) === keyOf(product)) ?? product;
    return { ...item, position: index + 1 };
  });
  const positions = new Map(stored.map(({ id }) => [id, 0]));
  for (const { id, position } of placed) positions.set(id, position);
  // An unchanged item is left out, because each change is reported to apps.
  for (const { id, position } of stored) if (positions.get(id) === position) positions.delete(id);
  const items = [...positions].map(([id, position]) => ({ ids: [id], position }));
  /** @type {Map<string, unknown>} */
  const seen = new Map(placed.map(({ id }) => [id, null]));
  for (const { id, position } of stored) seen.set(id, position);
  const expected = [...seen].map(([id, position]) => ({ ids: [id], values: { position } }));
  await writeIf("PATCH", "/inventory", { expected }, { body: { items }, key: newIdempotencyKey() });
  return placed;
}

/** Fetch the items that have a position. Their products come first, each with all its variants. */
async function findPositionedItems() {
  const count = (/** @type {Product[]} */ items) => new Set(items.map(keyOf)).size;
  // The last product's position may be on the next page.
  const needsMore = (/** @type {Product[]} */ all) => count(all) < count(all.filter(isPlaced)) + 2;
  return (await findWhile({ sort: "featured" }, needsMore)).filter(isPlaced);
}
