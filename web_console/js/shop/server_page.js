// Pages that the server renders: the product lists and the item pages.
//
// A page is `{ url, title, kind, content, canonical, script, language, settings }`. `content` is its
// #content element, and `script` is the URL of the shop's script, which differs between releases.
// `settings` is the version of the settings that it shows.

import { h, setAttribute } from "../lib/dom.js";
import { gettext } from "../lib/i18n.js";
import { heading, placeholderImage, unavailableState } from "./components.js";

const TIMEOUT_MS = 15_000;

/** The delay before a page that was unavailable is requested again. */
export const RETRY_MS = 2000;

/** Return the page in a document. */
export function readPage(source, url) {
  const content =
    source.getElementById("content") ??
    h(
      "div",
      { id: "content", "data-kind": "unavailable" },
      heading(gettext("Shop")),
      unavailableState(),
    );
  return {
    url,
    title: source.title,
    kind: content.dataset.kind,
    content,
    canonical: source.querySelector("link[rel=canonical]"),
    script: source.querySelector("script[type=module]")?.getAttribute("src"),
    language: source.documentElement.lang,
    settings: Number(source.documentElement.dataset.settings),
  };
}

/**
 * Fetch a page. If the server does not answer, the page's kind is "unavailable".
 *
 * @param cache "no-cache" for a page that must show a change that has only just happened
 */
export async function fetchPage(url, cache = "default") {
  let page = { url, text: "" };
  try {
    const response = await fetch(url, { cache, signal: AbortSignal.timeout(TIMEOUT_MS) });
    page = { url: response.url, text: await response.text() };
  } catch {
    // An empty document has no content.
  }
  return readPage(new DOMParser().parseFromString(page.text, "text/html"), page.url);
}

/**
 * Give `element` the attributes and children of `next`. The descendants that match one of the
 * selectors in `kept` stay in the document, so they keep their focus, text and scroll position.
 */
export function replaceContent(element, next, kept) {
  const pairs = kept
    .map((selector) => [element.querySelector(selector), next.querySelector(selector)])
    .filter(([before, after]) => before && after);
  replaceAround(element, next, pairs);
}

function replaceAround(element, next, pairs) {
  if (pairs.some(([kept]) => kept === element)) return;
  for (const name of new Set([...element.getAttributeNames(), ...next.getAttributeNames()]))
    setAttribute(element, name, next.getAttribute(name));
  const nodes = [...next.childNodes].map((node) => {
    const [kept] = pairs.find(([, after]) => node.contains(after)) ?? [];
    const counterpart = [...element.children].find((child) => child.contains(kept ?? null));
    if (counterpart) replaceAround(counterpart, node, pairs);
    return counterpart ?? node;
  });
  for (const child of [...element.childNodes]) if (!nodes.includes(child)) child.remove();
  for (const [n, node] of nodes.entries())
    if (element.childNodes[n] !== node) element.insertBefore(node, element.childNodes[n] ?? null);
}

/** Return the ids of the items that a card or an item page shows. */
export function itemIds({ dataset }) {
  if (dataset.ids) return JSON.parse(dataset.ids);
  return "variants" in dataset ? [] : [dataset.item];
}

/** Show a placeholder in place of each product picture in `container` that fails to load. */
export function replaceBrokenPictures(container) {
  function replace(image) {
    const product = image.closest("#content [data-item]")?.dataset;
    if (product && image.matches(".picture"))
      image.replaceWith(placeholderImage(product.group ?? product.item));
  }
  container.addEventListener("error", ({ target }) => replace(target), { capture: true });
  for (const image of container.querySelectorAll("img"))
    if (image.complete && image.naturalWidth === 0) replace(image);
}
