// @ts-check
// The owner's menu, which the server renders twice: as a bar, and folded for narrow screens.

import { setAttribute } from "../lib/dom.js";

const folded = document.querySelector("#folded-menu");

/** Mark the links that lead to the current address. */
export function markCurrentLinks() {
  for (const link of document.querySelectorAll(".menu a")) {
    const { pathname, search, hash } = /** @type {HTMLAnchorElement} */ (link);
    const isCurrent =
      pathname === location.pathname &&
      hash === location.hash.replace(/^#[^/].*/, "") &&
      ["", location.search].includes(search);
    setAttribute(link, "aria-current", isCurrent && "page");
  }
}

if (folded) {
  const summary = /** @type {HTMLElement} */ (folded.firstElementChild);
  const close = () => folded.removeAttribute("open");
  addEventListener("popstate", close);
  addEventListener("focusin", (event) => event.composedPath().includes(folded) || close());
  addEventListener("keydown", ({ key }) => {
    if (key !== "Escape" || !folded.hasAttribute("open")) return;
    close();
    summary.focus();
  });
}
