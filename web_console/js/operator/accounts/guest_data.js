// The card in which staff find, download and erase the data of a guest.

import { ApiError, api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatMoney, isolateText, plural } from "../../lib/format.js";
import { EMAIL_INPUT, normaliseEmail } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { errorNotice } from "../error_notice.js";
import { openFormDialog, TextField } from "../form_dialog.js";
import { listOrders, orderName, statusBadges } from "../orders/order_labels.js";
import { section, table } from "../sections.js";

/** The card "Guests". It needs the permissions `customers` and `orders`. */
export class GuestData {
  #searches = 0;

  constructor(shop) {
    this.shop = shop;
    this.input = h("input", {
      class: "input",
      ...EMAIL_INPUT,
      "aria-label": "Guest's email address",
      placeholder: "Email address",
      autocomplete: "off",
      required: true,
    });
    this.button = h("button", { type: "submit", class: "button" }, "Find");
    this.results = h("div", { role: "status" });
    const onsubmit = (event) => {
      event.preventDefault();
      this.find(this.input.value);
    };
    this.element = section(
      "guests",
      "Guests",
      "Download or erase the data of someone who ordered without an account.",
      this.results,
      h("form", { role: "search", "aria-label": "Guests", onsubmit }, this.input, this.button),
    );
  }

  /** Show the orders that guests have placed with an email address. */
  async find(text) {
    const email = normaliseEmail(text);
    this.input.value = email;
    this.#searches += 1;
    const search = this.#searches;
    const show = (content) => search === this.#searches && setChildren(this.results, content);
    this.button.setAttribute("aria-busy", "true");
    try {
      await this.shop.ready;
      show(this.#orderList(email, (await loadData(email)).orders));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      show(h("div", { class: "card-pad" }, errorNotice(error, { read: true })));
    } finally {
      this.button.removeAttribute("aria-busy");
    }
  }

  #orderList(email, orders) {
    if (orders.length === 0)
      return h("p", { class: "card-pad muted" }, "No guest's order has this email address.");
    const button = (label, className, onclick) =>
      h("button", { type: "button", class: `button ${className}`, onclick }, label);
    return [
      table(
        "The guest's orders",
        ["Order", "Name", "Date", "Total", "Status"],
        orders.map((order) => [
          h("a", { href: `#orders/${encodeURIComponent(order.id)}` }, orderName(order)),
          h("bdi", {}, order.contact.name ?? "–"),
          this.shop.formatDateTime(order.placed_at),
          formatMoney(order.total, order),
          h("span", { class: "row-s" }, statusBadges(order)),
        ]),
      ),
      h(
        "div",
        { class: "card-pad row-s" },
        button("Download data …", "", () => download(email)),
        button("Erase data …", "quiet away", () => this.#erase(email, orders)),
      ),
    ];
  }

  #erase(email, orders) {
    openFormDialog({
      title: `Erase the data of ${isolateText(email)}?`,
      description:
        `This cannot be undone. Names, addresses and staff notes are removed from ` +
        `${plural(orders.length, "order")}, and the private links stop working. Invoices and ` +
        "withdrawals keep the guest's details for as long as you must keep them.",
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
      send: () => erase(email, orders),
      done: () => {
        toast(`The data of ${isolateText(email)} was erased.`);
        this.find(email);
        this.input.focus();
      },
    });
  }
}

async function loadData(email) {
  const data = { email, orders: [], documents: [], withdrawals: [] };
  let before;
  do {
    const page = await api("POST", "/guests/export", { body: { email, before } });
    // A server of release 0.7.0 sends only the orders.
    if (!page.documents)
      throw new ApiError("unavailable", "The shop is still being upgraded. Try again later.");
    for (const part of ["orders", "documents", "withdrawals"]) data[part].push(...page[part]);
    before = page.next;
  } while (before);
  return data;
}

/** Erase a guest's data. If that fails because of open orders, name them. */
async function erase(email, orders) {
  try {
    await api("POST", "/guests/erase", { body: { email } });
  } catch (error) {
    if (!error.details?.orders) throw error;
    const open = error.details.orders.map((id) => orders.find((each) => each.id === id) ?? { id });
    throw new ApiError(error.code, `${error.message} Still open: ${listOrders(open)}.`);
  }
}

function download(email) {
  openFormDialog({
    title: `Download the data of ${isolateText(email)}?`,
    description:
      "The file has the guest's orders, invoices, credit notes and withdrawals, without staff " +
      "notes. Send it only to this email address, because the person who asked may not be the guest.",
    confirmLabel: "Download",
    send: () => loadData(email),
    done: (data) => {
      const file = new Blob([JSON.stringify(data, null, 2)], { type: "application/json" });
      const link = h("a", { href: URL.createObjectURL(file), download: `${email}.json` });
      link.click();
      setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
    },
  });
}
