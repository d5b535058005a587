// The shop's page: what there is, where each view goes, and the frame around them.

import { api, onOutcome } from "../lib/api.js";
import { fill, h, icon, oncePerFrame, setAttribute, setText } from "../lib/dom.js";
import { isolated, money, plural } from "../lib/format.js";
import { Socket } from "../lib/socket.js";
import { recall, remember } from "../lib/storage.js";
import { toast } from "../lib/toast.js";
import { banner } from "./banner.js";
import { Cart } from "./cart.js";
import { Checkout } from "./checkout.js";
import { footer } from "./footer.js";
import { Inventory } from "./inventory.js";
import { Merging } from "./merging.js";
import { empty, linkButton, wordsOf } from "./parts.js";
import { addressOf, follow, go, route } from "./router.js";
import { Session } from "./session.js";
import { shortcuts } from "./shortcuts.js";
import { Terms } from "./terms.js";
import { accountView } from "./view_account.js";
import { cartPanel, cartView } from "./view_cart.js";
import { checkoutView } from "./view_checkout.js";
import { askAgain, entryView } from "./view_entry.js";
import { itemView } from "./view_item.js";
import { itemsView } from "./view_items.js";
import { orderView } from "./view_order.js";
import { ordersView } from "./view_orders.js";
import { forgotView, resetView } from "./view_reset.js";

const socket = new Socket();
const session = new Session();
const terms = new Terms(socket);
const inventory = new Inventory(socket);
const cart = new Cart(socket, session, inventory);
const checkout = new Checkout(session, cart);
const merging = new Merging({ session, cart, checkout, inventory });
const wide = matchMedia("(width >= 64rem)");

const $ = (id) => document.getElementById(id);
const main = $("main");
const shop = {
  socket,
  session,
  terms,
  inventory,
  cart,
  checkout,
  merging,
  add,
  go,
  toggleCart,
  showTitle,
  showShortcuts: null,
};

// --- What is wanted before anybody is logged in --------------------------------------

const wanted = new Map(); // How many of each item.

/**
 * Add to the cart: a stranger's, if the shop permits that, else after the login. Says whether
 * it worked.
 */
async function add(item, quantity) {
  if (!session.user && session.expired === null && (await terms.known).guests) {
    try {
      await session.beGuest();
    } catch (error) {
      // Refused, or not known yet while the shop is brought up to date.
      if (!["forbidden", "bad_request"].includes(error.code)) {
        toast(
          `${isolated(inventory.items.get(item)?.name ?? item)} is not in the cart. ${wordsOf(error)}`,
        );
        return false;
      }
    }
  }
  if (session.user) return cart.add(item, quantity);
  wanted.set(item, (wanted.get(item) ?? 0) + quantity);
  if (session.expired === null) go("/#/login");
  else ask();
  return false;
}

session.subscribe(() => {
  if (!session.user || session.guest || wanted.size === 0) return;
  const adding = [...wanted];
  wanted.clear();
  Promise.all(adding.map(([item, quantity]) => cart.add(item, quantity))).then((worked) => {
    const [first, ...others] = adding.filter((_, index) => worked[index]).map(([item]) => item);
    if (first === undefined) return;
    const name = isolated(inventory.items.get(first)?.name ?? first);
    toast(
      others.length === 0
        ? `${name} is in the cart.`
        : `${name} and ${plural(others.length, "other item")} are in the cart.`,
    );
  });
});

let asking = null;

function ask() {
  if (asking?.open) return;
  asking = askAgain(shop);
}

session.subscribe(() => {
  if (session.user === null && session.expired !== null) ask();
});

onOutcome((code, method, path) => {
  if (code !== "unavailable" && !(code === "timeout" && method === "GET")) return;
  // A login cannot be tried again without its password: its form says it.
  if (method !== "GET" && !/^[/](cart|checkout)/.test(path)) return;
  const probe = method === "GET" ? path.replace(/[?&]stale=true/, "") : "/cart";
  socket.doubt(probe, () => api("GET", probe));
});

// Without live updates: what there is is asked for once, and after what is done here.
socket.addEventListener("state", () => {
  if (socket.state !== "crowded") return;
  inventory.retry();
  if (session.user && !session.operates) cart.load();
});

// --- Views ----------------------------------------------------------------------------

const makers = {
  "": () => itemsView(shop),
  item: () => itemView(shop),
  cart: () => cartView(shop),
  checkout: () => checkoutView(shop),
  orders: () => ordersView(shop),
  order: () => orderView(shop),
  login: () => entryView(shop, false),
  register: () => entryView(shop, true),
  forgot: () => forgotView(shop),
  reset: () => resetView(shop),
  account: () => accountView(shop),
  missing: () => missingView(),
};
const views = new Map();
const scrolled = new Map();
let current = null;

// A view is made once and kept: what was typed in it is still there.
function view(name) {
  if (!views.has(name)) views.set(name, makers[name]());
  return views.get(name);
}

function missingView() {
  return {
    element: h(
      "div",
      { class: "stack" },
      h("h1", { tabindex: "-1", class: "visually-hidden" }, "Not found"),
      h(
        "div",
        { class: "card narrow-view" },
        empty(
          "search",
          "There is nothing here",
          "The address may be mistyped, or out of date.",
          linkButton("/", "Go to the shop", "primary"),
        ),
      ),
    ),
    title: "Not found",
    enter() {},
  };
}

function nameOf([first = "", ...rest]) {
  const deeper = { items: ["item", 1], orders: ["order", 1], reset: ["reset", 2] }[first];
  if (rest.length > 0) return deeper?.[1] === rest.length ? deeper[0] : "missing";
  return first in makers && !["item", "order", "reset"].includes(first) ? first : "missing";
}

function show(isBack = false, before = null) {
  if (location.hash !== "" && !location.hash.startsWith("#/")) return;
  const name = nameOf(route().path);
  if (before !== null) scrolled.set(before, scrollY);
  current?.leave?.();
  current = view(name);
  document.body.dataset.route = name;
  if ($("view").firstChild !== current.element) fill($("view"), current.element);
  current.enter();
  showTitle();
  showFrame();
  renew();
  if (before === null) return;
  scrollTo(0, (isBack && scrolled.get(location.href)) || 0);
  if (current.focus) current.focus();
  else current.element.querySelector("h1")?.focus({ preventScroll: true });
}

/** Have a new page where this one writes prices as they were, unless that loses anything. */
function renew() {
  // What is searched for stands in the address, and so comes back.
  const fields = [
    ...$("view").querySelectorAll(
      "input:not([type=search], [type=checkbox], [type=radio]), textarea",
    ),
  ];
  const typing =
    document.activeElement?.matches("input, textarea") ||
    fields.some((field) => field.value !== field.defaultValue);
  if (terms.outdated && cart.settled && checkout.state === "idle" && !typing) location.reload();
}

function showTitle() {
  document.title = `${current.title} · ${terms.name}`;
}

// --- The frame: navigation, banner, the cart at the side ------------------------------

const accountWords = h("span", { class: "nav-words" });
const cartCount = h("span", { class: "count", hidden: true, "aria-hidden": "true" });
const cartWords = h("span", { class: "nav-words" }, "Cart");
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
    accountWords,
  ),
  cart: h(
    "a",
    { class: "nav-link nav-cart", href: "/#/cart", id: "cart-link", onclick: openCart },
    icon("bag"),
    cartWords,
    cartCount,
  ),
};

function openCart(event) {
  if (!besideItems() || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  toggleCart(!document.body.classList.contains("cart-open"));
}

/** Whether the cart opens and closes at the side of the items; elsewhere it is a page. */
function besideItems() {
  return (
    wide.matches && document.body.dataset.route === "" && Boolean(session.user || session.expired)
  );
}

/** Bring the keyboard to the cart, wherever it is. */
function goToCart() {
  if (besideItems()) toggleCart(true);
  else if (document.body.dataset.route === "cart") panel.focus();
  else go("/#/cart");
}

function toggleCart(open) {
  remember("cart_open", open);
  showFrame();
  if (open) panel.focus();
  else if (document.activeElement === document.body || $("cart").contains(document.activeElement))
    links.cart.focus();
}

function showFrame() {
  const name = document.body.dataset.route;
  const here =
    {
      item: "",
      order: "orders",
      login: "account",
      register: "account",
      forgot: "account",
      reset: "account",
    }[name] ?? name;
  for (const [key, link] of Object.entries(links))
    setAttribute(link, "aria-current", key === here ? "page" : null);
  const { user } = session;
  const named = user && !session.guest;
  setText(accountWords, named ? "Account" : "Log in");
  setAttribute(links.account, "href", named ? "/#/account" : "/#/login");
  setAttribute(links.account, "aria-label", named ? `Account of ${user}` : "Log in");
  // A guest has none before the first item: by itself it would push aside what they look at.
  const open = recall("cart_open", !session.guest) && Boolean(user || session.expired);
  document.body.classList.toggle("cart-open", open);
  $("cart").hidden = !(name === "cart" || (name === "" && open));
  setAttribute(links.cart, "aria-expanded", besideItems() ? String(open) : null);
  const pieces = session.user || session.expired ? cart.count : 0;
  cartCount.hidden = pieces === 0;
  setText(cartCount, pieces > 99 ? "99+" : pieces);
  setAttribute(
    links.cart,
    "aria-label",
    pieces === 0 ? "Cart, empty" : `Cart, ${plural(pieces, "piece")}, ${money(cart.sum)}`,
  );
  showBanner(name);
}

checkout.subscribe(() => {
  if (checkout.state === "placed" && socket.state === "crowded") cart.load();
  if (checkout.state === "placed" && document.body.dataset.route !== "checkout") {
    const { id, status } = checkout.order;
    checkout.done();
    toast(
      status === "unpaid" ? "The order is kept for you until you pay." : "The order is placed.",
      ["See it", () => go(addressOf(["orders", id]))],
    );
  }
});

function showName() {
  setText($("brand").querySelector("span"), terms.name);
  setAttribute($("brand"), "aria-label", `${terms.name}, the shop`);
}

showName();
terms.subscribe(() => {
  showName();
  showTitle();
  renew();
});
$("nav").append(...Object.values(links));
footer(shop, $("footer"));
const showBanner = banner(shop, $("banner"));
const panel = cartPanel(shop, $("cart"));
$("skip").addEventListener("click", (event) => {
  event.preventDefault(); // The hash is the route.
  main.focus();
});
$("skip-to-cart").addEventListener("click", (event) => {
  event.preventDefault();
  goToCart();
});
shop.showShortcuts = shortcuts([
  [
    "/",
    "Search the items",
    () => {
      if (document.body.dataset.route !== "") go("/");
      view("").focusSearch();
    },
  ],
  ["j", "Next item", () => document.body.dataset.route === "" && view("").step(1)],
  ["k", "Item before", () => document.body.dataset.route === "" && view("").step(-1)],
  ["c", "Cart", goToCart],
  ["o", "Orders", () => go("/#/orders")],
  ["s", "Shop", () => go("/")],
]);
// Changes that wait for the connection are in this page alone.
addEventListener("beforeunload", (event) => {
  if (!cart.settled) event.preventDefault();
});
const drawSoon = oncePerFrame(showFrame);
for (const store of [session, cart, checkout]) store.subscribe(drawSoon);
socket.addEventListener("state", drawSoon);
wide.addEventListener("change", drawSoon);
follow(show);
session.load();
show();
