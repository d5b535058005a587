// The orders that are selected in the order list, and the bulk actions on them.

import { newIdempotencyKey } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { showReadErrorIn } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { attempt, attemptAsBusy, RequestSequence } from "../widgets/requests.js";
import { orderName } from "./order_labels.js";
import { loadWithdrawalWarnings, openShippingDialog, partnerWarning } from "./shipping_dialog.js";
import { mayShip, problemHolds } from "./shipping_holds.js";
import { setDelivery } from "./steps/delivery_steps.js";

/** The selection. `element` is the action bar above the list, and `errors` lists failed orders. */
export class OrderSelection {
  busy = false;
  #ids = new Set();
  #orders = [];
  #dialogLoads = new RequestSequence();
  #dismissUndo = () => {}; // Dismisses the toast that offers to undo.

  /**
   * @param mainButton the page's primary button, which gives up that style to Pack or Ship
   * @param reload an async function that reloads the order list
   */
  constructor({ slips, account, mainButton }, reload) {
    Object.assign(this, { slips, account, mainButton, reload });
    this.all = h("input", {
      type: "checkbox",
      onchange: () => this.select(this.#orders, this.all.checked),
    });
    this.count = h("span", {});
    this.pack = h(
      "button",
      {
        type: "button",
        class: "button small primary",
        onclick: () => this.#pack(),
      },
      "Mark as packed",
    );
    this.ship = h(
      "button",
      {
        type: "button",
        class: "button small",
        onclick: () => this.#ship(),
      },
      "Mark as shipped …",
    );
    this.tools = h(
      "div",
      { class: "row-s" },
      h(
        "button",
        {
          type: "button",
          class: "button small",
          onclick: () => print(),
        },
        icon("print"),
        h("span", { class: "long-label" }, "Print packing slips"),
      ),
      this.pack,
      this.ship,
    );
    this.errors = h("div", { role: "alert" });
    this.element = h(
      "div",
      { class: "orders-bar" },
      h("label", { class: "check" }, this.all, this.count),
      this.tools,
    );
  }

  /**
   * Update the selection for the listed `orders` and their `rows`. `more` is true if there are
   * further pages.
   */
  show(orders, rows, more) {
    Object.assign(this, { rows, more });
    this.#orders = orders;
    const listedIds = new Set(orders.map(({ id }) => id));
    for (const id of this.#ids) if (!listedIds.has(id)) this.#ids.delete(id);
    this.#draw();
  }

  select(orders, selected) {
    for (const { id } of orders) {
      if (selected) this.#ids.add(id);
      else this.#ids.delete(id);
    }
    this.#draw();
  }

  get selected() {
    return this.#orders.filter(({ id }) => this.#ids.has(id));
  }

  #draw() {
    const orders = this.#orders;
    const { selected } = this;
    for (const { id } of orders) this.rows.get(id).select(this.#ids.has(id));
    this.all.checked = selected.length > 0 && selected.length === orders.length;
    this.all.indeterminate = selected.length > 0 && selected.length < orders.length;
    setText(
      this.count,
      selected.length
        ? `${selected.length} selected`
        : `${plural(orders.length, "order")}${this.more ? " and more" : ""}`,
    );
    this.element.hidden = orders.length === 0;
    this.tools.hidden = selected.length === 0;
    this.pack.hidden = !selected.some(hasDelivery("open"));
    this.ship.hidden = !selected.some(hasDelivery("packed"));
    this.ship.classList.toggle("primary", this.pack.hidden);
    this.mainButton.classList.toggle("primary", this.pack.hidden && this.ship.hidden);
    if (this.element.isConnected) this.slips.show(selected, this.account);
  }

  async #pack() {
    if (this.busy) return;
    const orders = this.#selectedOrders("open");
    const send = () => this.#mark(orders, "packed");
    const done = (packed) => {
      if (packed.length === 0) return;
      this.#dismissUndo = toast(
        `${plural(packed.length, "order")} packed.`,
        ["Undo", () => this.#mark(packed, "open")],
        { persistent: this.element.isConnected },
      );
    };
    const title = `Pack ${plural(orders.length, "order")}?`;
    const notice = partnerWarning(orders);
    if (!notice && orders.flatMap(problemHolds).length === 0) done(await send());
    else openShippingDialog(orders, { title, notice, confirmLabel: "Mark as packed", send, done });
  }

  /**
   * Resolve to the result of `load`, which a dialog needs, with `button` marked as busy meanwhile.
   *
   * Resolve to null if the user has moved on by then. A late dialog could be confirmed by accident.
   */
  async prepareDialog(button, load) {
    if (button.hasAttribute("aria-busy")) return null;
    const describeSelection = () => this.selected.map(({ id }) => id).join();
    const before = describeSelection();
    const isOutdated = this.#dialogLoads.start();
    this.errors.replaceChildren();
    const result = await attemptAsBusy(button, load, showReadErrorIn(this.errors));
    const isVisible = this.element.isConnected && !document.querySelector("dialog[open]");
    return isVisible && !isOutdated() && describeSelection() === before ? result : null;
  }

  /** Ask for confirmation first, because shipping notifies the customers and cannot be undone. */
  async #ship() {
    const orders = this.#selectedOrders("packed");
    const notice = await this.prepareDialog(this.ship, () => loadWithdrawalWarnings(orders));
    if (!notice) return;
    openShippingDialog(orders, {
      title: `Ship ${plural(orders.length, "packed order")}?`,
      notice: [partnerWarning(orders), notice],
      description:
        "Customers will see that their order has shipped, and get an email if email is set up. " +
        "You can add a tracking number on each order's page.",
      confirmLabel: "Mark as shipped",
      send: () => this.#mark(orders, "shipped"),
      done: (shipped) => {
        if (shipped.length) toast(`${plural(shipped.length, "order")} shipped.`);
      },
    });
  }

  #selectedOrders(delivery) {
    return this.selected.filter(hasDelivery(delivery));
  }

  /** Clean up when the user leaves the order list. */
  stop() {
    this.#dismissUndo();
  }

  /** Set the delivery status of each order in turn, and resolve to the orders that were updated. */
  async #mark(orders, delivery) {
    this.busy = true;
    this.#dismissUndo();
    this.errors.replaceChildren();
    this.pack.setAttribute("aria-busy", "true");
    const [updated, errors] = [[], []];
    for (const order of orders) {
      const listError = (error) =>
        errors.push(h("li", {}, `Order ${orderName(order)}: ${error.message}`));
      await attempt(async () => {
        updated.push(await setDelivery(order, delivery, { key: newIdempotencyKey() }));
        this.#ids.delete(order.id);
      }, listError);
    }
    this.busy = false;
    this.pack.removeAttribute("aria-busy");
    await this.reload();
    if (errors.length) {
      setChildren(
        this.errors,
        h(
          "div",
          { class: "notice bad" },
          icon("warning"),
          h("ul", { class: "wrap-anywhere" }, errors),
        ),
      );
    }
    return updated;
  }
}

/** Return a predicate for placed orders that have the given delivery status and may move on. */
function hasDelivery(expected) {
  return (order) => mayShip(order) && (order.delivery ?? "open") === expected;
}
