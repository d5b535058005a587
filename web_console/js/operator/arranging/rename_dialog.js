// @ts-check
// The dialog that renames a category.

import { ApiError, api } from "../../lib/api.js";
import { toast } from "../../lib/toast.js";
import { categoryPath } from "../items/item_fields.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { removeCategoryRedirect } from "./category_redirects.js";

const POLL_INTERVAL_MS = 300;

/** @type {(category: string, renamed: (to: string) => void) => void} */
export function openRenameDialog(category, renamed) {
  const hint =
    "Garden > Chairs is a subcategory of Garden. To merge with an existing category instead, " +
    "select the products under Products, and choose Move under More.";
  const name = new TextField("to", "New name", { value: category, missing: "Enter a name.", hint });
  openFormDialog({
    title: `Rename “${category}”`,
    description: "Subcategories, sales, discount codes and links follow, so prices stay the same.",
    fields: [name],
    confirmLabel: "Rename",
    send: async (values, { key }) => {
      const to = categoryPath(values.to);
      let job = await api("POST", "/categories/rename", { body: { category, to }, key });
      while (job.state === "staging") {
        await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
        // Closing the dialog cancels the job, unless it has just taken effect.
        if (!name.element.isConnected) await api("DELETE", `/imports/${job.batch}`).catch(() => {});
        job = await api("GET", `/imports?batch=${job.batch}`);
      }
      if (job.state === "cancelled") throw new ApiError("conflict", job.reason);
      await removeCategoryRedirect(to);
      return to;
    },
    done: (to) => {
      toast(`“${category}” is now “${to}”. Lists can take a minute to show all its products.`);
      renamed(to);
    },
  });
  name.input.select();
}
