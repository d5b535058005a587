// The field of the Settings view that chooses the products on the home page.

import { api } from "../../lib/api.js";
import { setText } from "../../lib/dom.js";
import { SelectField } from "../widgets/fields.js";
import { attempt } from "../widgets/requests.js";

const ALL_PRODUCTS = [undefined, "All products"];
const HINT = "Customers still reach all other products through the categories.";

/** Load the paths of the categories. If there are too many for a list, load only the top level. */
export async function loadCategories() {
  const all = await api("GET", "/categories");
  const { categories } = all.next ? await api("GET", "/categories?parent=") : all;
  return { paths: categories.map(({ path }) => path), isComplete: !all.next };
}

/** The setting `home_category`. It offers the categories that have products for sale. */
export class HomeCategoryField extends SelectField {
  #paths = null; // All those categories, or null if they are not known.

  constructor() {
    super("home_category", "Products on the home page", [ALL_PRODUCTS], { hint: HINT });
  }

  async load() {
    const showError = () =>
      setText(this.error, "The categories could not be loaded. Reload the page.");
    await attempt(async () => {
      const { paths, isComplete } = await loadCategories();
      const offered = new Set([...paths, this.value].filter(Boolean));
      this.#paths = isComplete ? paths : null;
      this.setChoices([ALL_PRODUCTS, ...[...offered].map((path) => [path, path])]);
      this.update();
    }, showError);
  }

  update() {
    const isEmpty = this.value !== undefined && this.#paths?.includes(this.value) === false;
    setText(
      this.element.querySelector(".hint"),
      isEmpty
        ? "This category has no visible products, so the home page shows all products."
        : HINT,
    );
  }
}
