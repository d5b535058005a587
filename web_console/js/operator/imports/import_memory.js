// Remembers the choices for a supplier's list in this browser, and applies them to the next one.
//
// A list is recognised by the titles of its columns, wherever their row is. A list without titles
// is recognised by which of its columns hold numbers.

import { readStored, writeStored } from "../../lib/storage.js";
import { shapeOf } from "./import_layout.js";

const STORAGE_NAME = "import-choices";
const LISTS_MAX = 30;

/** The answers that hold for one file only. Another with the same titles may have other units. */
export const UNIT_OPTIONS = ["prices", "weights"];

/** The memory of the choices for one file. */
export class ImportMemory {
  /** The remembered list whose choices were applied: `{ fileName, savedAt }`, or null. */
  recalled = null;
  /** The names of the sheets that the remembered list did not have. */
  newSheets = [];
  #id = null;
  #firstPreview = null;

  get isSaved() {
    return this.#id !== null;
  }

  /** Apply the choices for an earlier list like the file, if there is one. Return whether so. */
  recall(layout) {
    const { sheets, encoding } = layout.preview;
    this.#firstPreview = layout.preview;
    for (const list of storedLists()) {
      const choices = sheets.map((sheet) => choiceFor(sheet, list.sheets));
      if (!choices.some((choice) => choice?.chosen)) continue;
      for (const [index, { name, chosen, usable }] of sheets.entries()) {
        layout.sheets.set(name, choices[index] ?? { chosen: chosen && usable, columns: {} });
        const isNew = sheets.length > 1 && !list.sheets.some((each) => each.name === name);
        if (isNew || !choices[index]) this.newSheets.push(name);
      }
      layout.answers = { ...list.answers };
      for (const name of UNIT_OPTIONS) delete layout.answers[name];
      // Unicode is not a guess, so the supplier has changed the encoding.
      if (!encoding || encoding.startsWith("UTF")) delete layout.answers.encoding;
      this.recalled = list;
      this.#id = list.id;
      return true;
    }
    return false;
  }

  save(layout, fileName) {
    this.#id ??= `${Date.now()} ${fileName}`;
    const sheets = layout.preview.sheets.map((sheet) => {
      // The next file is first seen in the guessed encoding, which may garble its titles alike.
      const first = this.#firstPreview?.sheets.find(({ name }) => name === sheet.name) ?? sheet;
      const titles = [sheet, first].map(({ rows, first_row: firstRow }) =>
        signature(rows[sheet.header_row - firstRow] ?? []),
      );
      return {
        name: sheet.name,
        chosen: layout.isChosen(sheet),
        columns: layout.sheets.get(sheet.name)?.columns ?? {},
        // In the next list, the same row or price may belong to another product.
        corrections: layout
          .corrections(sheet)
          .filter(({ row, position }) => !(row || sheet.fields[position]?.endsWith("price"))),
        ...(sheet.header_row ? { titles } : { shape: shapeOf(sheet) }),
      };
    });
    const savedAt = Math.floor(Date.now() / 1000);
    const list = { id: this.#id, fileName, savedAt, answers: layout.answers, sheets };
    writeStored(STORAGE_NAME, [list, ...this.#otherLists()].slice(0, LISTS_MAX));
  }

  forget() {
    writeStored(STORAGE_NAME, this.#otherLists());
    this.recalled = this.#id = null;
    this.newSheets = [];
  }

  #otherLists() {
    return storedLists().filter(({ id }) => id !== this.#id);
  }
}

/** Return the remembered lists, newest first. */
function storedLists() {
  const lists = readStored(STORAGE_NAME);
  return Array.isArray(lists) ? lists.filter((list) => Array.isArray(list?.sheets)) : [];
}

/** Return the choices for a sheet, from the remembered sheet that is most like it, or null. */
function choiceFor(sheet, remembered) {
  const alike = remembered.filter((each) => headerRow(sheet, each) !== null);
  const namesake = alike.find(({ name }) => name === sheet.name);
  const match = namesake ?? alike.find(({ chosen }) => chosen) ?? alike[0];
  if (!match) {
    const wasLeftOut = remembered.some(({ name, chosen }) => name === sheet.name && !chosen);
    return wasLeftOut ? { chosen: false, columns: {} } : null;
  }
  return {
    chosen: match.chosen && (!sheet.hidden || Boolean(namesake)),
    headerRow: headerRow(sheet, match),
    columns: { ...match.columns },
    corrections: match.corrections,
  };
}

/** Return the number of the row that has a remembered sheet's titles, 0 for none, or null. */
function headerRow(sheet, { titles, shape }) {
  if (!titles) return !sheet.usable && shape && shape === shapeOf(sheet) ? 0 : null;
  const index = sheet.rows.findIndex((row) => signature(row) && titles.includes(signature(row)));
  return index < 0 ? null : sheet.first_row + index;
}

/**
 * Reduce a row of titles to what stays the same, even in "Price from 1.4.2030". Digits count only
 * if they tell two columns apart, as in "Price 2029" and "Price 2030".
 */
function signature(row) {
  const titles = row.map((cell) => cell.toLowerCase().replace(/[^\p{L}\p{N}\p{Sc}%]+/gu, ""));
  const words = titles.map((title) => title.replace(/\p{N}+/gu, ""));
  return words
    .map((word, at) => (words.indexOf(word) === words.lastIndexOf(word) ? word : titles[at]))
    .join("|")
    .replace(/\|+$/, "");
}
