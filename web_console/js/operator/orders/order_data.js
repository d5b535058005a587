// @ts-check
// The buttons that download and erase the personal data of an order without an email address.

import { GUEST_PREFIX } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { buttonPair, loadData, saveData } from "./data_files.js";
import { debtWarning } from "./debt_warning.js";
import { nameOpenOrders } from "./erasure_refusal.js";
import { copiesNotice } from "./order_copies.js";
import { isGuest, orderName } from "./order_labels.js";

/**
 * Create the buttons, or none if the data belongs to a buyer's or an account's page.
 *
 * @param {Api.Order} order
 * @param {{ hasPermission(name: string): boolean }} account
 * @param {() => void} onErased
 */
export function orderDataButtons(order, account, onErased) {
  const { id, user, contact, changes, lines } = order;
  const hasData =
    contact || changes?.some((each) => each.internal_note) || lines.some((line) => line.texts);
  const isAllowed = account.hasPermission("customers") && account.hasPermission("orders");
  const [path, name] = [`/orders/${encodeURIComponent(id)}`, orderName(order)];
  if (isAllowed && user === GUEST_PREFIX) return [eraseAgainButton(path, name, onErased)];
  if (!hasData || !isAllowed || contact?.email || !isGuest(user)) return [];
  const download = () =>
    openFormDialog({
      title: `Download the data of order ${name}?`,
      description:
        "The file has the order, its invoices, credit notes and product reviews, and any " +
        "withdrawals that name it, without staff notes. Make sure that the person who asked is " +
        "the customer.",
      confirmLabel: "Download",
      send: () => loadData(`${path}/export`, {}),
      done: (data) => saveData(data, `order-${name}`),
    });
  const erase = () =>
    openFormDialog({
      title: `Erase the data of order ${name}?`,
      description:
        "This cannot be undone. Names, addresses, the phone number, notes, personal texts and a " +
        "typed payment reference are removed from this order, but not from the customer's other " +
        "orders. Its product reviews are erased too, within a minute. Invoices and withdrawals " +
        "keep the customer's details for as long as you must keep them.",
      notice: [debtWarning([order]), relatedOrdersWarning(order)],
      confirmLabel: "Erase data",
      danger: true,
      cancelLabel: "Keep data",
      send: () => api("POST", `${path}/erase`, { body: {} }).catch(nameOpenOrders),
      done: () => {
        toast(`The data of order ${name} was erased.`);
        onErased();
      },
    });
  return buttonPair(download, erase);
}

/** @param {string} path @param {string} name @param {() => void} onErased */
function eraseAgainButton(path, name, onErased) {
  const onclick = () =>
    openFormDialog({
      title: `Erase order ${name} again?`,
      description:
        "This removes any notes and typed payment reference that the order has gained since its " +
        "customer's data was erased. It cannot be undone.",
      confirmLabel: "Erase again",
      danger: true,
      send: () => api("POST", `${path}/erase`, { body: {} }).catch(nameOpenOrders),
      done: () => {
        toast(`Order ${name} was erased again.`);
        onErased();
      },
    });
  return h("button", { type: "button", class: "button small quiet", onclick }, "Erase again …");
}

/** Point to an order's original and copies, which no search finds if the buyer gave no name. */
function relatedOrdersWarning(/** @type {Api.Order} */ order) {
  const links = copiesNotice(order);
  const text = "They can have the same details and personal texts. Erase each on its own page.";
  return links && [warningNotice("Erase the related orders too", text), links];
}
