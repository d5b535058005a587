// A product's card from the server: its live values, and its button that adds to the cart.

import { THUMBNAIL_WIDTHS } from "../../../generated/constants.js";
import { announce } from "../../lib/announce.js";
import { api } from "../../lib/api.js";
import { h, setAttribute, setText } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { interpolate, ngettext } from "../../lib/i18n.js";
import { cartForm } from "../cart/cart_form.js";
import { showDrop } from "../items/drops.js";
import { findOffer, showLiveValues } from "../items/live_values.js";
import { showPreorderDate } from "../items/preorders.js";
import { image, pictureUrl } from "../picture.js";
import { itemUrl, withQuery } from "../router.js";
import { itemIds } from "../server_page.js";

/** Adopt the card of one product. */
export function productCard(shop, element) {
  const { inventory } = shop;
  const { item: id, group } = element.dataset;
  const ids = itemIds(element);
  const link = element.querySelector(".item-name a");
  const inCart = element.querySelector(".item-held");
  const form = element.querySelector("form");
  const buying = form && cartForm(shop, form, id, () => link.textContent);
  showPreorderDate(element, element.dataset.preorder);
  const frame = element.querySelector(".item-picture");
  let shownId = id;
  let mainPictures = null; // A promise, from the first time that they are needed.

  // Only a mouse can reveal the second photo, so no other device loads it.
  element.addEventListener("pointerenter", async ({ pointerType }) => {
    if (pointerType !== "mouse" || !frame?.dataset.second) return;
    mainPictures ??= loadMainPictures(group);
    // Variants often share their photos, so the second one may show another colour.
    if ((await mainPictures).includes(frame.dataset.second)) delete frame.dataset.second;
    const { second } = frame.dataset;
    if (!second || frame.querySelector(".second-picture")) return;
    const src = pictureUrl(second, THUMBNAIL_WIDTHS.medium);
    const onload = ({ target }) => setAttribute(target, "data-loaded", true);
    frame.append(h("img", { class: "second-picture", src, alt: "", onload }));
  });

  /** Give the card the title, links and picture of a variant. */
  function showVariant(item) {
    setText(link, item.title ?? item.group ?? item.name);
    if (item.id === shownId) return;
    shownId = item.id;
    for (const each of element.querySelectorAll(".item-name a, .item-buy a"))
      each.href = itemUrl(item.id) + each.search;
    const picture = element.querySelector(".item-picture :is(.picture, .tile)");
    if (!item.picture || !picture) return;
    picture.replaceWith(image(item.picture, group, THUMBNAIL_WIDTHS.medium));
    setAttribute(frame, "data-second", item.pictures?.[1]);
    frame.querySelector(".second-picture")?.remove();
  }

  return {
    element,
    ids,
    focus: () => (element.querySelector(".item-buy .button") ?? link).focus(),
    /** @param lines the cart's display lines */
    update(lines) {
      const cartQuantity = lines
        .filter(({ item }) => item === id || (group && inventory.items.get(item)?.group === group))
        .reduce((sum, line) => sum + line.quantity, 0);
      setText(
        inCart,
        interpolate(ngettext("%(count)s in cart", "%(count)s in cart", cartQuantity), {
          count: formatInteger(cartQuantity),
        }),
      );
      setAttribute(inCart, "hidden", cartQuantity === 0);
      const variants = inventory.forSale(ids);
      if (variants !== null) {
        // A search for a SKU shows that variant, even if another one is cheaper.
        const own = variants.find((item) => item.id === id && item.stock > 0);
        if (variants.length > 0) showVariant(own ?? findOffer(element, variants).cheapest);
        const newStock = showLiveValues(element, variants, shop.settings);
        if (newStock && (cartQuantity > 0 || element.matches(":focus-within")))
          announce(`${link.textContent}: ${newStock}.`);
      }
      showDrop(shop, element, ids);
      buying?.update();
    },
  };
}

/** Resolve to the main pictures of a group's variants, or to none if they cannot be loaded. */
async function loadMainPictures(group) {
  const found = group && (await api("GET", withQuery("/search", { group })).catch(() => null));
  return found ? found.items.map((item) => item.picture) : [];
}
