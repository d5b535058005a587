// @ts-check
// Tells a renamed group from moved variants, and asks before a move changes a sale or a code.

import { confirmDialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { describeEffects, listPromotions } from "../arranging/category_moves.js";
import { getRevision } from "../items/item_api.js";
import { listVariants } from "./product_api.js";

/**
 * Resolve to whether all of a product's variants go to one unused group, or its last one to none.
 * It then stays the same product, and the shop passes its sales and codes on.
 * @param {{ isLeaving: boolean, group: { text: string } }[]} variants
 */
export async function isRenaming(variants) {
  const { text: target } = variants[0].group;
  if (!variants.every(({ isLeaving, group }) => isLeaving && group.text === target)) return false;
  if (!target) return variants.length === 1;
  const { items, isComplete } = await listVariants(target, await getRevision());
  return isComplete && items.length === 0;
}

/**
 * Resolve to false if moving some variants affects a sale or a code, and the user cancels.
 * @param {import("../arranging/category_moves.js").Move[]} moves
 * @param {boolean} withCodes
 */
export async function confirmMoves(moves, withCodes) {
  if (moves.length === 0) return true;
  const effects = describeEffects(await listPromotions(withCodes), moves);
  if (effects.length === 0) return true;
  return confirmDialog({
    title: "Change the group?",
    text: h("p", { class: "notice warn move-effects wrap-anywhere" }, effects.join("\n")),
    confirmLabel: "Save",
  });
}
