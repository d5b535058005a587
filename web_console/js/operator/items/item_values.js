// Converts between items as the API has them, and the values that the product form shows.

import { isTracked } from "./item_api.js";
import { withoutSale } from "./sale_api.js";

/** Return the title of an item's product. */
export function titleOf(/** @type {Partial<Api.Item>} */ { title, group, name }) {
  return title ?? group ?? name ?? "";
}

/** Return an item's options as `[name, value]` pairs. A plain `option` has no name. */
export function optionsOf({ option, options }) {
  if (options) return Object.entries(options);
  return option ? [["", option]] : [];
}

/** Return whether an item is a product in only one size or colour, which its name does not show. */
export function hasOnlyFixedOptions({ group, option, options }) {
  return Boolean(options && !option && !group);
}

/** Return the values of some options as one text, such as "M / Blue". */
export function optionText(pairs) {
  return pairs.map(([, value]) => value).join(" / ");
}

/** Return an item's name, with its options unless the name has them. */
export function variantName(item) {
  const { name, option } = item;
  const isInName = (value) => lastWordAt(name.toLowerCase(), value.toLowerCase()) >= 0;
  return !option || option.split(" / ").every(isInName) ? name : `${name} (${option})`;
}

/** Return the value of each of the form's fields for an item. A new item is `{}`. */
export function formValues(item) {
  const { description = "", description_markdown: markdown, picture } = item;
  return {
    available_from: 0,
    brand: "",
    compare_at_price: 0,
    filter_values: [],
    group: "",
    gtin: "",
    handle: "",
    hidden: false,
    lead_days: 0,
    net_content: "",
    pictures: picture ? [picture] : [],
    preorder_date: "",
    requires_shipping: true,
    shipping_class: "",
    tax: "",
    tax_class: "",
    text_field: { label: "" },
    track_stock: true,
    weight_grams: 0,
    ...withoutSale(item),
    title: titleOf(item),
    categories: [item.category ?? "", ...(item.extra_categories ?? [])],
    description: { text: markdown ?? description, isMarkdown: markdown !== undefined },
    options: optionsOf(item),
    seo_description: item.seo_description ?? "",
    seo_title: item.seo_title ?? "",
    stock: isTracked(item) ? (item.stock ?? 0) : 0,
  };
}

/** Return a hidden copy of an item, without its stock, its sale and everything that identifies it. */
export function copyOf(item) {
  const { group, gtin, handle, position, variant_position, scheduled_sale, ...rest } =
    withoutSale(item);
  const unset = { id: "", stock: 0, seo_title: "", seo_description: "" };
  return { ...rest, ...unset, title: titleOf(item), hidden: true };
}

export function isSame(first, second) {
  return JSON.stringify(first) === JSON.stringify(second);
}

/** Return a list of pictures that starts with `main`, and goes on with the others. */
export function withMainPicture(pictures, main) {
  return [main, ...pictures.filter((each) => each !== main)];
}

/**
 * Return the list of pictures from which each of these lists differs only in its main picture, or
 * null if there is none. The shop stores a list for each variant, and none for their product.
 */
export function commonPictures(lists) {
  if (lists.length === 0) return [];
  const [main, ...others] = lists[0];
  // The first list's main picture may come from any position in the common list.
  const candidates = lists[0].map((_, index) => others.toSpliced(index, 0, main));
  const fits = (common) =>
    lists.every(
      (list) => common.includes(list[0]) && isSame(list, withMainPicture(common, list[0])),
    );
  const areEqual = lists.every((list) => isSame(list, lists[0]));
  return candidates.find(fits) ?? (areEqual ? lists[0] : null);
}

/**
 * The API's arguments for the values that are not sent as they are. Each uses the simplest field
 * that suffices, such as `picture` for a single picture.
 */
const ENCODERS = {
  categories: ([category = "", ...extra], item) => ({
    ...(category !== (item.category ?? "") && { category }),
    ...(!isSame(extra, item.extra_categories ?? []) && { extra_categories: extra }),
  }),
  description: ({ text, isMarkdown }) =>
    isMarkdown ? { description_markdown: text } : { description: text },
  pictures: (pictures, item) =>
    pictures.length > 1 || item.pictures ? { pictures } : { picture: pictures[0] ?? "" },
  // The shop keeps an item's choices unless it is sent an empty list.
  text_field: (field, item) => ({
    text_field: field.label && item.text_field?.choices ? { choices: [], ...field } : field,
  }),
  options: (pairs, item) => {
    const [name, value = ""] = pairs[0] ?? [];
    if (name) return { options: Object.fromEntries(pairs) };
    return { option: value, ...(item.options && { options: {} }) };
  },
};

/** Return the API's arguments that give `item` these values, without those that it has already. */
export function changesTo(item, { title, ...values }) {
  const current = formValues(item);
  const parts = Object.entries(values)
    .filter(([name, value]) => !isSame(value, current[name]))
    .map(([name, value]) => ENCODERS[name]?.(value, item) ?? { [name]: value });
  const changes = Object.assign({}, ...parts);
  // The shop derives a label from any options that it is sent. Only a variant needs one.
  if (hasOnlyFixedOptions(item) && changes.group) changes.options ??= item.options;
  else if (hasOnlyFixedOptions(item) && changes.options) changes.option ??= "";
  // Without a title of its own, a product is headed by its group, or else by its name.
  const heading = item.title || (changes.group ?? item.group) || (changes.name ?? item.name);
  return title === undefined || title === heading ? changes : { ...changes, title };
}

/**
 * Return the name in carts and orders for a variant with this title and these options.
 *
 * The other words of the item's name stay, as in "Cap (size M)" for "Hat (size S)". A name that
 * cannot be adapted is replaced with one such as "Cap, M".
 */
export function nameFor(item, title, options) {
  const [oldTitle, oldOptions] = [titleOf(item), optionText(optionsOf(item))];
  const usual = [title, options].filter(Boolean).join(", ");
  if (item.name === undefined) return usual;
  if (title === oldTitle && options === oldOptions) return item.name;
  const heading = [oldTitle, title].find((each) => each && item.name.includes(each));
  if (heading === undefined) return usual;
  const start = item.name.indexOf(heading);
  let rest = item.name.slice(start + heading.length);
  if (options !== oldOptions) {
    const at = oldOptions && options ? lastWordAt(rest, oldOptions) : -1;
    if (at < 0) return usual;
    rest = rest.slice(0, at) + options + rest.slice(at + oldOptions.length);
  }
  // The name may have the new title already: "Wool hat, S" in the group "Wool".
  const hasTitle = title.length > heading.length && item.name.startsWith(title, start);
  return item.name.slice(0, start) + (hasTitle ? heading : title) + rest;
}

/** Return the position at which `words` last occur in a text as whole words, or -1. */
export function lastWordAt(text, words) {
  const escaped = words.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&");
  const pattern = new RegExp(`^(.*[^\\p{L}\\p{N}]|)${escaped}(?![\\p{L}\\p{N}])`, "su");
  return pattern.exec(text)?.[1].length ?? -1;
}
