// @ts-check
// The dialog that removes all reviews which were uploaded from the previous shop.

import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { openFormDialog } from "../widgets/form_dialog.js";

/**
 * Create the button that opens the dialog.
 * @param {() => unknown} onRemoved is also called after a failure, which may have removed a part
 * @returns {HTMLElement}
 */
export function removeUploadsButton(onRemoved) {
  const onclick = () => openRemovalDialog(onRemoved);
  const attributes = { type: "button", class: "button", onclick };
  return h("button", attributes, "Remove all uploaded reviews …");
}

function openRemovalDialog(/** @type {() => unknown} */ onRemoved) {
  let removed = 0;
  const send = async () => {
    try {
      for (let more = true; more;) {
        /** @type {Api.RemovedReviews} */
        const part = await api("POST", "/uploaded-reviews/remove");
        removed += part.removed;
        more = part.more;
      }
    } finally {
      onRemoved();
    }
  };
  openFormDialog({
    title: "Remove all uploaded reviews?",
    description:
      "This undoes every upload, and also removes your replies to those reviews. You can then " +
      "upload your files again. Reviews that you have hidden or erased stay so, and reviews " +
      "that were written in this shop are kept.",
    confirmLabel: "Remove reviews",
    danger: true,
    cancelLabel: "Keep reviews",
    send,
    done: () =>
      toast(
        removed > 0
          ? `${plural(removed, "review")} removed.`
          : "There are no uploaded reviews to remove.",
      ),
  });
}
