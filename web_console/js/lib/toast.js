// Short notifications at the bottom of the page. A toast stays while it is hovered or focused.

import { announce } from "./announce.js";
import { h, icon } from "./dom.js";
import { gettext, interpolate } from "./i18n.js";

const SHOWN_MS = 8000;
const TOASTS_MAX = 3;
let container = null;

/**
 * Show `text` for eight seconds, and return a function that dismisses the toast.
 *
 * @param {[string, () => void] | null} action the label and the callback of a button
 * @param persistent if true, the toast stays until it is dismissed
 */
export function toast(text, action = null, { persistent = false } = {}) {
  container ??= document.body.appendChild(
    h("section", { class: "toasts", "aria-label": gettext("Notifications") }),
  );
  while (container.children.length >= TOASTS_MAX) container.firstChild.remove();
  let timer = 0;
  const dismiss = () => {
    clearTimeout(timer);
    element.remove();
  };
  const element = h(
    "div",
    { class: "toast" },
    h("span", { class: "grow wrap-anywhere" }, text),
    action &&
      h(
        "button",
        {
          type: "button",
          class: "link-button",
          onclick: () => {
            dismiss();
            action[1]();
          },
        },
        action[0],
      ),
    h(
      "button",
      { type: "button", class: "link-button", "aria-label": gettext("Dismiss"), onclick: dismiss },
      icon("close"),
    ),
  );
  const stopTimer = () => clearTimeout(timer);
  const startTimer = () => {
    clearTimeout(timer);
    if (persistent || element.matches(":hover, :focus-within")) return;
    timer = setTimeout(dismiss, SHOWN_MS);
  };
  element.addEventListener("pointerenter", stopTimer);
  element.addEventListener("pointerleave", startTimer);
  element.addEventListener("focusin", stopTimer);
  element.addEventListener("focusout", () => setTimeout(startTimer));
  container.append(element);
  startTimer();
  const hint =
    action && interpolate(gettext("%(button)s is at the end of the page."), { button: action[0] });
  announce(hint ? `${text} ${hint}` : text);
  return dismiss;
}
