// API calls for items.

import { ApiError, api } from "../lib/api.js";

const UPGRADING = "The inventory is still being upgraded. Products can be edited once that is done";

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

/** Return the URL of a picture, given either its uploaded name or its URL. */
export function pictureUrl(picture) {
  return picture.includes("://") ? picture : `/pictures/${encodeURIComponent(picture)}`;
}
