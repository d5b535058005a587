// The page of one order: its lines, customer, payment, refunds, history and available actions.

import { newIdempotencyKey } from "../../lib/api.js";
import { h, icon, KeyedList, setChildren, setText } from "../../lib/dom.js";
import { formatMoney } from "../../lib/format.js";
import { isOwedOnDelivery } from "../../lib/order_state.js";
import { getItems } from "../items/item_api.js";
import { countPlainUnits } from "../personal_text/line_texts.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { attempt, Submission } from "../widgets/requests.js";
import { orderWithdrawals } from "../withdrawals/withdrawals.js";
import { resolveAlias } from "./aliases.js";
import { loadAppTitles } from "./app_titles.js";
import { customerCard, notesCard } from "./customer_card.js";
import { requestName, resumeExchange } from "./exchanges/exchange_request.js";
import { paymentCard, shippingCard } from "./fulfilment_cards.js";
import { linesCard } from "./lines_card.js";
import { getOrder } from "./order_api.js";
import { card, LINK_STYLE } from "./order_card.js";
import { copiesNotice, exchangeProblems, problemNotice } from "./order_copies.js";
import { canChangeTexts } from "./order_corrections.js";
import { documentList } from "./order_documents.js";
import { historyList } from "./order_history.js";
import { orderName, otherHolds, paymentBadge, statusBadges } from "./order_labels.js";
import { paymentNotices } from "./order_payment_notices.js";
import { refundsCard } from "./refunds_card.js";
import { holdWarning } from "./shipping_dialog.js";
import { holdsOf, isHeldFor, problemHolds } from "./shipping_holds.js";
import { mainSteps, problemSteps } from "./steps/order_steps.js";
import { UndeliveredMail } from "./undelivered_mail.js";

const REFRESH_MS = 5_000;

/**
 * The view of one order. It calls `retitle()` once its title is known. `editSteps(order)` returns
 * the steps that change the order's items.
 */
export class OrderDetail {
  title = "Order";
  #shownSignature = "";
  #earlierWithdrawals = new Map(); // The panels of the purchase's earlier orders, by id.
  #thumbnails = new Map(); // By item.
  #textFields = new Map(); // By item. It is undefined if the item has none, or is being fetched.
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

  /** Look up the items of units without a text, because the order does not say if they take one. */
  async #loadTextFields(order) {
    const ids = order.lines
      .filter((line) => countPlainUnits(line) > 0 && !this.#textFields.has(line.item))
      .map(({ item }) => item);
    if (ids.length === 0 || !canChangeTexts(order)) return;
    for (const id of ids) this.#textFields.set(id, undefined);
    const items = await attempt(() => getItems(ids, this.account.hasPermission("catalogue")));
    for (const id of ids) {
      if (items) this.#textFields.set(id, items.get(id)?.text_field);
      else this.#textFields.delete(id); // The next refresh tries again.
    }
    if (items && this.order) this.#show(this.order);
  }

  #ownerOf({ user }) {
    return this.#usernames.get(user) ?? user;
  }

  #show(order) {
    const owner = this.#ownerOf(order);
    this.#loadTextFields(order);
    const fields = [...this.#textFields.values()].filter(Boolean);
    const signature = JSON.stringify([
      order,
      this.original?.id,
      owner,
      this.appTitles ?? [],
      fields,
    ]);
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
      isPacker
        ? packerNotices(order, this.account)
        : paymentNotices(order, this.shop, this.appTitles),
      copiesNotice(order, this.original),
    ];
    setChildren(this.notices, warnings, problems, notices);
    this.notices.hidden = !this.notices.hasChildNodes();
    const focused = this.actions.contains(document.activeElement);
    const { buttons, more } = mainSteps(order, this.account, this.appTitles);
    this.buttonSteps.show(buttons);
    this.menuSteps.show(more);
    if (focused && !this.actions.contains(document.activeElement)) this.#focusStep();
    this.#showCards(order, owner);
    this.slips.show([order], this.account);
  }

  #showCards(order, owner) {
    const { shop, account, original, appTitles } = this;
    const stepButtons = (steps, className) => this.#stepButtons(steps, className);
    const page = { shop, account, stepButtons };
    setChildren(
      this.lines,
      linesCard(order, page, this.#thumbnails, this.#textFields, this.editSteps),
    );
    const customer = customerCard(order, page, owner, () => this.#load());
    if (account.isPacker) {
      setChildren(this.side, customer, shippingCard(order, page));
      return;
    }
    const documents = documentList(order, shop.info, (steps) => stepButtons(steps));
    setChildren(this.records, refundsCard(order, page), card("documents", "Documents", documents));
    setChildren(
      this.side,
      customer,
      notesCard(order, page, appTitles),
      shippingCard(order, page),
      paymentCard(order, page),
      card("history", "History", historyList(order, owner, shop, original, appTitles)),
    );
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
}

/** Create the notices that a packer gets in place of those about the payment. */
function packerNotices(order, account) {
  const advice = "Only somebody with the permission Orders can decide when it ships.";
  const title = `Collect ${formatMoney(order.total, order)}`;
  return [
    isHeldFor(order, account) && warningNotice("Do not pack this order yet", advice),
    isOwedOnDelivery(order) && warningNotice(title, "The customer pays on delivery."),
  ];
}
