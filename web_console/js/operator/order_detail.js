// The page of one order: its lines, customer, payment, history and available actions.

import { ApiError, newIdempotencyKey } from "../lib/api.js";
import { copyButton } from "../lib/clipboard.js";
import { h, KeyedList, setChildren, setText } from "../lib/dom.js";
import { formatMoney, plural } from "../lib/format.js";
import { customerUrl } from "./customers.js";
import { errorNotice } from "./error_notice.js";
import { icon } from "./icons.js";
import { getOrder } from "./order_api.js";
import {
  CHANGE_LABELS,
  displayName,
  isGuest,
  orderName,
  statusBadges,
  statusLabel,
} from "./order_labels.js";
import { availableSteps } from "./order_steps.js";
import { UndeliveredMail } from "./undelivered_mail.js";

const REFRESH_MS = 5_000;

/** The view of one order. It calls `retitle()` once its title is known. */
export class OrderDetail {
  title = "Order";
  #shownSignature = "";
  #timer = 0;
  #busy = false;

  constructor(id, { shop, slips, account, backUrl, retitle }) {
    Object.assign(this, { id, shop, slips, account, retitle });
    this.backLink = h("a", { class: "back-link", href: backUrl }, icon("back"), "Orders");
    this.problem = h("div", { role: "alert" });
    this.badges = h("div", { class: "row-s" });
    this.steps = h("div", { class: "row-s", role: "group", "aria-label": "Actions" });
    this.actions = this.steps;
    this.stepList = new KeyedList(
      this.steps,
      ({ name }) => name,
      (step) => this.#makeStep(step),
    );
    this.lines = h("div", {});
    this.side = h("div", { class: "order-side" });
    this.body = h("div", { class: "two-columns", hidden: true }, this.lines, this.side);
    this.loading = h("p", { class: "muted", role: "status" }, "Loading order …");
    this.mail = new UndeliveredMail(shop, id);
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      this.loading,
      this.mail.element,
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
    if (this.#busy || (document.hidden && this.order)) return;
    try {
      await this.shop.ready;
      const before = this.order;
      const order = await getOrder(this.id);
      // The response to an action may have brought a newer order in the meantime.
      if (!this.#busy && this.order === before) this.#show(order);
      await this.mail.load();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (!this.order) setChildren(this.loading, errorNotice(error));
    }
  }

  #show(order) {
    const signature = JSON.stringify(order);
    if (signature === this.#shownSignature || !this.element.isConnected) return;
    this.#shownSignature = signature;
    this.order = order;
    this.loading.hidden = true;
    this.body.hidden = false;
    this.title = `Order ${orderName(order)}`;
    this.retitle();
    setChildren(
      this.badges,
      statusBadges(order),
      h("span", { class: "muted" }, this.shop.formatDateTime(order.placed_at)),
    );
    const focused = this.steps.contains(document.activeElement);
    const steps = availableSteps(order, this.account);
    this.stepList.show(steps.filter(({ secondary }) => !secondary));
    if (focused && !this.steps.contains(document.activeElement)) this.#focusStep();
    setChildren(this.lines, this.#lines(order));
    setChildren(
      this.side,
      this.#customer(order),
      this.#shipment(order),
      this.#payment(
        order,
        steps.find(({ secondary }) => secondary),
      ),
      this.#history(order),
    );
    this.slips.show([order]);
  }

  // --- Actions -----------------------------------------------------------------------------------

  #makeStep(step) {
    const button = h(
      "button",
      { type: "button", class: "button small", "data-step": step.name },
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

  async #runStep(step, button) {
    if (this.#busy) return;
    this.#busy = true;
    this.problem.replaceChildren();
    button.setAttribute("aria-busy", "true");
    let [failed, order] = [false, null];
    try {
      await step.run(
        (updated) => {
          order = updated;
          if (!this.#busy) this.#onUpdated(updated); // The action finished later, in a dialog.
        },
        { key: newIdempotencyKey() },
      );
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      failed = true;
      setChildren(this.problem, errorNotice(error));
    } finally {
      this.#busy = false;
      button.removeAttribute("aria-busy");
    }
    if (order) this.#onUpdated(order);
    else if (failed) this.#load();
  }

  #onUpdated(order) {
    this.#show(order);
    if (document.activeElement === document.body) this.#focusStep();
  }

  #focusStep() {
    this.steps.firstChild.focus({ preventScroll: true });
  }

  // --- Cards -------------------------------------------------------------------------------------

  #lines(order) {
    const { lines, total, shipping, tax } = order;
    const sum = (label, amount, classes = "") =>
      h(
        "tr",
        { class: classes },
        h("th", { scope: "row", colspan: 2 }, label),
        h("td", { class: "num" }, formatMoney(amount, order)),
      );
    const unitCount = lines.reduce((all, { quantity }) => all + quantity, 0);
    return card(
      "lines",
      plural(unitCount, "item"),
      h(
        "table",
        { class: "table order-lines", "aria-label": "Order items" },
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            ["Quantity", "Product", "Amount"].map((title, index) =>
              h("th", { scope: "col", class: index > 1 ? "num" : null }, title),
            ),
          ),
        ),
        h(
          "tbody",
          {},
          lines.map(({ item, name, quantity, price }) =>
            h(
              "tr",
              {},
              h("td", { class: "order-quantity" }, `${quantity} ×`),
              h(
                "th",
                { scope: "row", class: "wrap-anywhere" },
                h("bdi", {}, name),
                h(
                  "p",
                  { class: "item-id" },
                  h("bdi", { class: "mono" }, item),
                  quantity > 1 && ` · ${formatMoney(price, order)} each`,
                ),
              ),
              h("td", { class: "num" }, formatMoney(price * quantity, order)),
            ),
          ),
        ),
        h(
          "tfoot",
          {},
          shipping === undefined ? null : sum("Shipping", shipping),
          sum("Total", total, "order-total"),
          tax === undefined ? null : sum("Tax included", tax, "faint"),
        ),
      ),
    );
  }

  #history({ changes = [], delivery, placed_at: placedAt, user }) {
    const labels = { ...CHANGE_LABELS, ...(delivery === "returned" && { cancelled: "Returned" }) };
    const entry = (at, label, by, note, internalNote) =>
      h(
        "li",
        {},
        h("span", { class: "change-what" }, label),
        h(
          "span",
          { class: "muted small" },
          `${this.shop.formatDateTime(at)} · `,
          by ? h("bdi", {}, by) : "automatic",
        ),
        note && h("p", { class: "typed wrap-anywhere", dir: "auto" }, note),
        internalNote &&
          h(
            "p",
            { class: "typed wrap-anywhere" },
            h("span", { class: "badge" }, "Internal"),
            " ",
            h("bdi", {}, internalNote),
          ),
      );
    return card(
      "history",
      "History",
      h(
        "ol",
        { class: "changes" },
        changes
          .toReversed()
          .map(({ at, by, what: label, note, internal_note: internalNote }) =>
            entry(at, labels[label] ?? label, by && displayName(by), note, internalNote),
          ),
        entry(placedAt, "Ordered", displayName(user), null),
      ),
    );
  }

  #customer({ contact = {}, user }) {
    const { name, email, address, phone, note } = contact;
    const accountUrl = this.account.hasPermission("customers")
      ? customerUrl(user)
      : `#orders?${new URLSearchParams({ show: "all", find: user })}`;
    const postalAddress = [name, address].filter(Boolean).join("\n");
    return card(
      "customer",
      "Customer",
      h(
        "div",
        { class: "card-pad stack-s wrap-anywhere" },
        note &&
          h(
            "div",
            { class: "notice warn" },
            icon("warning"),
            h(
              "div",
              {},
              h("p", { class: "title" }, "Customer note"),
              h("p", { class: "typed", dir: "auto" }, note),
            ),
          ),
        name && h("p", { class: "order-name", dir: "auto" }, name),
        address && h("p", { class: "typed", dir: "auto" }, address),
        postalAddress && h("div", {}, copyButton(postalAddress, "Copy address")),
        email &&
          h("p", {}, h("a", { href: `mailto:${encodeURIComponent(email)}` }, h("bdi", {}, email))),
        phone &&
          h("p", {}, h("a", { href: `tel:${phone.replace(/[^\d+]/g, "")}` }, h("bdi", {}, phone))),
        h(
          "p",
          { class: "small" },
          isGuest(user) || !user
            ? displayName(user)
            : ["Account ", h("a", { href: accountUrl }, h("bdi", {}, user))],
        ),
      ),
    );
  }

  #shipment({ tracking }) {
    return tracking
      ? card(
          "tracking",
          "Tracking",
          h(
            "div",
            { class: "card-pad row between" },
            h("bdi", { class: "mono wrap-anywhere" }, tracking),
            copyButton(tracking, "Copy"),
          ),
        )
      : null;
  }

  #payment(order, step) {
    const { payment, pay_by: payBy } = order;
    if (!payment && !payBy && !step) return null;
    const text = payment
      ? [`${formatMoney(payment.amount, order)}, reference `, h("bdi", {}, payment.reference)]
      : payBy
        ? `${statusLabel(order)[0]}. Stock is reserved until ${this.shop.formatDeadline(payBy)}.`
        : "No payment recorded.";
    const refundText = { due: "A refund is due.", done: "The payment was refunded." }[
      payment?.refund
    ];
    return card(
      "payment",
      "Payment",
      h(
        "div",
        { class: "card-pad stack-s wrap-anywhere" },
        h("p", {}, text),
        step && h("div", {}, this.#makeStep(step).element),
        refundText &&
          h("p", { class: payment.refund === "due" ? "field-error" : "muted" }, refundText),
      ),
    );
  }
}

function card(name, title, ...children) {
  const id = `order-${name}`;
  return h(
    "section",
    { class: "card", "aria-labelledby": id },
    h("header", { class: "card-head" }, h("h2", { id, class: "card-title" }, title)),
    children,
  );
}
