// The owner's corrections of a file's cells: the dialog that makes one, and their list.
//
// A correction is `{ position, row, text }` for one cell, or `{ position, oldText, text }` for
// every cell of a column that has a certain text.

import { h } from "../../lib/dom.js";
import { SelectField } from "../widgets/fields.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { columnLetters } from "./import_layout.js";

/**
 * Ask for a correction, and pass it to `done`.
 * @param corrections the sheet's existing corrections, which its rows already show
 * @param cell the cell to suggest: `{ position, row }`
 */
export function openCorrectionDialog(sheet, corrections, { position, row }, done) {
  const shown = sheet.rows[row - sheet.first_row]?.[position] ?? "";
  const earlier = corrections.find((each) => each.position === position && each.text === shown);
  const columns = sheet.titles.map((title, at) => [
    String(at),
    [columnLetters(at), title].filter(Boolean).join(": "),
  ]);
  const column = new SelectField("column", "Column", columns);
  column.showValue(String(position));
  const scope = new SelectField("scope", "Cells to correct", [
    ["one", "One cell"],
    ["all", "Every cell with a certain text"],
  ]);
  const rowField = new TextField("row", "Row", {
    value: row ?? "",
    inputmode: "numeric",
    check: (text) => (/^[1-9]\d{0,8}$/.test(text) ? null : "Enter the number of a row."),
  });
  const oldText = new TextField("oldText", "Text in the file", {
    value: earlier ? earlier.oldText : shown,
    missing: "Enter the whole text of the cells.",
  });
  const newText = new TextField("text", "New text", {
    hint: 'For stock, enter a number or "unlimited". Enter nothing to empty the cell.',
  });
  const showScope = () => {
    rowField.element.hidden = scope.value !== "one";
    oldText.element.hidden = scope.value === "one";
  };
  scope.input.addEventListener("change", showScope);
  showScope();
  openFormDialog({
    title: "Correct cells",
    description: "The import reads the new text instead. Your file is not changed.",
    fields: [column, scope, rowField, oldText, newText],
    confirmLabel: "Correct",
    send: (values) => ({
      position: Number(values.column),
      row: values.row,
      oldText: values.oldText,
      text: values.text ?? "",
    }),
    done,
  });
}

/** Create the list item that describes a correction. */
export function correctionItem({ position, row, oldText, text }, onUndo) {
  const column = columnLetters(position);
  const cells = row ? `Cell ${column}${row}` : `"${oldText}" in column ${column}`;
  const reading = text ? `"${text}"` : "empty";
  return h(
    "li",
    { class: "small wrap-anywhere" },
    `${cells} is read as ${reading}. `,
    h(
      "button",
      { type: "button", class: "button small", "aria-label": `Undo: ${cells}`, onclick: onUndo },
      "Undo",
    ),
  );
}
