// Finds and loads all variants of a product.

import { ITEM_IDS_MAX } from "../../../generated/constants.js";
import { findItems, getItem, getRevision } from "../items/item_api.js";

/**
 * List the items of a group, and resolve to `{ items, isComplete }`. The list comes from the search
 * index, so it is only complete if the index has caught up with the catalogue's `revision`. Listing
 * stops once there are more items than one call can change.
 */
export async function listVariants(group, revision) {
  const items = [];
  let [after, isComplete] = [undefined, true];
  do {
    let page;
    try {
      page = await findItems({ group, after });
    } catch (error) {
      if (error.code !== "unavailable") throw error;
      return { items, isComplete: false }; // The index is being built.
    }
    items.push(...page.items);
    isComplete &&= page.revision >= revision;
    after = page.next ?? undefined;
  } while (after && items.length <= ITEM_IDS_MAX);
  return { items, isComplete };
}

/**
 * Load the product that has the item `id`, and resolve to `{ items, isComplete, isTooLarge }`. The
 * items have their descriptions. Of a product with too many variants, only that item is loaded.
 *
 * @param knownIds the ids of further variants, which the index may not have yet
 * @throws ApiError `not_found` if there is no such item
 */
export async function loadProduct(id, knownIds = []) {
  const opened = await getItem(id);
  const { group } = opened;
  if (!group) return { items: [opened], isComplete: true, isTooLarge: false };
  const listed = await listVariants(group, await getRevision());
  const ids = new Set([...knownIds, ...listed.items.map((item) => item.id), id]);
  if (ids.size > ITEM_IDS_MAX) return { items: [opened], isComplete: true, isTooLarge: true };
  const items = await Promise.all(
    [...ids].map((each) => (each === id ? opened : getItem(each).catch(ignoreRemoved))),
  );
  const variants = items.filter((item) => item?.group === group);
  return { items: variants, isComplete: listed.isComplete, isTooLarge: false };
}

function ignoreRemoved(error) {
  if (error.code !== "not_found") throw error;
}
