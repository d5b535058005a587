// Routing for the shop page. A product has a real path, such as /items/LAMP-01. Every other view is
// in the hash, such as /#/orders/1e9c-6 or /#/?q=lamp.

/** Parse the current URL into `{ path: ["orders", "1e9c-6"], query: URLSearchParams }`. */
export function currentRoute() {
  const item = /^\/items\/([^/]+)$/.exec(location.pathname);
  if (item && !location.hash.startsWith("#/"))
    return { path: ["items", safeDecode(item[1])], query: new URLSearchParams(location.search) };
  const [path, query = ""] = location.hash.replace(/^#\/?/, "").split("?", 2);
  const parts = path.split("/").filter((part) => part !== "");
  return { path: parts.map(safeDecode), query: new URLSearchParams(query) };
}

/** Build the URL for a path and a query, leaving out empty parameters. */
export function urlFor(path, query = {}) {
  const parameters = Object.entries(query).filter(([, value]) => value);
  const text = new URLSearchParams(parameters).toString();
  if (path.length === 0 && text === "") return "/";
  return `/#/${path.map(encodeURIComponent).join("/")}${text && `?${text}`}`;
}

/** Return the shareable URL of an item. */
export function itemUrl(id) {
  return `/items/${encodeURIComponent(id)}`;
}

/** Return the URL of a product. If it has variants, none of them is preselected. */
export function productUrl({ id, items }) {
  return `${itemUrl(id)}${items.length > 1 ? "?choose" : ""}`;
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

/** Reset the path to "/" after an old hash-only link was followed from a product page. */
function normaliseUrl() {
  if (location.pathname !== "/" && location.hash.startsWith("#/"))
    history.replaceState(null, "", `/${location.hash}`);
}

/**
 * Call `show(isBack, previousUrl)` after each navigation. Links within the shop do not reload the
 * page, but a click with a modifier key keeps its normal behaviour.
 */
export function startRouter(show) {
  normaliseUrl();
  addEventListener("popstate", (event) => {
    normaliseUrl();
    const previousUrl = shownUrl;
    shownUrl = location.href;
    show(event.isTrusted, previousUrl);
  });
  document.addEventListener("click", (event) => {
    if (
      event.defaultPrevented ||
      event.button !== 0 ||
      event.ctrlKey ||
      event.metaKey ||
      event.shiftKey ||
      event.altKey
    )
      return;
    const link = event.target.closest("a[href]");
    if (
      link === null ||
      link.target !== "" ||
      link.hasAttribute("download") ||
      link.origin !== location.origin
    )
      return;
    const isInternal =
      link.pathname.startsWith("/items/") ||
      (link.pathname === "/" && (link.hash === "" || link.hash.startsWith("#/")));
    if (!isInternal) return;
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
