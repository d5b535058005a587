// One order: what is in it, who gets it, what has become of it, and what comes next.

import { ApiError, newKey } from "../lib/api.js";
import { KeyedList, fill, h, setText } from "../lib/dom.js";
import { money, plural } from "../lib/format.js";
import { copyButton } from "../lib/copying.js";
import { errorNotice } from "./error_notice.js";
import { getOrder } from "./order_calls.js";
import { stepsOf } from "./order_steps.js";
import { CHANGES, badges, isGuest, orderName, stateOf, userName } from "./order_words.js";
import { customerAddress } from "./people.js";
import { picture } from "./pictures.js";
import { UndeliveredMail } from "./undelivered_mail.js";

const REFRESH_MS = 5_000;

/** The view; `retitle()` is called once its title is known. */
export class OrderDetail {
  title = "Order";
  #shown = "";
  #timer = 0;
  #busy = false;

  constructor(id, { shop, slips, person, back, retitle }) {
    Object.assign(this, { id, shop, slips, person, retitle });
    this.lead = h("a", { class: "back-link", href: back }, picture("back"), "Orders");
    this.problem = h("div", { role: "alert" });
    this.beside = h("div", { class: "row-s" });
    this.steps = h("div", { class: "row-s", role: "group", "aria-label": "What to do" });
    this.actions = this.steps;
    this.stepList = new KeyedList(
      this.steps,
      ({ name }) => name,
      (step) => this.#makeStep(step),
    );
    this.lines = h("div", {});
    this.side = h("div", { class: "order-side" });
    this.body = h("div", { class: "two-columns", hidden: true }, this.lines, this.side);
    this.wait = h("p", { class: "muted", role: "status" }, "Looking for the order …");
    this.mail = new UndeliveredMail(shop, id);
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      this.wait,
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
      // The answer to a step may have overtaken this one.
      if (!this.#busy && this.order === before) this.#show(order);
      await this.mail.load();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (!this.order) fill(this.wait, errorNotice(error));
    }
  }

  #show(order) {
    const said = JSON.stringify(order);
    if (said === this.#shown || !this.element.isConnected) return;
    this.#shown = said;
    this.order = order;
    this.wait.hidden = true;
    this.body.hidden = false;
    this.title = `Order ${orderName(order)}`;
    this.retitle();
    fill(
      this.beside,
      badges(order),
      h("span", { class: "muted" }, this.shop.when(order.placed_at)),
    );
    const focused = this.steps.contains(document.activeElement);
    const steps = stepsOf(order, this.person);
    this.stepList.show(steps.filter(({ aside }) => !aside));
    if (focused && !this.steps.contains(document.activeElement)) this.#focusStep();
    fill(this.lines, this.#lines(order));
    fill(
      this.side,
      this.#customer(order),
      this.#shipment(order),
      this.#payment(
        order,
        steps.find(({ aside }) => aside),
      ),
      this.#history(order),
    );
    this.slips.show([order]);
  }

  // --- What to do ---------------------------------------------------------------------

  #makeStep(step) {
    const button = h(
      "button",
      { type: "button", class: "button small", "data-step": step.name },
      step.label,
    );
    const row = {
      step,
      element: button,
      update: (now) => {
        row.step = now;
        setText(button, now.label);
        button.className = `button ${now.look}`;
      },
    };
    button.addEventListener("click", () => this.#take(row.step, button));
    return row;
  }

  async #take(step, button) {
    if (this.#busy) return;
    this.#busy = true;
    this.problem.replaceChildren();
    button.setAttribute("aria-busy", "true");
    let [failed, order] = [false, null];
    try {
      await step.take(
        (now) => {
          order = now;
          if (!this.#busy) this.#done(now); // A dialog was open meanwhile.
        },
        { key: newKey() },
      );
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      failed = true;
      fill(this.problem, errorNotice(error));
    } finally {
      this.#busy = false;
      button.removeAttribute("aria-busy");
    }
    if (order) this.#done(order);
    else if (failed) this.#load();
  }

  #done(order) {
    this.#show(order);
    if (document.activeElement === document.body) this.#focusStep();
  }

  #focusStep() {
    this.steps.firstChild.focus({ preventScroll: true });
  }

  // --- What it is ---------------------------------------------------------------------

  #lines(order) {
    const { lines, total, shipping, tax } = order;
    const sum = (label, amount, classes = "") =>
      h(
        "tr",
        { class: classes },
        h("th", { scope: "row", colspan: 2 }, label),
        h("td", { class: "num" }, money(amount, order)),
      );
    const pieces = lines.reduce((all, { quantity }) => all + quantity, 0);
    return card(
      "lines",
      plural(pieces, "piece"),
      h(
        "table",
        { class: "table order-lines", "aria-label": "Lines" },
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            ["Quantity", "Item", "Amount"].map((title, index) =>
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
                  quantity > 1 && ` · ${money(price, order)} each`,
                ),
              ),
              h("td", { class: "num" }, money(price * quantity, order)),
            ),
          ),
        ),
        h(
          "tfoot",
          {},
          shipping === undefined ? null : sum("Shipping", shipping),
          sum("Total", total, "order-total"),
          tax === undefined ? null : sum("of which tax", tax, "faint"),
        ),
      ),
    );
  }

  #history({ changes = [], delivery, placed_at: placedAt, user }) {
    const words = { ...CHANGES, ...(delivery === "returned" && { cancelled: "Taken back" }) };
    const entry = (at, what, by, note, internalNote) =>
      h(
        "li",
        {},
        h("span", { class: "change-what" }, what),
        h(
          "span",
          { class: "muted small" },
          `${this.shop.when(at)} · `,
          by ? h("bdi", {}, by) : "by itself",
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
          .map(({ at, by, what, note, internal_note: internalNote }) =>
            entry(at, words[what] ?? what, by && userName(by), note, internalNote),
          ),
        entry(placedAt, "Ordered", userName(user), null),
      ),
    );
  }

  #customer({ contact = {}, user }) {
    const { name, email, address, phone, note } = contact;
    const theirs = this.person.may("customers")
      ? customerAddress(user)
      : `#orders?${new URLSearchParams({ show: "all", find: user })}`;
    const paper = [name, address].filter(Boolean).join("\n");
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
            picture("warning"),
            h(
              "div",
              {},
              h("p", { class: "title" }, "They say"),
              h("p", { class: "typed", dir: "auto" }, note),
            ),
          ),
        name && h("p", { class: "order-name", dir: "auto" }, name),
        address && h("p", { class: "typed", dir: "auto" }, address),
        paper && h("div", {}, copyButton(paper, "Copy the address")),
        email &&
          h("p", {}, h("a", { href: `mailto:${encodeURIComponent(email)}` }, h("bdi", {}, email))),
        phone &&
          h("p", {}, h("a", { href: `tel:${phone.replace(/[^\d+]/g, "")}` }, h("bdi", {}, phone))),
        h(
          "p",
          { class: "small" },
          isGuest(user) || !user
            ? userName(user)
            : ["Account ", h("a", { href: theirs }, h("bdi", {}, user))],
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
    const words = payment
      ? [`${money(payment.amount, order)} by `, h("bdi", {}, payment.reference)]
      : payBy
        ? `${stateOf(order)[0]}: its stock is held until ${this.shop.deadline(payBy)}.`
        : "None is noted.";
    const back = { due: "It has to be paid back.", done: "It has been paid back." }[
      payment?.refund
    ];
    return card(
      "payment",
      "Payment",
      h(
        "div",
        { class: "card-pad stack-s wrap-anywhere" },
        h("p", {}, words),
        step && h("div", {}, this.#makeStep(step).element),
        back && h("p", { class: payment.refund === "due" ? "field-error" : "muted" }, back),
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
