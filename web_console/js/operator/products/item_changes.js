// Changes, adds and removes several items at once.

import { HTTP_BODY_BYTES_MAX, ITEM_IDS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { writeIf } from "../widgets/conditional_write.js";

/** This many new prices fit into one part of an import job, however long the ids are. */
const PART_ITEMS = 150;

/**
 * Apply an edit atomically, and resolve to the catalogue's new revision.
 *
 * @param changes `[id, fields]` for each item that is changed or added
 * @param expected `[id, values]` for the values that the user has seen, and that the edit replaces
 * @param add the ids among them that must be new
 * @param remove the ids of the items to remove
 * @param onProgress called with the number of uploaded items, if there are too many for one call.
 *   Such an edit may only change prices, and resolves to nothing.
 */
export async function changeItems(edit, key, onProgress) {
  const { add = [], remove = [] } = edit;
  const changes = withRegularPrices(edit.changes ?? [], add);
  if (changes.length > ITEM_IDS_MAX) return changeInJob(changes, key, onProgress);
  const body = { items: pack(changes), add, remove };
  const condition = { expected: fitExpected(edit.expected ?? [], body) };
  return (await writeIf("PATCH", "/inventory", condition, { body, key })).revision;
}

/** Return `expected` for a request. If that has no room, leave out the descriptions, or else all. */
function fitExpected(expected, body) {
  const short = expected.map(([id, { description, description_markdown, ...rest }]) => [id, rest]);
  const fits = (each) =>
    new Blob([JSON.stringify({ ...body, expected: each })]).size <= HTTP_BODY_BYTES_MAX;
  return [expected, short]
    .map((each) => pack(each).map(({ ids, ...values }) => ({ ids, values })))
    .find((each) => each.length > 0 && fits(each));
}

/** Send `regular_price`, because a `price` that equals a sale price is ignored. */
function withRegularPrices(changes, add) {
  return changes.map((change) => {
    const [id, { price, ...fields }] = change;
    const isRepriced = price !== undefined && !add.includes(id);
    return isRepriced ? [id, { ...fields, regular_price: price }] : change;
  });
}

/** Apply changes atomically in an import job. A retry with the same `batch` continues that job. */
async function changeInJob(changes, batch, onProgress) {
  const job = `/imports/${batch}`;
  const { state } = await api("PUT", job, { body: { total: changes.length } });
  try {
    for (let start = 0; state === "staging" && start < changes.length; start += PART_ITEMS) {
      const part = changes.slice(start, start + PART_ITEMS);
      const items = part.map(([item, fields]) => ({ item, ...fields }));
      await api("POST", `${job}/items`, { body: { part: start / PART_ITEMS, items } });
      onProgress(start + part.length);
    }
    await api("POST", `${job}/commit`, { body: { count: changes.length } });
  } catch (error) {
    // Make way for the next job. If this fails too, the job expires within a minute.
    if (!error.isTransient) await api("DELETE", job).catch(() => {});
    throw error.details?.item ? missingItemError(error.details.item) : error;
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

function missingItemError(item) {
  const message = `There is no item ${item}. It may have been removed.`;
  return new ApiError("not_found", message, { details: { item } });
}
