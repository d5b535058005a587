// The entry point of the shop page. It creates the stores, routes to the views, and opens the cart's
// sidebar.

import { api, onOutcome } from "../lib/api.js";
import { oncePerFrame, setAttribute, setChildren } from "../lib/dom.js";
import { recoverLostFocus, selectNumbersOnFocus } from "../lib/focus.js";
import { gettext } from "../lib/i18n.js";
import { isUnpaid } from "../lib/order_state.js";
import { Socket } from "../lib/socket.js";
import { readStored, writeStored } from "../lib/storage.js";
import { toast } from "../lib/toast.js";
import { Session } from "./accounts/session.js";
import { announcementBar } from "./announcement.js";
import { statusBanner } from "./banner.js";
import { Cart } from "./cart/cart.js";
import { CartMerge } from "./cart/cart_merge.js";
import { cartPanel } from "./cart/view_cart.js";
import { cartAdder } from "./cart_adder.js";
import { LastArrival } from "./checkout/arrival.js";
import { Checkout } from "./checkout/checkout.js";
import { footer } from "./footer.js";
import { header } from "./header.js";
import { Inventory } from "./items/inventory.js";
import { markCurrentLinks } from "./menu.js";
import { GuestOrders } from "./orders/guest_orders.js";
import { UnpaidOrder } from "./orders/unpaid_order.js";
import { Pages } from "./pages.js";
import { currentRoute, navigate, replaceUrl, searchedText, startRouter, urlFor } from "./router.js";
import { replaceBrokenPictures } from "./server_page.js";
import { ShopSettings } from "./settings.js";
import { installShortcuts } from "./shortcuts.js";
import { ScriptViews, viewName } from "./views.js";

const socket = new Socket();
const session = new Session();
const settings = new ShopSettings(socket);
const inventory = new Inventory(socket, settings);
const cart = new Cart(socket, session, inventory);
const checkout = new Checkout(session, cart, new LastArrival(settings));
const cartMerge = new CartMerge({ session, cart, checkout });
const guestOrders = new GuestOrders(session);
const unpaidOrder = new UnpaidOrder(session, checkout);
const wideScreen = matchMedia("(min-width: 64rem)");

const $ = (id) => document.getElementById(id);
const root = document.documentElement;
const main = $("main");
const search = $("search");
const cartLink = $("cart-link");
const shop = {
  socket,
  session,
  settings,
  inventory,
  cart,
  checkout,
  cartMerge,
  guestOrders,
  unpaidOrder,
  add: null,
  showPage,
  toggleCart,
  showTitle,
  showShortcuts: null,
};
shop.add = cartAdder(shop);
const pages = new Pages(shop);
const views = new ScriptViews(shop);

onOutcome((code, method, path) => {
  if (code !== "unavailable" && !(code === "timeout" && method === "GET")) return;
  // Probe only reads, the cart and the checkout. Forms such as the login report their own errors.
  if (method !== "GET" && !/^[/](cart|checkout)/.test(path)) return;
  const probe = method === "GET" ? path.replace(/[?&]stale=true/, "") : "/cart";
  socket.markUnavailable(probe, () => api("GET", probe));
});

// Without a socket there are no live updates, so load the cart over HTTP.
socket.addEventListener("state", () => {
  if (socket.state !== "crowded") return;
  if (session.user && !session.isOperator) cart.load();
});

// --- Views ---------------------------------------------------------------------------------------

const positions = new Map(); // The scroll position and the focus by address.
let current = null;
let trialChecker = null;
let navigation = 0; // Numbers the navigations, so that a slow page never replaces a later one.

/** Show the view that the address names. `before` is the previous address, if there is one. */
async function show(isBack = false, before = null) {
  navigation += 1;
  const number = navigation;
  if (before !== null) positions.set(before, { y: scrollY, focused: document.activeElement });
  current?.leave?.();
  if (before !== null || search.value === "") search.value = searchedText();
  takeTrialLink();
  const { path } = currentRoute();
  let next;
  if (path.length > 0) next = views.get(viewName(path));
  else if (before === null) next = pages.firstView();
  else if (isBack) next = pages.keptList();
  if (next === undefined) {
    setAttribute(current?.element ?? main, "aria-busy", "true");
    next = await pages.open(() => number === navigation);
    if (next === null) return;
  }
  enter(next, next.page ? pageRoute(next.page) : viewName(path));
  if (before === null) return;
  const hasOtherSettings = next.page && next.page.settings !== settings.settings_version;
  // The checkout must show the current terms and fields.
  if (hasOtherSettings || viewName(path) === "checkout") settings.refresh();
  if (viewName(path) !== "order") unpaidOrder.refresh(); // An order's page reports its order.
  const { y = 0, focused } = (isBack && positions.get(location.href)) || {};
  scrollTo(0, y);
  if (!isBack && document.activeElement === search) return; // The customer is already typing.
  if (next.page && next.element.contains(focused ?? null)) focused.focus({ preventScroll: true });
  else focusView();
}

/** Keep the secret of a trial link, continue on the home page without it, and have it checked. */
function takeTrialLink() {
  const [first, secret = ""] = currentRoute().path;
  if (first === "trial") {
    writeStored("trial", { secret });
    replaceUrl("/");
  }
  if (readStored("trial") === null) return;
  trialChecker ??= import("./checkout/trial_link.js").then((module) =>
    module.trialLinkChecker(shop),
  );
  trialChecker.then((check) => check());
}

/** Show a page from the server in place of the current view, without navigating. */
function showPage(page) {
  const hadFocus = current.element.contains(document.activeElement);
  current.leave();
  enter(pages.viewOf(page), pageRoute(page));
  if (hadFocus) focusView();
}

function pageRoute({ kind }) {
  return ["item", "missing", "withdraw"].includes(kind) ? kind : "";
}

function enter(next, route) {
  for (const element of [main, current?.element]) element?.removeAttribute("aria-busy");
  current = next;
  document.body.dataset.route = route;
  delete document.documentElement.dataset.scriptView;
  if (current.element.parentElement !== $("view")) setChildren($("view"), current.element);
  const isNewOrder = route === "order" && currentRoute().query.has("placed");
  if (!isNewOrder && !["listing", "item"].includes(current.page?.kind)) inventory.watch("view", []);
  current.enter();
  showTitle();
  drawNavigation();
  reloadIfOutdated();
}

function focusView() {
  if (current.focus) current.focus();
  else current.element.querySelector("h1")?.focus({ preventScroll: true });
}

/** Reload the page if the shop's currency or language has changed, unless that would lose input. */
function reloadIfOutdated() {
  // The search filters are in the URL, so they survive a reload.
  const fields = [
    ...$("view").querySelectorAll(
      "input:not([type=search], [type=checkbox], [type=radio]), textarea",
    ),
  ];
  const typing =
    document.activeElement?.matches("input, textarea") ||
    fields.some((field) => field.value !== field.defaultValue);
  // The checkout stores everything that is typed, and must not show a total in the old currency.
  const losesInput = typing && document.body.dataset.route !== "checkout";
  if (settings.outdated && cart.settled && checkout.state === "idle" && !losesInput)
    location.reload();
}

/** Update the title, the menu, and the canonical address that browsers use to share the page. */
function showTitle() {
  if (current === null) return;
  const { page, title } = current;
  document.title = page ? page.title || settings.name : `${title} · ${settings.name}`;
  document.querySelector("link[rel=canonical]")?.remove();
  if (page?.canonical) document.head.append(page.canonical);
  markCurrentLinks();
}

// --- Navigation, banner and cart sidebar ---------------------------------------------------------

function openCart(event) {
  if (!isCartSidebar() || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  toggleCart(!root.classList.contains("cart-open"));
}

/** Return whether the cart is a sidebar next to the product list, rather than a page. */
function isCartSidebar() {
  return wideScreen.matches && document.body.dataset.route === "" && cartHasItems();
}

/** Return whether the cart has items. Until it has loaded, assume that nothing has changed. */
function cartHasItems() {
  if (session.isOperator || (session.user === null && !session.expired)) return false;
  return cart.displayLines().length > 0 || (!cart.loaded && root.classList.contains("cart-open"));
}

/** Move the focus to the cart, whether it is a sidebar or a page. */
function goToCart() {
  if (isCartSidebar()) toggleCart(true);
  else if (document.body.dataset.route === "cart") panel.focus();
  else navigate("/#/cart");
}

function toggleCart(open) {
  writeStored("cart_open", open);
  drawNavigation();
  if (open) panel.focus();
  else if (document.activeElement === document.body || $("cart").contains(document.activeElement))
    cartLink.focus();
}

function drawNavigation() {
  const name = document.body.dataset.route;
  // Closed by default for guests, because opening it on their first item would shift the products.
  const open = readStored("cart_open", !session.isGuest) && cartHasItems();
  if (open !== root.classList.contains("cart-open")) writeStored("cart_shown", open); // See early.js.
  root.classList.toggle("cart-open", open);
  $("cart").hidden = !(name === "cart" || (name === "" && open));
  setAttribute(cartLink, "aria-expanded", isCartSidebar() ? String(open) : null);
  drawHeader(name);
  showBanner(name);
}

checkout.subscribe(() => {
  if (checkout.state === "placed") writeStored("cart_open", false);
  if (checkout.state === "placed" && !socket.open) cart.load();
  if (checkout.state === "placed" && document.body.dataset.route !== "checkout") {
    const { order } = checkout;
    checkout.reset();
    toast(
      isUnpaid(order)
        ? gettext("Your order is reserved and awaiting payment.")
        : gettext("Your order has been placed."),
      [gettext("View order"), () => navigate(urlFor(["orders", order.id]))],
    );
  }
});

settings.subscribe(() => {
  showTitle();
  reloadIfOutdated();
});
cartLink.addEventListener("click", openCart);
replaceBrokenPictures($("view"));
announcementBar(settings);
const drawHeader = header(shop);
footer(shop, $("footer"));
const showBanner = statusBanner(shop, $("banner"));
const panel = cartPanel(shop, $("cart"));
$("skip").addEventListener("click", (event) => {
  event.preventDefault(); // Following the link would change the hash, which is the route.
  main.focus();
});
$("skip-to-cart").addEventListener("click", (event) => {
  event.preventDefault();
  goToCart();
});
shop.showShortcuts = installShortcuts([
  ["/", gettext("Search products"), () => search.focus()],
  ["j", gettext("Next product"), () => current?.step?.(1)],
  ["k", gettext("Previous product"), () => current?.step?.(-1)],
  ["c", gettext("Cart"), goToCart],
  ["o", gettext("Orders"), () => navigate("/#/orders")],
  ["s", gettext("Shop"), () => navigate("/")],
]);
// Warn before leaving, because unsent cart changes exist only in this tab.
addEventListener("beforeunload", (event) => {
  if (!cart.settled) event.preventDefault();
});
const drawSoon = oncePerFrame(drawNavigation);
for (const store of [session, cart, checkout]) store.subscribe(drawSoon);
socket.addEventListener("state", drawSoon);
wideScreen.addEventListener("change", drawSoon);
recoverLostFocus();
selectNumbersOnFocus();
startRouter(show);
session.load();
show().then(() => dispatchEvent(new Event("shopstarted")), reportError); // See early.js.
