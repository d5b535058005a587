// The review that follows a restore: its notice above every view, and its page.

import { api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatMoney, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { showReadErrorIn, warningNotice } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { section, table } from "../widgets/sections.js";
import { shopNotices } from "../widgets/shop_notices.js";
import { orderName } from "./order_labels.js";
import { UnmatchedPayments } from "./unmatched_payments.js";

const REFRESH_MS = 60_000;

/** Each kind's label, and the view in which it can be removed. */
const ACCESS_KINDS = {
  staff: ["Staff member", "#staff"],
  token: ["API token", "#programs"],
  app: ["App", "#apps"],
  webhook: ["Webhook", "#programs"],
};

const PAGE_HASH = /^#\/?restore-review/;
const isOnPage = () => PAGE_HASH.test(location.hash);

async function isReviewOpen() {
  return (await api("GET", "/restore-review?with_orders=false")).review !== null;
}

const APP_RISK =
  "The app is not kept from shipping orders that may have been shipped, cancelled or refunded " +
  "already.";

/** Create a warning about a risk, by default of connecting an app. It shows only during a review. */
export function openReviewWarning(risk = APP_RISK) {
  const notice = warningNotice("Finish the review of the restore first", risk);
  notice.hidden = true;
  attempt(async () => {
    notice.hidden = !(await isReviewOpen());
  });
  return notice;
}

/** Show a notice while a review is open. Returns the function that stops watching. */
export function watchRestoreReview() {
  const notice = {
    title: "This shop may have lost its last changes",
    text:
      "Some orders may have been paid, shipped, cancelled or refunded already. Check before you " +
      "ship, cancel or refund them.",
    action: h("a", { class: "button small", href: "#restore-review" }, "Open the review"),
    isUrgent: true,
  };
  let isOpen = false;
  const refresh = async () => {
    isOpen = (await attempt(isReviewOpen)) ?? isOpen;
    shopNotices.set("restore", isOpen && !isOnPage() ? [notice] : []);
  };
  const onRoute = () => {
    if (isOnPage()) shopNotices.set("restore", []);
    else if (isOpen) refresh();
  };
  refresh();
  const timer = setInterval(() => document.hidden || refresh(), REFRESH_MS);
  addEventListener("hashchange", onRoute);
  return () => {
    clearInterval(timer);
    removeEventListener("hashchange", onRoute);
  };
}

/** The page that lists what staff should check after a restore. */
export class RestoreReview {
  title = "Review after a restore or interruption";
  element = h("div", { class: "stack" });

  constructor(shop, account) {
    Object.assign(this, { shop, account });
  }

  draw() {}

  async opened() {
    await attempt(async () => {
      const [{ review }] = await Promise.all([api("GET", "/restore-review"), this.shop.ready]);
      this.#show(review);
    }, showReadErrorIn(this.element));
  }

  #show(review) {
    if (review === null) {
      setChildren(this.element, h("p", { class: "card card-pad" }, "There is nothing to review."));
      return;
    }
    const unmatched = new UnmatchedPayments(this.shop, this.account);
    unmatched.load();
    setChildren(
      this.element,
      this.#summary(review),
      review.missing_shards.length > 0 &&
        warningNotice(
          "These lists are incomplete",
          `Some shards do not answer: ${review.missing_shards.join(", ")}. Try again later.`,
        ),
      this.#orders(
        "unpaid",
        "Orders that may have been paid",
        "Compare them with your account statement, and mark the paid ones as paid. The shop " +
          "records Stripe's payments again by itself.",
        review.unpaid,
      ),
      this.#orders(
        "unshipped",
        "Orders that may have been shipped",
        "Compare them with your carrier's records, so that no parcel is sent twice. Check your " +
          "emails and account statement too, in case one was cancelled or refunded.",
        review.unshipped,
      ),
      this.#refunds(review),
      unmatched.element,
      this.#unsubscribes(review),
      this.#access(review),
    );
  }

  #refunds({ refunds_due: due }) {
    const title = "Refunds that may have been paid";
    const advice =
      "Look for each refund in your account statement before you send it, so that nobody gets " +
      "the money twice. If you have sent it, open its order and mark it as refunded.";
    return this.#orders("refunds", title, advice, due, ["Refund due", "refund_due"]);
  }

  #unsubscribes({ lost_since: since }) {
    const advice =
      `If customers unsubscribed after ${this.shop.formatDateTime(since)}, their marketing ` +
      "consent may be back. Look for such addresses in the shop's emails to you and in your " +
      "newsletter tool, and click Remove consent on one order of each. Do so before you finish " +
      "this review or export the consents. Requests for product reviews wait until the review ends.";
    return section("unsubscribes", "Unsubscribes that may be lost", advice, null);
  }

  #access({ access, lost_since: since }) {
    const title = "Access that may be valid again";
    if (!access) return section("access", title, "Ask the operator to check this list.", null);
    if (access.length === 0) return section("access", title, "There is none.", null);
    const rows = access.map(({ kind, name }) => {
      const [label, href] = ACCESS_KINDS[kind];
      return [h("a", { href }, name), label];
    });
    const advice =
      "All of these have access now. If you removed one or reduced its permissions after " +
      `${this.shop.formatDateTime(since)}, do so again.`;
    return section("access", title, advice, table(title, ["Name", "Kind"], rows));
  }

  #summary(review) {
    const time = (name) => h("strong", {}, this.shop.formatDateTime(review[name]));
    const { last_number: last, next_number: next } = review;
    return h(
      "div",
      { class: "card card-pad stack-s" },
      review.after_interruption &&
        h(
          "p",
          {},
          "The shop was off for over an hour without a clean stop. If its server was simply off, ",
          "nothing is lost. Record the transfers that arrived meanwhile, and then finish this ",
          "review. If an old copy of the server was put back, ask whoever runs it to restore the ",
          "latest backup.",
        ),
      h(
        "p",
        {},
        "Any changes between ",
        time("lost_since"),
        " and ",
        time("began_at"),
        " may be lost. Check your account statement before you send back any money, even for an ",
        "unmatched payment.",
      ),
      next !== null &&
        h(
          "p",
          {},
          last ? `Order numbers jump from ${last} ` : "Order numbers jump ",
          `to ${next}. This keeps a number from `,
          "being used twice, and does not mean that orders were lost. To find any that were, look ",
          "for the skipped numbers in your emails and account statements. Search your emails for ",
          "“New order” and “awaits payment”. You may hear of other unpaid orders only when their ",
          `customers pay. If you had already used the number ${next}, set a higher one under `,
          "Settings → Checkout now.",
        ),
      h(
        "p",
        {},
        "The unpaid orders below do not expire until this review is finished, or until ",
        time("ends_at"),
        ".",
      ),
      this.account.hasPermission("payments")
        ? h(
            "div",
            {},
            h(
              "button",
              { type: "button", class: "button primary", onclick: () => this.#finish() },
              "Finish the review …",
            ),
          )
        : h("p", { class: "muted" }, "Staff with the Payments permission can finish it."),
    );
  }

  #orders(name, title, advice, { orders, count }, [heading, field] = ["Total", "total"]) {
    if (count === 0) return section(name, title, "There are none.", null);
    const rows = orders.map((order) => {
      const label = `Order ${orderName(order)}`;
      const href = `#orders/${encodeURIComponent(order.id)}`;
      return [
        this.account.hasPermission("orders") ? h("a", { href }, label) : label,
        this.shop.formatDateTime(order.placed_at),
        formatMoney(order[field], order),
      ];
    });
    const rest = count - orders.length;
    const more = rest > 0 ? ` The Orders tab has ${plural(rest, "older order")} too.` : "";
    return section(name, title, advice + more, table(title, ["Order", "Placed", heading], rows));
  }

  #finish() {
    openFormDialog({
      title: "Finish the review?",
      description:
        "Unpaid orders get their earlier deadlines back. The overdue ones are cancelled at once, " +
        "and their customers are told. These lists are no longer shown.",
      confirmLabel: "Finish the review",
      send: (_, { key }) => api("POST", "/restore-review/finish", { key }),
      done: () => {
        toast("The review is finished.");
        location.hash = "#orders";
      },
    });
  }
}
