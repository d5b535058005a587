// The titles that the owner can start a page with. Customers see them, so they are translated.

import { pgettext } from "./i18n.js";

export function pageTitles() {
  return [
    pgettext("page title", "Legal notice"),
    pgettext("page title", "Terms and conditions"),
    pgettext("page title", "Privacy policy"),
    pgettext("page title", "Returns"),
    pgettext("page title", "About us"),
  ];
}
