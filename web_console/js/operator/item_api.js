// API calls for items, and the URLs of their pages and pictures.

import { ApiError, api } from "../lib/api.js";

const UPGRADING = "The inventory is still being upgraded. Products can be edited once that is done";

/** The size of a page of items. This many fit into one response, however large they are. */
export const PAGE_SIZE = 50;
const CATEGORIES_MAX = 1_000;

/** Return whether an item's stock is counted. An untracked item never runs out. */
export function isTracked(item) {
  return item.track_stock !== false;
}

/** Fetch one page of matching items, including hidden ones. Each variant is an entry of its own. */
export function findItems(query) {
  return get("/search", { all: true, ungrouped: true, limit: PAGE_SIZE, ...query });
}

/** Fetch a few items, and resolve to a map by id of those that exist. */
export async function getItems(ids) {
  const query = new URLSearchParams([["all", true], ...ids.map((id) => ["ids", id])]);
  const { items } = await api("GET", `/lookup?${query}`);
  return new Map(items.map((item) => [item.id, item]));
}

/** Fetch the catalogue's totals, and the items with the least stock. */
export function getStockSummary() {
  return get("/stock");
}

/** Fetch the categories, parents first. If there are too many for a menu, fetch the top level. */
export async function listCategories() {
  const { categories, next } = await firstCategories({});
  return next ? (await firstCategories({ parent: "" })).categories : categories;
}

async function firstCategories(query) {
  const categories = [];
  let next;
  do {
    const page = await get("/categories", { ...query, all: true, after: next });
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

/** Create an item, or replace all of its fields. */
export function putItem(id, values, key) {
  return api("PUT", path(id), { body: values, key });
}

/** Update only the given fields, so that concurrent changes to other fields are kept. */
export async function changeItem(id, values, key) {
  try {
    return await api("PATCH", path(id), { body: values, key });
  } catch (error) {
    // The form has validated the values, so this error means that release 0.1.0 received the call.
    if (error.code !== "bad_request" || !/no call|unknown/.test(error.message)) throw error;
    throw new ApiError("unavailable", UPGRADING);
  }
}

export function removeItem(id, key) {
  return api("DELETE", path(id), { key });
}

function path(id) {
  return `/inventory/${encodeURIComponent(id)}`;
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
