// The page footer: the seller's address, legal links, connection status and theme switch.

import { connectionBadge } from "../lib/connection_badge.js";
import { h, setChildren } from "../lib/dom.js";
import { themeSwitch } from "../lib/theme.js";
import { sellerAddress } from "./components.js";

const STATE_LABELS = {
  connecting: "Connecting",
  live: "Live",
  stale: "Not up to date",
  unavailable: "Slower than usual",
  crowded: "Not live",
  reconnecting: "Not connected",
  offline: "Offline",
};

export function footer({ socket, settings }, container) {
  const seller = container.querySelector("address");
  const pages = container.querySelector(".footer-pages");
  setChildren(
    container.querySelector(".footer-tools"),
    connectionBadge(socket, STATE_LABELS),
    themeSwitch(),
  );

  function draw() {
    setChildren(seller, sellerAddress(settings));
    setChildren(
      pages,
      settings.pages.map(({ name, url }) => h("a", { href: url }, name)),
    );
    pages.hidden = settings.pages.length === 0;
  }

  settings.subscribe(draw);
}
