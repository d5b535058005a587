// API calls for items, and the URLs of their pages and pictures.

import { api } from "../../lib/api.js";

/** The size of a page of items. This many fit into one response, however large they are. */
export const PAGE_SIZE = 50;
const PAGE_SIZE_MAX = 100;
const CATEGORIES_MAX = 1_000;
const IDS_PER_URL_MAX = 20;

/** Return whether an item's stock is counted. An untracked item never runs out. */
export function isTracked(item) {
  return item.track_stock !== false;
}

/**
 * Fetch one page of matching items, including hidden ones. Each variant is an entry of its own.
 * @returns {Promise<Api.FoundItems>}
 */
export function findItems(query) {
  return get("/search", { all: true, ungrouped: true, limit: PAGE_SIZE, ...query });
}

/**
 * Fetch pages of matching items, as long as `needsMore` accepts those found so far.
 * @type {(query: object, needsMore: (found: Api.Product[]) => unknown) => Promise<Api.Product[]>}
 */
export async function findWhile(query, needsMore) {
  const found = [];
  let after;
  do {
    const page = await findItems({ ...query, limit: PAGE_SIZE_MAX, after });
    found.push(...page.items);
    after = page.next;
  } while (after && needsMore(found));
  return found;
}

/** Fetch all matching items, as a map by id. `onProgress(count)` is called between pages. */
export async function findAllItems(query, onProgress = () => {}) {
  // The order by price would move under the cursor when a sale starts or ends.
  const items = await findWhile({ ...query, sort: "name" }, (found) => {
    onProgress(found.length);
    return true;
  });
  return new Map(items.map((item) => [item.id, item]));
}

/**
 * Fetch some items, and resolve to a map by id of those that exist. `all` adds hidden ones.
 * @returns {Promise<Map<string, Api.Item>>}
 */
export async function getItems(ids, all = true) {
  const found = new Map();
  for (let start = 0; start < ids.length; start += IDS_PER_URL_MAX) {
    const { items } = await lookUp(ids.slice(start, start + IDS_PER_URL_MAX), all);
    for (const item of items) found.set(item.id, item);
  }
  return found;
}

/**
 * Resolve to a map of those ids that an item has, or has had.
 * @returns {Promise<Map<string, "present" | "removed">>}
 */
export async function findUsedIds(ids) {
  const used = new Map();
  for (let start = 0; start < ids.length; start += IDS_PER_URL_MAX) {
    const { items, removed = [] } = await lookUp(ids.slice(start, start + IDS_PER_URL_MAX));
    for (const { id } of items) used.set(id, "present");
    for (const id of removed) used.set(id, "removed");
  }
  return used;
}

/** Fetch the catalogue's current revision, which comes with the lookup of any id. */
export async function getRevision() {
  return (await lookUp(["-"])).revision;
}

function lookUp(ids, all = true) {
  const query = new URLSearchParams([["all", all], ...ids.map((id) => ["ids", id])]);
  return api("GET", `/lookup?${query}`);
}

/**
 * Fetch the catalogue's totals, and the items with the least stock.
 * @returns {Promise<Api.StockSummary>}
 */
export function getStockSummary() {
  return get("/stock");
}

/**
 * Fetch the categories, parents first. If there are too many for a menu, fetch the top level.
 * @returns {Promise<Api.Category[]>}
 */
export async function listCategories(query = {}) {
  const { categories, next } = await firstCategories(query);
  return next ? (await firstCategories({ parent: "", ...query })).categories : categories;
}

async function firstCategories(query) {
  const categories = [];
  let next;
  do {
    const page = await get("/categories", { all: true, ...query, after: next });
    categories.push(...page.categories);
    ({ next } = page);
  } while (next && categories.length < CATEGORIES_MAX);
  return { categories, next };
}

function get(route, query = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  return api("GET", given.length ? `${route}?${new URLSearchParams(given)}` : route);
}

/** Fetch an item with its description, even if it is hidden. */
export function getItem(id) {
  return api("GET", `/items/${encodeURIComponent(id)}?all=true`);
}

/** Return the URL of an item's page on the operator's page. */
export function itemUrl(id) {
  return `#items/${encodeURIComponent(id)}`;
}

/** Return the URL of an uploaded picture's thumbnail. A picture that is a URL has no thumbnails. */
export function pictureUrl(picture, width) {
  if (picture.includes("://")) return picture;
  return `/pictures/${encodeURIComponent(picture)}?width=${width}`;
}
