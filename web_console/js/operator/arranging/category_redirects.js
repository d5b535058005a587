// @ts-check
// Keeps a category's address and links working after all its items have moved to another category.

import { CATEGORY_SEPARATOR } from "../../../generated/constants.js";
import { api, newIdempotencyKey } from "../../lib/api.js";
import { toast } from "../../lib/toast.js";
import { findWhile } from "../items/item_api.js";
import { attempt } from "../widgets/requests.js";
import { categoriesOf, movedPath } from "./category_moves.js";

/** @typedef {import("./category_moves.js").Move} Move */

/** Return the address of a category in the storefront. */
export function categoryUrl(/** @type {string} */ category) {
  return `/categories/${category.split(CATEGORY_SEPARATOR).map(encodeURIComponent).join("/")}`;
}

/**
 * Redirect the categories that some moves have emptied. A subcategory of `from` leads to its new
 * place, and any other to the category `to`, or to all products if that is "". The moves have
 * already been saved, so a failure only causes a warning.
 * @type {(moves: Move[], from: string | undefined, to: string) => Promise<unknown>}
 */
export function redirectEmptiedCategories(moves, from, to) {
  const placeOf = (/** @type {string} */ category) => {
    const moved = from ? movedPath(category, from, to) : category;
    return moved === category ? to : moved;
  };
  const redirect = async () => {
    const all = await findEmptiedCategories(moves);
    for (const place of new Set(all.map(placeOf))) {
      const emptied = all.filter((category) => placeOf(category) === place);
      await removeCategoryRedirect(place);
      const target = place ? categoryUrl(place) : "/products";
      const redirects = emptied.map((category) => ({ source: categoryUrl(category), target }));
      await api("POST", "/redirects", { body: { redirects } });
      if (place) await updateLinks(emptied, place);
    }
  };
  const warning =
    "Links to the old category may no longer work, because they could not be updated. Somebody " +
    "with the Settings permission can add a redirect, and check the menu and the home page.";
  return attempt(redirect, () => toast(warning, null, { persistent: true }));
}

/** Replace the emptied categories with the category `to`, in the menu and on the home page. */
async function updateLinks(/** @type {string[]} */ emptied, /** @type {string} */ to) {
  /** @type {Api.Settings} */
  const { menu = [], home_category, version } = await api("GET", "/settings");
  const isOutdated = (/** @type {Api.MenuLink} */ link) => emptied.includes(categoryAt(link.path));
  const links = menu.filter((link) => !isOutdated(link));
  const first = menu.find(isOutdated);
  // One link to the new category is enough. It keeps a label that the owner has chosen.
  if (first && !links.some(({ path }) => categoryAt(path) === to)) {
    const label = first.label === nameOf(categoryAt(first.path)) ? nameOf(to) : first.label;
    links.splice(menu.indexOf(first), 0, { label, path: categoryUrl(to) });
  }
  const changes = {
    ...(first && { menu: links }),
    ...(emptied.includes(home_category ?? "") && { home_category: to }),
  };
  if (Object.keys(changes).length === 0) return;
  const body = { ...changes, expected_version: version };
  await api("PATCH", "/settings", { body, key: newIdempotencyKey() });
}

/** Return the last level of a category. */
function nameOf(/** @type {string} */ category) {
  return category.split(CATEGORY_SEPARATOR).at(-1) ?? "";
}

/** Return the category at an address of the storefront, or "" if it is another page. */
function categoryAt(/** @type {string} */ address) {
  const levels = address.match(/^\/categories\/([^?#]+)/)?.[1].split("/") ?? [];
  try {
    return levels.filter(Boolean).map(decodeURIComponent).join(CATEGORY_SEPARATOR);
  } catch {
    return ""; // A percent sign is not followed by valid UTF-8.
  }
}

/** Remove any redirect from a category that is in use again, so that no loop can form. */
export async function removeCategoryRedirect(/** @type {string} */ category) {
  await attempt(() => removeRedirect(categoryUrl(category)));
}

/** Remove the redirect from an address, if there is one. */
export async function removeRedirect(/** @type {string} */ source) {
  const { redirects } = await api("GET", `/redirects?search=${encodeURIComponent(source)}`);
  if (redirects.some((each) => each.source === source))
    await api("POST", "/redirects/remove", { body: { source } });
}

/**
 * Return the categories that some moves have left without items. The result is the same whether or
 * not the search index knows of the moves yet.
 * @param {Move[]} moves
 */
async function findEmptiedCategories(moves) {
  const ids = new Set(moves.map(([{ id }]) => id));
  const areAllMoved = (/** @type {{ id: string }[]} */ items) =>
    items.every(({ id }) => ids.has(id));
  const kept = new Set(moves.flatMap(([, after]) => categoriesOf(after)));
  const emptied = [];
  for (const category of new Set(moves.flatMap(([before]) => categoriesOf(before)))) {
    if (!category || kept.has(category)) continue;
    const listed = await findWhile({ category }, areAllMoved);
    if (areAllMoved(listed)) emptied.push(category);
  }
  return emptied;
}
