// The product page: image, description, variants and the add-to-cart form.

import { api } from "../lib/api.js";
import { h, icon, oncePerFrame, setAttribute, setChildren, setText } from "../lib/dom.js";
import { formatMoney, plural } from "../lib/format.js";
import { sleep } from "../lib/store.js";
import { groupProducts, inStockItems, variantPrompt, variantsOf } from "./catalogue.js";
import {
  emptyState,
  heading,
  linkButton,
  priceLabel,
  skeletonLines,
  stepper,
  stockBadge,
  stockLabel,
} from "./components.js";
import { productImage } from "./picture.js";
import { productPriceNote } from "./price_notes.js";
import { addToCartForm } from "./product_card.js";
import { currentRoute, itemUrl, replaceUrl, urlFor } from "./router.js";

const RETRY_MS = 4000;
const VARIANT_LOOKUPS_MAX = 8; // Imported files usually describe only the first variant.

export function productView(shop) {
  const { cart, inventory, settings } = shop;
  const detailsById = new Map(); // Item details by id, or null for an item that does not exist.
  const inventoryLoaded = new Promise((resolve) => {
    const check = () => inventory.loaded && resolve();
    inventory.subscribe(check);
    check();
  });
  const breadcrumbs = h("nav", { class: "trail small", "aria-label": "Breadcrumb" });
  const body = h("div");
  const element = h("div", { class: "item-view" }, breadcrumbs, body);
  let id = null;
  let needsVariant = false; // Whether the customer still has to choose a variant.
  let page = null; // The rendered page: { key, update }.

  /** Return the current item, undefined while it is loading, or null if it does not exist. */
  function currentItem() {
    const live = inventory.items.get(id);
    const details = detailsById.get(id);
    if (live !== undefined) return { ...details, ...live };
    if (inventory.loaded && details !== undefined) return null;
    return details;
  }

  /** Load an item's details. If it has no description, look for one among its variants. */
  async function loadDescription(requestedId) {
    await fetchDetails(requestedId, requestedId);
    await inventoryLoaded;
    const item = currentItem();
    const variants = item ? variantsOf(item, inventory.items.values()) : [];
    for (const each of variants.slice(0, VARIANT_LOOKUPS_MAX)) {
      if (requestedId !== id || descriptionOf(variants) !== "") break;
      await fetchDetails(each.id, requestedId);
    }
    drawSoon();
  }

  async function fetchDetails(itemId, requestedId) {
    while (!detailsById.has(itemId) && requestedId === id && element.isConnected) {
      try {
        detailsById.set(
          itemId,
          await api("GET", `/items/${encodeURIComponent(itemId)}?stale=true`),
        );
      } catch (error) {
        if (error.isTransient) await sleep(RETRY_MS);
        else detailsById.set(itemId, null);
      }
      drawSoon();
    }
  }

  /** Return the item's description, or else the first description among its variants. */
  function descriptionOf(variants) {
    const texts = [id, ...variants.map((item) => item.id)].map(
      (each) => detailsById.get(each)?.description,
    );
    return texts.find(Boolean) ?? "";
  }

  function draw() {
    let item = currentItem();
    const variants = item ? variantsOf(item, inventory.items.values()) : [];
    // The variants are still loading.
    if (needsVariant && variants.length === 0 && item) item = undefined;
    if (needsVariant && variants.length > 0) {
      const [only, ...others] = variants.length > 1 ? inStockItems(variants) : variants;
      if (only && others.length === 0) {
        choose(only.id);
        return;
      }
    }
    if (item && variants.length === 0) variants.push(item); // The item list is still loading.
    const key = item ? JSON.stringify(variants.map((each) => each.id)) : String(item);
    if (page?.key !== key) {
      page = { key, ...(item ? productPage(item, variants) : { update() {} }) };
      setChildren(body, item ? page.element : item === null ? notFoundState() : skeleton());
      setChildren(
        breadcrumbs,
        h("a", { href: "/" }, "Shop"),
        item?.category && [
          "›",
          h("a", { href: urlFor([], { category: item.category }) }, item.category),
        ],
      );
    }
    page.update(item, variants);
    view.title = item ? nameOf(item) : item === null ? "Product not found" : "Shop";
    shop.showTitle();
  }

  /** Switch to another variant and its URL, without adding a history entry. */
  function choose(other) {
    id = other;
    needsVariant = false;
    replaceUrl(itemUrl(id));
    draw();
    loadDescription(id);
  }

  function productPage(first, variants) {
    let current = first;
    let shownPicture;
    const picture = h("div", { class: "item-large" });
    const name = heading(nameOf(first));
    const price = h("p", { class: "item-price num", id: "item-price" });
    const stock = stockBadge();
    const conditions = h("p", { class: "small muted" });
    const options = variantPicker(variants, choose);
    const buying = h("div");
    const inCart = h(
      "p",
      { class: "in-cart", hidden: true },
      icon("check"),
      h("span"),
      h("a", { href: "/#/cart" }, "View cart"),
    );
    const description = h("div", {
      class: "description stack typed",
      id: "description",
      dir: "auto",
    });
    const sku = h("span", { class: "wrap-anywhere" });
    let form = null;
    let formItemId; // The id of the item that `form` adds, or null if no variant is chosen.

    return {
      element: h(
        "article",
        { class: "item-page" },
        picture,
        h(
          "div",
          { class: "stack item-facts" },
          name,
          h("div", { class: "row" }, price, stock.element),
          conditions,
          options?.element,
          buying,
          inCart,
          description,
          h("p", { class: "small faint" }, "SKU: ", sku),
        ),
      ),
      update(item) {
        current = item;
        setText(name, nameOf(item));
        const [product] = groupProducts(needsVariant ? variants : [item]);
        setText(price, priceLabel(product));
        setText(conditions, productPriceNote(settings, item));
        stock.update(product.stock);
        options?.update(needsVariant ? null : item, inventory.items);
        const shown = product.picture ?? inventory.picture(item.id);
        if (shownPicture !== shown)
          setChildren(picture, productImage({ ...item, picture: shown }, nameOf(item)));
        shownPicture = shown;
        const itemId = needsVariant ? null : item.id;
        if (formItemId !== itemId) {
          formItemId = itemId;
          form = needsVariant
            ? options.promptButton()
            : addToCartForm(
                shop,
                item.id,
                () => ({ ...current, name: fullName(current) }),
                stepper({ label: fullName(item) }),
              );
          setChildren(buying, form.element);
        }
        form.update();
        const cartQuantity = product.items.reduce((sum, each) => sum + cart.quantity(each.id), 0);
        inCart.hidden = cartQuantity === 0;
        setText(inCart.querySelector("span"), `${plural(cartQuantity, "item")} in your cart.`);
        setText(sku, item.id);
        sku.parentElement.hidden = needsVariant;
        setParagraphs(description, descriptionOf(variants));
      },
    };
  }

  const drawSoon = oncePerFrame(() => {
    if (element.isConnected) draw();
  });
  for (const store of [inventory, cart, settings, shop.session]) store.subscribe(drawSoon);

  const view = {
    element,
    title: "Shop",
    enter() {
      const { path, query } = currentRoute();
      [, id] = path;
      needsVariant = query.has("choose");
      page = null;
      draw();
      loadDescription(id);
    },
  };
  return view;
}

function nameOf(item) {
  return item.group ?? item.name;
}

function fullName(item) {
  return item.group && item.option ? `${item.group}, ${item.option}` : item.name;
}

/** Render text as paragraphs, split at blank lines. Single line breaks are kept. */
function setParagraphs(element, text) {
  if (element.dataset.text === text) return;
  element.dataset.text = text;
  const paragraphs = text
    .split(/\n\s*\n/)
    .map((part) => part.trim())
    .filter(Boolean);
  setChildren(
    element,
    paragraphs.map((part) => h("p", {}, part)),
  );
}

/** Create the variant picker. Returns null if the product has only one variant. */
function variantPicker(variants, choose) {
  if (variants.length < 2) return null;
  const prices = new Set(variants.map((item) => item.price));
  const choices = variants.map(({ id }) => {
    const input = h("input", {
      type: "radio",
      name: "option",
      value: id,
      onchange: () => choose(id),
    });
    const text = h("span", { class: "option-name wrap-anywhere" });
    const detail = h("span", { class: "small muted num" });
    return {
      id,
      input,
      text,
      more: detail,
      element: h("label", { class: "option" }, input, text, detail),
    };
  });
  const prompt = variantPrompt(variants);
  const missing = h("p", { class: "field-error", role: "alert" });
  return {
    element: h(
      "fieldset",
      { class: "options" },
      h("legend", { class: "label" }, prompt),
      h(
        "div",
        { class: "option-list" },
        choices.map((choice) => choice.element),
      ),
      missing,
    ),
    /** Create the button that replaces "Add to cart" until a variant is chosen. */
    promptButton() {
      const focusPicker = () => {
        if (button.ariaDisabled === "true") return;
        setChildren(missing, icon("alert"), `${prompt} first.`);
        choices.find(({ element }) => !("soldOut" in element.dataset))?.input.focus();
      };
      const button = h(
        "button",
        { type: "button", class: "button primary large", onclick: focusPicker },
        prompt,
      );
      return {
        element: h("div", { class: "item-buy" }, button),
        update: () =>
          setAttribute(
            button,
            "aria-disabled",
            choices.every(({ element }) => "soldOut" in element.dataset) ? "true" : null,
          ),
      };
    },
    update(chosen, items) {
      if (chosen !== null) setChildren(missing);
      for (const [n, { id, input, text, more: detail, element }] of choices.entries()) {
        const item = items.get(id) ?? variants[n];
        input.checked = id === chosen?.id;
        setText(text, item.option ?? item.name);
        setText(
          detail,
          item.stock === 0 ? stockLabel(0)[1] : prices.size > 1 ? formatMoney(item.price) : "",
        );
        setAttribute(element, "data-sold-out", item.stock === 0);
      }
    },
  };
}

function notFoundState() {
  return h(
    "div",
    { class: "card narrow-view" },
    h("h1", { tabindex: "-1", class: "visually-hidden" }, "Product not found"),
    emptyState(
      "search",
      "This product is not available",
      "It may no longer be sold, or the link may be incorrect.",
      linkButton("/", "Browse products", "primary"),
    ),
  );
}

function skeleton() {
  return h(
    "div",
    { class: "item-page skeleton", role: "status", "aria-label": "Loading" },
    h("div", { class: "item-large bone" }),
    h("div", { class: "stack item-facts" }, skeletonLines(70, 30, 90, 80)),
  );
}
