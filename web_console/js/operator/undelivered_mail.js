// Mails that the mail server has not accepted: those of one order, or of all orders.

import { ApiError, api, newKey } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { toast } from "../lib/toast.js";
import { errorNotice } from "./error_notice.js";
import { CHANGES, orderName } from "./order_words.js";
import { picture } from "./pictures.js";
import { section, table } from "./sections.js";

const RECIPIENTS = { "mail to customers": "Customer", "mail to the owner": "Owner" };

/** A card that is hidden while all mail has been delivered. */
export class UndeliveredMail {
  #shown = "";

  /** @param order an order's id; without it the card lists the mails of all orders */
  constructor(shop, order = null) {
    Object.assign(this, { shop, order });
    this.only = order ? { order } : {};
    this.problem = h("div", { role: "alert" });
    this.list = h("div", {});
    this.retry = h(
      "button",
      { type: "button", class: "button small", onclick: () => this.#retry() },
      "Retry now",
    );
    this.card = section(
      "undelivered",
      "Undelivered mail",
      order
        ? "The mail server has not accepted these mails about this order."
        : "The mail server has not accepted these mails. At most the newest 100 are listed.",
      [this.problem, this.list],
      this.retry,
    );
    this.outage = h("div", { class: "notice warn" });
    this.element = h("div", { class: "stack", hidden: true }, this.outage, this.card);
  }

  /** Refresh the card. After an error it stays as it is: its page reports outages. */
  async load() {
    try {
      const [{ mails }, { receivers }] = await Promise.all([
        api("GET", `/mail/undelivered?${new URLSearchParams(this.only)}`),
        this.order ? api("GET", "/receivers") : { receivers: [] },
      ]);
      const held = receivers.find(({ name, blocked }) => name in RECIPIENTS && blocked);
      this.#show(mails, held?.why ?? null);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
    }
  }

  #show(mails, outage) {
    const said = JSON.stringify([mails, outage]);
    if (said === this.#shown) return;
    this.#shown = said;
    this.card.hidden = mails.length === 0;
    // A failed mail may be out of date, so only its order's page retries it.
    this.retry.hidden = !this.order && mails.every(({ retry_at: retryAt }) => retryAt === null);
    this.outage.hidden = outage === null;
    this.element.hidden = this.card.hidden && this.outage.hidden;
    fill(
      this.outage,
      picture("warning"),
      h(
        "div",
        { class: "wrap-anywhere" },
        h("p", { class: "title" }, "No mail is going out"),
        h("p", {}, "Recent mails about this order may still be waiting: ", h("bdi", {}, outage)),
      ),
    );
    const heads = [...(this.order ? [] : ["Order"]), "About", "To", "State"];
    fill(
      this.list,
      table(
        "Undelivered mails",
        heads,
        mails.map((mail) => this.#row(mail)),
      ),
    );
  }

  #row({ order: id, number, event, receiver, why, retry_at: retryAt }) {
    const link = h("a", { href: `#orders/${encodeURIComponent(id)}` }, orderName({ number, id }));
    const [badge, next] =
      retryAt === null
        ? [h("span", { class: "badge bad" }, "Failed"), "Not retried automatically"]
        : [
            h("span", { class: "badge warn" }, "Delayed"),
            `Next attempt ${this.shop.when(retryAt)}`,
          ];
    const state = h(
      "div",
      { class: "stack-s wrap-anywhere" },
      h("p", { class: "row-s" }, badge, h("span", { class: "muted small" }, next)),
      h("p", {}, `${why[0].toUpperCase()}${why.slice(1)}.`),
    );
    return [
      ...(this.order ? [] : [link]),
      CHANGES[event] ?? event,
      RECIPIENTS[receiver] ?? receiver,
      state,
    ];
  }

  async #retry() {
    this.retry.setAttribute("aria-busy", "true");
    this.problem.replaceChildren();
    try {
      await api("POST", "/mail/retry", { body: this.only, key: newKey() });
      toast("The mails are being sent again.");
      await this.load();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.problem, errorNotice(error));
    } finally {
      this.retry.removeAttribute("aria-busy");
    }
  }
}
