// @ts-check
// Links to the carriers' pages for tracking parcels.

import { h } from "./dom.js";
import { parseUrl } from "./input.js";

/**
 * Return a tracking number as a link, if it is a URL or its shipping method has a tracking URL.
 * @param {string} text
 * @param {Pick<Api.Order, "shipping_method">} order
 * @param {Api.ShippingMethod[]} methods the shop's shipping methods
 */
export function trackingLink(text, order, methods = []) {
  const template = methods.find(({ id }) => id === order.shipping_method?.id)?.tracking_url;
  const number = encodeURIComponent(text.replace(/\s/g, ""));
  const href = template && !text.includes("://") ? template.replaceAll("{tracking}", number) : text;
  const isLink = /^https?:\/\/\S+$/i.test(href) && parseUrl(href);
  return isLink ? h("a", { href, rel: "noreferrer" }, text) : text;
}
