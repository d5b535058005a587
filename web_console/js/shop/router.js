// Routing for the shop. The server renders the pages that have a real path, such as
// /items/LAMP-01. The scripts draw the views that are named in the hash, such as /#/orders/1e9c-6.

const SERVER_PATHS = /^\/($|products$|offers$|search$|withdraw$|categories($|\/)|items\/|pages\/)/;

/**
 * Parse the hash into `{ path: ["orders", "1e9c-6"], query: URLSearchParams }`. The path is empty
 * on a page from the server.
 */
export function currentRoute() {
  const [path, query = ""] = (/^#\/(.*)/.exec(location.hash)?.[1] ?? "").split("?", 2);
  const parts = path.split("/").filter((part) => part !== "");
  return { path: parts.map(safeDecode), query: new URLSearchParams(query) };
}

/** Return the text that the current address searches for. */
export function searchedText() {
  return (location.pathname === "/search" && new URLSearchParams(location.search).get("q")) || "";
}

/** Append a query to a URL, leaving out empty parameters. An array repeats its parameter. */
export function withQuery(url, query) {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    [values].flat().map((value) => [name, value]),
  );
  const text = new URLSearchParams(pairs.filter(([, value]) => value)).toString();
  return text === "" ? url : `${url}?${text}`;
}

/** Build the URL of a view in the hash. */
export function urlFor(path, query = {}) {
  return withQuery(`/#/${path.map(encodeURIComponent).join("/")}`, query);
}

/** Return the shareable URL of an item. */
export function itemUrl(id) {
  // A browser would resolve the ids "." and "..", so the server expects a space after them.
  const segment = id.replace(/^\.\.?$/, "$& ");
  return `/items/${encodeURIComponent(segment)}`;
}

/** Navigate to `url`. With `replace`, the current history entry is replaced. */
export function navigate(url, { replace = false } = {}) {
  if (replace) history.replaceState(null, "", url);
  else if (new URL(url, location.href).href !== location.href) history.pushState(null, "", url);
  dispatchEvent(new PopStateEvent("popstate"));
}

let shownUrl = location.href;

/** Change the URL without navigating, when the view already matches it. */
export function replaceUrl(url) {
  history.replaceState(null, "", url);
  shownUrl = location.href;
}

/** Like `replaceUrl`, but add an entry to the history. */
export function pushUrl(url) {
  history.pushState(null, "", url);
  shownUrl = location.href;
}

/** Give a view in the hash the path "/". */
function normaliseUrl() {
  if (!location.hash.startsWith("#/")) return;
  history.replaceState(null, "", currentRoute().path.length > 0 ? `/${location.hash}` : "/");
}

/** Return whether a click has no modifier key, which would open a new tab or window. */
export function isPlainClick({ button, ctrlKey, metaKey, shiftKey, altKey }) {
  return button === 0 && !(ctrlKey || metaKey || shiftKey || altKey);
}

/**
 * Call `show(isBack, previousUrl)` after each navigation. Links within the shop do not reload the
 * page, so the WebSocket and unsent changes to the cart are kept.
 */
export function startRouter(show) {
  normaliseUrl();
  shownUrl = location.href;
  addEventListener("popstate", (event) => {
    normaliseUrl();
    const previousUrl = shownUrl;
    shownUrl = location.href;
    const isSamePage = previousUrl.replace(/#[^/].*/, "") === shownUrl.split("#")[0];
    const isAnchor = isSamePage && /^#[^/]/.test(location.hash);
    if (!isAnchor) show(event.isTrusted, previousUrl);
  });
  document.addEventListener("click", (event) => {
    const link = event.target.closest("a[href]");
    if (
      event.defaultPrevented ||
      !isPlainClick(event) ||
      link === null ||
      link.target !== "" ||
      link.hasAttribute("download") ||
      link.origin !== location.origin ||
      !SERVER_PATHS.test(link.pathname) ||
      /^#[^/]/.test(link.hash)
    )
      return;
    event.preventDefault();
    navigate(link.href);
  });
}

function safeDecode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
