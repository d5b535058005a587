// One thing for sale, at an address of its own: what it looks like, what is said of it,
// its sizes or colours, and the way into the cart.

import { api } from "../lib/api.js";
import { fill, h, icon, oncePerFrame, setAttribute, setText } from "../lib/dom.js";
import { money, plural } from "../lib/format.js";
import { pause } from "../lib/store.js";
import { adding } from "./card.js";
import { buyable, choiceOf, siblings, things } from "./catalogue.js";
import {
  bones,
  empty,
  heading,
  linkButton,
  priceWords,
  stepper,
  stockBadge,
  stockWords,
} from "./parts.js";
import { pictureOf } from "./picture.js";
import { addressOf, addressOfItem, rewrite, route } from "./router.js";

const RETRY_MS = 4000;
const SIBLINGS_ASKED_MAX = 8; // Their files mostly describe the first of them alone.

export function itemView(shop) {
  const { cart, inventory, terms } = shop;
  const described = new Map(); // by id: what the shop answered, null where it is unknown
  const listed = new Promise((resolve) => {
    const look = () => inventory.loaded && resolve();
    inventory.subscribe(look);
    look();
  });
  const trail = h("nav", { class: "trail small", "aria-label": "Where this is" });
  const body = h("div");
  const element = h("div", { class: "item-view" }, trail, body);
  let id = null;
  let open = false; // whether nobody has chosen yet which of the family it is to be
  let page = null; // what is drawn: { key, update }

  /** The item as it is now; undefined until that is known, null where there is none. */
  function known() {
    const live = inventory.items.get(id);
    const told = described.get(id);
    if (live !== undefined) return { ...told, ...live };
    if (inventory.loaded && told !== undefined) return null;
    return told;
  }

  /** Ask what is said of an item; where that is nothing, what is said of its siblings. */
  async function describe(wanted) {
    await ask(wanted, wanted);
    await listed;
    const item = known();
    const family = item ? siblings(item, inventory.items.values()) : [];
    for (const each of family.slice(0, SIBLINGS_ASKED_MAX)) {
      if (wanted !== id || said(family) !== "") break;
      await ask(each.id, wanted);
    }
    drawSoon();
  }

  async function ask(one, wanted) {
    while (!described.has(one) && wanted === id && element.isConnected) {
      try {
        described.set(one, await api("GET", `/items/${encodeURIComponent(one)}?stale=true`));
      } catch (error) {
        if (error.passing) await pause(RETRY_MS);
        else described.set(one, null);
      }
      drawSoon();
    }
  }

  /** The item's description, or the first that there is of its family. */
  function said(family) {
    const texts = [id, ...family.map((item) => item.id)].map(
      (each) => described.get(each)?.description,
    );
    return texts.find(Boolean) ?? "";
  }

  function draw() {
    let item = known();
    const family = item ? siblings(item, inventory.items.values()) : [];
    if (open && family.length === 0 && item) item = undefined; // What there is to choose from is on its way.
    if (open && family.length > 0) {
      const [only, ...others] = family.length > 1 ? buyable(family) : family;
      if (only && others.length === 0) {
        choose(only.id);
        return;
      }
    }
    if (item && family.length === 0) family.push(item); // The list is still on its way.
    const key = item ? JSON.stringify(family.map((each) => each.id)) : String(item);
    if (page?.key !== key) {
      page = { key, ...(item ? thingPage(item, family) : { update() {} }) };
      fill(body, item ? page.element : item === null ? unknown() : skeleton());
      fill(
        trail,
        h("a", { href: "/" }, "Shop"),
        item?.category && [
          "›",
          h("a", { href: addressOf([], { category: item.category }) }, item.category),
        ],
      );
    }
    page.update(item, family);
    view.title = item ? nameOf(item) : item === null ? "Not sold here" : "Shop";
    shop.showTitle();
  }

  /** Show another size or colour, at its own address; back leads to where one came from. */
  function choose(other) {
    id = other;
    open = false;
    rewrite(addressOfItem(id));
    draw();
    describe(id);
  }

  function thingPage(first, family) {
    let current = first;
    let pictured;
    const picture = h("div", { class: "item-large" });
    const name = heading(nameOf(first));
    const price = h("p", { class: "item-price num", id: "item-price" });
    const stock = stockBadge();
    const conditions = h("p", { class: "small muted" });
    const options = optionsOf(family, choose);
    const buying = h("div");
    const inCart = h(
      "p",
      { class: "in-cart", hidden: true },
      icon("check"),
      h("span"),
      h("a", { href: "/#/cart" }, "Go to the cart"),
    );
    const description = h("div", {
      class: "description stack typed",
      id: "description",
      dir: "auto",
    });
    const number = h("span", { class: "wrap-anywhere" });
    let form = null;
    let formOf; // the item's id, or null where none is chosen

    return {
      element: h(
        "article",
        { class: "item-page" },
        picture,
        h(
          "div",
          { class: "stack item-facts" },
          name,
          h("div", { class: "row" }, price, stock.element),
          conditions,
          options?.element,
          buying,
          inCart,
          description,
          h("p", { class: "small faint" }, "Article number ", number),
        ),
      ),
      update(item) {
        current = item;
        setText(name, nameOf(item));
        const [thing] = things(open ? family : [item]);
        setText(price, priceWords(thing));
        setText(conditions, termsOf(item));
        stock.update(thing.stock);
        options?.update(open ? null : item, inventory.items);
        const shown = thing.picture ?? inventory.picture(item.id);
        if (pictured !== shown) fill(picture, pictureOf({ ...item, picture: shown }, nameOf(item)));
        pictured = shown;
        const wanted = open ? null : item.id;
        if (formOf !== wanted) {
          formOf = wanted;
          form = open
            ? options.asking()
            : adding(
                shop,
                item.id,
                () => ({ ...current, name: fullName(current) }),
                stepper({ label: fullName(item) }),
              );
          fill(buying, form.element);
        }
        form.update();
        const held = thing.items.reduce((sum, each) => sum + cart.quantity(each.id), 0);
        inCart.hidden = held === 0;
        setText(inCart.querySelector("span"), `${plural(held, "piece")} in your cart.`);
        setText(number, item.id);
        number.parentElement.hidden = open;
        setParagraphs(description, said(family));
      },
    };
  }

  /** What the price includes, and what it costs to have it sent. */
  function termsOf(item) {
    const tax = Number(item.tax ?? terms.tax ?? 0);
    const { shipping, shipping_free_from: from } = terms;
    const free = from === null ? "" : `, free from ${money(from)}`;
    return [
      tax > 0 && `Includes ${tax} % tax.`,
      shipping !== null &&
        (shipping === 0 ? "Free shipping." : `Shipping ${money(shipping)}${free}.`),
    ]
      .filter(Boolean)
      .join(" ");
  }

  const drawSoon = oncePerFrame(() => {
    if (element.isConnected) draw();
  });
  for (const store of [inventory, cart, terms, shop.session]) store.subscribe(drawSoon);

  const view = {
    element,
    title: "Shop",
    enter() {
      const { path, query } = route();
      [, id] = path;
      open = query.has("choose");
      page = null;
      draw();
      describe(id);
    },
  };
  return view;
}

function nameOf(item) {
  return item.group ?? item.name;
}

function fullName(item) {
  return item.group && item.option ? `${item.group}, ${item.option}` : item.name;
}

/** Paragraphs where the text has empty lines between them; other line ends stay. */
function setParagraphs(element, text) {
  if (element.dataset.text === text) return;
  element.dataset.text = text;
  const paragraphs = text
    .split(/\n\s*\n/)
    .map((part) => part.trim())
    .filter(Boolean);
  fill(
    element,
    paragraphs.map((part) => h("p", {}, part)),
  );
}

/** The sizes or colours that there are, of which one may be chosen; null where it is just one. */
function optionsOf(family, choose) {
  if (family.length < 2) return null;
  const prices = new Set(family.map((item) => item.price));
  const choices = family.map(({ id }) => {
    const input = h("input", {
      type: "radio",
      name: "option",
      value: id,
      onchange: () => choose(id),
    });
    const words = h("span", { class: "option-name wrap-anywhere" });
    const more = h("span", { class: "small muted num" });
    return { id, input, words, more, element: h("label", { class: "option" }, input, words, more) };
  });
  const asked = choiceOf(family);
  const missing = h("p", { class: "field-error", role: "alert" });
  return {
    element: h(
      "fieldset",
      { class: "options" },
      h("legend", { class: "label" }, asked),
      h(
        "div",
        { class: "option-list" },
        choices.map((choice) => choice.element),
      ),
      missing,
    ),
    /** Instead of what puts one into the cart: a button that leads to the choice. */
    asking() {
      const lead = () => {
        if (button.ariaDisabled === "true") return;
        fill(missing, icon("alert"), `${asked} first.`);
        choices.find(({ element }) => !("soldOut" in element.dataset))?.input.focus();
      };
      const button = h(
        "button",
        { type: "button", class: "button primary large", onclick: lead },
        asked,
      );
      return {
        element: h("div", { class: "item-buy" }, button),
        update: () =>
          setAttribute(
            button,
            "aria-disabled",
            choices.every(({ element }) => "soldOut" in element.dataset) ? "true" : null,
          ),
      };
    },
    update(chosen, items) {
      if (chosen !== null) fill(missing);
      for (const [n, { id, input, words, more, element }] of choices.entries()) {
        const item = items.get(id) ?? family[n];
        input.checked = id === chosen?.id;
        setText(words, item.option ?? item.name);
        setText(
          more,
          item.stock === 0 ? stockWords(0)[1] : prices.size > 1 ? money(item.price) : "",
        );
        setAttribute(element, "data-sold-out", item.stock === 0);
      }
    },
  };
}

function unknown() {
  return h(
    "div",
    { class: "card narrow-view" },
    h("h1", { tabindex: "-1", class: "visually-hidden" }, "Not sold here"),
    empty(
      "search",
      "This is not sold here",
      "It may not be sold any more, or the address is mistyped.",
      linkButton("/", "Look through the shop", "primary"),
    ),
  );
}

function skeleton() {
  return h(
    "div",
    { class: "item-page skeleton", role: "status", "aria-label": "Loading" },
    h("div", { class: "item-large bone" }),
    h("div", { class: "stack item-facts" }, bones(70, 30, 90, 80)),
  );
}
