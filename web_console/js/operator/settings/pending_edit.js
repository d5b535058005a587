// @ts-check
// Carries an unsaved edit over to the settings that someone else has saved, and describes conflicts.

import { h } from "../../lib/dom.js";
import { warningNotice } from "../widgets/error_notice.js";
import { FieldGroup, FieldList } from "../widgets/fields.js";
import { capitalise } from "../widgets/words.js";
import { isSame, mergeObjects, mergeRows } from "./merge.js";
import { findLabels } from "./settings_menu.js";

/**
 * @typedef {import("./merge.js").Row} Row
 * @typedef {object} Field
 * @property {string} name
 * @property {HTMLElement} element
 * @property {unknown} value
 * @property {(value: unknown, settings: Api.Settings) => void} showValue
 * @property {(path: unknown[]) => Field} [find]
 */

/**
 * The settings that are lists, each with the keys that recognise a row after an edit.
 * @type {Record<string, import("./merge.js").Key[]>}
 */
export const ROW_KEYS = {
  ask: [],
  filter_options: [],
  manufacturers: [(row) => String(row.brand ?? "").toLowerCase()],
  menu: [(row) => row.path, (row) => row.label],
  option_aliases: [(row) => [row.option, row.spelling].join(":").toLowerCase()],
  pages: [(row) => row.url, (row) => row.name],
  payment_methods: [(row) => row.id],
  shipping_methods: [(row) => row.id, (row) => row.name],
  social_links: [(row) => row.url, (row) => row.name],
  swatches: [(row) => String(row.value).toLowerCase()],
  tax_rates: [(row) => `${row.country} ${row.region}`],
};

/** Return a field's value as the user sees it. A list's rows may differ from those of the API. */
export function readDraft(/** @type {Field} */ field) {
  if (field instanceof FieldList) return field.rows.map(({ value }) => value);
  return field.name in ROW_KEYS ? (field.value ?? []) : field.value;
}

/** The edit of one field, which is set aside while the form is filled with newer settings. */
export class PendingEdit {
  /** @type {FieldGroup[]} */
  #myRows;

  /** @param {Field} field @param {unknown} base the result of `readDraft` before the edit */
  constructor(field, base) {
    this.field = field;
    this.base = base;
    this.mine = readDraft(field);
    // The legal pages must keep their rows, which also hold the drafts of their texts.
    this.list = field instanceof FieldList && field.name !== "pages" ? field : null;
    this.#myRows = this.list?.rows ?? [];
    this.list?.showRows([]);
  }

  /** Merge the edit into what the field shows now, and return a sentence for each conflict. */
  restore(/** @type {Api.Settings} */ settings) {
    const { field } = this;
    const versions = [this.base, this.mine, readDraft(field)];
    if (field.name in ROW_KEYS)
      return this.#restoreList(/** @type {Row[][]} */ (versions), settings);
    const [base, mine, theirs] = /** @type {Row[]} */ (versions);
    if (field instanceof FieldGroup) {
      const { changes, names } = mergeObjects(base, mine, theirs);
      const conflicts = names.map((name) => describeField(field.find([name])));
      field.showValue({ ...mine, ...changes });
      return conflicts;
    }
    const conflicts = isSame(base, theirs) || isSame(mine, theirs) ? [] : [describeField(field)];
    field.showValue(mine, settings);
    return conflicts;
  }

  /** @param {Row[][]} versions @param {Api.Settings} settings */
  #restoreList([base, mine, theirs], settings) {
    const { field, list } = this;
    /** @type {FieldGroup[][]} */
    const [myRows, theirRows] = [this.#myRows, field instanceof FieldList ? field.rows : []];
    const merged = mergeRows(base, mine, theirs, ROW_KEYS[field.name]);
    const titles = theirs.map((value, index) => titleOf(value, theirRows[index]));
    const conflicts = merged.conflicts.flatMap(({ names, ...at }) => {
      if (at.theirs < 0) return `${titleOf(mine[at.mine], myRows[at.mine])}: they removed it.`;
      const title = titles[at.theirs] + (at.mine < 0 ? " (which you removed)" : "");
      const fields = theirRows[at.theirs]?.fields ?? findFields(field, at.theirs, names);
      return describeRow(title, theirs[at.theirs], fields, names);
    });
    if (merged.isOrderInConflict) conflicts.push(describeTexts("The order", titles));
    if (list) {
      list.showRows(merged.rows.map((at) => myRows[at.mine] ?? theirRows[at.theirs]));
      for (const at of merged.rows) myRows[at.mine]?.showChanges(at.changes ?? {});
    } else {
      const values = merged.rows.map(({ changes, ...at }) => {
        const value = mine[at.mine] ?? theirs[at.theirs];
        return typeof value === "string" ? value : { ...value, ...changes };
      });
      field.showValue(values, settings);
    }
    return conflicts;
  }
}

/**
 * Create the notice for a form whose edits were merged with those of someone else.
 * @param {string[]} conflicts
 * @param {Field[]} dropped the edited fields that the other person's changes have hidden
 */
export function mergeNotice(conflicts, dropped) {
  const items = conflicts.map((text) => h("li", {}, text));
  const labels = dropped.map(({ element }) => labelOf(element)).join(", ");
  const sentences = [
    labels && `After their changes, this no longer applies: ${labels}.`,
    items.length > 0 &&
      "You both changed the following, and the form keeps your version. Save again to replace " +
        "theirs. Their other changes are kept.",
  ];
  return warningNotice(
    "Not saved: someone else has changed the settings",
    sentences.filter(Boolean).join(" ") ||
      "The form now shows their changes together with yours. Check it, and save again.",
    items.length > 0 &&
      h("ul", { class: "conflicts", tabindex: "0", "aria-label": "Conflicts" }, items),
  );
}

/** @type {(list: Field, index: number, names: string[]) => Field[]} */
function findFields(list, index, names) {
  return names.flatMap((name) => list.find?.([index, name]) ?? []);
}

/** @type {(value: Row | string, row?: FieldGroup) => string} */
function titleOf(value, row) {
  if (typeof value === "string") return value;
  const name = value.name ?? value.label ?? value.value ?? value.brand ?? value.spelling;
  const fallback = capitalise(String(value.id ?? "an entry").replaceAll("_", " "));
  return row?.element.ariaLabel ?? name ?? fallback;
}

/**
 * Say what a row has under some names.
 * @type {(title: string, value: Row, fields: Field[], names: string[]) => string | string[]}
 */
function describeRow(title, value, fields, names) {
  const shown = fields.filter(({ name, element }) => names.includes(name) && !element.hidden);
  if (shown.length) return shown.map((each) => `${title}, ${describeField(each)}`);
  const texts = names.map((name) => value[name]).filter((each) => typeof each === "string");
  return describeTexts(title, texts);
}

/** Say what a field shows, in the form's own words and units. */
function describeField(/** @type {Field} */ { element, value }) {
  const label = labelOf(element);
  if (value === undefined || isSame(value, [])) return `${label}: they cleared it.`;
  if (typeof value === "boolean" && !element.querySelector("select"))
    return `${label}: they turned it ${value ? "on" : "off"}.`;
  const controls = "input:not([type=file], [type=color], [type=checkbox]), textarea, select, .chip";
  const texts = [...element.querySelectorAll(controls)]
    .filter((each) => !element.contains(each.closest("[hidden]")))
    .map(textOf);
  return describeTexts(label, texts);
}

function labelOf(/** @type {Element} */ element) {
  return findLabels(element)[0]?.textContent ?? "A setting";
}

function textOf(/** @type {Element} */ control) {
  if (control instanceof HTMLSelectElement) return control.selectedOptions[0]?.text;
  const isTyped = control instanceof HTMLInputElement || control instanceof HTMLTextAreaElement;
  return isTyped ? control.value : control.textContent;
}

/** @type {(subject: string, texts: unknown[]) => string} */
function describeTexts(subject, texts) {
  const list = texts.filter(Boolean).join(", ");
  return list ? `${subject}: they saved “${list}”.` : `${subject}: they changed it.`;
}
