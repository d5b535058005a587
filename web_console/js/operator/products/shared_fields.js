// The fields of the product form that all variants share.

import { h, setText } from "../../lib/dom.js";
import { AvailableFromField } from "../items/available_from_field.js";
import { ItemField, ItemSwitch, readAll, TaxClassField } from "../items/item_fields.js";
import { commonPictures, formValues, isSame } from "../items/item_values.js";
import { SeoFields } from "../items/seo_fields.js";
import { leadDaysField, ShippingClassField } from "../items/shipping_fields.js";
import { TextFieldSettings } from "../personal_text/text_field_settings.js";
import { reportEdit } from "../widgets/fields.js";
import { CategoriesField } from "./categories_field.js";
import { DescriptionField } from "./description_field.js";
import { PicturesField } from "./pictures_field.js";

const EMPTY = formValues({});

/** The shared fields. Only those that the user has edited are written to the existing variants. */
export class SharedFields {
  /** The values that the fields show unless they are edited. A new variant starts with them. */
  shown = {};
  /** Whether the stored variants have the same pictures, but not the same main one. */
  hasMainPictures = false;

  constructor(shop) {
    this.title = new ItemField("title", "Title", { check: "name" });
    this.description = new DescriptionField();
    this.availableFrom = new AvailableFromField(shop);
    this.brand = new ItemField("brand", "Brand", { check: "label" });
    this.categories = new CategoriesField();
    this.pictures = new PicturesField();
    this.tracked = new ItemSwitch("track_stock", "Track stock", {
      hint: "Turn this off for goods that never run out.",
    });
    this.shipped = new ItemSwitch("requires_shipping", "Needs shipping", {
      hint: "Turn this off for services and digital goods.",
    });
    this.shippingClass = new ShippingClassField();
    this.leadDays = leadDaysField();
    this.taxClass = new TaxClassField(shop);
    this.tax = new ItemField("tax", "Tax rate (%)", {
      hint: "Leave empty to use the rate of the tax class.",
    });
    this.textField = new TextFieldSettings();
    this.filterValues = new ItemField("filter_values", "Filter values", {
      hint: "Filters find the product by these too. Enter one on each line, such as Colour: Red.",
      lines: 3,
    });
    this.seo = new SeoFields(shop);
    this.fields = [
      ...[this.title, this.description, this.brand, this.categories, this.textField],
      ...[this.pictures, this.tracked, this.shipped, this.shippingClass, this.leadDays],
      ...[this.taxClass, this.tax, this.filterValues, this.seo.title, this.seo.description],
      this.availableFrom,
    ];
    this.notes = new Map(this.fields.map((field) => [field, new DifferenceNote(field)]));
  }

  /** Return a field's element, together with its note. */
  place(field) {
    return h("div", { class: "field" }, field.element, this.notes.get(field).element);
  }

  get touched() {
    return this.fields.some(({ touched }) => touched);
  }

  /** The edited values on which the fields of the variants depend, as they are typed. */
  get draft() {
    return {
      ...(this.title.touched && { title: this.title.text }),
      ...(this.tracked.touched && { track_stock: this.tracked.read() }),
      ...(this.pictures.touched && { pictures: this.pictures.value }),
    };
  }

  /** The pictures of the whole product. There are none if each variant has its own. */
  get productPictures() {
    return this.pictures.element.hidden ? [] : this.pictures.value;
  }

  /** Show the values of the stored variants. Where they differ, show the first that is set. */
  draw(items) {
    const all = items.map(formValues);
    this.shown = { handle: all.find(({ handle }) => handle)?.handle ?? "" };
    for (const field of this.fields) {
      const { name } = field;
      const set = all.map((values) => values[name]).filter((each) => !isSame(each, EMPTY[name]));
      const common = field === this.pictures && commonPictures(set);
      const differs = set.some((each) => !isSame(each, set[0]));
      const conflict = differs && !common;
      const isMixed = conflict || (set.length > 0 && set.length < all.length);
      // A switch stays on unless it is off for all variants.
      const isDefault = set.length === 0 || (isMixed && field instanceof ItemSwitch);
      this.shown[name] = isDefault ? EMPTY[name] : common || set[0];
      field.showValue(this.shown[name]);
      this.notes.get(field).show(isMixed, all.length);
      if (field !== this.pictures) continue;
      this.hasMainPictures = differs && !conflict;
      // Adding one photo must not replace those that each colour has for itself.
      field.element.hidden = conflict && !field.touched;
    }
    const { text, formatted } = this.description;
    this.seo.draw(this.title.text, { text, isMarkdown: formatted.value });
  }

  /** Return the edited values. If one is invalid, show the errors and return null. */
  read() {
    const isNeeded = (field) => field.touched || (field === this.title && !this.shown.title);
    return readAll(this.fields.filter(isNeeded));
  }

  markSaved() {
    for (const field of this.fields) field.touched = false;
  }
}

/** The note below a shared field in which the variants differ. */
class DifferenceNote {
  constructor(field) {
    this.field = field;
    this.text = h("span", { id: `${field.input.id}-difference` });
    const described = field.input.getAttribute("aria-describedby");
    field.input.setAttribute("aria-describedby", `${described} ${this.text.id}`);
    this.button = h("button", {
      type: "button",
      class: "link-button",
      onclick: () => {
        field.touched = !field.touched;
        reportEdit(this.element);
      },
    });
    this.element = h("p", { class: "hint warning", hidden: true }, this.text, " ", this.button);
  }

  show(isMixed, count) {
    const [text, label] = this.field.touched
      ? [`Saving sets this for all ${count} variants.`, "Keep the differences"]
      : this.field instanceof PicturesField
        ? ["Each variant has its pictures under Details.", "Use the same for all"]
        : ["The variants differ in this. A change applies to all.", "Use this for all"];
    this.element.hidden = !isMixed;
    setText(this.text, isMixed ? text : "");
    setText(this.button, label);
  }
}
