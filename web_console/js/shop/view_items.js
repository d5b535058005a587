// The shop itself: everything for sale with its live stock, by category, searched, sorted.

import { fill, h, icon, KeyedList, oncePerFrame, setAttribute, setText } from "../lib/dom.js";
import { integer, plural } from "../lib/format.js";
import { searchFor } from "../lib/typing.js";
import { card } from "./card.js";
import { categoriesOf, renewed, SORTS, things } from "./catalogue.js";
import { bones, empty, heading, problem } from "./parts.js";
import { addressOf, rewrite, route } from "./router.js";

const PAGE_THINGS = 24;
const CATEGORIES_IN_A_ROW = 12;

export function itemsView(shop) {
  const { cart, inventory } = shop;
  let pages = 1;
  let order = []; // the keys as they are shown
  let category = "";
  let address = null;
  let held = new Map(); // how many of each item are in the cart

  const search = h("input", {
    class: "input",
    type: "search",
    id: "search",
    placeholder: "Search the shop",
    autocomplete: "off",
    spellcheck: "false",
    "aria-label": "Search items",
    "aria-keyshortcuts": "/",
    oninput: () => refine(),
  });
  const sort = h(
    "select",
    { class: "select", "aria-label": "Sort by", onchange: () => refine() },
    Object.entries(SORTS).map(([value, [label]]) => h("option", { value }, label)),
  );
  const inStock = h("input", { type: "checkbox", role: "switch", onchange: () => refine() });
  const title = heading("Shop");
  const summary = h("p", { class: "muted", id: "summary" });
  const categories = h("nav", { class: "categories", "aria-label": "Categories", hidden: true });
  const list = h("ul", { class: "items", id: "items", role: "list" });
  const state = h("div");
  const more = h(
    "button",
    { type: "button", class: "button", hidden: true, onclick: () => showMore(true) },
    "Show more",
  );
  const rows = new KeyedList(list, (thing) => thing.key, row);
  const element = h(
    "div",
    { class: "items-view" },
    h(
      "div",
      { class: "items-head" },
      title,
      h("div", { class: "with-icon", role: "search" }, icon("search"), search),
    ),
    h(
      "div",
      { class: "toolbar" },
      categories,
      summary,
      sort,
      h("label", { class: "switch" }, inStock, "In stock"),
    ),
    state,
    list,
    h("div", { class: "more" }, more),
  );

  function row(thing) {
    const made = card(shop, thing);
    const update = (now) =>
      made.update(
        now,
        now.items.reduce((sum, { id }) => sum + (held.get(id) ?? 0), 0),
      );
    return { ...made, update };
  }

  // --- What is looked for -------------------------------------------------------------

  /** Where what is looked for is shown; `other` has what is to be otherwise. */
  function place(other = {}) {
    return addressOf([], {
      category,
      q: search.value.trim(),
      sort: sort.value === "name" ? "" : sort.value,
      stock: inStock.checked ? "1" : "",
      ...other,
    });
  }

  /** The person asks for something else: from the top, whatever is held. */
  function refine() {
    pages = 1;
    order = [];
    rewrite(place());
    address = location.href;
    draw();
  }

  let everything = { listing: -1, things: [], categories: [], pictured: false };
  let sorted = { key: "", things: [] };

  /** All things that are looked for, in their order; they may be as of a moment ago. */
  function wanted() {
    if (everything.listing !== inventory.listing) {
      const items = [...inventory.items.values()];
      everything = {
        listing: inventory.listing,
        things: things(items),
        categories: categoriesOf(items),
        pictured: items.some((item) => item.picture),
      };
    }
    // Of many thousands, only what changes the list makes for a new search.
    const stocks = inStock.checked || sort.value !== "name" ? inventory.revision : "";
    const key = JSON.stringify([
      search.value,
      sort.value,
      inStock.checked,
      category,
      inventory.listing,
      stocks,
    ]);
    if (key !== sorted.key) sorted = { key, things: found(stocks !== "") };
    return sorted.things;
  }

  function found(byStock) {
    const sought = searchFor(search.value);
    const known = byStock
      ? everything.things.map((thing) => renewed(thing, inventory.items))
      : everything.things;
    return known
      .filter((thing) => category === "" || thing.items.some((item) => item.category === category))
      .filter((thing) => (!inStock.checked || thing.stock > 0) && thing.items.some(sought))
      .sort(SORTS[sort.value][1]);
  }

  // --- The list -----------------------------------------------------------------------

  // Nothing changes places under a pointer or the focus: what is new goes to the end, and
  // what does not fit any more stays, until they have left the list.
  function arranged() {
    const things = wanted();
    if (order.length === 0 || !list.matches(":hover, :focus-within")) {
      order = things.map((thing) => thing.key);
      return things;
    }
    const known = new Map([...everything.things, ...things].map((thing) => [thing.key, thing]));
    const kept = new Set(order.filter((key) => known.has(key)));
    order = [...kept, ...things.map((thing) => thing.key).filter((key) => !kept.has(key))];
    return order.map((key) => known.get(key));
  }

  function showMore(focus) {
    const first = pages * PAGE_THINGS;
    pages += 1;
    draw();
    if (focus) rows.get(order[first])?.focus();
  }

  function draw() {
    setText(title, category || "Shop");
    if (!inventory.loaded) {
      drawWaiting();
      return;
    }
    const things = arranged();
    held = new Map(cart.shown().map((line) => [line.item, line.quantity]));
    const part = things.slice(0, pages * PAGE_THINGS);
    rows.show(part.map((thing) => renewed(thing, inventory.items)).filter(Boolean));
    more.hidden = part.length === things.length;
    list.classList.toggle("pictured", everything.pictured);
    const all = everything.things.length;
    setText(
      summary,
      things.length === all
        ? plural(all, "item")
        : `${integer(things.length)} of ${plural(all, "item")}`,
    );
    drawCategories();
    drawState(things.length, all);
  }

  let listed = "";

  /** Links, as long as they fit a row or two; a list to choose from where they are more. */
  function drawCategories() {
    const names = everything.categories;
    const to = (name) => place({ category: name, q: "" });
    const picture = JSON.stringify([names, category, to("")]);
    if (picture === listed) return;
    listed = picture;
    categories.hidden = names.length === 0;
    if (names.length <= CATEGORIES_IN_A_ROW) {
      fill(
        categories,
        ["", ...names].map((name) =>
          h(
            "a",
            {
              class: "category",
              href: to(name),
              "aria-current": name === category ? "true" : null,
            },
            name || "All",
          ),
        ),
      );
      categories
        .querySelector("[aria-current]")
        ?.scrollIntoView?.({ block: "nearest", inline: "center" });
      return;
    }
    const choice = h(
      "select",
      { class: "select", "aria-label": "Category", onchange: () => shop.go(to(choice.value)) },
      ["", ...names].map((name) => h("option", { value: name }, name || "All categories")),
    );
    choice.value = category;
    fill(categories, choice);
  }

  let drawn = null;

  function drawOnce(what, make) {
    if (drawn === what) return;
    drawn = what;
    fill(state, make());
  }

  function drawWaiting() {
    if (inventory.error) {
      const retry = () => {
        inventory.error = null;
        draw();
        inventory.retry();
      };
      drawOnce(inventory.error, () =>
        problem(inventory.error, { title: "The items could not be loaded", retry }),
      );
      setText(summary, "");
    } else {
      drawOnce("waiting", skeleton);
      setText(summary, "Loading…");
    }
  }

  function drawState(found, all) {
    if (all === 0) {
      drawOnce("none", () =>
        empty(
          "box",
          "Nothing for sale yet",
          "As soon as there is something, it appears here by itself.",
        ),
      );
    } else if (found === 0) {
      drawOnce("nothing found", () =>
        empty(
          "search",
          "Nothing matches",
          "Try fewer words, or look through everything.",
          h("button", { type: "button", class: "button", onclick: showAll }, "Show all items"),
        ),
      );
    } else {
      drawOnce(null, () => []);
    }
  }

  function showAll() {
    search.value = "";
    inStock.checked = false;
    category = "";
    refine();
    search.focus();
  }

  const drawSoon = oncePerFrame(() => {
    if (element.isConnected) draw();
  });
  inventory.subscribe(drawSoon);
  cart.subscribe(drawSoon);
  list.addEventListener("pointerleave", drawSoon);
  list.addEventListener("focusout", drawSoon);
  new IntersectionObserver(
    (entries) => {
      if (entries.some((entry) => entry.isIntersecting) && !more.hidden) showMore(false);
    },
    { rootMargin: "800px" },
  ).observe(more);

  return {
    element,
    get title() {
      return category || "Shop";
    },
    enter() {
      const { query } = route();
      search.value = query.get("q") ?? "";
      sort.value = query.get("sort") in SORTS ? query.get("sort") : "name";
      inStock.checked = query.has("stock");
      category = query.get("category") ?? "";
      // Whoever comes back finds as much as they had seen.
      if (address !== location.href) pages = 1;
      address = location.href;
      order = [];
      draw();
    },
    focusSearch: () => search.focus(),
    /** Move the focus to the next thing, or (-1) the one before. */
    step(by) {
      const at = order.findIndex((key) => rows.get(key)?.element.matches(":focus-within"));
      const key = order[at < 0 ? 0 : Math.min(order.length - 1, Math.max(0, at + by))];
      if (key === undefined) return;
      if (!rows.get(key)) showMore(false);
      rows.get(key)?.focus();
    },
  };
}

function skeleton() {
  const bone = () =>
    h(
      "div",
      { class: "item card" },
      h("div", { class: "item-picture bone" }),
      h("div", { class: "item-name" }, bones(70)),
      h("div", { class: "item-buy" }, bones(100)),
    );
  return h(
    "div",
    { class: "items skeleton", role: "status", "aria-label": "Loading the items" },
    Array.from({ length: 8 }, bone),
  );
}
