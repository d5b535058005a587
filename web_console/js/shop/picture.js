// Product images, with a generated placeholder for products that have none.

import { h } from "../lib/dom.js";
import { placeholderImage } from "./components.js";

/**
 * Create the image of an item or product. Variants of one product share a placeholder.
 *
 * @param alt the alternative text; use "" if the product's name is next to the image
 */
export function productImage({ id, group, picture }, alt = "") {
  if (!picture) return placeholderImage(group ?? id);
  const image = h("img", {
    class: "picture",
    src: picture.includes("://") ? picture : `/pictures/${encodeURIComponent(picture)}`,
    alt,
    loading: "lazy",
    decoding: "async",
    onerror: () => image.replaceWith(placeholderImage(group ?? id)),
  });
  return image;
}
