// The page of one order: its lines, customer, payment, refunds, history and available actions.

import { newIdempotencyKey } from "../../lib/api.js";
import { copyButton } from "../../lib/clipboard.js";
import { describeDeliveryTime } from "../../lib/delivery_times.js";
import { h, icon, KeyedList, setChildren, setText } from "../../lib/dom.js";
import {
  formatIsoDate,
  formatMoney,
  formatPercent,
  isolateText,
  plural,
} from "../../lib/format.js";
import { labelledValues, paymentMethodName, totalParts } from "../../lib/invoice.js";
import { trackingLink } from "../../lib/tracking_links.js";
import { thumbnail } from "../items/thumbnails.js";
import { createTextLabels, textList } from "../personal_text/line_texts.js";
import { campaignLabel, nameLabel } from "../sources/source_labels.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { attempt, Submission } from "../widgets/requests.js";
import { orderWithdrawals } from "../withdrawals/withdrawals.js";
import { resolveAlias } from "./aliases.js";
import { appTitleOf, loadAppTitles } from "./app_titles.js";
import { requestName, resumeExchange } from "./exchanges/exchange_request.js";
import { getOrder } from "./order_api.js";
import { copiesNotice, exchangeProblems, listUnits, problemNotice } from "./order_copies.js";
import {
  consentSteps,
  customerSteps,
  noteSteps,
  parcelSteps,
  sourceSteps,
  textSteps,
} from "./order_corrections.js";
import { orderDataButtons } from "./order_data.js";
import { documentList } from "./order_documents.js";
import { historyList } from "./order_history.js";
import {
  awaitsLaterPayment,
  awaitsPaymentOnDelivery,
  buyerUrl,
  customerUrl,
  displayName,
  hadServerError,
  isGuest,
  mayNotBeOwed,
  orderName,
  otherHolds,
  paidByLabel,
  paymentBadge,
  refundLabel,
  statusBadges,
} from "./order_labels.js";
import { describeInvoiceTerm, describeWaiting, paymentNotices } from "./order_payment_notices.js";
import { extraAmountOf, Refundable } from "./refund_amounts.js";
import { holdWarning } from "./shipping_dialog.js";
import { holdsOf, isHeldFor, problemHolds } from "./shipping_holds.js";
import { mainSteps, problemSteps, refundSteps } from "./steps/order_steps.js";
import { UndeliveredMail } from "./undelivered_mail.js";

const REFRESH_MS = 5_000;
const LINK_STYLE = "link-button small";

/**
 * The view of one order. It calls `retitle()` once its title is known. `editSteps(order)` returns
 * the steps that change the order's items.
 */
export class OrderDetail {
  title = "Order";
  #shownSignature = "";
  #earlierWithdrawals = new Map(); // The panels of the purchase's earlier orders, by id.
  #thumbnails = new Map(); // By item.
  #usernames = new Map(); // By the order's `user`, which may be an account's alias.
  #timer = 0;
  #submission = new Submission();

  constructor(id, { shop, slips, account, backUrl, retitle, editSteps }) {
    Object.assign(this, { id, shop, slips, account, retitle, editSteps });
    this.backLink = h("a", { class: "back-link", href: backUrl }, icon("back"), "Orders");
    this.problem = h("div", { role: "alert" });
    this.badges = h("div", { class: "row-s order-badges" });
    this.withdrawalBadge = h("span", { class: "badge bad", hidden: true }, "Withdrawal");
    this.menu = new MoreMenu();
    const buttons = h("div", { class: "order-buttons" });
    this.actions = h(
      "div",
      { class: "row-s order-actions", role: "group", "aria-label": "Actions" },
      buttons,
      this.menu.element,
    );
    this.buttonSteps = this.#stepList(buttons);
    this.menuSteps = this.#stepList(this.menu.list);
    this.loading = h("p", { class: "muted", role: "status" }, "Loading order …");
    this.notices = h("div", { class: "stack-s", id: "payment-notices", hidden: true });
    this.mail = new UndeliveredMail(shop, id);
    this.withdrawals = orderWithdrawals(shop, id);
    this.lines = h("div", {});
    this.records = h("div", { class: "stack" });
    this.side = h("div", { class: "order-side" });
    const main = [this.lines, this.withdrawals.element, this.mail.element, this.records];
    this.body = h(
      "div",
      { class: "two-columns order-cards", hidden: true },
      h("div", { class: "stack" }, main),
      this.side,
    );
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      this.loading,
      this.notices,
      this.body,
    );
  }

  draw() {}

  opened() {
    this.#load();
    this.#timer = setInterval(() => this.#load(), REFRESH_MS);
  }

  stop() {
    clearInterval(this.#timer);
    this.slips.show([]);
  }

  async #load() {
    if (this.#submission.isBusy || (document.hidden && this.order)) return;
    const showError = (error) => {
      if (this.account.isPacker && error.code === "not_found") this.#clear();
      if (!this.order) setChildren(this.loading, errorNotice(error));
    };
    await attempt(async () => {
      await this.shop.ready;
      const before = this.order;
      const order = await getOrder(this.id);
      // The response to an action may have brought a newer order in the meantime.
      if (!this.#submission.isBusy && this.order === before) this.#show(order);
      if (this.account.isPacker) return;
      await Promise.all([
        this.#loadWithdrawals(order),
        this.mail.load(),
        this.#loadOriginal(order),
        this.#loadUsername(order),
        this.#loadAppTitles(order),
      ]);
    }, showError);
  }

  /** Remove an order that a packer may no longer read, such as one that was cancelled. */
  #clear() {
    this.order = undefined;
    this.#shownSignature = "";
    this.loading.hidden = false;
    for (const each of [this.notices, this.body, this.actions]) each.hidden = true;
    setChildren(this.badges);
    this.slips.show([]);
  }

  /** Load the order's own withdrawals, and those of the earlier orders that its holds name. */
  async #loadWithdrawals(order) {
    for (const { order: id } of problemHolds(order)) {
      if (!id || id === this.id || this.#earlierWithdrawals.has(id)) continue;
      const panel = orderWithdrawals(this.shop, id);
      this.withdrawals.element.after(panel.element);
      this.#earlierWithdrawals.set(id, panel);
    }
    const panels = [this.withdrawals, ...this.#earlierWithdrawals.values()];
    await Promise.all(panels.map((each) => each.load()));
    this.#drawWithdrawalBadge();
  }

  /** Show the badge for an open withdrawal that is not a hold, as when the order has shipped. */
  #drawWithdrawalBadge() {
    const isHold = this.order && holdsOf(this.order).some(({ kind }) => kind === "withdrawal");
    this.withdrawalBadge.hidden = isHold || this.withdrawals.openOrders.size === 0;
  }

  async #loadOriginal({ staff_entry: entry }) {
    if (this.original || !entry?.copied_from) return;
    this.original = await getOrder(entry.copied_from);
    if (this.order) this.#show(this.order);
  }

  async #loadUsername({ user }) {
    if (!user || this.#usernames.has(user) || !this.account.hasPermission("customers")) return;
    this.#usernames.set(user, await resolveAlias(user));
    if (this.order) this.#show(this.order);
  }

  async #loadAppTitles(order) {
    if (this.appTitles) return;
    this.appTitles = await loadAppTitles(order);
    if (this.order && this.appTitles?.length) this.#show(this.order);
  }

  #ownerOf({ user }) {
    return this.#usernames.get(user) ?? user;
  }

  #show(order) {
    const owner = this.#ownerOf(order);
    const signature = JSON.stringify([order, this.original?.id, owner, this.appTitles ?? []]);
    if (signature === this.#shownSignature || !this.element.isConnected) return;
    this.#shownSignature = signature;
    if (!this.order) resumeExchange(requestName(order, this.account));
    this.order = order;
    this.loading.hidden = true;
    this.body.hidden = false;
    this.actions.hidden = false;
    this.title = `Order ${orderName(order)}`;
    this.retitle();
    const { isPacker } = this.account;
    setChildren(
      this.badges,
      !isPacker && paymentBadge(order),
      statusBadges(order, this.account),
      this.withdrawalBadge,
      h("span", { class: "muted small" }, this.shop.formatDateTime(order.placed_at)),
    );
    this.#drawWithdrawalBadge();
    // These warnings advise steps that a packer cannot take.
    const holds = isHeldFor(order, this.account) ? [] : otherHolds(order);
    const warnings = holds.map((hold) => holdWarning(hold, [order]));
    const problems = exchangeProblems(order, this.original).map((problem) =>
      problemNotice(
        problem,
        this.#stepButtons(problemSteps(order, problem, this.account), "button small"),
      ),
    );
    const notices = [
      isPacker ? packerNotices(order, this.account) : paymentNotices(order, this.shop),
      copiesNotice(order, this.original),
    ];
    setChildren(this.notices, warnings, problems, notices);
    this.notices.hidden = !this.notices.hasChildNodes();
    const focused = this.actions.contains(document.activeElement);
    const { buttons, more } = mainSteps(order, this.account);
    this.buttonSteps.show(buttons);
    this.menuSteps.show(more);
    if (focused && !this.actions.contains(document.activeElement)) this.#focusStep();
    setChildren(this.lines, this.#lines(order));
    if (isPacker) {
      setChildren(this.side, this.#customer(order), this.#shipment(order));
    } else {
      setChildren(this.records, this.#refunds(order), this.#documents(order));
      setChildren(
        this.side,
        this.#customer(order),
        this.#notes(order),
        this.#shipment(order),
        this.#payment(order),
        card(
          "history",
          "History",
          historyList(order, owner, this.shop, this.original, this.appTitles),
        ),
      );
    }
    this.slips.show([order], this.account);
  }

  // --- Actions -----------------------------------------------------------------------------------

  #stepList(parent) {
    return new KeyedList(
      parent,
      ({ name }) => name,
      (step) => this.#makeStep(step),
    );
  }

  #makeStep(step, className) {
    const button = h(
      "button",
      { type: "button", class: className, "data-step": step.name },
      step.label,
    );
    const row = {
      step,
      element: button,
      update: (updated) => {
        row.step = updated;
        setText(button, updated.label);
        button.className = `button ${updated.className}`;
      },
    };
    button.addEventListener("click", () => this.#runStep(row.step, button));
    return row;
  }

  /** Create a row of buttons, which look like links by default, or null if there are no steps. */
  #stepButtons(steps, className = LINK_STYLE) {
    const buttons = steps.map((step) => this.#makeStep(step, className).element);
    return buttons.length > 0 ? h("div", { class: "row-s" }, buttons) : null;
  }

  async #runStep(step, button) {
    if (this.#submission.isBusy) return;
    this.problem.replaceChildren();
    const { shop, account, original } = this;
    let [failed, order] = [false, null];
    const done = (updated) => {
      order = updated;
      // The action may finish later, in a dialog.
      if (!this.#submission.isBusy) this.#onUpdated(updated);
    };
    const options = { shop, account, original, reload: () => this.#load() };
    const action = () => step.run(done, { key: newIdempotencyKey(), ...options });
    await this.#submission.run(button, action, (error) => {
      failed = true;
      setChildren(this.problem, errorNotice(error));
    });
    if (order) this.#onUpdated(order);
    else if (failed) this.#load();
  }

  #onUpdated(order) {
    this.#show(order);
    if (document.activeElement === document.body) this.#focusStep();
  }

  #focusStep() {
    this.actions.querySelector("button").focus({ preventScroll: true });
  }

  // --- Cards -------------------------------------------------------------------------------------

  #lines(order) {
    const { total } = order;
    const { lines, amount: kept } = new Refundable(order);
    const sum = (label, amount, classes = "") =>
      h(
        "tr",
        { class: classes },
        h("th", { scope: "row", colspan: 2 }, label),
        h("td", { class: "num" }, formatMoney(amount, order)),
      );
    const { isPacker } = this.account;
    const titles = isPacker ? ["Quantity", "Product"] : ["Quantity", "Product", "Amount"];
    const textButtons = !isPacker && this.#stepButtons(textSteps(order));
    for (const { item } of lines)
      if (!this.#thumbnails.has(item)) this.#thumbnails.set(item, thumbnail(item, this.account));
    const textLabels = createTextLabels(lines, this.account);
    const waiting = describeWaiting(order, this.shop);
    const unitCount = lines.reduce((all, { quantity }) => all + quantity, 0);
    const element = card(
      "lines",
      plural(unitCount, "item"),
      waiting && h("p", { class: "notice order-waiting" }, icon("info"), waiting),
      h(
        "table",
        { class: "table order-lines", "aria-label": "Order items" },
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            titles.map((title, index) =>
              h("th", { scope: "col", class: index > 1 ? "num" : null }, title),
            ),
          ),
        ),
        h(
          "tbody",
          {},
          lines.map(({ item, name, quantity, price, left, tax_rate: rate }, index) =>
            h(
              "tr",
              {},
              h("td", { class: "order-quantity" }, `${quantity} ×`),
              h(
                "th",
                { scope: "row", class: "wrap-anywhere" },
                h(
                  "div",
                  { class: "item-what" },
                  this.#thumbnails.get(item),
                  h(
                    "div",
                    {},
                    h("bdi", {}, name),
                    h(
                      "p",
                      { class: "item-id" },
                      h("bdi", { class: "mono" }, item),
                      !isPacker && quantity > 1 && ` · ${formatMoney(price, order)} each`,
                      rate && ` · ${formatPercent(rate)} tax`,
                    ),
                    left < quantity &&
                      order.status === "placed" &&
                      h("span", { class: "badge" }, `${quantity - left} refunded`),
                    preorderBadge(lines[index]),
                    textLabels.get(item),
                    textList(lines[index], left > 0 && left < quantity),
                  ),
                ),
              ),
              !isPacker && h("td", { class: "num" }, formatMoney(price * quantity, order)),
            ),
          ),
        ),
        !isPacker &&
          h(
            "tfoot",
            {},
            totalParts(order).map(([label, amount]) => sum(label, amount)),
            sum("Total", total, "order-total"),
            includedTaxes(order).map(([label, amount]) => sum(label, amount, "faint")),
            kept < total && [sum("Refunds", kept - total), sum("After refunds", kept)],
          ),
      ),
      textButtons && h("div", { class: "card-pad" }, textButtons),
    );
    if (!isPacker) element.firstChild.append(this.#stepButtons(this.editSteps(order)) ?? "");
    return element;
  }

  #refunds(order) {
    const entries = (order.refunds ?? []).map((refund) => {
      const [label, tone] = refundLabel(order, refund);
      const { reference, failure } = refund;
      return h(
        "li",
        { class: "card-pad stack-s wrap-anywhere" },
        h(
          "p",
          { class: "row-s" },
          h("strong", {}, formatMoney(refund.amount, order)),
          h("span", { class: `badge ${tone}` }, label),
        ),
        h("p", {}, describeRefund(order, refund)),
        h(
          "p",
          { class: "muted small" },
          this.shop.formatDateTime(refund.at),
          reference && [" · Stripe ", h("bdi", { class: "mono" }, reference)],
        ),
        failure &&
          !(refund.disputed && order.disputes) &&
          !(refund.not_owed || mayNotBeOwed(order, refund)) &&
          h(
            "p",
            { class: refund.status === "done" ? "muted" : "field-error" },
            `Stripe could not send this refund (${isolateText(failure)}). `,
            adviceAfterFailure(order, refund),
          ),
        refund.waiting_reason &&
          h("p", { class: "field-error" }, describeWait(refund.waiting_reason)),
        this.#stepButtons(refundSteps(order, refund, this.account), "button small"),
      );
    });
    return entries.length > 0 && card("refunds", "Refunds", h("ol", { class: "refunds" }, entries));
  }

  #documents(order) {
    const list = documentList(order, this.shop.info, (steps) => this.#stepButtons(steps));
    return card("documents", "Documents", list);
  }

  #notes(order) {
    const notes = (order.changes ?? []).filter(
      (each) => each.what === "noted" && each.internal_note,
    );
    const entry = ({ at, by, internal_note: text }) =>
      h(
        "div",
        {},
        text
          ? h("p", { class: "typed", dir: "auto" }, text)
          : h("p", { class: "muted" }, "Erased with the customer's data"),
        h(
          "p",
          { class: "muted small" },
          `${this.shop.formatDateTime(at)} · `,
          h("bdi", {}, appTitleOf({ at, by }, this.appTitles) ?? by),
        ),
      );
    return card(
      "notes",
      "Staff notes",
      h(
        "div",
        { class: "card-pad stack-s wrap-anywhere" },
        notes.map(entry),
        this.#stepButtons(noteSteps(order)),
      ),
    );
  }

  #customer(order) {
    const { contact = {}, billing_address: billing } = order;
    const user = this.#ownerOf(order);
    const details = [
      ["Billing address", billing && `${billing.name}\n${order.billing_label}`],
      ["VAT ID", order.vat_id],
      ...labelledValues(contact),
    ].filter(([, value]) => value);
    const { email, note } = contact;
    const dataButtons = orderDataButtons(order, this.account, () => this.#load());
    const accountUrl = this.account.hasPermission("customers")
      ? customerUrl(user)
      : `#orders?${new URLSearchParams({ show: "all", find: user })}`;
    return card(
      "customer",
      "Customer",
      h(
        "div",
        { class: "card-pad stack-s wrap-anywhere" },
        note &&
          h(
            "div",
            { class: "notice accent" },
            icon("info"),
            h(
              "div",
              {},
              h("p", { class: "title" }, "Customer note"),
              h("p", { class: "typed", dir: "auto" }, note),
            ),
          ),
        contactLines(contact),
        details.map(([label, value]) =>
          h("div", {}, h("strong", {}, label), h("p", { class: "typed", dir: "auto" }, value)),
        ),
        !this.account.isPacker &&
          h(
            "p",
            { class: "small" },
            isGuest(user) || !user
              ? displayName(user)
              : ["Account ", h("a", { href: accountUrl }, h("bdi", {}, user))],
            email &&
              this.account.hasPermission("customers") && [
                " · ",
                h("a", { href: buyerUrl(email) }, "View customer"),
              ],
          ),
        !this.account.isPacker && this.#stepButtons(customerSteps(order)),
        dataButtons.length > 0 && h("div", { class: "row-s" }, dataButtons),
        order.marketing_consent && [
          h(
            "div",
            { class: "customer-detail" },
            h("strong", {}, "Marketing consent"),
            h("p", { class: "typed", dir: "auto" }, order.marketing_consent),
          ),
          this.#stepButtons(consentSteps(order)),
        ],
        order.source && [
          h(
            "div",
            { class: "customer-detail" },
            h("strong", {}, "Came from"),
            h("p", {}, nameLabel(order.source.name)),
            h("p", { class: "muted small" }, campaignLabel(order.source)),
          ),
          this.#stepButtons(sourceSteps(order)),
        ],
      ),
    );
  }

  #shipment(order) {
    const { tracking, shipping_method: method } = order;
    const steps = parcelSteps(order);
    if (!tracking && (!method || order.staff_entry?.handed_over) && steps.length === 0) return null;
    const numbers = order.tracking_numbers ?? (tracking ? [tracking] : []);
    const link = (number) => trackingLink(number, order, this.shop.info?.shipping_methods);
    const dates = order.lines.flatMap((line) => line.preorder_date ?? []);
    const time = describeDeliveryTime(method, { preorderDate: dates.sort().at(-1) });
    return card(
      "shipping",
      "Shipping",
      h(
        "div",
        { class: "card-pad stack-s wrap-anywhere" },
        method &&
          h(
            "p",
            { class: "row-s" },
            h("bdi", {}, method.name),
            method.pickup && h("span", { class: "badge accent" }, "Customer collects"),
          ),
        time && h("p", { class: "muted" }, `Promised: ${time}`),
        numbers.map((number) =>
          h(
            "div",
            { class: "row between" },
            h("p", {}, "Tracking ", h("bdi", { class: "mono" }, link(number))),
            copyButton(number, "Copy", { class: LINK_STYLE }),
          ),
        ),
        this.#stepButtons(steps),
      ),
    );
  }

  #payment(order) {
    const { payment, pay_by: payBy, payment_method: method } = order;
    const methodName = method ? paymentMethodName(method) : paidByLabel(order, this.shop.info);
    const heading = order.invoice_days ? "On invoice" : methodName;
    const reference = payment?.reference !== order.staff_entry?.paid_by && payment?.reference;
    const text = payment
      ? [formatMoney(payment.amount, order), reference && [", reference ", h("bdi", {}, reference)]]
      : payBy
        ? `Unpaid. Stock is reserved until ${this.shop.formatDeadline(payBy)}.`
        : order.total === 0
          ? "Nothing to pay."
          : (describeInvoiceTerm(order, this.shop) ?? "No payment recorded.");
    return card(
      "payment",
      "Payment",
      h(
        "div",
        { class: "card-pad stack-s wrap-anywhere" },
        heading && h("p", { class: "order-who", dir: "auto" }, heading),
        h("p", {}, text),
        payment?.test &&
          h("p", { class: "field-error" }, "This was a test payment, so no money has arrived."),
        awaitsLaterPayment(order) &&
          order.delivery !== "shipped" &&
          h(
            "p",
            { class: "muted small" },
            "Nothing can be refunded before it is paid. To leave out or swap an item, click " +
              "“Edit order”.",
          ),
      ),
    );
  }
}

/** Create the notices that a packer gets in place of those about the payment. */
function packerNotices(order, account) {
  const advice = "Only somebody with the permission Orders can decide when it ships.";
  const title = `Collect ${formatMoney(order.total, order)}`;
  return [
    isHeldFor(order, account) && warningNotice("Do not pack this order yet", advice),
    awaitsPaymentOnDelivery(order) && warningNotice(title, "The customer pays on delivery."),
  ];
}

/** Create the badge with the promised date of a line that waits for its goods. */
function preorderBadge({ waiting, preorder_date: date }) {
  if (!waiting) return null;
  const badge = h("span", { class: "badge" }, `Pre-order for ${formatIsoDate(date)}`);
  return h("p", { class: "order-awaited" }, badge);
}

/** Create the paragraphs with a contact's name, address, email address and phone number. */
export function contactLines({ name, email, address, phone }) {
  const postalAddress = [name, address].filter(Boolean).join("\n");
  const digits = phone?.replace(/[^\d+]/g, "");
  return [
    name && h("p", { class: "order-name", dir: "auto" }, name),
    address && h("p", { class: "typed", dir: "auto" }, address),
    address && h("div", {}, copyButton(postalAddress, "Copy address", { class: LINK_STYLE })),
    email &&
      h("p", {}, h("a", { href: `mailto:${encodeURIComponent(email)}` }, h("bdi", {}, email))),
    phone && h("p", {}, h("a", { href: `tel:${digits}` }, h("bdi", {}, phone))),
  ];
}

/** Return the taxes that an order's prices contain, as pairs of label and amount. */
export function includedTaxes({ tax, taxes, prices_include_tax: isIncluded = true }) {
  if (!isIncluded || tax === undefined) return [];
  if (!taxes) return [["Tax included", tax]];
  return taxes.map((each) => [`Tax included (${formatPercent(each.rate)})`, each.tax]);
}

/** Say what staff should do about a refund that Stripe could not send. */
function adviceAfterFailure({ payment }, { status, failure, disputed }) {
  if (payment?.test && status !== "pending") return "It was a test payment, so do not pay.";
  if (status === "done") return null;
  if (disputed) {
    return (
      "The customer has started a chargeback, so do not pay: they could get the money twice. " +
      "Answer the dispute in Stripe's dashboard. If you win, refund them there. If you lose, " +
      "mark this refund as settled."
    );
  }
  if (status === "due") return "Send the money another way, then mark it as refunded.";
  if (hadServerError({ failure })) {
    return (
      "Stripe may still send it, so do not pay another way. If this lasts, ask Stripe's support " +
      "about the request. If they confirm that it had no effect, refund this amount in Stripe's " +
      "dashboard. If you cannot, you can mark it as settled after a day."
    );
  }
  return "The shop keeps trying, so do not pay another way.";
}

/** Say why a refund waits at Stripe, and what staff can do. */
function describeWait(reason) {
  const texts = {
    insufficient_funds: "Your balance at Stripe is too low for this refund. Add funds there.",
    requires_action: "Stripe has asked the customer for their bank details, and waits for them.",
  };
  const text = texts[reason] ?? `This refund waits at Stripe (${isolateText(reason)}).`;
  return `${text} Stripe may still send the money, so do not pay another way.`;
}

/** List the parts of a refund, for example "2 × Tea (restocked) · Shipping". */
function describeRefund(order, refund) {
  const { amount, lines, shipping, fee = 0 } = refund;
  if (lines.length === 0 && shipping === 0)
    return amount === order.total ? "The whole payment" : "Part of the payment";
  const extra = extraAmountOf(refund);
  return [
    lines.length > 0 && listUnits(lines, order.lines) + describeRestock(order, refund),
    shipping > 0 && "Shipping",
    fee > 0 && `Return fee of ${formatMoney(fee, order)} kept`,
    extra > 0 && `Extra amount of ${formatMoney(extra, order)}`,
  ]
    .filter(Boolean)
    .join(" · ");
}

/** Say whether a refund's units are back in stock. Its `restock` leaves out exchanged units. */
function describeRestock({ copies = [] }, { lines, restock }) {
  if (restock !== false) return restock ? " (restocked)" : "";
  const returned = copies.flatMap((copy) => (copy.restock_returned && copy.returned) || []);
  return lines.some(({ item }) => returned.some((each) => each.item === item))
    ? " (exchanged units were already restocked by the exchange)"
    : " (not restocked)";
}

export function card(name, title, ...children) {
  const id = `order-${name}`;
  return h(
    "section",
    { class: "card", "aria-labelledby": id },
    h("header", { class: "card-head" }, h("h2", { id, class: "card-title" }, title)),
    children,
  );
}
