// The switch between the light, dark and system themes.

import { h, icon } from "./dom.js";
import { gettext } from "./i18n.js";

const THEMES = [
  ["light", "sun", gettext("Light theme")],
  ["system", "screen", gettext("System theme")],
  ["dark", "moon", gettext("Dark theme")],
];

// Return the stored theme. It is plain text, not JSON, because theme_early.js reads it too.
function storedTheme() {
  try {
    return localStorage.getItem("cartnet.theme") ?? "system";
  } catch {
    return "system";
  }
}

/** Set the theme (light, dark or system) in this tab and in the browser's other tabs. */
function setTheme(theme) {
  try {
    localStorage.setItem("cartnet.theme", theme);
  } catch {
    // Without storage, the theme lasts only until the page is closed.
  }
  apply(theme);
}

function apply(theme) {
  if (theme === "system") {
    delete document.documentElement.dataset.theme;
  } else {
    document.documentElement.dataset.theme = theme;
  }
  for (const button of document.querySelectorAll("[data-theme-choice]")) {
    button.ariaPressed = String(button.dataset.themeChoice === theme);
  }
}

/** Create the group of three theme buttons. */
export function themeSwitch() {
  const current = storedTheme();
  addEventListener("storage", (event) => {
    if (event.key === "cartnet.theme") apply(storedTheme());
  });
  return h(
    "div",
    { class: "segmented", role: "group", "aria-label": gettext("Theme") },
    THEMES.map(([theme, iconName, label]) =>
      h(
        "button",
        {
          type: "button",
          title: label,
          "aria-label": label,
          "aria-pressed": String(theme === current),
          "data-theme-choice": theme,
          onclick: () => setTheme(theme),
        },
        icon(iconName),
      ),
    ),
  );
}
