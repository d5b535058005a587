// @ts-check
// Works out which personal texts or choices pass from an exchange's returned units to its new ones.

import { carriedTexts } from "../../personal_text/line_texts.js";

/**
 * Return the texts for some units of a new item, or none if that would take a guess.
 * @param {Api.ShownLine[]} lines the order's lines
 * @param {Api.RequestedLine[]} returned @param {Api.Product} item @param {number} quantity
 * @returns {Api.LineText[]}
 */
export function findReturnedTexts(lines, returned, { id, text_field: field }, quantity) {
  const count = (/** @type {Api.ShownLine} */ line) =>
    returned.find(({ item }) => item === line.item)?.quantity ?? 0;
  const carried = (/** @type {Api.ShownLine} */ line) =>
    carriedTexts(line.texts ?? [], Boolean(line.choice_label), field);
  const isSameKind = (/** @type {Api.ShownLine} */ line) =>
    (line.texts && Boolean(line.choice_label) === Boolean(field?.choices)) ||
    carried(line).length > 0;
  // An item that replaces itself takes nothing from the other lines.
  const own = lines.find((line) => line.item === id && count(line) >= quantity);
  const sources = own
    ? [own]
    : lines.filter((line) => count(line) > 0 && (line.item === id || isSameKind(line)));

  /** @type {Map<string, number>} */
  const units = new Map();
  for (const line of sources) {
    const isUniform = line.texts?.[0]?.quantity === line.quantity;
    // A return names no text, so any units of a mixed line may be the ones that come back.
    if (!isUniform && count(line) < line.quantity) return [];
    for (const each of carried(line))
      units.set(each.text, (units.get(each.text) ?? 0) + Math.min(each.quantity, count(line)));
  }
  const texts = [...units].map(([text, quantity]) => ({ text, quantity }));
  const total = sources.reduce((sum, line) => sum + count(line), 0);
  if (texts[0]?.quantity === total) return [{ text: texts[0].text, quantity }];
  return total === quantity ? texts : [];
}
