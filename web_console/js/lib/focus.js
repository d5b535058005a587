// Keeps a keyboard user's place when the focused control is removed or hidden, and selects the
// number in a field that gets the focus.

import { isRendered } from "./dom.js";

const NUMBER_FIELDS = "input:is([inputmode=numeric], [inputmode=decimal], [type=number])";

/**
 * From now on, select the whole number in a field that gets the focus, so that typing replaces it.
 * A second click places the caret as usual.
 */
export function selectNumbersOnFocus() {
  let kept = null; // The field that has kept the focus while another window is in front.
  let clicked = null; // The field that is getting the focus from the pointer.
  addEventListener("focusout", ({ target }) => {
    kept = target === document.activeElement ? target : null;
  });
  addEventListener("focusin", ({ target }) => {
    if (target !== kept && target.matches?.(NUMBER_FIELDS)) target.select();
  });
  addEventListener("pointerdown", ({ target }) => {
    clicked = target !== document.activeElement && target.matches?.(NUMBER_FIELDS) ? target : null;
  });
  // Some browsers place the caret only after the field has got the focus.
  addEventListener("click", ({ target }) => {
    if (target === clicked) target.select();
    clicked = null;
  });
}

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
