// @ts-check
// The section of the Settings view for the storefront's filters and colour swatches.

import { FILTER_OPTIONS_MAX, SWATCHES_MAX } from "../../../generated/constants.js";
import { announce } from "../../lib/announce.js";
import { api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { colourOfName } from "../items/colour_names.js";
import { SwatchProposals } from "../items/swatch_proposals.js";
import { OpenChipsField } from "../widgets/chips_field.js";
import { FieldGroup, FieldList, fieldRow } from "../widgets/fields.js";
import { TextField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { AliasesField } from "./settings_aliases.js";
import { ColourField } from "./settings_brand.js";

const VALUES_LIST = "swatch-values";
const SWATCH_HINT =
  "A swatch is a dot beside a colour's name, in filters and on the product's page.";
const collator = new Intl.Collator("en", { sensitivity: "base" });

/** @param {{ draft: Partial<Api.Settings> }} context */
export function filtersSection({ draft }) {
  const options = new FilterOptionsField();
  const warning = h("p", { class: "small", role: "status" });
  options.element.append(warning);
  const suggestions = h("datalist", { id: VALUES_LIST });
  const swatchHint = h("p", { class: "hint" }, SWATCH_HINT);
  const swatches = new FieldList("swatches", {
    addLabel: "Add swatch",
    removeLabel: "Remove swatch",
    createRow: (/** @type {Element} */ remove) => new SwatchRow(remove, draft),
  });
  const proposals = new SwatchProposals((added) => {
    swatches.add(added);
    swatches.rows.at(-added.length).picker.focus(); // The clicked button is gone.
    announce("Added. Save to update the shop.");
  });
  /** @type {string[] | null} The options of the products in stock, if all of them are known. */
  let used = null;
  /** @type {Api.OptionValues[]} */
  let known = [];
  const aliases = new AliasesField(() => {
    const names = known.map(({ name }) => name);
    const rare = options.chosen.filter((name) => !hasName(names, name));
    return [...known, ...rare.map((name) => ({ name, values: [] }))];
  });
  /** @type {Api.Settings | null} */
  let loaded = null;

  /** @param {Api.Settings} saved */
  function update(saved) {
    // Saved merges change the options and the suggestions.
    if (loaded && saved.version !== loaded.version) load(saved);
    loaded = saved;
    swatches.buttons.hidden = swatches.rows.length >= SWATCHES_MAX;
    proposals.show(known, draft);
    warn();
  }

  function warn() {
    const unused = options.chosen.filter((name) => used && !hasName(used, name));
    const names = unused.map((name) => `“${name}”`).join(" or ");
    setText(warning, names && `No product in stock has the option ${names}. Check the spelling.`);
  }

  /** @param {Api.Settings} saved */
  async function load(saved) {
    aliases.refresh();
    const found = await attempt(() => api("GET", "/search?with_options=true&limit=1"));
    if (!found || saved.version !== loaded?.version) return; // Typing a name still works.
    known = found.option_values ?? [];
    const names = known.map(({ name }) => name);
    const merged = (saved.option_aliases ?? []).filter(({ option }) => !option);
    used = found.option_values_capped ? null : [...names, ...merged.map((each) => each.spelling)];
    options.offer(names.map((name) => [name, name]));
    const values = [...new Set(known.flatMap((option) => option.values))];
    const choices = values.map((value) => h("option", { value }));
    setChildren(suggestions, choices);
    proposals.show(known, draft);
    warn();
  }

  return {
    description: "Let customers narrow a list of products to their size or colour.",
    fields: [options, swatches, aliases],
    content: [
      options.element,
      h("div", { class: "field" }, h("span", { class: "label" }, "Swatches"), swatchHint),
      proposals.element,
      swatches.element,
      suggestions,
      aliases.element,
    ],
    update,
    opened: () => loaded && load(loaded),
  };
}

/** @param {string[]} names @param {string} name */
function hasName(names, name) {
  return names.some((each) => collator.compare(each, name) === 0);
}

/** The names of the options that have filters, which staff can pick from a list or type. */
class FilterOptionsField extends OpenChipsField {
  constructor() {
    const hint = `Up to ${FILTER_OPTIONS_MAX} of your products' options, such as Size. The filters appear in this order.`;
    super("filter_options", "Filter by", { noun: "filter", hint });
  }

  /** @param {string} name */
  parse(name) {
    if (hasName(this.chosen, name)) return [];
    if (name.includes(":")) return "Enter a name without a colon, such as Size.";
    if (this.chosen.length >= FILTER_OPTIONS_MAX)
      return `You can have at most ${FILTER_OPTIONS_MAX} filters. Remove one first.`;
    return [name];
  }

  /** @param {string[]} [names] */
  showValue(names) {
    this.input.value = "";
    this.showError(null);
    super.showValue(names ?? []);
  }
}

/** The fields of one swatch. Its colour follows the typed name until staff choose one. */
class SwatchRow extends FieldGroup {
  /** @type {string | undefined} */
  #proposed;

  /** @param {Element} remove @param {Partial<Api.Settings>} draft */
  constructor(remove, draft) {
    const name = new TextField("value", "Name of the colour", {
      missing: "Enter the name that your products use, such as Navy.",
      list: VALUES_LIST,
    });
    const colour = new ColourField("colour", "Colour", {
      missing: "Choose a colour.",
      placeholder: null,
    });
    super([name, colour], h("div", { class: "removable" }, fieldRow(name, colour), remove));
    this.picker = colour.picker;
    name.input.addEventListener("input", () => {
      if (colour.value !== undefined && colour.value !== this.#proposed) return;
      this.#proposed = colourOfName(name.value ?? "", draft.language ?? "en");
      colour.showValue(this.#proposed);
    });
  }

  /** @param {Partial<Api.Swatch>} swatch */
  showValue(swatch) {
    this.#proposed = undefined; // A saved colour stays when its name is edited.
    super.showValue(swatch);
  }
}
