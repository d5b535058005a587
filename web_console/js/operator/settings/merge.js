// @ts-check
// A three-way merge of objects and of lists of rows. `base` is the version that both people started
// from. Wherever `mine` and `theirs` contradict each other, `mine` stays and the conflict is reported.

/**
 * @typedef {Record<string, unknown>} Row
 * @typedef {(row: Row) => unknown} Key returns what identifies a row, or undefined if it lacks that
 * @typedef {{ mine: number, theirs: number }} Indexes a row's place in each list, or -1
 * @typedef {{ id: string, value: Row }} Version
 */

/** Return whether two values are equal, apart from undefined properties and the order of others. */
export function isSame(/** @type {unknown} */ one, /** @type {unknown} */ other) {
  return toText(one) === toText(other);
}

function toText(/** @type {unknown} */ value) {
  return JSON.stringify(value, (_, each) =>
    each?.constructor === Object
      ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  );
}

/**
 * Return their `changes` to apply to my object, and the `names` of the properties in conflict.
 * @param {Row} base @param {Row} mine @param {Row} theirs
 */
export function mergeObjects(base, mine, theirs) {
  const open = changedNames(base, theirs).filter((name) => !isSame(mine[name], theirs[name]));
  const taken = open.filter((name) => isSame(base[name], mine[name]));
  return {
    changes: Object.fromEntries(taken.map((name) => [name, theirs[name]])),
    names: open.filter((name) => !taken.includes(name)),
  };
}

function changedNames(/** @type {Row} */ before, /** @type {Row} */ after) {
  return Object.keys({ ...before, ...after }).filter((name) => !isSame(before[name], after[name]));
}

/**
 * Merge two edits of a list. Each of the resulting `rows` is theirs if its `mine` is -1, and
 * otherwise mine with their `changes`.
 *
 * @param {Row[]} base @param {Row[]} mine @param {Row[]} theirs
 * @param {Key[]} keys recognise an edited row, and are tried in turn
 */
export function mergeRows(base, mine, theirs, keys) {
  const [baseIds, myIds, theirIds] = identify(base, mine, theirs, keys);
  /** @type {Map<string, Indexes & { changes?: Row }>} */
  const rows = new Map();
  /** @type {(Indexes & { names: string[] })[]} */
  const conflicts = [];
  for (const id of new Set([...baseIds, ...theirIds, ...myIds])) {
    const at = { mine: myIds.indexOf(id), theirs: theirIds.indexOf(id) };
    const [old, my, their] = [base[baseIds.indexOf(id)], mine[at.mine], theirs[at.theirs]];
    if (isSame(old, my)) {
      if (their) rows.set(id, { ...at, mine: -1 });
    } else if (my && their) {
      const { changes, names } = mergeObjects(old ?? {}, my, their);
      rows.set(id, { ...at, changes });
      if (names.length) conflicts.push({ ...at, names });
    } else if (my) {
      rows.set(id, at);
      if (old) conflicts.push({ ...at, names: [] });
    } else if (their && !isSame(old, their))
      conflicts.push({ ...at, names: changedNames(old, their) });
  }
  const [myOrder, theirOrder] = [myIds, theirIds].map((ids) => ids.filter((id) => rows.has(id)));
  const { order, isOrderInConflict } = mergeOrders(baseIds, myOrder, theirOrder);
  return { rows: order.flatMap((id) => rows.get(id) ?? []), conflicts, isOrderInConflict };
}

/**
 * Return an id for each row of the three lists. The versions of one row get the same id.
 * @param {Row[]} base @param {Row[]} mine @param {Row[]} theirs @param {Key[]} keys
 */
function identify(base, mine, theirs, keys) {
  const lists = [base, mine, theirs].map((rows, list) =>
    rows.map((value, index) => ({ id: `${list}.${index}`, value })),
  );
  const [old, ...edited] = lists;
  const [myNew, theirNew] = edited.map((rows) => copyIds(old, rows, keys));
  copyIds(theirNew, myNew, keys);
  return lists.map((rows) => rows.map(({ id }) => id));
}

/**
 * Give each of `rows` the id of its match among `known`, and return those without a match.
 * @param {Version[]} known @param {Version[]} rows @param {Key[]} keys
 */
function copyIds(known, rows, keys) {
  const [free, unmatched] = [[...known], new Set(rows)];
  for (const keyOf of [toText, ...keys])
    for (const row of unmatched) {
      const key = keyOf(row.value);
      const index = free.findIndex(({ value }) => key !== undefined && keyOf(value) === key);
      if (index < 0) continue;
      row.id = free.splice(index, 1)[0].id;
      unmatched.delete(row);
    }
  return [...unmatched];
}

/**
 * Merge two orders of ids. Two old rows change places if either person made them do so, unless
 * that contradicts itself. Any other row stays in front of the one that followed it.
 * @param {string[]} base @param {string[]} mine @param {string[]} theirs
 */
function mergeOrders(base, mine, theirs) {
  const shared = base.filter((id) => mine.includes(id) && theirs.includes(id));
  const places = [mine, theirs].map((ids) => shared.map((id) => ids.indexOf(id)));
  /** @type {(a: number, b: number) => boolean} */
  const isSwapped = (a, b) => places.some((place) => place[a] < place[b] !== a < b);
  const ranks = shared.map((_, b) => shared.filter((_, a) => a < b !== isSwapped(a, b)).length);
  const isOrderInConflict = new Set(ranks).size < shared.length;
  const order = isOrderInConflict
    ? mine.filter((id) => shared.includes(id))
    : shared.map((_, rank) => shared[ranks.indexOf(rank)]);
  for (const ids of [theirs, mine]) {
    let next = order.length;
    for (const id of ids.toReversed())
      if (order.includes(id)) next = order.indexOf(id);
      else order.splice(next, 0, id);
  }
  return { order, isOrderInConflict };
}
