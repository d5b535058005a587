// The foot of every page: who sells here, on which terms, and how the page looks.

import { fill, h } from "../lib/dom.js";
import { connectionPill } from "../lib/pill.js";
import { themeSwitch } from "../lib/theme.js";
import { sellerOf } from "./parts.js";

const STATES = {
  connecting: "Connecting",
  live: "Live",
  stale: "Not up to date",
  unavailable: "Slower than usual",
  crowded: "Not live",
  reconnecting: "Not connected",
  offline: "Offline",
};

export function footer({ socket, terms }, place) {
  const seller = h("address", { class: "typed", dir: "auto" });
  const pages = h("nav", { class: "footer-pages", "aria-label": "About the shop" });
  fill(
    place,
    h(
      "div",
      { class: "footer-inner" },
      seller,
      pages,
      h("div", { class: "row footer-tools" }, connectionPill(socket, STATES), themeSwitch()),
    ),
  );

  function draw() {
    fill(seller, sellerOf(terms));
    fill(
      pages,
      terms.pages.map(({ name, url }) => h("a", { href: url }, name)),
    );
    pages.hidden = terms.pages.length === 0;
  }

  terms.subscribe(draw);
  draw();
}
