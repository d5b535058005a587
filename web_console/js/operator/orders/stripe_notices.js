// The warnings above every view about Stripe: failing payments, test mode, keys, webhooks, refunds
// and disputes.

import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { attempt } from "../widgets/requests.js";
import { shopNotices } from "../widgets/shop_notices.js";
import { orderName } from "./order_labels.js";

// Each refresh makes a request to Stripe, which limits an account's reads per month.
const REFRESH_MS = 5 * 60_000;

/**
 * Keep the warnings about Stripe up to date. Returns the function that stops watching.
 * @param hasProblem returns whether the cluster's live report lists the problem `stripe`. When
 *   that changes, the warnings are refreshed early.
 */
export function watchStripe(hasProblem) {
  let loadedAt = -Infinity;
  let hadProblem = false;
  const refresh = async () => {
    const isCurrent = performance.now() - loadedAt < REFRESH_MS && hasProblem() === hadProblem;
    if (document.hidden || isCurrent) return;
    hadProblem = hasProblem();
    await attempt(async () => {
      const status = await api("GET", "/payments/stripe");
      if (status.mode !== null) loadedAt = performance.now();
      shopNotices.set("stripe", notices(status));
    });
  };
  refresh();
  const timer = setInterval(refresh, 30_000);
  document.addEventListener("visibilitychange", refresh);
  return () => {
    clearInterval(timer);
    document.removeEventListener("visibilitychange", refresh);
  };
}

function orderLinks(entries) {
  const orders = new Map(entries.map(({ order, number }) => [order, number]));
  return [...orders].flatMap(([id, number], index) => [
    index > 0 && ", ",
    h("a", { href: `#orders/${encodeURIComponent(id)}` }, `order ${orderName({ id, number })}`),
  ]);
}

function notices({ mode, problems, stuck_refunds: stuck, disputes = [], payments_failing }) {
  const open = disputes.filter(({ status }) => status === "open");
  const lost = disputes.filter(({ status }) => status === "lost");
  const urgent = (title, text) => ({ title, text, isUrgent: true });
  return [
    payments_failing &&
      urgent(
        "Card payments are failing",
        "Customers can order, but cannot pay by card. Look in Stripe's dashboard for a notice about " +
          "your account. If there is none, tell whoever runs your server. Meanwhile, you can offer " +
          "another way to pay under Settings → Payment.",
      ),
    ...problems.map((problem) =>
      urgent(
        "Stripe needs your attention",
        `Card payments or refunds may not work. Send this to whoever runs your server: ${problem}`,
      ),
    ),
    open.length > 0 &&
      urgent("Payments are disputed", ["See what to do on ", ...orderLinks(open), "."]),
    lost.length > 0 &&
      urgent("Payments have been taken back", [
        "Cancel ",
        ...orderLinks(lost),
        ", or ship once the customer has paid again.",
      ]),
    stuck.length > 0 &&
      urgent("Refunds are stuck at Stripe", ["See the reason on ", ...orderLinks(stuck), "."]),
    mode === "test" && {
      title: "Stripe is in test mode: no card is charged",
      text:
        "Card payments bring in no money, so do not ship their orders. Before you open the shop, " +
        "ask whoever runs your server to enter your live Stripe key.",
    },
  ].filter(Boolean);
}
