// The dialogs in which staff download and erase the data of a guest.

import { ApiError, api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { isolateText } from "../../lib/format.js";
import { EMAIL_INPUT, normaliseEmail } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { Submission } from "../widgets/requests.js";
import { loadDebtWarning } from "./debt_warning.js";
import { isGuest, listOrders } from "./order_labels.js";

/** Create the buttons that download and erase a guest's data. `onErased` follows an erasure. */
export function dataButtons(email, onErased) {
  const submission = new Submission();
  const onErase = ({ currentTarget: button }) =>
    submission.run(button, () => confirmErasure(email, onErased));
  const buttons = buttonPair(() => download(email), onErase);
  return h("div", { class: "row-s" }, buttons);
}

/** Create the buttons Download data and Erase data. */
export function buttonPair(onDownload, onErase) {
  const button = (label, className, onclick) =>
    h("button", { type: "button", class: `button small ${className}`, onclick }, label);
  return [button("Download data …", "", onDownload), button("Erase data …", "quiet away", onErase)];
}

async function confirmErasure(email, onErased) {
  openFormDialog({
    title: `Erase the data of ${isolateText(email)}?`,
    notice: await loadDebtWarning({ buyer: email }, ({ user }) => isGuest(user)),
    description:
      "This cannot be undone. Names, addresses, personal texts and staff notes are removed from " +
      "all orders that were placed as a guest, and their private links stop working. The " +
      "guest's product reviews are erased too, within an hour. Invoices and withdrawals keep the " +
      "guest's details for as long as you must keep them. The address also leaves the list of " +
      "unsubscribed addresses, so remove it from your newsletter first.",
    fields: [
      new TextField("typed", "Type the email address to confirm", {
        ...EMAIL_INPUT,
        check: (text) =>
          normaliseEmail(text).toLowerCase() !== email.toLowerCase() &&
          `Type ${isolateText(email)} to confirm.`,
      }),
    ],
    confirmLabel: "Erase data",
    danger: true,
    cancelLabel: "Keep data",
    send: () => erase(email),
    done: () => {
      toast(`The data of ${isolateText(email)} was erased.`);
      onErased();
    },
  });
}

/** Load all pages of an export. */
export async function loadData(path, body) {
  const data = { ...body, orders: [], documents: [], withdrawals: [], product_reviews: [] };
  let before;
  do {
    const page = await api("POST", path, { body: { ...body, before } });
    for (const part of ["orders", "documents", "withdrawals", "product_reviews"])
      data[part].push(...page[part]);
    if (page.unsubscribe) data.unsubscribe = page.unsubscribe;
    before = page.next;
  } while (before);
  return data;
}

/** Erase a guest's data. If that fails because of open orders, name them. */
async function erase(email) {
  try {
    await api("POST", "/guests/erase", { body: { email } });
  } catch (error) {
    if (!error.details?.orders) throw error;
    const { orders } = await loadData("/guests/export", { email });
    const open = error.details.orders.map((id) => orders.find((each) => each.id === id) ?? { id });
    throw new ApiError(error.code, `${error.message} Still open: ${listOrders(open)}.`);
  }
}

function download(email) {
  openFormDialog({
    title: `Download the data of ${isolateText(email)}?`,
    description:
      "The file has the guest's orders, invoices, credit notes, withdrawals and product reviews, " +
      "without staff notes. Send it only to this email address, because the person who asked may " +
      "not be the guest.",
    confirmLabel: "Download",
    send: () => loadData("/guests/export", { email }),
    done: (data) => saveData(data, email),
  });
}

/** Have the browser save an export as a JSON file. */
export function saveData(data, name) {
  const file = new Blob([JSON.stringify(data, null, 2)], { type: "application/json" });
  const link = h("a", { href: URL.createObjectURL(file), download: `${name}.json` });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
