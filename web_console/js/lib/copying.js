// Putting something into the clipboard.

import { h, setText } from "./dom.js";

const SAID_MS = 2000;

/** A button that copies `text`; `label` says what that is. */
export function copyButton(text, label, properties = {}) {
  const button = h(
    "button",
    {
      type: "button",
      class: "button small",
      ...properties,
      onclick: async () => {
        setText(button, (await copied(text)) ? "Copied" : "Select it, and copy it yourself");
        setTimeout(() => setText(button, label), SAID_MS);
      },
    },
    label,
  );
  return button;
}

async function copied(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Browsers have no clipboard for pages that come by plain http from elsewhere.
    const before = document.activeElement;
    const field = h("textarea", { class: "visually-hidden", readonly: true });
    field.value = text;
    (before?.closest("dialog") ?? document.body).append(field);
    field.select();
    const done = document.execCommand("copy");
    field.remove();
    before?.focus();
    return done;
  }
}
