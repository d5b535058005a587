// Thumbnails of items, with a generated placeholder for items that have no picture.

import { THUMBNAIL_WIDTHS } from "../../generated/constants.js";
import { h, setChildren } from "../lib/dom.js";
import { placeholderImage } from "./components.js";

/** Create the thumbnail for a line of a cart or an order. Its item must be watched. */
export function thumbnail(inventory, id) {
  const element = h("div", { class: "line-picture" });
  let shown;

  function update() {
    const picture = inventory.picture(id);
    const seed = inventory.items.get(id)?.group ?? id; // Variants share a placeholder.
    if (shown === (picture ?? seed)) return;
    shown = picture ?? seed;
    setChildren(element, picture ? image(picture, seed) : placeholderImage(seed));
  }

  update();
  return { element, update };
}

/** Return the address of a linked picture, or of an uploaded one at this width. */
export function pictureUrl(picture, width) {
  const isUploaded = !picture.includes("://");
  return isUploaded ? `/pictures/${encodeURIComponent(picture)}?width=${width}` : picture;
}

/** Create the image of a picture. If it fails to load, the placeholder for `seed` replaces it. */
export function image(picture, seed, width = THUMBNAIL_WIDTHS.small) {
  return h("img", {
    class: "picture",
    src: pictureUrl(picture, width),
    alt: "",
    loading: "lazy",
    decoding: "async",
    onerror: ({ target }) => target.replaceWith(placeholderImage(seed)),
  });
}
