// Keeps a keyboard user's place when the focused control is removed or hidden.

import { isRendered } from "./dom.js";

/**
 * From now on, pass a lost focus to the heading of the smallest part of the page that contained it.
 * Do not choose a button, because a repeated Enter would press it.
 */
export function recoverLostFocus() {
  let path = []; // The focused element, and the ancestors that it had when it got the focus.
  addEventListener("focusin", (event) => {
    path = event.composedPath().filter((each) => each instanceof Element);
  });
  addEventListener("pointerdown", () => {
    path = [];
  });

  new MutationObserver(() => {
    const [focused, ...ancestors] = path;
    if (focused === undefined || isRendered(focused)) return;
    path = [];
    if (![focused, document.body].includes(document.activeElement)) return;
    for (const ancestor of ancestors) {
      const heading = [...ancestor.querySelectorAll("h1, h2, h3")].find(isRendered);
      if (heading === undefined) continue;
      heading.tabIndex = -1;
      heading.focus({ preventScroll: true });
      return;
    }
  }).observe(document.body, { subtree: true, childList: true, attributeFilter: ["hidden"] });
}
