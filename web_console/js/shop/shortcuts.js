// Single-key shortcuts, and the dialog that lists them.

import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { gettext } from "../lib/i18n.js";
import { readStored } from "../lib/storage.js";

/**
 * Install shortcuts, each given as `[key, description, action]`. Returns a function that shows the
 * list.
 */
export function installShortcuts(keys) {
  function show() {
    if (document.querySelector("dialog[open]")) return;
    const dialog = openDialog({
      title: gettext("Keyboard shortcuts"),
      body: [
        h(
          "dl",
          { class: "keys" },
          [...keys, ["?", gettext("Show this list")], ["Esc", gettext("Close dialog")]].map(
            ([key, text]) => h("div", {}, h("dt", {}, h("kbd", {}, key)), h("dd", {}, text)),
          ),
        ),
        h(
          "p",
          { class: "small muted" },
          gettext("You can turn off keyboard shortcuts in your account."),
        ),
      ],
      actions: [
        h(
          "button",
          { type: "button", class: "button primary", onclick: () => dialog.close() },
          gettext("Close"),
        ),
      ],
    });
  }

  document.addEventListener("keydown", (event) => {
    if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.target.closest("input, select, textarea, [contenteditable], dialog")) return;
    if (!readStored("keys", true)) return;
    const shortcut = keys.find(([key]) => key === event.key);
    if (event.key === "?") show();
    else if (shortcut) shortcut[2]();
    else return;
    event.preventDefault();
  });
  return show;
}
