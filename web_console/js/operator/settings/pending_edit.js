// Carries an unsaved edit over to the settings that someone else has saved, and describes conflicts.

import { h } from "../../lib/dom.js";
import { warningNotice } from "../widgets/error_notice.js";
import { FieldGroup, FieldList } from "../widgets/fields.js";
import { capitalise } from "../widgets/words.js";
import { isSame, mergeObjects, mergeRows } from "./merge.js";
import { findLabels } from "./settings_menu.js";

/** The settings that are lists, each with the keys that recognise a row after an edit. */
export const ROW_KEYS = {
  ask: [],
  filter_options: [],
  manufacturers: [(row) => row.brand?.toLowerCase() ?? ""],
  menu: [(row) => row.path, (row) => row.label],
  option_aliases: [(row) => `${row.option ?? ""}:${row.spelling}`.toLowerCase()],
  pages: [(row) => row.url, (row) => row.name],
  payment_methods: [(row) => row.id],
  shipping_methods: [(row) => row.id, (row) => row.name],
  social_links: [(row) => row.url, (row) => row.name],
  swatches: [(row) => row.value?.toLowerCase()],
  tax_rates: [(row) => `${row.country} ${row.region}`],
};

/** Return a field's value as the user sees it. A list's rows may differ from those of the API. */
export function readDraft(field) {
  if (field instanceof FieldList) return field.rows.map(({ value }) => value);
  return field.name in ROW_KEYS ? (field.value ?? []) : field.value;
}

/** The edit of one field, which is set aside while the form is filled with newer settings. */
export class PendingEdit {
  /** @param base the result of `readDraft` before the edit */
  constructor(field, base) {
    Object.assign(this, { field, base, mine: readDraft(field) });
    // The legal pages must keep their rows, which also hold the drafts of their texts.
    if (!(field instanceof FieldList) || field.name === "pages") return;
    this.myRows = field.rows;
    field.showRows([]);
  }

  /** Merge the edit into what the field shows now, and return a sentence for each conflict. */
  restore(settings) {
    const { field, base, mine } = this;
    const theirs = readDraft(field);
    if (field.name in ROW_KEYS) return this.#restoreList(theirs, settings);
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

  #restoreList(theirs, settings) {
    const { field, base, mine, myRows } = this;
    const merged = mergeRows(base, mine, theirs, ROW_KEYS[field.name]);
    const conflicts = merged.conflicts.flatMap((each) => this.#describeRow(each, theirs));
    if (merged.isOrderInConflict) {
      const titles = theirs.map((value, index) => titleOf(value, field.rows?.[index]));
      conflicts.push(describeTexts("The order", titles));
    }
    if (myRows) {
      field.showRows(merged.rows.map((row) => myRows[row.mine] ?? field.rows[row.theirs]));
      for (const row of merged.rows) myRows[row.mine]?.showChanges(row.changes ?? {});
    } else {
      const toValue = ({ changes = {}, ...at }) => {
        const value = mine[at.mine] ?? theirs[at.theirs];
        return Object.keys(changes).length ? { ...value, ...changes } : value; // It may be a text.
      };
      field.showValue(merged.rows.map(toValue), settings);
    }
    return conflicts;
  }

  #describeRow({ names, ...at }, theirs) {
    if (at.theirs < 0)
      return [`${titleOf(this.mine[at.mine], this.myRows?.[at.mine])}: they removed it.`];
    const [value, row] = [theirs[at.theirs], this.field.rows?.[at.theirs]];
    const title = titleOf(value, row) + (at.mine < 0 ? " (which you removed)" : "");
    const fields = row
      ? row.fields.filter(({ name }) => names.includes(name))
      : names.map((name) => this.field.find([at.theirs, name])).filter(({ input }) => input);
    const shown = fields.filter(({ element }) => !element.hidden);
    if (shown.length) return shown.map((each) => `${title}, ${describeField(each)}`);
    const texts = names.map((name) => value[name]).filter((each) => typeof each === "string");
    return [describeTexts(title, texts)];
  }
}

/** Create the notice for a form whose edits were merged with those of someone else. */
export function mergeNotice(conflicts) {
  const items = conflicts.map((text) => h("li", {}, text));
  return warningNotice(
    "Not saved: someone else has changed the settings",
    conflicts.length
      ? "You both changed the following, and the form keeps your version. Save again to replace " +
          "theirs. Their other changes are kept."
      : "The form now shows their changes together with yours. Check it, and save again.",
    items.length > 0 &&
      h("ul", { class: "conflicts", tabindex: "0", "aria-label": "Conflicts" }, items),
  );
}

function titleOf(value, row) {
  if (typeof value === "string") return value;
  const name = value.name ?? value.label ?? value.value ?? value.brand ?? value.spelling;
  return row?.element.ariaLabel ?? name ?? capitalise(value.id?.replaceAll("_", " ") ?? "an entry");
}

/** Say what a field shows, in the form's own words and units. */
function describeField({ element, value }) {
  const label = findLabels(element)[0]?.textContent ?? "A setting";
  if (value === undefined || value.length === 0) return `${label}: they cleared it.`;
  if (typeof value === "boolean" && !element.querySelector("select"))
    return `${label}: they turned it ${value ? "on" : "off"}.`;
  const controls = "input:not([type=file], [type=color], [type=checkbox]), textarea, select, .chip";
  const texts = [...element.querySelectorAll(controls)]
    .filter((each) => !element.contains(each.closest("[hidden]")))
    .map((each) => each.selectedOptions?.[0]?.text ?? (each.value || each.textContent))
    .filter(Boolean);
  return describeTexts(label, texts);
}

function describeTexts(subject, texts) {
  const list = texts.join(", ");
  return list ? `${subject}: they saved “${list}”.` : `${subject}: they changed it.`;
}
