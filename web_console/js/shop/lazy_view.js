// A view whose modules are loaded on first use, so that they do not slow down the first page.

import { h, setChildren } from "../lib/dom.js";
import { gettext } from "../lib/i18n.js";
import { emptyState, heading, skeletonLines } from "./components.js";

/** Create a view that shows a placeholder until the promise `loading` resolves to the real one. */
export function lazyView(title, loading) {
  const content = h("div", { class: "card card-pad stack skeleton" }, skeletonLines(60, 90, 40));
  const head = h("div", { class: "page-head" }, heading(title));
  const element = h("div", {}, h("div", { class: "narrow-view" }, head, content));
  let view = null;
  let isEntered = false; // A view that was left stays on screen until the next page has loaded.

  loading.then(
    (loaded) => {
      const hadFocus = element.contains(document.activeElement);
      view = loaded;
      setChildren(element, view.element);
      if (!isEntered) return;
      view.enter();
      if (hadFocus) focus();
    },
    // A browser does not retry a failed import, and an upgrade may have replaced the modules.
    () => content.replaceWith(loadFailure()),
  );

  function focus() {
    if (view?.focus) view.focus();
    else element.querySelector("h1")?.focus({ preventScroll: true });
  }

  return {
    element,
    get title() {
      return view?.title ?? title;
    },
    enter() {
      isEntered = true;
      view?.enter();
    },
    leave() {
      isEntered = false;
      view?.leave?.();
    },
    focus,
  };
}

function loadFailure() {
  const reload = { type: "button", class: "button primary", onclick: () => location.reload() };
  return h(
    "div",
    { class: "card" },
    emptyState(
      "alert",
      gettext("This page could not be loaded"),
      gettext("Check your connection. Your cart has been kept."),
      h("button", reload, gettext("Reload")),
    ),
  );
}
