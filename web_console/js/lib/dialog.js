// Modal dialogs built on <dialog>. Escape or navigation closes a dialog, and the focus then returns
// to the element that had it before.

import { h } from "./dom.js";

let dialogCount = 0;

// Close dialogs before the router runs, because the new view cannot take the focus behind a modal.
addEventListener(
  "popstate",
  () => {
    for (const dialog of document.querySelectorAll("dialog[open]")) {
      if (dialog.dispatchEvent(new Event("cancel", { cancelable: true }))) dialog.close();
    }
  },
  { capture: true },
);

/**
 * Open a modal dialog.
 *
 * @param {object} parts
 * @param {string} parts.title the heading
 * @param {unknown} [parts.body] the elements below the heading
 * @param {unknown[]} [parts.actions] the buttons at the bottom
 * @param {((value: string) => void) | null} [parts.onclose] called with the dialog's return value,
 *   which is "" after Escape
 * @returns the <dialog> element; close it with `.close(value)`
 */
export function openDialog({ title, body = [], actions = [], onclose = null }) {
  dialogCount += 1;
  const id = `dialog-${dialogCount}`;
  const dialog = h(
    "dialog",
    { class: "dialog", "aria-labelledby": id },
    h("div", { class: "dialog-body" }, h("h2", { id }, title), body),
    h("div", { class: "dialog-actions" }, actions),
  );
  const previousFocus = document.activeElement;
  dialog.addEventListener("close", () => {
    dialog.remove();
    // The close event is asynchronous, so the user may have focused something else by now.
    const nothingFocused = document.activeElement === document.body;
    if (nothingFocused && previousFocus?.isConnected) previousFocus.focus({ preventScroll: true });
    onclose?.(dialog.returnValue);
  });
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/**
 * Ask the user to confirm an action, and resolve to true if they do.
 *
 * @param text a string or elements that explain what will happen
 * @param confirmLabel the label of the button that confirms
 * @param cancelLabel the label of the button that cancels
 * @param requiredText text that the user must type before they can confirm, or null
 */
export function confirmDialog({
  title,
  text,
  confirmLabel,
  cancelLabel = "Cancel",
  danger = false,
  requiredText = null,
}) {
  return new Promise((resolve) => {
    const confirmButton = h(
      "button",
      {
        type: "button",
        class: `button ${danger ? "danger" : "primary"}`,
        onclick: () => {
          if (confirmButton.ariaDisabled !== "true") dialog.close("yes");
        },
      },
      confirmLabel,
    );
    const cancelButton = h(
      "button",
      { type: "button", class: "button", onclick: () => dialog.close("no") },
      cancelLabel,
    );
    const body = [typeof text === "string" ? h("p", { class: "muted" }, text) : text];
    if (requiredText !== null) {
      confirmButton.ariaDisabled = "true";
      const input = h("input", {
        class: "input mono",
        id: "dialog-typed",
        autocomplete: "off",
        spellcheck: "false",
        oninput: () => {
          confirmButton.ariaDisabled = String(input.value.trim() !== requiredText);
        },
        onkeydown: (event) => {
          if (event.key === "Enter") confirmButton.click();
        },
      });
      body.push(
        h(
          "div",
          { class: "field" },
          h(
            "label",
            { for: "dialog-typed" },
            "Type ",
            h("strong", { class: "mono" }, requiredText),
            " to confirm",
          ),
          input,
        ),
      );
    }
    const dialog = openDialog({
      title,
      body,
      actions: [cancelButton, confirmButton],
      onclose: (value) => resolve(value === "yes"),
    });
    if (requiredText === null) (danger ? cancelButton : confirmButton).focus();
  });
}
