// @ts-check
// The part of the Filters page that proposes swatches for the colours of the shop's products.

import { SWATCHES_MAX } from "../../../generated/constants.js";
import { h, setChildren, svg } from "../../lib/dom.js";
import { colourOfName, foldOption } from "./colour_names.js";

const COLOUR_OPTION = /colou?r|farbe|farbton|couleur|teinte|\b(shade|tono)\b/;

/** @typedef {{ option: string, swatches: Api.Swatch[] }} Proposal */

/** The proposals for each option. Those of options such as a scent are folded away. */
export class SwatchProposals {
  #colours = h("div", { class: "stack-s" });
  #others = h("div", { class: "stack-s" });
  #details = h(
    "details",
    {},
    h("summary", { class: "small" }, "Other options that may be colours"),
    this.#others,
  );
  #shown = "";

  element = h(
    "div",
    { class: "stack-s swatch-proposals", hidden: true },
    this.#colours,
    this.#details,
  );

  /** @param {(swatches: Api.Swatch[]) => void} add adds swatches to the form */
  constructor(add) {
    this.add = add;
  }

  /** @param {Api.OptionValues[]} options @param {Partial<Api.Settings>} draft */
  show(options, { swatches = [], option_aliases: aliases = [], language = "en" }) {
    const room = SWATCHES_MAX - swatches.length;
    const proposals = room > 0 ? propose(options, colouredValues(swatches, aliases), language) : [];
    const shown = JSON.stringify([proposals, room]);
    if (shown === this.#shown) return;
    this.#shown = shown;
    const draw = (/** @type {boolean} */ isColour) =>
      proposals
        .filter(({ option }) => COLOUR_OPTION.test(foldOption(option)) === isColour)
        .map((proposal) => this.#group(proposal, room));
    setChildren(this.#colours, draw(true));
    setChildren(this.#others, draw(false));
    this.#colours.hidden = !this.#colours.firstChild;
    this.#details.hidden = !this.#others.firstChild;
    this.element.hidden = proposals.length === 0;
  }

  /** @param {Proposal} proposal @param {number} room */
  #group({ option, swatches }, room) {
    const fitting = swatches.slice(0, room);
    const title = `Proposed for the option “${option}”`;
    const action = fitting.length === 1 ? "Add 1 swatch" : `Add ${fitting.length} swatches`;
    const onclick = () => this.add(fitting);
    return h(
      "div",
      { class: "notice stack-s", role: "group", "aria-label": title },
      h("p", { class: "small wrap-anywhere" }, title),
      h("ul", { class: "row-s small" }, fitting.map(dotAndName)),
      swatches.length > room &&
        h(
          "p",
          { class: "small" },
          `You can have at most ${SWATCHES_MAX} swatches, so some are left out.`,
        ),
      h("button", { type: "button", class: "button small", onclick }, action),
    );
  }
}

/**
 * @param {Api.OptionValues[]} options
 * @param {Set<string>} coloured the folded values that need no proposal
 * @param {string} language
 * @returns {Proposal[]}
 */
function propose(options, coloured, language) {
  return options.flatMap(({ name, values }) => {
    const swatches = values.flatMap((value) => {
      const colour = !coloured.has(foldOption(value)) && colourOfName(value, language);
      return colour ? [{ value, colour }] : [];
    });
    return swatches.length > 0 ? [{ option: name, swatches }] : [];
  });
}

/**
 * Return the folded values that have a swatch, or share that of a spelling they are merged with.
 * @param {Partial<Api.Swatch>[]} swatches @param {Api.OptionAlias[]} aliases
 */
function colouredValues(swatches, aliases) {
  const values = new Set(swatches.map(({ value }) => foldOption(value ?? "")));
  const merges = aliases
    .filter(({ option }) => option)
    .map(({ spelling, shown_as }) => [foldOption(spelling), foldOption(shown_as)]);
  // The loop also visits the values that it adds, and so follows a chain of merges.
  for (const value of values)
    for (const merged of merges.filter((pair) => pair.includes(value)).flat()) values.add(merged);
  return values;
}

/** @param {Api.Swatch} swatch */
function dotAndName({ value, colour }) {
  const dot = svg("circle", { cx: 10, cy: 10, r: 9.5, fill: colour });
  return h("li", {}, svg("svg", { viewBox: "0 0 20 20", "aria-hidden": "true" }, dot), value);
}
