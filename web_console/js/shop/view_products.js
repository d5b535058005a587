// The product list, with live stock, categories, search and sorting.

import { h, icon, KeyedList, oncePerFrame, setChildren, setText } from "../lib/dom.js";
import { formatInteger, plural } from "../lib/format.js";
import { searchPredicate } from "../lib/input.js";
import { categoriesOf, groupProducts, refreshProduct, SORTS } from "./catalogue.js";
import { emptyState, errorNotice, heading, skeletonLines } from "./components.js";
import { productCard } from "./product_card.js";
import { currentRoute, replaceUrl, urlFor } from "./router.js";

const PAGE_SIZE = 24;
const CATEGORY_LINKS_MAX = 12;

export function productListView(shop) {
  const { cart, inventory } = shop;
  let pages = 1;
  let order = []; // The product keys in display order.
  let category = "";
  let shownUrl = null;
  let cartQuantities = new Map(); // Cart quantities by item id.

  const search = h("input", {
    class: "input",
    type: "search",
    id: "search",
    placeholder: "Search products",
    autocomplete: "off",
    spellcheck: "false",
    "aria-label": "Search products",
    "aria-keyshortcuts": "/",
    oninput: () => applyFilters(),
  });
  const sort = h(
    "select",
    { class: "select", "aria-label": "Sort by", onchange: () => applyFilters() },
    Object.entries(SORTS).map(([value, [label]]) => h("option", { value }, label)),
  );
  const inStock = h("input", { type: "checkbox", role: "switch", onchange: () => applyFilters() });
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
  const rows = new KeyedList(list, (product) => product.key, row);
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

  function row(product) {
    const card = productCard(shop, product);
    const update = (latest) =>
      card.update(
        latest,
        latest.items.reduce((sum, { id }) => sum + (cartQuantities.get(id) ?? 0), 0),
      );
    return { ...card, update };
  }

  // --- Filters -----------------------------------------------------------------------------------

  /** Return the URL for the current filters, with `overrides` applied. */
  function filterUrl(overrides = {}) {
    return urlFor([], {
      category,
      q: search.value.trim(),
      sort: sort.value === "name" ? "" : sort.value,
      stock: inStock.checked ? "1" : "",
      ...overrides,
    });
  }

  /** Apply changed filters, and restart from the first page in the new order. */
  function applyFilters() {
    pages = 1;
    order = [];
    replaceUrl(filterUrl());
    shownUrl = location.href;
    draw();
  }

  let catalogue = { listVersion: -1, products: [], categories: [], hasPictures: false };
  let sorted = { key: "", products: [] };

  /**
   * Return the matching products in sort order. The result is cached, so its stock may be out of
   * date.
   */
  function matchingProducts() {
    if (catalogue.listVersion !== inventory.listVersion) {
      const items = [...inventory.items.values()];
      catalogue = {
        listVersion: inventory.listVersion,
        products: groupProducts(items),
        categories: categoriesOf(items),
        hasPictures: items.some((item) => item.picture),
      };
    }
    // Search again only if the result could differ, because there may be thousands of products.
    const stockRevision = inStock.checked || sort.value !== "name" ? inventory.revision : "";
    const key = JSON.stringify([
      search.value,
      sort.value,
      inStock.checked,
      category,
      inventory.listVersion,
      stockRevision,
    ]);
    if (key !== sorted.key) sorted = { key, products: filterProducts(stockRevision !== "") };
    return sorted.products;
  }

  function filterProducts(byStock) {
    const matches = searchPredicate(search.value);
    const known = byStock
      ? catalogue.products.map((product) => refreshProduct(product, inventory.items))
      : catalogue.products;
    return known
      .filter(
        (product) => category === "" || product.items.some((item) => item.category === category),
      )
      .filter((product) => (!inStock.checked || product.stock > 0) && product.items.some(matches))
      .sort(SORTS[sort.value][1]);
  }

  // --- Rendering ---------------------------------------------------------------------------------

  // Return the products to display. While the list is hovered or focused, nothing moves: new
  // products go to the end, and products that no longer match stay.
  function displayedProducts() {
    const products = matchingProducts();
    if (order.length === 0 || !list.matches(":hover, :focus-within")) {
      order = products.map((product) => product.key);
      return products;
    }
    const known = new Map(
      [...catalogue.products, ...products].map((product) => [product.key, product]),
    );
    const kept = new Set(order.filter((key) => known.has(key)));
    order = [...kept, ...products.map((product) => product.key).filter((key) => !kept.has(key))];
    return order.map((key) => known.get(key));
  }

  function showMore(focus) {
    const first = pages * PAGE_SIZE;
    pages += 1;
    draw();
    if (focus) rows.get(order[first])?.focus();
  }

  function draw() {
    setText(title, category || "Shop");
    if (!inventory.loaded) {
      drawLoading();
      return;
    }
    const products = displayedProducts();
    cartQuantities = new Map(cart.displayLines().map((line) => [line.item, line.quantity]));
    const visible = products.slice(0, pages * PAGE_SIZE);
    rows.show(visible.map((product) => refreshProduct(product, inventory.items)).filter(Boolean));
    more.hidden = visible.length === products.length;
    list.classList.toggle("pictured", catalogue.hasPictures);
    const all = catalogue.products.length;
    setText(
      summary,
      products.length === all
        ? plural(all, "product")
        : `${formatInteger(products.length)} of ${plural(all, "product")}`,
    );
    drawCategories();
    drawState(products.length, all);
  }

  let categorySignature = "";

  /** Show the categories as links, or as a drop-down list if there are many. */
  function drawCategories() {
    const names = catalogue.categories;
    const categoryUrl = (name) => filterUrl({ category: name, q: "" });
    const signature = JSON.stringify([names, category, categoryUrl("")]);
    if (signature === categorySignature) return;
    categorySignature = signature;
    categories.hidden = names.length === 0;
    if (names.length <= CATEGORY_LINKS_MAX) {
      setChildren(
        categories,
        ["", ...names].map((name) =>
          h(
            "a",
            {
              class: "category",
              href: categoryUrl(name),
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
      {
        class: "select",
        "aria-label": "Category",
        onchange: () => shop.go(categoryUrl(choice.value)),
      },
      ["", ...names].map((name) => h("option", { value: name }, name || "All categories")),
    );
    choice.value = category;
    setChildren(categories, choice);
  }

  let drawn = null;

  function drawOnce(key, make) {
    if (drawn === key) return;
    drawn = key;
    setChildren(state, make());
  }

  function drawLoading() {
    if (inventory.error) {
      const retry = () => {
        inventory.error = null;
        draw();
        inventory.retry();
      };
      drawOnce(inventory.error, () =>
        errorNotice(inventory.error, { title: "The products could not be loaded", retry }),
      );
      setText(summary, "");
    } else {
      drawOnce("waiting", skeleton);
      setText(summary, "Loading…");
    }
  }

  function drawState(matchCount, all) {
    if (all === 0) {
      drawOnce("none", () =>
        emptyState("box", "No products yet", "New products will appear here automatically."),
      );
    } else if (matchCount === 0) {
      drawOnce("nothing found", () =>
        emptyState(
          "search",
          "No products found",
          "Try fewer words, or browse all products.",
          h("button", { type: "button", class: "button", onclick: showAll }, "Show all products"),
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
    applyFilters();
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
      const { query } = currentRoute();
      search.value = query.get("q") ?? "";
      sort.value = query.get("sort") in SORTS ? query.get("sort") : "name";
      inStock.checked = query.has("stock");
      category = query.get("category") ?? "";
      // Keep the loaded pages when the customer returns to the same URL.
      if (shownUrl !== location.href) pages = 1;
      shownUrl = location.href;
      order = [];
      draw();
    },
    focusSearch: () => search.focus(),
    /** Move the focus to the next product, or to the previous one if `delta` is -1. */
    step(delta) {
      const at = order.findIndex((key) => rows.get(key)?.element.matches(":focus-within"));
      const key = order[at < 0 ? 0 : Math.min(order.length - 1, Math.max(0, at + delta))];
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
      h("div", { class: "item-name" }, skeletonLines(70)),
      h("div", { class: "item-buy" }, skeletonLines(100)),
    );
  return h(
    "div",
    { class: "items skeleton", role: "status", "aria-label": "Loading products" },
    Array.from({ length: 8 }, bone),
  );
}
