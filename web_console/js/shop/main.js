// The entry point of the shop page. It creates the stores, routes to the views, and draws the
// navigation.

import { api, onOutcome } from "../lib/api.js";
import { h, icon, oncePerFrame, setAttribute, setChildren, setText } from "../lib/dom.js";
import { formatMoney, isolateText, plural } from "../lib/format.js";
import { Socket } from "../lib/socket.js";
import { readStored, writeStored } from "../lib/storage.js";
import { toast } from "../lib/toast.js";
import { statusBanner } from "./banner.js";
import { Cart } from "./cart.js";
import { CartMerge } from "./cart_merge.js";
import { Checkout } from "./checkout.js";
import { emptyState, errorText, linkButton } from "./components.js";
import { footer } from "./footer.js";
import { Inventory } from "./inventory.js";
import { lazyView } from "./lazy_view.js";
import { currentRoute, navigate, startRouter, urlFor } from "./router.js";
import { Session } from "./session.js";
import { ShopSettings } from "./settings.js";
import { installShortcuts } from "./shortcuts.js";
import { accountView } from "./view_account.js";
import { cartPanel, cartView } from "./view_cart.js";
import { invoiceView } from "./view_invoice.js";
import { loginView, openLoginDialog } from "./view_login.js";
import { orderView } from "./view_order.js";
import { ordersView } from "./view_orders.js";
import { productView } from "./view_product.js";
import { productListView } from "./view_products.js";
import { forgotPasswordView, resetPasswordView } from "./view_reset.js";

const socket = new Socket();
const session = new Session();
const settings = new ShopSettings(socket);
const inventory = new Inventory(socket);
const cart = new Cart(socket, session, inventory);
const checkout = new Checkout(session, cart);
const cartMerge = new CartMerge({ session, cart, checkout, inventory });
const wideScreen = matchMedia("(width >= 64rem)");

const $ = (id) => document.getElementById(id);
const main = $("main");
const shop = {
  socket,
  session,
  settings,
  inventory,
  cart,
  checkout,
  cartMerge,
  add,
  go: navigate,
  toggleCart,
  showTitle,
  showShortcuts: null,
};

// --- Adding to the cart before login -------------------------------------------------------------

const pendingAdditions = new Map(); // Quantities by item id, to be added after login.

/**
 * Add an item to the cart, and resolve to whether that succeeded. A logged-out visitor becomes a
 * guest if the shop allows that. Otherwise the item is added after they log in.
 */
async function add(item, quantity) {
  if (!session.user && session.expired === null && (await settings.ready).guests) {
    try {
      await session.startGuestSession();
    } catch (error) {
      // These codes mean that guests are disabled, or unsupported during an upgrade. Ask for a
      // login instead.
      if (!["forbidden", "bad_request"].includes(error.code)) {
        toast(
          `${isolateText(inventory.items.get(item)?.name ?? item)} could not be added to your ` +
            `cart. ${errorText(error)}`,
        );
        return false;
      }
    }
  }
  if (session.user) return cart.add(item, quantity);
  pendingAdditions.set(item, (pendingAdditions.get(item) ?? 0) + quantity);
  if (session.expired === null) navigate("/#/login");
  else promptLogin();
  return false;
}

session.subscribe(() => {
  if (!session.user || session.isGuest || pendingAdditions.size === 0) return;
  const additions = [...pendingAdditions];
  pendingAdditions.clear();
  Promise.all(additions.map(([item, quantity]) => cart.add(item, quantity))).then((succeeded) => {
    const [first, ...others] = additions
      .filter((_, index) => succeeded[index])
      .map(([item]) => item);
    if (first === undefined) return;
    const name = isolateText(inventory.items.get(first)?.name ?? first);
    toast(
      others.length === 0
        ? `${name} is in the cart.`
        : `${name} and ${plural(others.length, "other item")} are in the cart.`,
    );
  });
});

let loginDialog = null;

function promptLogin() {
  if (loginDialog?.open) return;
  loginDialog = openLoginDialog(shop);
}

session.subscribe(() => {
  if (session.user === null && session.expired !== null) promptLogin();
});

onOutcome((code, method, path) => {
  if (code !== "unavailable" && !(code === "timeout" && method === "GET")) return;
  // Probe only reads, the cart and the checkout. Forms such as the login report their own errors.
  if (method !== "GET" && !/^[/](cart|checkout)/.test(path)) return;
  const probe = method === "GET" ? path.replace(/[?&]stale=true/, "") : "/cart";
  socket.markUnavailable(probe, () => api("GET", probe));
});

// Without a socket there are no live updates, so load the items and the cart over HTTP.
socket.addEventListener("state", () => {
  if (socket.state !== "crowded") return;
  inventory.retry();
  if (session.user && !session.isOperator) cart.load();
});

// --- Views ---------------------------------------------------------------------------------------

const importCheckout = () => import("./view_checkout.js");

// Load the checkout before it is needed. If that fails, its view reports the error.
const stopPreloading = cart.subscribe(() => {
  if (cart.lines.length === 0) return;
  stopPreloading();
  importCheckout().catch(() => {});
});

const viewFactories = {
  "": () => productListView(shop),
  item: () => productView(shop),
  cart: () => cartView(shop),
  checkout: () =>
    lazyView(
      "Checkout",
      importCheckout().then(({ checkoutView }) => checkoutView(shop)),
    ),
  orders: () => ordersView(shop),
  order: () => orderView(shop),
  invoice: () => invoiceView(shop),
  login: () => loginView(shop, false),
  register: () => loginView(shop, true),
  forgot: () => forgotPasswordView(shop),
  reset: () => resetPasswordView(shop),
  account: () => accountView(shop),
  missing: () => notFoundView(),
};
const views = new Map();
const scrollPositions = new Map();
let current = null;

// Return the view with this name. Views are created once and reused, so they keep typed text.
function view(name) {
  if (!views.has(name)) views.set(name, viewFactories[name]());
  return views.get(name);
}

function notFoundView() {
  return {
    element: h(
      "div",
      { class: "stack" },
      h("h1", { tabindex: "-1", class: "visually-hidden" }, "Not found"),
      h(
        "div",
        { class: "card narrow-view" },
        emptyState(
          "search",
          "Page not found",
          "The link may be incorrect or out of date.",
          linkButton("/", "Go to the shop", "primary"),
        ),
      ),
    ),
    title: "Not found",
    enter() {},
  };
}

function viewName([first = "", ...rest]) {
  const isDocument = { invoice: 2, "credit-notes": 3 }[rest[1]] === rest.length;
  if (first === "orders" && isDocument) return "invoice";
  const nested = { items: ["item", 1], orders: ["order", 1], reset: ["reset", 2] }[first];
  if (rest.length > 0) return nested?.[1] === rest.length ? nested[0] : "missing";
  return first in viewFactories && !["item", "order", "invoice", "reset"].includes(first)
    ? first
    : "missing";
}

function show(isBack = false, before = null) {
  if (location.hash !== "" && !location.hash.startsWith("#/")) return;
  const name = viewName(currentRoute().path);
  if (before !== null) scrollPositions.set(before, scrollY);
  current?.leave?.();
  current = view(name);
  document.body.dataset.route = name;
  if ($("view").firstChild !== current.element) setChildren($("view"), current.element);
  current.enter();
  showTitle();
  drawNavigation();
  reloadIfOutdated();
  if (before === null) return;
  settings.refresh();
  scrollTo(0, (isBack && scrollPositions.get(location.href)) || 0);
  if (current.focus) current.focus();
  else current.element.querySelector("h1")?.focus({ preventScroll: true });
}

/** Reload the page if the shop's currency settings have changed, unless that would lose input. */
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

function showTitle() {
  document.title = `${current.title} · ${settings.name}`;
}

// --- Navigation, banner and cart sidebar ---------------------------------------------------------

const accountLabel = h("span", { class: "nav-words" });
const cartCount = h("span", { class: "count", hidden: true, "aria-hidden": "true" });
const cartLabel = h("span", { class: "nav-words" }, "Cart");
const links = {
  "": h(
    "a",
    { class: "nav-link", href: "/" },
    icon("shop"),
    h("span", { class: "nav-words" }, "Shop"),
  ),
  orders: h(
    "a",
    { class: "nav-link", href: "/#/orders" },
    icon("receipt"),
    h("span", { class: "nav-words" }, "Orders"),
  ),
  account: h(
    "a",
    { class: "nav-link nav-account", href: "/#/account" },
    icon("user"),
    accountLabel,
  ),
  cart: h(
    "a",
    { class: "nav-link nav-cart", href: "/#/cart", id: "cart-link", onclick: openCart },
    icon("bag"),
    cartLabel,
    cartCount,
  ),
};

function openCart(event) {
  if (!isCartSidebar() || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  toggleCart(!document.body.classList.contains("cart-open"));
}

/** Return whether the cart is a sidebar next to the product list, rather than a page. */
function isCartSidebar() {
  return (
    wideScreen.matches &&
    document.body.dataset.route === "" &&
    Boolean(session.user || session.expired)
  );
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
    links.cart.focus();
}

function drawNavigation() {
  const name = document.body.dataset.route;
  const activeLink =
    {
      item: "",
      order: "orders",
      invoice: "orders",
      login: "account",
      register: "account",
      forgot: "account",
      reset: "account",
    }[name] ?? name;
  for (const [key, link] of Object.entries(links))
    setAttribute(link, "aria-current", key === activeLink ? "page" : null);
  const { user } = session;
  const hasAccount = user && !session.isGuest;
  setText(accountLabel, hasAccount ? "Account" : "Log in");
  setAttribute(links.account, "href", hasAccount ? "/#/account" : "/#/login");
  setAttribute(links.account, "aria-label", hasAccount ? `Account of ${user}` : "Log in");
  // Closed by default for guests, because opening it on their first item would shift the products.
  const open = readStored("cart_open", !session.isGuest) && Boolean(user || session.expired);
  document.body.classList.toggle("cart-open", open);
  $("cart").hidden = !(name === "cart" || (name === "" && open));
  setAttribute(links.cart, "aria-expanded", isCartSidebar() ? String(open) : null);
  const unitCount = session.user || session.expired ? cart.count : 0;
  cartCount.hidden = unitCount === 0;
  setText(cartCount, unitCount > 99 ? "99+" : unitCount);
  setAttribute(
    links.cart,
    "aria-label",
    unitCount === 0
      ? "Cart, empty"
      : `Cart, ${plural(unitCount, "item")}, ${formatMoney(cart.sum)}`,
  );
  showBanner(name);
}

checkout.subscribe(() => {
  if (checkout.state === "placed" && socket.state === "crowded") cart.load();
  if (checkout.state === "placed" && document.body.dataset.route !== "checkout") {
    const { id, status } = checkout.order;
    checkout.reset();
    toast(
      status === "unpaid"
        ? "Your order is reserved and awaiting payment."
        : "Your order has been placed.",
      ["View order", () => navigate(urlFor(["orders", id]))],
    );
  }
});

function showName() {
  setText($("brand").querySelector("span"), settings.name);
  setAttribute($("brand"), "aria-label", `${settings.name}, the shop`);
}

showName();
settings.subscribe(() => {
  showName();
  showTitle();
  reloadIfOutdated();
});
$("nav").append(...Object.values(links));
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
  [
    "/",
    "Search products",
    () => {
      if (document.body.dataset.route !== "") navigate("/");
      view("").focusSearch();
    },
  ],
  ["j", "Next product", () => document.body.dataset.route === "" && view("").step(1)],
  ["k", "Previous product", () => document.body.dataset.route === "" && view("").step(-1)],
  ["c", "Cart", goToCart],
  ["o", "Orders", () => navigate("/#/orders")],
  ["s", "Shop", () => navigate("/")],
]);
// Warn before leaving, because unsent cart changes exist only in this tab.
addEventListener("beforeunload", (event) => {
  if (!cart.settled) event.preventDefault();
});
const drawSoon = oncePerFrame(drawNavigation);
for (const store of [session, cart, checkout]) store.subscribe(drawSoon);
socket.addEventListener("state", drawSoon);
wideScreen.addEventListener("change", drawSoon);
startRouter(show);
session.load();
show();
