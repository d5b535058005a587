// @ts-check
// The section of the Settings view for the shop's home page.

import { CheckboxField, TextField } from "../widgets/form_dialog.js";
import { BrandPreview } from "./brand_preview.js";
import { HomeCategoryField } from "./home_category_field.js";
import { PictureField } from "./settings_brand.js";

/** @param {{ draft: Partial<Api.Settings> }} context */
export function homeSection({ draft }) {
  const headline = new TextField("headline", "Headline", { hint: "At the top of the home page." });
  const text = new TextField("home_text", "About the shop", {
    lines: 4,
    hint: "A few sentences on who you are and what you sell. An empty line starts a new paragraph.",
  });
  const picture = new PictureField(
    "home_picture",
    "Home page picture",
    "Best at 1200 × 640 px, or 1200 × 375 px without a headline. The edges may be cropped.",
  );
  const category = new HomeCategoryField();
  const tiles = new CheckboxField("home_categories", "Show categories", {
    hint: "Two to six, each with the picture of one of its first products.",
  });
  const offers = new CheckboxField("home_offers", "Show offers", {
    hint: "Up to four reduced products, whenever there are any.",
  });
  const preview = new BrandPreview();
  return {
    description: "Choose what customers see first.",
    fields: [headline, text, picture, tiles, offers, category],
    content: [headline, text, picture, tiles, offers, category, preview].map(
      (each) => each.element,
    ),
    opened: () => category.load(),
    update() {
      category.update();
      preview.show(draft);
    },
  };
}
