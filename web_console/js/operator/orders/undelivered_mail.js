// The list of emails that are delayed or have failed, for one order or for all orders.

import { MAIL_BACKLOG_SECONDS, MAILS_LISTED_MAX } from "../../../generated/constants.js";
import { api, newIdempotencyKey } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { readStored, writeStored } from "../../lib/storage.js";
import { toast } from "../../lib/toast.js";
import { showErrorIn } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { icon } from "../widgets/icons.js";
import { attempt, attemptAsBusy } from "../widgets/requests.js";
import { section, table } from "../widgets/sections.js";
import { todoRow } from "../widgets/todo.js";
import { CHANGE_LABELS, orderName } from "./order_labels.js";

const RECIPIENTS = { "mail to customers": "Customer", "mail to the owner": "Owner" };
const ADVICE = {
  "mail to customers":
    "If the address is wrong, click “Correct details” on the order's page. Otherwise retry there, or contact the customer in another way.",
  "mail to the owner":
    "This email did not reach you. Ask whoever runs your server to check your address ([mail] owner). Then retry on the order's page.",
};
const EVENT_LABELS = { ...CHANGE_LABELS, invoice: "Invoice", credit_note: "Credit note" };

const SUPPRESSED_ADVICE =
  "Many unpaid orders had the same email address or network address. If they are real, send " +
  "the emails from each order's page, and ask whoever runs your server to check " +
  "[console] proxies and [mail] unpaid_per_client.";

const isHeldBack = (mail) => mail.held_back;

/** Identify an email. The key changes when a delayed email fails, so that it is reported again. */
const dismissalKey = (mail) => [mail.order, mail.event, mail.receiver, !mail.retry_at].join();

/** Create a to-do row that appears while emails are held back, and can show their list. */
export function heldBackNotice(shop) {
  const mail = new UndeliveredMail(shop);
  const element = h("div", {});
  const row = todoRow({
    title: "Emails to customers were suppressed",
    text: "Check whether their orders are real.",
    label: "Show the emails",
    details: [h("p", {}, SUPPRESSED_ADVICE), mail.element],
  });
  mail.onChange = (mails) => toggleRow(element, row, mails.some(isHeldBack));
  return { element, load: () => mail.load() };
}

/**
 * Create a to-do row for all undelivered emails. An email to a wrong address stays listed for weeks,
 * so the row can be dismissed in this browser until another email is delayed or fails.
 */
export function undeliveredNotice(shop) {
  const mail = new UndeliveredMail(shop);
  const element = h("div", {});
  const title = h("span", {});
  const advice = h("p", {}, SUPPRESSED_ADVICE);
  const dismiss = h("button", { type: "button", class: "button small" }, "I have dealt with these");
  const hint = h("span", { class: "hint" }, "This hides the reminder in this browser only.");
  const row = todoRow({
    title,
    text: "A customer may be missing a confirmation or payment details.",
    label: "Show the emails",
    details: [advice, mail.element, h("div", { class: "row-s" }, dismiss, hint)],
  });
  mail.onChange = (mails) => {
    const keys = mails.map(dismissalKey);
    const dismissed = readStored("mail.dismissed", []);
    const atLeast = mails.length < MAILS_LISTED_MAX ? "" : "At least ";
    setText(title, `${atLeast}${plural(mails.length, "email was", "emails were")} not delivered`);
    advice.hidden = !mails.some(isHeldBack);
    const hasNew = keys.some((key) => !dismissed.includes(key));
    toggleRow(element, row, hasNew);
    dismiss.onclick = () => {
      writeStored("mail.dismissed", keys);
      row.remove();
      document.getElementById("title").focus();
    };
  };
  return { element, load: () => mail.load() };
}

/** Create a to-do row that appears while emails have been waiting for minutes. */
export function backlogNotice() {
  const element = h("div", {});
  const details = h("p", { class: "wrap-anywhere" });
  const row = todoRow({
    title: "Emails are going out late",
    text: "Customers may not have their confirmations or payment details yet.",
    label: "Details",
    details,
  });
  const load = async () => {
    const { receivers } = await api("GET", "/receivers").catch(() => ({}));
    if (!receivers) return; // The page reports outages.
    const seconds = Math.max(0, ...receivers.map((each) => each.backlog_seconds ?? 0));
    const outage = findOutage(receivers);
    const state = outage
      ? `Tell whoever runs your server that no email is going out: ${outage}`
      : `The oldest has been waiting for ${Math.floor(seconds / 60)} minutes.`;
    setText(details, `Nothing is lost. ${state}`);
    toggleRow(element, row, outage !== null || seconds >= MAIL_BACKLOG_SECONDS);
  };
  return { element, load };
}

/** Return the reason why no email is going out, or null. */
function findOutage(receivers) {
  return receivers.find(({ name, blocked }) => name in RECIPIENTS && blocked)?.why ?? null;
}

/** Add or remove a row. A row that stays keeps its focus. */
function toggleRow(parent, row, isShown) {
  if (isShown !== parent.contains(row)) setChildren(parent, isShown && row);
}

/** A card that is hidden while all mail has been delivered. */
export class UndeliveredMail {
  /** An optional function that is called with the mails whenever they change. */
  onChange = null;
  #shownSignature = "";

  /** @param order an order's id; without it the card lists the mails of all orders */
  constructor(shop, order = null) {
    Object.assign(this, { shop, order });
    this.filter = order ? { order } : {};
    this.problem = h("div", { role: "alert" });
    this.list = h("div", {});
    this.retry = h(
      "button",
      { type: "button", class: "button small", onclick: () => this.#retry() },
      order ? "Retry now" : "Retry delayed emails",
    );
    this.discard = h(
      "button",
      { type: "button", class: "button small", onclick: () => this.#discard() },
      "Discard suppressed emails …",
    );
    this.card = section(
      "undelivered",
      "Undelivered email",
      order
        ? "These emails about this order have not been sent."
        : `These emails have not been sent. At most the newest ${MAILS_LISTED_MAX} are listed.`,
      [this.problem, this.list],
      h("div", { class: "row-s" }, this.discard, this.retry),
    );
    this.outage = h("div", { class: "notice warn" });
    this.element = h("div", { class: "stack", hidden: true }, this.outage, this.card);
  }

  /** Refresh the card. Errors are ignored, because the surrounding page reports outages. */
  async load() {
    await attempt(async () => {
      const [{ mails }, { receivers }] = await Promise.all([
        api("GET", `/mail/undelivered?${new URLSearchParams(this.filter)}`),
        this.order ? api("GET", "/receivers") : { receivers: [] },
      ]);
      this.#show(mails, findOutage(receivers));
    });
  }

  #show(mails, outage) {
    const signature = JSON.stringify([mails, outage]);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    this.onChange?.(mails);
    this.card.hidden = mails.length === 0;
    // A failed email may be out of date, so it can only be retried from its order's page.
    this.retry.hidden = !this.order && mails.every(({ retry_at: retryAt }) => retryAt === null);
    this.discard.hidden = !mails.some((mail) => mail.held_back);
    this.outage.hidden = outage === null;
    this.element.hidden = this.card.hidden && this.outage.hidden;
    setChildren(
      this.outage,
      icon("warning"),
      h(
        "div",
        { class: "wrap-anywhere" },
        h("p", { class: "title" }, "No email is going out"),
        h("p", {}, "Recent emails about this order may still be waiting: ", h("bdi", {}, outage)),
      ),
    );
    const headings = [...(this.order ? [] : ["Order"]), "Event", "Recipient", "Status"];
    setChildren(
      this.list,
      table(
        "Undelivered emails",
        headings,
        mails.map((mail) => this.#row(mail)),
      ),
    );
  }

  #row({ order: id, number, event, receiver, why, retry_at: retryAt, held_back: isSuppressed }) {
    // The stored text cannot change, but on these pages only orders are "held".
    const reason = why.replace(/^held back/, "suppressed");
    const link = h("a", { href: `#orders/${encodeURIComponent(id)}` }, orderName({ number, id }));
    const [badge, next] =
      retryAt === null
        ? [h("span", { class: "badge bad" }, "Failed"), "Not retried automatically"]
        : [
            h("span", { class: "badge warn" }, "Delayed"),
            `Next attempt ${this.shop.formatDateTime(retryAt)}`,
          ];
    const sentence = reason[0].toUpperCase() + reason.slice(1).replace(/\.$/, "");
    const state = h(
      "div",
      { class: "stack-s wrap-anywhere" },
      h("p", { class: "row-s" }, badge, h("span", { class: "muted small" }, next)),
      h("p", {}, `${sentence}.`),
      retryAt === null && !isSuppressed && h("p", { class: "muted small" }, ADVICE[receiver]),
    );
    return [
      ...(this.order ? [] : [link]),
      EVENT_LABELS[event] ?? event,
      RECIPIENTS[receiver] ?? receiver,
      state,
    ];
  }

  #discard() {
    openFormDialog({
      title: `Discard ${this.order ? "this order's" : "all"} suppressed emails?`,
      description: "They were suppressed to prevent spam. You will no longer be able to send them.",
      confirmLabel: "Discard",
      danger: true,
      send: (_values, { key }) => api("POST", "/mail/discard", { body: this.filter, key }),
      done: () => {
        toast("The suppressed emails were discarded.");
        this.load();
      },
    });
  }

  async #retry() {
    this.problem.replaceChildren();
    const send = async () => {
      await api("POST", "/mail/retry", { body: this.filter, key: newIdempotencyKey() });
      toast(`The ${this.order ? "" : "delayed "}emails are being sent again.`);
      await this.load();
    };
    await attemptAsBusy(this.retry, send, showErrorIn(this.problem));
  }
}
