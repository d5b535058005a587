// @ts-check
// Adding to the cart, which may first need a guest session or a login.

import { cookiesBlockedError } from "../lib/api.js";
import { isolateText } from "../lib/format.js";
import { gettext, interpolate, ngettext } from "../lib/i18n.js";
import { toast } from "../lib/toast.js";
import { errorText } from "./error_texts.js";
import { navigate } from "./router.js";

/**
 * Return the function that adds an item to the cart. Also ask for a login when a session expires.
 *
 * @param {import("./views.js").Stores} shop
 */
export function cartAdder(shop) {
  const { session, settings, cart } = shop;
  const pendingAdditions = new Map(); // `{ quantity, name, texts }` by item id.

  /**
   * Add an item to the cart, and resolve to whether that succeeded. A logged-out visitor becomes a
   * guest if the shop allows that. Otherwise the item is added after they log in.
   *
   * @param {string} item
   * @param {number} quantity
   * @param {string} name
   */
  async function add(item, quantity, name, texts = null) {
    await session.ready; // A guest session would replace that of a customer who is logged in.
    if (!session.user && session.expired === null && (await settings.ready).guests) {
      try {
        await session.startGuestSession();
        const isAdded = await cart.add(item, quantity, texts);
        // The server refuses a new session only if the browser has not sent its cookie.
        if (!isAdded && !session.user) throw cookiesBlockedError();
        return isAdded;
      } catch (caught) {
        const error = /** @type {import("../lib/api.js").ApiError} */ (caught);
        // If guests have been disabled meanwhile, ask for a login instead.
        if (error.code !== "forbidden" || error.details.reason === "cookies_blocked") {
          const failure = gettext("%(name)s could not be added to your cart.");
          toast(`${interpolate(failure, { name: isolateText(name) })} ${errorText(error)}`);
          return false;
        }
      }
    }
    if (session.user) return cart.add(item, quantity, texts);
    const earlier = pendingAdditions.get(item) ?? { quantity: 0 };
    const allTexts = earlier.texts?.concat(texts ?? []) ?? texts;
    pendingAdditions.set(item, { quantity: earlier.quantity + quantity, name, texts: allTexts });
    if (session.expired === null) navigate("/#/login");
    else promptLogin();
    return false;
  }

  session.subscribe(() => {
    if (!session.user || session.isGuest || pendingAdditions.size === 0) return;
    const additions = [...pendingAdditions];
    pendingAdditions.clear();
    Promise.all(
      additions.map(([item, { quantity, texts }]) => cart.add(item, quantity, texts)),
    ).then((succeeded) => {
      const [first, ...others] = additions
        .filter((_, index) => succeeded[index])
        .map(([, { name }]) => name);
      if (first === undefined) return;
      const count = others.length;
      const message =
        count === 0
          ? gettext("%(name)s is in the cart.")
          : ngettext(
              "%(name)s and %(count)s other item are in the cart.",
              "%(name)s and %(count)s other items are in the cart.",
              count,
            );
      toast(interpolate(message, { name: isolateText(first), count }));
    });
  });

  /** @type {HTMLDialogElement | null} */
  let loginDialog = null;

  async function promptLogin() {
    const login = await import("./accounts/view_login.js").catch(() => null);
    if (loginDialog?.open || session.expired === null) return;
    if (login) loginDialog = login.openLoginDialog(shop);
    else navigate("/#/login"); // That view reports the failure.
  }

  session.subscribe(() => {
    if (session.user === null && session.expired !== null) promptLogin();
  });

  return add;
}
