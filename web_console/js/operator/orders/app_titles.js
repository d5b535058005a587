// @ts-check
// An order records an app by the name of its key, which is ASCII. Staff know it by its title.

import { OPERATOR } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";

/**
 * Load the apps' titles. Returns undefined if no app can have changed the order, or if the request
 * fails: the order is worth showing without them.
 *
 * @param {Api.Order} order
 * @returns {Promise<Api.AppTitle[] | undefined>}
 */
export async function loadAppTitles({ changes, user }) {
  if (!changes?.some(({ by }) => by && by !== user && by !== OPERATOR)) return undefined;
  const response = await api("GET", "/app-titles").catch(() => null);
  return response?.titles;
}

/**
 * Return the title of the app that made a change, if it has one.
 *
 * @param {Pick<Api.Change, "by" | "at">} change
 * @param {Api.AppTitle[]} [titles]
 */
export function appTitleOf({ by, at }, titles = []) {
  return titles.find(({ name, since }) => name === by && since <= (at ?? 0))?.title;
}

/**
 * Return the title of the app that holds an order, or else the holder's name.
 *
 * @param {Api.Order} order
 * @param {string} holder
 * @param {Api.AppTitle[]} [titles]
 */
export function holderName({ changes }, holder, titles) {
  const held = changes?.findLast(({ what, by }) => what === "held" && by === holder);
  return (held && appTitleOf(held, titles)) ?? holder;
}
