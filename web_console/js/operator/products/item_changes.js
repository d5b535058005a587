// Changes, adds and removes several items at once.

import { ITEM_IDS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { toast } from "../../lib/toast.js";
import { getItems } from "../items/item_api.js";
import { listSales } from "../items/sale_api.js";

/** This many new prices fit into one part of an import job, however long the ids are. */
const PART_ITEMS = 150;
/** Matches the fields that an edit can do without during an upgrade. */
const OPTIONAL_FIELDS = /expected_price|variant_position/;
const ORDER_NOT_SAVED =
  "The order of the variants cannot be saved until the upgrade is finished. Run cartnet ctl " +
  "finish-upgrade on the server, and arrange them again.";

// The two ways of saving do not know each other's keys, so a retry must go the same way.
const wayOfKey = new Map();
// A retry must also have the same arguments, even if a sale has been created since.
const hasSalesByKey = new Map();
const keysWithoutOptionalFields = new Set();

/**
 * Apply an edit atomically, and resolve to the catalogue's new revision.
 *
 * @param changes `[id, fields]` for each item that is changed or added
 * @param add the ids among them that must be new
 * @param remove the ids of the items to remove
 * @param onProgress called with the number of uploaded items, if there are too many for one call.
 *   Such an edit may only change prices, and resolves to nothing.
 */
export async function changeItems(socket, edit, key, onProgress) {
  const { add = [], remove = [] } = edit;
  const changes = await withRegularPrices(edit.changes ?? [], add, key);
  if (changes.length > ITEM_IDS_MAX) return changeInJob(changes, key, onProgress);
  if (wayOfKey.get(key) !== "steps") {
    try {
      const send = (sent) =>
        api("PATCH", "/inventory", { body: { items: pack(sent), add, remove }, key });
      return (await sendChanges(changes, key, send)).revision;
    } catch (error) {
      if (error.outcomeUnknown) wayOfKey.set(key, "at once");
      const isOlderWebServer = error.status === 405;
      if (!isOlderWebServer && !error.details?.upgrading) throw error;
      if (wayOfKey.has(key)) throw Object.assign(error, { outcomeUnknown: true });
    }
  }
  wayOfKey.set(key, "steps");
  return sendWithoutOptionalFields(changes, (sent) =>
    changeDuringUpgrade(socket, { changes: sent, add, remove }, key),
  );
}

/** Call `send(changes)`, without their optional fields if some process is too old for those. */
async function sendChanges(changes, key, send) {
  const hasOptional = changes.some(([, fields]) =>
    OPTIONAL_FIELDS.test(Object.keys(fields).join()),
  );
  if (hasOptional && !keysWithoutOptionalFields.has(key)) {
    try {
      return await send(changes);
    } catch (error) {
      if (!error.details?.upgrading && !OPTIONAL_FIELDS.test(error.message)) throw error;
      keysWithoutOptionalFields.add(key);
    }
  }
  return sendWithoutOptionalFields(changes, send);
}

async function sendWithoutOptionalFields(changes, send) {
  const response = await send(
    changes.map(([id, { expected_price, variant_position, ...fields }]) => [id, fields]),
  );
  if (changes.some(([, fields]) => fields.variant_position)) toast(ORDER_NOT_SAVED);
  return response;
}

/** Send `regular_price` once sales exist, because a `price` that equals a sale price is ignored. */
async function withRegularPrices(changes, add, key) {
  const isRepriced = ([id, { price }]) => price !== undefined && !add.includes(id);
  if (changes.some(isRepriced) && !hasSalesByKey.has(key))
    hasSalesByKey.set(key, (await listSales()).sales.length > 0);
  if (!hasSalesByKey.get(key)) return changes;
  return changes.map((change) => {
    const [id, { price, ...fields }] = change;
    return isRepriced(change) ? [id, { ...fields, regular_price: price }] : change;
  });
}

/** Apply changes atomically in an import job. A retry with the same `batch` continues that job. */
async function changeInJob(changes, batch, onProgress) {
  const job = `/imports/${batch}`;
  const { state } = await api("PUT", job, { body: { total: changes.length } });
  try {
    for (let start = 0; state === "staging" && start < changes.length; start += PART_ITEMS) {
      const part = changes.slice(start, start + PART_ITEMS);
      await sendChanges(part, batch, (sent) => {
        const items = sent.map(([item, fields]) => ({ item, ...fields }));
        return api("POST", `${job}/items`, { body: { part: start / PART_ITEMS, items } });
      });
      onProgress(start + part.length);
    }
    await api("POST", `${job}/commit`, { body: { count: changes.length } });
  } catch (error) {
    // Make way for the next job. If this fails too, the job expires within a minute.
    if (!error.isTransient) await api("DELETE", job).catch(() => {});
    throw error.details?.item ? refusal(error.details.item, false) : error;
  }
}

/** Send each value once, because a request has no room for a description for every variant. */
function pack(changes) {
  const uses = new Map();
  for (const [id, fields] of changes) {
    for (const field of Object.entries(fields)) {
      const key = JSON.stringify(field);
      if (!uses.has(key)) uses.set(key, { field, ids: [] });
      uses.get(key).ids.push(id);
    }
  }
  const packed = new Map();
  for (const { field, ids } of uses.values()) {
    const key = JSON.stringify(ids);
    packed.set(key, { ...packed.get(key), ids, [field[0]]: field[1] });
  }
  return [...packed.values()];
}

/**
 * Apply an edit with the calls of release 0.6.0. Its fields change atomically in a small import,
 * and its changes of stock and its removals follow one by one. A retry repeats no step.
 */
async function changeDuringUpgrade(socket, { changes, add, remove }, key) {
  const current = await getItems([...changes.map(([id]) => id), ...remove]);
  let revision = changes.length > 0 ? await importChanges(changes, add, current, key) : 0;
  try {
    for (const [index, [id, { quantity_change: difference }]] of changes.entries()) {
      if (difference && current.has(id))
        ({ revision } = await changeStock(socket, id, difference, `${key}-s${index}`));
    }
    for (const [index, id] of remove.entries()) {
      if (current.has(id))
        ({ revision } = await api("DELETE", path(id), { key: `${key}-r${index}` }));
    }
  } catch (error) {
    error.outcomeUnknown = true; // The earlier steps have taken effect.
    throw error;
  }
  return revision;
}

async function importChanges(changes, add, current, batch) {
  const items = changes.map(([item, { quantity_change: _, ...fields }]) => ({ item, ...fields }));
  // An import would add a removed item again, and overwrite one whose SKU is taken.
  const wrong = items.find(({ item }) => current.has(item) === add.includes(item))?.item;
  if (wrong === undefined) {
    for (const [part, item] of items.entries())
      await api("POST", `/imports/${batch}/parts`, { body: { part, items: [item] } });
  }
  try {
    // Without its parts, this only succeeds as the retry of an import that has been applied.
    return (await api("POST", `/imports/${batch}`, { body: { parts: items.length } })).revision;
  } catch (error) {
    const isRefused = wrong !== undefined && error.code === "not_found";
    throw isRefused ? refusal(wrong, current.has(wrong)) : error;
  }
}

/** Add to an item's stock, or empty it if it has fewer units than are taken away. */
async function changeStock(socket, item, difference, key) {
  try {
    return await socket.call("update_inventory", { item, quantity_change: difference }, { key });
  } catch (error) {
    if (error.code !== "conflict") throw error;
    return api("PATCH", path(item), { body: { stock: 0 }, key: `${key}-0` });
  }
}

function path(id) {
  return `/inventory/${encodeURIComponent(id)}`;
}

function refusal(item, exists) {
  const [code, message] = exists
    ? ["conflict", `The SKU ${item} is in use. Choose another one.`]
    : ["not_found", `There is no item ${item}. It may have been removed.`];
  return new ApiError(code, message, { details: { item } });
}
