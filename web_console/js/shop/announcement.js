// @ts-check
// The bar at the top of every page, with the owner's announcement and whether the shop is closed.

import { h, setChildren } from "../lib/dom.js";
import { gettext } from "../lib/i18n.js";

const ID = "cartnet-announcement"; // An edited template may have its own "announcement".

/**
 * Keep the bar up to date. The server leaves it out of a page if it has nothing to say.
 *
 * @param {import("../lib/store.js").Store & Partial<Api.ShopInfo> & { trial?: string }} settings
 */
export function announcementBar(settings) {
  const bar =
    document.getElementById(ID) ??
    h("aside", { id: ID, "aria-label": gettext("Announcement"), hidden: true });
  if (!bar.isConnected) document.body.prepend(bar);

  settings.subscribe(() => {
    if (settings.closed === undefined) return; // The settings could not be loaded.
    const { closed, trial, announcement } = settings;
    const status = trial
      ? gettext("The shop is closed, but you can place one trial order.")
      : gettext("The shop is closed and takes no orders at the moment.");
    bar.hidden = !(closed || announcement);
    setChildren(
      bar,
      h(
        "div",
        { "data-nosnippet": "" },
        closed && h("strong", {}, status),
        " ",
        announcement && h("span", { dir: "auto" }, announcement),
      ),
    );
  });
}
