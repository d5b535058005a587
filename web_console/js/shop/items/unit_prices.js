// The net content and the unit price of an item, in the words of web/pages/unit_prices.py.

import { PRICE_MAX, UNIT_PRICE_UNITS } from "../../../generated/constants.js";
import { formatMoney, formatQuantity } from "../../lib/format.js";
import { gettext, interpolate, ngettext } from "../../lib/i18n.js";

/** Return a text such as "€4.98 per kg", or "" if the item has no unit price. */
export function unitPrice(item) {
  if (!item.net_content) return "";
  const [amount, name] = item.net_content.split(" ");
  const [, base, perBase] = UNIT_PRICE_UNITS[name];
  const [whole, fraction = ""] = amount.split(".");
  const dividend = BigInt(item.price) * BigInt(perBase) * 10n ** BigInt(fraction.length);
  const divisor = BigInt(whole + fraction);
  const price = (2n * dividend + divisor) / (2n * divisor); // Halves are rounded up.
  if (price === 0n || price > PRICE_MAX) return "";
  const words = { l: gettext("litre"), m: gettext("metre"), pcs: gettext("piece") };
  const values = { price: formatMoney(Number(price)), unit: words[base] ?? base };
  return interpolate(gettext("%(price)s per %(unit)s"), values);
}

/** Return an item's net content, or "" if it has none. */
export function contentText(item) {
  if (!item.net_content) return "";
  const [amount, name] = item.net_content.split(" ");
  const [symbol] = UNIT_PRICE_UNITS[name];
  const count = formatQuantity(amount);
  if (name !== "pcs") return `${count}\u00a0${symbol}`;
  return interpolate(ngettext("%(count)s piece", "%(count)s pieces", Math.ceil(amount)), { count });
}
