// @ts-check
// The dialogs in which staff download and erase the data that belongs to an email address.

import { api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { isolateText } from "../../lib/format.js";
import { EMAIL_INPUT } from "../../lib/input.js";
import { buttonPair, loadAccountData, loadData, saveData } from "../orders/data_files.js";
import { loadDebtWarning } from "../orders/debt_warning.js";
import { nameOpenOrders } from "../orders/erasure_refusal.js";
import { isGuest } from "../orders/order_labels.js";
import { showReadErrorIn } from "../widgets/error_notice.js";
import { CheckboxField, openFormDialog, TextField } from "../widgets/form_dialog.js";
import { Submission } from "../widgets/requests.js";
import { formatList } from "../widgets/words.js";
import { describeKeptOrders } from "./kept_orders.js";
import { findUsersOf, isSameAddress } from "./owners.js";

/**
 * @typedef {object} Person
 * @property {string} email
 * @property {string[]} guests the guests who have orders with the address
 * @property {CheckboxField[]} accounts a box for each account, named after it
 */

const KEPT =
  "Invoices and withdrawals keep the customer's details for as long as you must keep them.";

/**
 * Create the buttons that download and erase an address's data.
 *
 * @param {string} email
 * @param {(report: HTMLElement) => void} onErased gets a notice of what is gone and what remains
 */
export function dataButtons(email, onErased) {
  const submission = new Submission();
  const problem = h("div", { role: "alert" });
  /** @param {(person: Person) => unknown} open */
  const onClick = (open) => (/** @type {{ currentTarget: Element }} */ event) => {
    problem.replaceChildren();
    const findAndOpen = async () => open(await findPerson(email));
    return submission.run(event.currentTarget, findAndOpen, showReadErrorIn(problem));
  };
  const erase = onClick((person) => confirmErasure(person, onErased));
  const buttons = buttonPair(onClick(confirmDownload), erase);
  return h("div", {}, problem, h("div", { class: "row-s" }, buttons));
}

/** @returns {Promise<Person>} */
async function findPerson(/** @type {string} */ email) {
  const { owners, holders } = await findUsersOf(email);
  const users = new Set([...owners.filter((user) => !isGuest(user)), ...holders]);
  const accounts = [...users].map((user) => {
    const [hasOrders, hasAddress] = [owners.includes(user), holders.includes(user)];
    // Neither is enough alone. An account can also get somebody else's order from its private link.
    const checked = hasOrders && hasAddress;
    const hint = describeAccount(hasOrders, hasAddress);
    return new CheckboxField(user, isolateText(user), { checked, hint });
  });
  return { email, guests: owners.filter(isGuest), accounts };
}

function describeAccount(/** @type {boolean} */ hasOrders, /** @type {boolean} */ hasAddress) {
  if (!hasOrders)
    return "It has this address, but no order with it. Anybody can enter any address.";
  if (hasAddress) return "It has this address, and has orders with it.";
  return "It has orders with this address, but not the address itself. It may be somebody else's.";
}

function tickedUsers(/** @type {Person} */ { accounts }) {
  return accounts.filter((box) => box.value).map(({ name }) => name);
}

/** Create the group of the accounts' boxes, or return false if there are none. */
function accountChoice(/** @type {Person} */ { accounts }, /** @type {string} */ legend) {
  const boxes = accounts.map(({ element }) => element);
  return (
    boxes.length > 0 &&
    h("fieldset", { class: "stack-s wrap-anywhere" }, h("legend", {}, legend), boxes)
  );
}

/** Name the orders that a download or an erasure covers, or return null if there can be none. */
function describeOrders(/** @type {Person} */ { guests, accounts }) {
  const kinds = [
    ...(guests.length > 0 ? ["the orders placed as a guest"] : []),
    ...(accounts.length > 0 ? ["the ticked accounts' orders"] : []),
  ];
  return kinds.length > 0 ? formatList(kinds) : null;
}

function confirmDownload(/** @type {Person} */ person) {
  const { email } = person;
  const orders = describeOrders(person);
  const contents = orders
    ? `The file has ${orders}, with their invoices, credit notes, withdrawals and product ` +
      "reviews, but without staff notes."
    : "This address has no orders. The file has any other records of it, such as withdrawals.";
  openFormDialog({
    title: `Download the data of ${isolateText(email)}?`,
    description:
      `${contents} Send it only to this email address, because the person who asked may be ` +
      "somebody else.",
    content: accountChoice(person, "Include these accounts"),
    confirmLabel: "Download",
    send: async () => ({
      ...(await loadData("/guests/export", { email })),
      accounts: await Promise.all(tickedUsers(person).map(loadAccountData)),
    }),
    done: (data) => saveData(data, email),
  });
}

/**
 * @param {Person} person
 * @param {(report: HTMLElement) => void} onErased
 */
async function confirmErasure(person, onErased) {
  const { email } = person;
  const erasure = new Erasure(person);
  const progress = h("div", { role: "status" });
  const typed = new TextField("typed", "Type the email address to confirm", {
    ...EMAIL_INPUT,
    check: (/** @type {string} */ text) =>
      !isSameAddress(text, email) && `Type ${isolateText(email)} to confirm.`,
  });
  openFormDialog({
    title: `Erase the data of ${isolateText(email)}?`,
    notice: await loadDebtWarnings(person),
    description: "This cannot be undone.",
    fields: [typed],
    content: [
      listEffects(person),
      accountChoice(person, "Delete these accounts"),
      typed.element,
      progress,
    ],
    confirmLabel: "Erase data",
    danger: true,
    cancelLabel: "Keep data",
    send: async () => {
      try {
        await erasure.run();
      } catch (error) {
        if (erasure.erased.length > 0) {
          setChildren(progress, h("p", {}, `Already erased: ${formatList(erasure.erased)}.`));
          onErased(erasure.report());
        }
        throw error;
      }
    },
    done: () => onErased(erasure.report()),
  });
}

/** Create the list of what an erasure does. */
function listEffects(/** @type {Person} */ person) {
  const orders = describeOrders(person);
  const effects = [
    orders &&
      "Names, addresses, personal texts, staff notes and typed payment references are removed " +
        `from ${orders}.`,
    orders && "Their private links stop working, and their reviews are erased within a minute.",
    KEPT,
    "The address leaves the list of unsubscribed addresses, so remove it from your newsletter first.",
  ];
  const items = effects.map((text) => text && h("li", {}, text));
  return h("ul", { class: "stack-s muted" }, items);
}

/** Resolve to the warnings about debts. An account's is shown while its box is ticked. */
function loadDebtWarnings(/** @type {Person} */ { email, guests, accounts }) {
  const ofAccounts = accounts.map(async ({ name, input }) => {
    const warning = await loadDebtWarning({ user: name });
    if (!warning) return null;
    const element = h("div", { hidden: !input.checked }, warning);
    input.addEventListener("change", () => element.toggleAttribute("hidden", !input.checked));
    return element;
  });
  const ofGuests = loadDebtWarning({ buyer: email }, ({ user }) => guests.includes(user ?? ""));
  return Promise.all([ofGuests, ...ofAccounts]);
}

/** Erases the guests' orders and then each ticked account, and remembers what is gone. */
class Erasure {
  /** @type {Set<string>} */
  #deleted = new Set();
  /** @type {Map<string, string>} For each account, a sentence about the orders that it only lists. */
  #kept = new Map();
  #hasErasedGuests = false;
  #person;

  constructor(/** @type {Person} */ person) {
    this.#person = person;
  }

  /** Erase whatever is left. It can be repeated after a failure. */
  async run() {
    const body = { email: this.#person.email };
    const { erased } = await api("POST", "/guests/erase", { body }).catch(nameOpenOrders);
    // The response to an earlier attempt may have been lost.
    this.#hasErasedGuests ||= erased > 0 || this.#person.guests.length > 0;
    for (const user of tickedUsers(this.#person)) {
      if (this.#deleted.has(user)) continue;
      if (!this.#kept.has(user)) this.#kept.set(user, await describeKeptOrders(user));
      await api("DELETE", "/account", { body: { user } }).catch((error) =>
        error.code === "not_found" ? null : nameOpenOrders(error),
      );
      this.#deleted.add(user);
    }
  }

  /** The things that have been erased, in words. */
  get erased() {
    const guests = this.#hasErasedGuests ? ["the personal data in orders placed as a guest"] : [];
    return [...guests, ...[...this.#deleted].map(nameAccount)];
  }

  /** Create the notice of what is gone, and what remains. */
  report() {
    const users = this.#person.accounts.map(({ name }) => name);
    const left = users.filter((user) => !this.#deleted.has(user)).map(nameAccount);
    const lines = [
      this.erased.length > 0
        ? `Erased: ${formatList(this.erased)}.`
        : "No order or account was erased.",
      left.length > 0 && `Not erased: ${formatList(left)}.`,
      ...[...this.#deleted].map((user) => this.#kept.get(user)),
      `The address is not on the list of unsubscribed addresses. ${KEPT}`,
    ];
    const paragraphs = lines.map((line) => line && h("p", {}, line));
    return h("div", { class: "notice" }, h("div", { class: "stack-s wrap-anywhere" }, paragraphs));
  }
}

function nameAccount(/** @type {string} */ user) {
  return `the account ${isolateText(user)} with the personal data in its orders`;
}
