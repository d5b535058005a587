// The section of the Settings view that leads to the redirects.

import { h } from "../../lib/dom.js";

export function redirectsSection() {
  return {
    title: "Redirects",
    description:
      "If you have moved from another shop, redirects keep its links and search results working.",
    fields: [],
    content: [h("div", {}, h("a", { class: "button", href: "#redirects" }, "Manage redirects"))],
  };
}
