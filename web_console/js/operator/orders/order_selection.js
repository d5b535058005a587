// The orders that are selected in the order list, and the bulk actions on them.

import { newIdempotencyKey } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { allows, isUnshipped, stageOf } from "../../lib/order_state.js";
import { toast } from "../../lib/toast.js";
import { errorMessage, showReadErrorIn, warningNotice } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { attempt, attemptAsBusy, RequestSequence } from "../widgets/requests.js";
import { awaitsConfirmation, openPaymentsDialog } from "./bulk_payments.js";
import { isPickup, listOrders, orderName } from "./order_labels.js";
import {
  describeBilling,
  loadWithdrawalWarnings,
  openShippingDialog,
  partnerWarning,
} from "./shipping_dialog.js";
import { isHeldFor, partnersOf, problemHolds } from "./shipping_holds.js";
import { setDelivery } from "./steps/delivery_steps.js";

/** The selection. `element` is the action bar above the list, and `errors` lists failed orders. */
export class OrderSelection {
  busy = false;
  #ids = new Set();
  #orders = [];
  #dialogLoads = new RequestSequence();
  #dismissUndo = () => {}; // Dismisses the toast that offers to undo.

  /**
   * @param mainButton the page's primary button, which gives up that style to an action
   * @param pickButton the button that prints the pick list
   * @param reload an async function that reloads the order list
   */
  constructor({ shop, slips, account, mainButton, pickButton }, reload) {
    Object.assign(this, { shop, slips, account, mainButton, pickButton, reload });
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
    this.pay = h(
      "button",
      { type: "button", class: "button small", onclick: () => this.#pay() },
      "Mark as paid …",
    );
    this.print = printButton("Print packing ", "slips", () => print());
    this.errors = h("div", { role: "alert" });
    this.element = h(
      "div",
      { class: "orders-bar" },
      h("label", { class: "check" }, this.all, this.count),
      h("div", { class: "row-s" }, pickButton, this.print, this.pack, this.ship, this.pay),
    );
  }

  /**
   * Update the selection for the listed `orders` and their `rows`. `more` is true if there are
   * further pages. `areToPack` is true if the whole list can have a pick list.
   */
  show(orders, rows, more, areToPack) {
    Object.assign(this, { rows, more, areToPack });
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

  /** Return an order and its listed partners. An addition names only its original. */
  parcelOf(order) {
    const parcel = new Set([order]);
    for (const member of parcel) {
      const ids = partnersOf(member).map(({ id }) => id);
      for (const each of this.#orders) if (ids.includes(each.id)) parcel.add(each);
    }
    return [...parcel];
  }

  get selected() {
    return this.#orders.filter(({ id }) => this.#ids.has(id));
  }

  /** The selected orders, except those whose holds this account cannot pass. */
  get #movable() {
    return this.selected.filter((order) => !isHeldFor(order, this.account));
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
    this.pickButton.hidden = !this.areToPack && !selected.some(isUnshipped);
    this.print.hidden = selected.length === 0;
    this.pack.hidden = !this.#movable.some(hasDelivery("open"));
    this.ship.hidden = !this.#movable.some(canLeave);
    this.pay.hidden = !(
      selected.some(awaitsConfirmation) &&
      this.account.hasPermission("payments") &&
      !this.account.isPacker // A packer does not get the totals to confirm.
    );
    const buttons = [this.pack, this.ship, this.pay, this.mainButton];
    const primary = buttons.find(({ hidden }) => !hidden);
    for (const button of buttons) button.classList.toggle("primary", button === primary);
    if (this.element.isConnected) this.slips.show(selected, this.account);
  }

  async #pack() {
    if (this.busy) return;
    const orders = this.#movable.filter(hasDelivery("open"));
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
    const orders = this.#movable.filter(canLeave);
    const pickups = this.#movable.filter(hasDelivery("open")).filter(isPickup);
    const notice = await this.prepareDialog(this.ship, () =>
      loadWithdrawalWarnings(this.account, orders),
    );
    if (!notice) return;
    openShippingDialog(orders, {
      title: `Ship ${plural(orders.length, "order")}?`,
      notice: [partnerWarning(orders), pickupWarning(pickups), collectionWarning(orders), notice],
      description:
        "Customers will see that their order has shipped, and get an email if email is set up. " +
        `You can add a tracking number on each order's page. ${describeBilling(orders)}`,
      confirmLabel: "Mark as shipped",
      send: () => this.#mark(orders, "shipped"),
      done: (shipped) => {
        if (shipped.length) toast(`${plural(shipped.length, "order")} shipped.`);
      },
    });
  }

  #pay() {
    if (this.busy) return;
    openPaymentsDialog(this.selected, this.shop, (orders, action) =>
      this.#applyToEach(orders, action),
    );
  }

  /** Clean up when the user leaves the order list. */
  stop() {
    this.#dismissUndo();
  }

  /** Set the delivery status of each order, and resolve to the orders that were updated. */
  #mark(orders, delivery) {
    const mark = (order) => setDelivery(order, delivery, { key: newIdempotencyKey() });
    return this.#applyToEach(orders, mark);
  }

  /** Run an action on each order in turn, and resolve to its results. Failed orders are listed. */
  async #applyToEach(orders, action) {
    this.busy = true;
    this.#dismissUndo();
    this.errors.replaceChildren();
    this.pack.setAttribute("aria-busy", "true");
    const [updated, errors] = [[], []];
    for (const order of orders) {
      const listError = (error) =>
        errors.push(h("li", {}, `Order ${orderName(order)}: ${errorMessage(error)}`));
      await attempt(async () => {
        updated.push(await action(order));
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
      this.errors.scrollIntoView({ block: "center" });
    }
    return updated;
  }
}

/** Create a button for the bar. A phone has room only for the `end` of its label. */
export function printButton(start, end, onclick) {
  const label = [h("span", { class: "long-label" }, start), h("span", { class: "label-end" }, end)];
  const attributes = { type: "button", class: "button small", onclick };
  return h("button", attributes, icon("print"), h("span", {}, label));
}

/** Return a predicate for placed orders that have the given delivery status and may move on. */
function hasDelivery(expected) {
  return (order) => allows(order, "ship") && stageOf(order) === expected;
}

/** Return whether an order may be marked as shipped. A pickup must be ready to collect first. */
function canLeave(order) {
  return hasDelivery("packed")(order) || (hasDelivery("open")(order) && !isPickup(order));
}

function pickupWarning(orders) {
  const text = `Mark ${listOrders(orders)} as packed instead, which means ready to collect.`;
  return orders.length > 0 && warningNotice("Pickups are not included", text);
}

function collectionWarning(orders) {
  const pickups = orders.filter(isPickup);
  const text = `This marks ${listOrders(pickups)} as collected. Untick any that is still waiting.`;
  return pickups.length > 0 && warningNotice("Pickups are included", text);
}
