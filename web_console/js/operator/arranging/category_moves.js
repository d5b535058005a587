// @ts-check
// Moves items to another category, and finds the sales and discount codes that this affects.

import { CATEGORY_SEPARATOR } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { plural } from "../../lib/format.js";
import { categoryPath } from "../items/item_fields.js";
import { listSales, regularPrice } from "../items/sale_api.js";

/** @typedef {Partial<Omit<Api.ListedSale, keyof Api.Discount> & Api.Discount>} Promotion */
/** @typedef {[before: Api.Item, after: Api.Item]} Move */

function pathAndAncestors(/** @type {Api.Item["category"]} */ category) {
  /** @type {string[]} */
  const levels = categoryPath(category ?? "").split(CATEGORY_SEPARATOR);
  return levels.map((_, index) => levels.slice(0, index + 1).join(CATEGORY_SEPARATOR));
}

/** Return the categories that list an item, including their ancestors. */
export function categoriesOf(/** @type {Api.Item} */ item) {
  return [item.category, ...(item.extra_categories ?? [])].flatMap(pathAndAncestors);
}

/**
 * Return the place of a category after `from` has moved to `to`. A subcategory moves along with it,
 * unless it is within `to` already.
 * @type {(category: string, from: string, to: string) => string}
 */
export function movedPath(category, from, to) {
  const ancestry = pathAndAncestors(category);
  const depth = ancestry.indexOf(from) + 1;
  if (depth === 0 || ancestry.indexOf(to) >= depth) return category;
  const below = categoryPath(category).split(CATEGORY_SEPARATOR).slice(depth);
  return [to, ...below].filter(Boolean).join(CATEGORY_SEPARATOR);
}

/**
 * Return an item's categories, with `to` in place of `from`, or else of the main one.
 * @type {(item: Api.Item, from: string | undefined, to: string) => Partial<Api.Item>}
 */
export function movedCategories(item, from, to) {
  const category = item.category ?? "";
  const extra = item.extra_categories ?? [];
  const replace = (path = "") => (from ? movedPath(path, from, to) : path);
  const [main, ...others] = new Set([from ? replace(category) : to, ...extra.map(replace)]);
  return { category: main, extra_categories: others.filter(Boolean) };
}

/**
 * Return whether a sale or a code includes an item, like the server's `DatedSale.applies_to`.
 * @type {(promotion: Promotion, item: Api.Item) => boolean}
 */
export function appliesTo(promotion, item) {
  const { categories, groups, items, excluded_categories: excluded } = promotion;
  const paths = categoriesOf(item);
  /** @type {(categories?: string[], groups?: string[], items?: string[]) => boolean} */
  const isAmong = (categories = [], groups = [], items = []) =>
    items.includes(item.id) ||
    groups.includes(item.group ?? "") ||
    categories.some((category) => paths.includes(category));
  if (promotion.exclude_reduced && (item.compare_at_price ?? 0) > regularPrice(item)) return false;
  if (isAmong(excluded, promotion.excluded_groups, promotion.excluded_items)) return false;
  return !(categories || groups || items) || isAmong(categories, groups, items);
}

/** Fetch the sales and, if `withCodes` is true, the discount codes that have not ended. */
export async function listPromotions(/** @type {boolean} */ withCodes) {
  const [{ sales }, codes] = await Promise.all([
    listSales(),
    withCodes ? api("GET", "/discounts") : null,
  ]);
  const all = [...sales, ...(codes?.discounts ?? [])];
  return all.filter(({ ends_at: end }) => (end ?? Infinity) > Date.now() / 1000);
}

/**
 * Return a sentence for each promotion that a move takes items out of, or puts items into.
 * @type {(promotions: Promotion[], moves: Move[]) => string[]}
 */
export function describeEffects(promotions, moves) {
  return promotions.flatMap((promotion) => {
    const name = promotion.sale ? `sale “${promotion.sale}”` : `code ${promotion.code}`;
    const states = moves.map((move) => move.map((item) => appliesTo(promotion, item)));
    return [true, false].flatMap((isLost) => {
      const count = states.filter(([old, now]) => old === isLost && now !== isLost).length;
      const verb = isLost ? "will no longer apply" : "will now apply";
      return count ? `The ${name} ${verb} to ${plural(count, "item")}.` : [];
    });
  });
}
