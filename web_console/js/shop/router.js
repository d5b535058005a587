// Where in the shop the page is: an item's own address, such as /items/LAMP-01, or what
// stands behind the # everywhere else, such as /#/orders/1e9c-6 or /#/?q=lamp.

/** `{ path: ["orders", "1e9c-6"], query: URLSearchParams }` of the present address. */
export function route() {
  const item = /^\/items\/([^/]+)$/.exec(location.pathname);
  if (item && !location.hash.startsWith("#/"))
    return { path: ["items", decoded(item[1])], query: new URLSearchParams(location.search) };
  const [path, query = ""] = location.hash.replace(/^#\/?/, "").split("?", 2);
  const parts = path.split("/").filter((part) => part !== "");
  return { path: parts.map(decoded), query: new URLSearchParams(query) };
}

/** The address of a path and its query; what is empty in the query is left out. */
export function addressOf(path, query = {}) {
  const wanted = Object.entries(query).filter(([, value]) => value);
  const text = new URLSearchParams(wanted).toString();
  if (path.length === 0 && text === "") return "/";
  return `/#/${path.map(encodeURIComponent).join("/")}${text && `?${text}`}`;
}

/** The address of an item, to be sent to friends. */
export function addressOfItem(id) {
  return `/items/${encodeURIComponent(id)}`;
}

/** The address of a thing (catalogue.js): of several sizes or colours none is chosen there. */
export function addressOfThing({ id, items }) {
  return `${addressOfItem(id)}${items.length > 1 ? "?choose" : ""}`;
}

/** Go there; `replace` leaves no step back to here. */
export function go(address, { replace = false } = {}) {
  if (replace) history.replaceState(null, "", address);
  else if (new URL(address, location.href).href !== location.href)
    history.pushState(null, "", address);
  dispatchEvent(new PopStateEvent("popstate"));
}

let shown = location.href;

/** Change the address without going anywhere: the view shows it already. */
export function rewrite(address) {
  history.replaceState(null, "", address);
  shown = location.href;
}

/** Older links have the # alone, and may have been followed from an item's page. */
function tidy() {
  if (location.pathname !== "/" && location.hash.startsWith("#/"))
    history.replaceState(null, "", `/${location.hash}`);
}

/**
 * Call `show(isBack, before)` for each new address, with the one before it. Links within the
 * shop load nothing anew; with a key held down, they open elsewhere, as links do.
 */
export function follow(show) {
  tidy();
  addEventListener("popstate", (event) => {
    tidy();
    const before = shown;
    shown = location.href;
    show(event.isTrusted, before);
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
    const within =
      link.pathname.startsWith("/items/") ||
      (link.pathname === "/" && (link.hash === "" || link.hash.startsWith("#/")));
    if (!within) return;
    event.preventDefault();
    go(link.href);
  });
}

function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
