// @ts-check
// The notice above every view about API tokens that are in use and expire soon.

import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { attempt } from "../widgets/requests.js";
import { shopNotices } from "../widgets/shop_notices.js";

const REFRESH_MS = 600_000;

/** The event with which the API tokens view passes on a new list of tokens. */
export const TOKENS_LOADED = "tokens-loaded";

/** @typedef {Api.Response<"GET", "/tokens">["tokens"][number]} Token */

/**
 * Show a notice for each token that expires soon. Returns the function that stops watching.
 *
 * @param {{ready: Promise<unknown>, formatDate(seconds: Token["ends_at"]): string}} shop
 */
export function watchTokenExpiry(shop) {
  /** @param {Token} token */
  const notice = ({ name, ends_at: endsAt }) => ({
    title: `The API token ${name} expires on ${shop.formatDate(endsAt)}`,
    text:
      "The program that uses it will then lose access to the shop. Create a new token, enter it " +
      "in that program, and then revoke the old one.",
    action: h("a", { class: "button small", href: "#programs" }, "Open the API tokens"),
  });
  /** @param {Token[]} tokens */
  const show = (tokens) =>
    shopNotices.set("tokens", tokens.filter((each) => each.expiring).map(notice));
  const refresh = async () => {
    await attempt(async () => {
      await shop.ready;
      show((await api("GET", "/tokens")).tokens);
    });
  };
  /** @param {Event} event */
  const onLoaded = (event) => show(/** @type {CustomEvent<Token[]>} */ (event).detail);

  refresh();
  const timer = setInterval(() => document.hidden || refresh(), REFRESH_MS);
  addEventListener(TOKENS_LOADED, onLoaded);
  return () => {
    clearInterval(timer);
    removeEventListener(TOKENS_LOADED, onLoaded);
  };
}
