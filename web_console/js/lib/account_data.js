// @ts-check
// The part of an account that belongs in a download of its data.

/** Return an account's details without the fields that only say where its orders are stored. */
export function personalDetails(/** @type {Record<string, unknown>} */ account) {
  const { alias: _alias, other_shards: _otherShards, ...details } = account;
  return details;
}
