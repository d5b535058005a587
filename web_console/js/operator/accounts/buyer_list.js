// @ts-check
// The table of buyers in the Customers view.

import { h, setChildren } from "../../lib/dom.js";
import { formatInteger, formatMoney } from "../../lib/format.js";
import { buyerUrl } from "../orders/order_labels.js";
import { showReadErrorIn } from "../widgets/error_notice.js";
import { Submission } from "../widgets/requests.js";
import { table } from "../widgets/sections.js";
import { findBuyers } from "./buyer_api.js";

const COLUMNS = ["Customer", "Orders", "Spent", "Last order"];

export const INCOMPLETE = "Older orders are still being counted, so these figures may be too low.";

/**
 * Create the table of the buyers that match `text`, starting with the page `first`.
 *
 * @param {import("../widgets/shop.js").Shop} shop
 * @param {string} text
 * @param {import("./buyer_api.js").BuyerPage} first
 */
export function buyerList(shop, text, { buyers, without_email: others, next, incomplete }) {
  const element = h("div", {});
  const problem = h("div", { role: "alert" });
  const submission = new Submission();
  const onclick = () => submission.run(more, loadMore, showReadErrorIn(problem));
  const more = h("button", { type: "button", class: "button", onclick }, "Show more");

  function draw() {
    const rows = buyers.map(({ email, name, orders, spent, last_order_at: lastOrderAt }) => [
      [
        h("a", { href: buyerUrl(email), dir: "auto" }, name || email),
        name && h("p", { class: "hint" }, h("bdi", {}, email)),
      ],
      formatInteger(orders),
      formatSpent(spent),
      shop.formatDate(lastOrderAt),
    ]);
    setChildren(
      element,
      incomplete && h("p", { class: "card-pad muted" }, INCOMPLETE),
      rows.length > 0 && h("div", { class: "buyers" }, table("Buyers", COLUMNS, rows)),
      others.length > 0 && withoutEmail(others),
      next && h("div", { class: "card-pad stack-s" }, problem, h("div", {}, more)),
    );
  }

  async function loadMore() {
    problem.replaceChildren();
    const [shown, page] = [buyers.length, await findBuyers({ text, before: next })];
    [buyers, next] = [[...buyers, ...page.buyers], page.next];
    others = [...others, ...page.without_email];
    draw();
    element.querySelectorAll("a")[Math.min(shown, buyers.length - 1)].focus();
  }

  draw();
  return element;
}

/** @param {Api.BuyerDetails[]} customers they have no page, so each links to a search for orders */
function withoutEmail(customers) {
  const rows = customers.map(({ name, phone, address_label: address }) => {
    const href = `#orders?${new URLSearchParams({ show: "all", find: phone ?? name ?? "" })}`;
    return [
      h("a", { href, dir: "auto" }, name ?? phone),
      phone ?? "–",
      address?.replaceAll("\n", ", ") ?? "–",
    ];
  });
  return table("Without an email address", ["Without an email address", "Phone", "Address"], rows);
}

/** @param {Api.Spent[]} spent an amount for each currency; the oldest orders have recorded none */
export function formatSpent(spent) {
  const amounts = spent.map((each) => formatMoney(each.amount, each.decimals === null ? {} : each));
  return amounts.join(" + ") || formatMoney(0);
}
