// An item's page from the server: live stock, the choice of options, the gallery, the cart form and
// the cards of more products.

import { LOW_STOCK_MAX } from "../../../generated/constants.js";
import { announce } from "../../lib/announce.js";
import { openDialog } from "../../lib/dialog.js";
import { h, icon, oncePerFrame, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { gettext, interpolate, ngettext } from "../../lib/i18n.js";
import { toast } from "../../lib/toast.js";
import { cartForm } from "../cart/cart_form.js";
import { copyEntry, textBox } from "../cart/text_box.js";
import { stepper } from "../components.js";
import { showDrop } from "../items/drops.js";
import { isClosed, showLiveValues } from "../items/live_values.js";
import { showPreorderDate } from "../items/preorders.js";
import { isPlainClick, replaceUrl } from "../router.js";
import { fetchPage, itemIds, RETRY_MS, replaceContent } from "../server_page.js";
import { addedItem } from "./added_item.js";
import { buyBar } from "./buy_bar.js";
import { productCard } from "./product_card.js";

// Everyone who has the page open sees a change at the same moment, so spread out their requests.
const REFRESH_SPREAD_MS = 1000;
const EARLY_BOX = "div.item-buy .text-box"; // The text box while options remain to be chosen.

export function itemView(shop, page) {
  const { cart, inventory, settings } = shop;
  const element = page.content;
  const $ = (selector) => element.querySelector(selector);
  const bar = buyBar(element);
  const added = addedItem(shop, element);
  let buying = null;
  let earlyBox = null;
  let cards = [];
  let formerControl = null; // Its personal text or choice is kept when another variant is chosen.
  let rendered = null; // The `signature()` of the values that the page was rendered from.
  let request = 0; // Numbers the requests for a page, so that only the newest takes effect.
  let refreshTimer = null;
  let subscriptions = [];

  /** The id of the chosen variant, or null. */
  const chosenId = () => ("choose" in $("article").dataset ? null : $("article").dataset.item);

  function adopt() {
    const form = $("#buy");
    if (form !== buying?.element) buying = form && adoptForm(form);
    const known = new Map(cards.map((card) => [card.element, card]));
    cards = [...element.querySelectorAll("#related .item")].map(
      (each) => known.get(each) ?? productCard(shop, each),
    );
    inventory.watch("view", [...itemIds($("article")), ...cards.flatMap((card) => card.ids)]);
    showPreorderDate($("article"), $("article").dataset.preorder);
    markPicture();
    draw();
    if (formerControl && $("#item-text")) copyEntry(formerControl, $("#item-text"));
    const early = $(EARLY_BOX);
    if (early && early !== earlyBox?.element)
      earlyBox = textBox("item-text", JSON.parse(early.dataset.field), early);
    buying?.update();
  }

  function adoptForm(form) {
    const name = () => $("article").dataset.name;
    const drawn = form.querySelector(".stepper");
    const quantity = stepper({ label: name() });
    const typed = drawn.querySelector("input");
    const hadFocus = typed === document.activeElement;
    quantity.input.value = typed.value;
    drawn.replaceWith(quantity.element);
    form.querySelector(".item-error").before(quantity.error);
    if (hadFocus) quantity.input.focus();
    return cartForm(shop, form, chosenId(), name, quantity);
  }

  // --- Live values -------------------------------------------------------------------------------

  function draw() {
    const article = $("article");
    const id = chosenId();
    const chosen = id === null ? null : inventory.forSale([id]);
    const newStock = chosen && showLiveValues(article, chosen, settings);
    if (newStock) announce(`${article.dataset.name}: ${newStock}.`);
    const ids = id === null ? itemIds(article) : [id];
    showDrop(shop, article, ids);
    const closed = isClosed(settings, article);
    if (id === null) drawChoice(closed);
    buying?.update();
    const lines = cart.displayLines();
    for (const card of cards) card.update(lines);
    const cartQuantity = ids.reduce((sum, each) => sum + cart.quantity(each), 0);
    $(".in-cart").hidden = cartQuantity === 0;
    setText(
      $(".in-cart span"),
      interpolate(
        ngettext(
          "%(count)s of this item in your cart.",
          "%(count)s of this item in your cart.",
          cartQuantity,
        ),
        { count: formatInteger(cartQuantity) },
      ),
    );
    added.update(id);
    bar.update({ cartQuantity, closed });

    const now = signature();
    if (now === null) return;
    if (rendered === null ? hasWrongOptions() : rendered !== now) refreshSoon();
    rendered = now;
  }

  /** Update a page with options left to choose. The server renders it as closed despite a trial link. */
  function drawChoice(closed) {
    if ("soldOut" in $("article").dataset) return;
    const badge = $("article [data-stock]");
    if (badge) badge.hidden = closed !== (badge.dataset.stock === "closed");
    const isDisabled = closed || "availableFrom" in $("article").dataset;
    if ($("#choose")) setAttribute($("#choose"), "aria-disabled", isDisabled && "true");
  }

  /** Return a text that changes whenever the server would render more than `draw` updates. */
  function signature() {
    const variants = inventory.forSale(itemIds($("article")));
    if (variants === null || !settings.loaded) return null;
    const isChosen = chosenId() !== null;
    // The opening of a drop must not count, or the whole crowd would fetch the page at once.
    const items = variants.map(({ available_from, prior_price, stock, ...rest }) => [
      rest,
      Math.min(stock, isChosen ? 1 : LOW_STOCK_MAX + 1),
      isChosen || prior_price,
    ]);
    return JSON.stringify([items, settings.revision]);
  }

  /** Return whether an option sold out or came back before the watch began. */
  function hasWrongOptions() {
    return [...element.querySelectorAll(".option[data-item]")].some(
      ({ dataset }) => "soldOut" in dataset === inventory.items.get(dataset.item)?.stock > 0,
    );
  }

  function refreshSoon(delay = Math.random() * REFRESH_SPREAD_MS) {
    refreshTimer ??= setTimeout(async () => {
      refreshTimer = null;
      if (element.ariaBusy) refreshSoon();
      else if (!(await load(view.page.url, "no-cache"))) refreshSoon(RETRY_MS);
    }, delay);
  }

  /** Show the page at `url` in place of this one. Resolve to false if it is unavailable. */
  async function load(url, cache) {
    request += 1;
    const current = request;
    const next = await fetchPage(url, cache);
    if (current !== request) return true;
    element.ariaBusy = null;
    if (next.kind === "unavailable") return false;
    replaceUrl(next.url);
    if (next.kind === "item") showPage(next);
    else shop.showPage(next);
    return true;
  }

  function showPage(next) {
    const isSame = (read) => read(element) === read(next.content);
    const kept = [
      isSame((content) => content.querySelector("article").dataset.item) && "#buy",
      isSame((content) => content.querySelector(EARLY_BOX)?.dataset.field) && EARLY_BOX,
      isSame(pictureUrls) && ".gallery",
      isSame(relatedItems) && "#related .items",
    ];
    const focused = element.contains(document.activeElement) && focusKey(document.activeElement);
    if (next.url !== view.page.url) rendered = null;
    formerControl = $("#item-text") ?? formerControl;
    replaceContent(element, next.content, kept.filter(Boolean));
    view.page = { ...next, content: element };
    shop.showTitle();
    adopt();
    if (!focused || element.contains(document.activeElement)) return;
    const controls = [...element.querySelectorAll("a, button, [tabindex]")];
    (controls.find((each) => focusKey(each) === focused) ?? $("h1")).focus({ preventScroll: true });
  }

  // --- Options -----------------------------------------------------------------------------------

  async function choose(option) {
    if (subscriptions.length === 0) return; // The next page is already loading.
    // Until the new page is here, the form would add the previous variant, so it is disabled.
    element.ariaBusy = "true";
    buying?.update();
    if (!(await load(option.href))) {
      toast(gettext("This option could not be loaded. Try again in a moment."));
      buying?.update();
    } else if (element.isConnected && !element.ariaBusy) {
      const shown = ":is(time, #item-price, [data-stock], .preorder-date):not([hidden])";
      const facts = [...$("article").querySelectorAll(shown)].map((each) => each.textContent);
      announce(`${[$("article").dataset.name, ...facts].join(", ")}.`);
    }
  }

  function askForOption() {
    const group = $(".options[data-open]");
    setChildren(group.querySelector(".field-error"), icon("alert"), group.dataset.reminder);
    group.querySelector(".option:not([data-sold-out])")?.focus();
  }

  // --- Gallery -----------------------------------------------------------------------------------

  function showPicture(link) {
    const strip = $(".item-large");
    const n = [...element.querySelectorAll(".thumbnails a")].indexOf(link);
    strip.scrollTo({ left: n * strip.clientWidth });
  }

  /** Mark the thumbnail of the picture that the gallery has been scrolled to. */
  function markPicture() {
    const strip = $(".item-large");
    const shown = Math.round(strip.scrollLeft / strip.clientWidth);
    for (const [n, link] of element.querySelectorAll(".thumbnails a").entries())
      setAttribute(link, "aria-current", n === shown && "true");
  }

  /** Open all pictures at their largest size in a dialog, scrolled to the one on show. */
  function enlarge() {
    const strip = $(".item-large");
    const pictures = [...strip.children].map((picture) => picture.cloneNode(true));
    for (const each of pictures) for (const name of ["id", "srcset"]) each.removeAttribute(name);
    const onclick = () => dialog.close();
    const close = { class: "button icon-only", "aria-label": gettext("Close"), onclick };
    const dialog = openDialog({
      title: $("h1").textContent,
      body: h("div", { class: "enlarged", tabindex: "0", onclick }, pictures),
      actions: [h("button", close, icon("close"))],
    });
    const shown = pictures[Math.round(strip.scrollLeft / strip.clientWidth)];
    shown.scrollIntoView({ block: "center", inline: "center" });
  }

  // --- Reviews -----------------------------------------------------------------------------------

  /** Show other reviews without a reload, which would lose the quantity and the personal text. */
  async function showReviews({ href }) {
    if (await load(href)) {
      $("#reviews")?.scrollIntoView();
      $("#reviews-title")?.focus({ preventScroll: true });
    } else toast(gettext("These reviews cannot be shown at the moment."));
  }

  const actions = {
    ".reviews-paging a": showReviews,
    "a.option": choose,
    ".thumbnails a": showPicture,
    "#enlarge, .item-large img": enlarge,
    "#choose:not([aria-disabled])": askForOption,
  };
  element.addEventListener("click", (event) => {
    for (const [selector, action] of Object.entries(actions)) {
      const control = event.target.closest(selector);
      if (control === null || !isPlainClick(event)) continue;
      event.preventDefault();
      action(control);
    }
  });
  element.addEventListener("added", ({ target, detail }) => {
    if (target.id !== "buy" || subscriptions.length === 0) return;
    added.remember(detail.id);
    draw();
    added.reveal();
  });
  element.addEventListener("scroll", markPicture, { capture: true });

  const drawSoon = oncePerFrame(() => {
    if (subscriptions.length > 0) draw();
  });
  const view = {
    element,
    page,
    enter() {
      subscriptions = [cart, settings, shop.session].map((store) => store.subscribe(drawSoon));
      adopt();
    },
    leave() {
      request += 1;
      element.ariaBusy = null;
      clearTimeout(refreshTimer);
      refreshTimer = null;
      bar.remove();
      added.remove();
      for (const unsubscribe of subscriptions.splice(0)) unsubscribe();
    },
  };
  return view;
}

function pictureUrls(content) {
  return [...content.querySelectorAll(".gallery img")]
    .map((image) => image.getAttribute("src"))
    .join();
}

function relatedItems(content) {
  const cards = [...content.querySelectorAll("#related .item")];
  return JSON.stringify(cards.map(({ dataset }) => [dataset.item, dataset.ids]));
}

/** Return a text that identifies a control, also in the page of another variant. */
function focusKey(control) {
  const group = control.closest(".options");
  if (group === null) return `${control.tagName} ${control.textContent}`;
  return `${group.dataset.reminder} ${control.querySelector(".option-name").textContent}`;
}
