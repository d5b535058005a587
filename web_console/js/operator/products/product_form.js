// The fields of the product form, and the edit that they amount to.

import { LABEL_CHARACTERS_MAX } from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { getRevision } from "../items/item_api.js";
import { changesTo, copyOf, isSame } from "../items/item_values.js";
import { CheckboxField } from "../widgets/form_dialog.js";
import { isRenaming } from "./group_moves.js";
import { OptionNames } from "./option_names.js";
import { showThumbnails } from "./pictures_field.js";
import { PortraitOffer } from "./portrait_offer.js";
import { listVariants } from "./product_api.js";
import { describeConflict, formFieldOf } from "./seen_values.js";
import { SharedFields } from "./shared_fields.js";
import { confirmReuse } from "./sku_field.js";
import { Variant } from "./variant.js";
import { VariantsCard } from "./variants_card.js";

/** The form of one product: the fields that its variants share, and those of each variant. */
export class ProductForm {
  variants = [];
  awaited = new Map(); // The entries of `list_preorders`, by item.
  pictures = []; // The pictures of all variants.
  #isReordered = false;
  #copies = null; // The items that a duplicate began with. They give the shared fields their values.

  constructor(shop, account) {
    this.shop = shop;
    this.shared = new SharedFields(shop);
    this.options = new OptionNames(this, shop);
    this.gallery = h("div", { class: "picture-list" });
    this.portraitOffer = new PortraitOffer(shop, account);
    this.card = new VariantsCard(this);
    this.forSale = new CheckboxField("for_sale", "Visible", {
      hint: "When this is off, only you and your staff can see the product.",
      isSwitch: true,
    });
    this.forSale.input.addEventListener("input", () => this.#putOnSale(this.forSale.value));
    this.saleNote = h("p", { class: "hint" });
    const draw = () => this.draw();
    this.element = h(
      "fieldset",
      { class: "two-columns product-form", oninput: draw, onchange: draw },
      this.#cards(),
    );
  }

  #cards() {
    const { shared } = this;
    const place = (field) => shared.place(field);
    const row = (...fields) => h("div", { class: "field-row" }, fields.map(place));
    const card = (title, ...children) =>
      h("section", { class: "card card-pad stack", "aria-label": title }, children);
    const titledCard = (title, ...children) =>
      card(title, h("h2", { class: "card-title" }, title), children);
    const pictures = titledCard("Pictures", this.gallery, place(shared.pictures));
    this.portraitOffer.addTo(pictures);
    this.shippingRow = row(shared.shippingClass, shared.leadDays);
    return [
      h(
        "div",
        {},
        card("Details", place(shared.title), place(shared.description)),
        pictures,
        this.card.element,
        titledCard(
          "Shipping and tax",
          place(shared.shipped),
          this.shippingRow,
          row(shared.taxClass, shared.tax),
        ),
        titledCard(
          "Search engines",
          shared.seo.preview,
          place(shared.seo.title),
          place(shared.seo.description),
        ),
      ),
      h(
        "div",
        {},
        card(
          "Visibility, category and brand",
          h("div", { class: "field" }, this.forSale.element, this.saleNote),
          place(shared.availableFrom),
          place(shared.categories),
          place(shared.brand),
        ),
        titledCard("Personal text or choice", place(shared.textField)),
        card("Filters", place(shared.filterValues)),
      ),
    ];
  }

  /** The variants that exist in the shop. */
  get stored() {
    return this.variants.filter(({ isNew }) => !isNew);
  }

  /** The variants that the product will have once it is saved. */
  get kept() {
    return this.variants.filter(({ isRemoved }) => !isRemoved);
  }

  get #group() {
    return this.variants.find(({ item }) => item.group)?.item.group;
  }

  get touched() {
    return (
      this.#isReordered ||
      [this.shared, this.options, ...this.variants].some(({ touched }) => touched)
    );
  }

  /** Whether there are edits that are meant for all variants, including any that are not listed. */
  get affectsAll() {
    return [this.shared, this.options, this.forSale].some(({ touched }) => touched);
  }

  /** Show exactly these stored items. New variants, and the edits of the others, are kept. */
  show(items) {
    const known = new Map(this.stored.map((variant) => [variant.id, variant]));
    const stored = items.map((item) => {
      if (known.has(item.id)) return Object.assign(known.get(item.id), { item });
      const variant = new Variant(item, this);
      // The switch is meant for the whole product, so also for a variant that is only found now.
      if (this.forSale.touched) setForSale(variant, this.forSale.value);
      return variant;
    });
    const staying = this.variants.filter((each) => each.isNew || stored.includes(each));
    this.variants = [...new Set([...staying, ...stored])];
    this.draw();
  }

  /** Begin a new product that is like the one with these items. */
  showCopy(items) {
    this.#copies = items.map(copyOf);
    this.variants = this.#copies.map((item) => new Variant(item, this));
    this.shared.title.enter(`Copy of ${this.#copies[0].title}`);
  }

  /**
   * Add and return a variant with the model's price, weight and pre-order date, and with its
   * pictures if `peers` share them.
   */
  addVariant(model = this.kept.at(-1), peers = this.kept) {
    if (model?.isNew && !model.item.name) model.item.stock = 0; // It suits a single product only.
    const isShared = peers.every((each) => isSame(each.shownPictures, model.shownPictures));
    const own = model && {
      hidden: !this.forSale.value,
      pictures: isShared ? model.shownPictures : this.shared.productPictures,
    };
    const variant = new Variant(own ?? { stock: 1 }, this);
    if (model && isShared) variant.mainPicture = model.mainPicture;
    for (const name of model ? ["price", "usualPrice", "weight", "preorderDate"] : [])
      variant[name].enter(model[name].text);
    this.variants.push(variant);
    return variant;
  }

  /** Put a picture first for some variants. The others keep theirs, even if the order changes. */
  chooseMainPicture(variants, picture) {
    const [usual = null] = this.shared.productPictures;
    for (const each of this.kept) each.mainPicture = each.shownPictures[0] ?? usual;
    for (const each of variants) each.chooseMainPicture(picture);
  }

  /** Mark a stored variant for removal, or unmark it. A new variant is dropped at once. */
  toggleRemoval(variant) {
    if (variant.isNew) this.variants.splice(this.variants.indexOf(variant), 1);
    else variant.isRemoved = !variant.isRemoved;
  }

  /** Sort the variants by a number. Customers see the options' values in the order of the rows. */
  reorder(rankOf) {
    this.variants.sort((first, second) => rankOf(first) - rankOf(second));
    this.#isReordered = true;
  }

  #putOnSale(isForSale) {
    this.forSale.touched = true;
    for (const variant of this.variants) setForSale(variant, isForSale);
  }

  draw() {
    const items = this.#copies ?? this.variants.map(({ item }) => item).filter(({ id }) => id);
    this.shared.draw(items);
    const { shipped, shippingClass, leadDays } = this.shared;
    this.shippingRow.hidden = !shipped.value && !shippingClass.touched && !leadDays.touched;
    this.options.draw(items);
    this.#drawPictures();
    for (const variant of this.variants) variant.draw();
    for (const { values } of this.options.columns) values.update();
    this.card.draw();
    const { kept } = this;
    const count = kept.filter(({ forSale }) => forSale.input.checked).length;
    this.forSale.showValue(count > 0);
    const verb = count === 1 ? "is" : "are";
    const isMixed = count > 0 && count < kept.length;
    setText(
      this.saleNote,
      isMixed ? `Only ${count} of ${kept.length} variants ${verb} visible.` : "",
    );
  }

  #drawPictures() {
    const { kept, shared } = this;
    const listed = kept.flatMap(({ listedPictures }) => listedPictures);
    const pictures = new Set([...shared.productPictures, ...listed]);
    this.pictures = [...pictures];
    for (const variant of this.variants)
      if (!pictures.has(variant.mainPicture)) variant.mainPicture = null;
    showThumbnails(this.gallery, shared.pictures.element.hidden ? this.pictures : [], "medium");
    const [first] = shared.productPictures;
    const mainPictures = kept.map(({ shownPictures }) => shownPictures[0] ?? first);
    const isFirstMain = mainPictures.every((main) => main === first);
    shared.pictures.element.classList.toggle("without-main", !isFirstMain);
    this.portraitOffer.draw();
  }

  /**
   * Resolve to the edit for `changeItems`, with the `moves` of the variants that leave the product.
   * If a field is invalid, show why and resolve to null.
   */
  async read() {
    const areNamesValid = this.options.check();
    const isApplied = this.card.tools.check();
    const isStockSettled = this.card.stockQuestion.check();
    const { kept } = this;
    await Promise.all(kept.filter(({ isNew }) => isNew).map(({ sku }) => sku.settle()));
    const shared = this.shared.read();
    const values = kept.map((variant) => variant.read());
    if (
      !shared ||
      !areNamesValid ||
      !isApplied ||
      values.includes(null) ||
      !this.#checkVariants(kept) ||
      !isStockSettled ||
      !(await this.shared.categories.checkCurrent())
    ) {
      this.#revealErrors();
      return null;
    }
    const added = kept.filter(({ isNew, isAddedAgain }) => isNew && !isAddedAgain);
    if (!(await confirmReuse(added.map(({ id }) => id)))) return null;
    const title = shared.title ?? this.shared.shown.title;
    const group = this.#group;
    const renamed = await this.#findRenamedGroup();
    const isGrowing = !group && this.variants.length > 1;
    const newGroup = isGrowing && (renamed || (await unusedGroup(title, kept[0].id)));
    const isHeadedByGroup = !shared.title && !this.stored.some(({ item }) => item.title);
    const common = {
      ...shared,
      ...(group && { group: renamed || group }),
      ...(group && renamed && isHeadedByGroup && { title: renamed }),
      ...(newGroup && { group: newGroup, title }),
    };
    // A product whose variants the shop has sorted so far stays sorted until they are reordered.
    const hasOwnOrder = this.stored.length < 2 || kept.some(({ item }) => item.variant_position);
    if (kept.length > 1 && (this.#isReordered || (hasOwnOrder && kept.some(({ isNew }) => isNew))))
      for (const [index, each] of values.entries()) each.variant_position = index + 1;
    const leaving = renamed === null ? kept.filter(({ isLeaving }) => isLeaving) : [];
    const removed = this.variants.filter(({ isRemoved }) => isRemoved);
    const cleared = clearedValues([...leaving, ...removed], shared);
    const changes = kept.map((variant, index) => [
      variant.id,
      { ...cleared, ...variant.changes(values[index], common, leaving.includes(variant)) },
    ]);
    // The group tells the shop that the new variants take the place of a removed single item.
    if (newGroup) changes.push(...removed.map(({ id }) => [id, { group: newGroup }]));
    for (const [index, { isLeaving, group: target }] of kept.entries()) {
      const adopted = isLeaving && target.text && (await titleOfGroup(target.text));
      if (adopted) changes[index][1].title = adopted;
    }
    return {
      changes: changes.filter(([, fields]) => Object.keys(fields).length > 0),
      expected: kept.flatMap(({ id, isNew, seen }, index) =>
        isNew ? [] : [[id, seen.replacedBy(changes[index][1])]],
      ),
      add: kept.filter(({ isNew }) => isNew).map(({ id }) => id),
      remove: removed.map(({ id }) => id),
      moves: leaving.map(({ item, group: target }) => [item, { ...item, group: target.text }]),
    };
  }

  /**
   * Resolve to the group that the whole product gets, including its new variants, or else to null.
   * It is empty if the product's only variant gets none.
   */
  async #findRenamedGroup() {
    const stored = this.kept.filter(({ isNew }) => !isNew);
    if (stored.length === 0 || !(await isRenaming(stored))) return null;
    const { text } = stored[0].group;
    return text || this.kept.length === 1 ? text : null;
  }

  #revealErrors() {
    this.card.revealErrors();
    const invalid = this.element.querySelector("[aria-invalid]");
    invalid?.closest("details")?.setAttribute("open", "");
    (invalid ?? this.card.stockQuestion).focus();
  }

  /**
   * Show the stored values that a save would have replaced, so that the next save may do so. Return
   * whether any of them has a field.
   */
  showConflicts(changed) {
    const areShown = changed.map(({ item, field }) => {
      const variant = this.stored.find(({ id }) => id === item);
      const name = field === "name" && variant?.isRetitledByName ? "title" : formFieldOf(field);
      const shared = this.shared.fields.find((each) => each.name === name && each.touched);
      if (!shared) return variant?.showConflict(name);
      shared.showError(describeConflict(name, this.shared.shown[name]));
      for (const { seen } of this.stored) seen.accept(formFieldOf(field));
      return true;
    });
    if (areShown.includes(true)) this.#revealErrors();
    return areShown.includes(true);
  }

  /** Return whether customers can tell the new and the changed variants from the others. */
  #checkVariants(variants) {
    const { columns } = this.options;
    const key = ({ options }) => JSON.stringify(options.toSorted()).toLowerCase();
    const keys = new Map(variants.map((each) => [each, key(each)]));
    const isGrowing = variants.length > 1 && !this.#group;
    const errors = [];
    for (const variant of variants.filter((each) => isGrowing || each.hasNewOptions)) {
      const others = variants.filter((each) => each !== variant);
      const { options } = variant;
      const fields = columns.map((column) => variant.optionField(column));
      const unnamed = columns.find((column, index) => !column.text && fields[index].text);
      if (variant.isNew && others.some(({ id }) => id === variant.id))
        errors.push([variant.sku, "Another variant has this SKU."]);
      if (unnamed && options.length > 1) errors.push([unnamed, "Name this option."]);
      if (others.length === 0) continue;
      if (columns.length === 0) {
        if (others.some(({ name }) => name.text === variant.name.text))
          errors.push([variant.name, "Enter a name of its own, or add an option."]);
      } else if (options.length === 0)
        errors.push([fields[0], "Enter a value, such as M or Blue."]);
      else if (others.some((other) => keys.get(other) === keys.get(variant)))
        errors.push([fields[0], "Another variant has the same options."]);
    }
    for (const [field, text] of errors) field.showError(text);
    return errors.length === 0;
  }

  /** Show an error at the SKU of the new variant that it names, and return whether there is one. */
  showSkuError({ code, message, details }) {
    const variant = this.variants.find(({ isNew, id }) => isNew && id === details.item);
    if (code !== "conflict" || !variant) return false;
    variant.sku.showError(message);
    variant.sku.input.focus();
    return true;
  }

  markSaved() {
    this.variants = this.kept;
    this.forSale.touched = this.#isReordered = false;
    for (const part of [this.shared, this.options, ...this.variants]) part.markSaved();
  }
}

/**
 * Return the API's arguments that clear the shared values which some departing variants have. Unless
 * the remaining variants are sent these too, the shop passes the old values on to them.
 */
function clearedValues(departing, shared) {
  const changes = departing.flatMap(({ item }) => Object.entries(changesTo(item, shared)));
  return Object.fromEntries(changes.filter(([, value]) => value.length === 0));
}

/** Resolve to a product's title. Each variant needs it, since any of them may be on its card. */
async function titleOfGroup(group) {
  const { items } = await listVariants(group, 0);
  return items.find(({ title }) => title)?.title;
}

function setForSale({ forSale }, isForSale) {
  forSale.input.checked = isForSale;
  forSale.touched = true;
}

/**
 * Resolve to the group for a product's first variants. Its title will do unless another product has
 * that group, and then the product needs no `title` field.
 */
async function unusedGroup(title, id) {
  const characters = [...title];
  if (characters.length <= LABEL_CHARACTERS_MAX) {
    const { items, isComplete } = await listVariants(title, await getRevision());
    if (isComplete && items.length === 0) return title;
  }
  const suffix = ` (${id})`;
  return characters.slice(0, LABEL_CHARACTERS_MAX - [...suffix].length).join("") + suffix;
}
