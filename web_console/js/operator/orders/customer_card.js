// @ts-check
// The cards with an order's customer, and with the staff's notes.

import { copyButton } from "../../lib/clipboard.js";
import { h, icon } from "../../lib/dom.js";
import { labelledValues } from "../../lib/invoice.js";
import { campaignLabel, nameLabel } from "../sources/source_labels.js";
import { appTitleOf } from "./app_titles.js";
import { card, LINK_STYLE } from "./order_card.js";
import { consentSteps, customerSteps, noteSteps, sourceSteps } from "./order_corrections.js";
import { orderDataButtons } from "./order_data.js";
import { buyerUrl, customerUrl, displayName, isGuest } from "./order_labels.js";

/**
 * Create the card with the customer's details.
 * @param {Api.Order} order
 * @param {import("./order_card.js").Page} page
 * @param {Api.Order["user"]} user the order's `user`, or the username if that is an alias
 * @param {() => void} reload loads the order again
 */
export function customerCard(order, { account, stepButtons }, user, reload) {
  const { billing_address: billing } = order;
  const contact = order.contact ?? {};
  const details = [
    ["Billing address", billing && `${billing.name}\n${order.billing_label}`],
    ["VAT ID", order.vat_id],
    ...labelledValues(contact),
  ].filter(([, value]) => value);
  const { email, note } = contact;
  const dataButtons = orderDataButtons(order, account, reload);
  const accountUrl = account.hasPermission("customers")
    ? customerUrl(user)
    : `#orders?${new URLSearchParams({ show: "all", find: user ?? "" })}`;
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
      !account.isPacker &&
        h(
          "p",
          { class: "small" },
          isGuest(user) || !user
            ? displayName(user)
            : ["Account ", h("a", { href: accountUrl }, h("bdi", {}, user))],
          email &&
            account.hasPermission("customers") && [
              " · ",
              h("a", { href: buyerUrl(email) }, "View customer"),
            ],
        ),
      !account.isPacker && stepButtons(customerSteps(order)),
      dataButtons.length > 0 && h("div", { class: "row-s" }, dataButtons),
      order.marketing_consent && [
        h(
          "div",
          { class: "customer-detail" },
          h("strong", {}, "Marketing consent"),
          h("p", { class: "typed", dir: "auto" }, order.marketing_consent),
        ),
        stepButtons(consentSteps(order)),
      ],
      order.source && [
        h(
          "div",
          { class: "customer-detail" },
          h("strong", {}, "Came from"),
          h("p", {}, nameLabel(order.source.name)),
          h("p", { class: "muted small" }, campaignLabel(order.source)),
        ),
        stepButtons(sourceSteps(order)),
      ],
    ),
  );
}

/**
 * Create the paragraphs with a contact's name, address, email address and phone number.
 * @param {NonNullable<Api.Order["contact"]>} contact
 */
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

/**
 * Create the card with the staff's notes.
 * @param {Api.Order} order
 * @param {import("./order_card.js").Page} page
 * @param {Api.AppTitle[]} [appTitles]
 */
export function notesCard(order, { shop, stepButtons }, appTitles) {
  const notes = (order.changes ?? []).filter((each) => each.what === "noted" && each.internal_note);
  const entry = (/** @type {Api.Change} */ { at, by, internal_note: text }) =>
    h(
      "div",
      {},
      text
        ? h("p", { class: "typed", dir: "auto" }, text)
        : h("p", { class: "muted" }, "Erased with the customer's data"),
      h(
        "p",
        { class: "muted small" },
        `${shop.formatDateTime(at)} · `,
        h("bdi", {}, appTitleOf({ at, by }, appTitles) ?? by),
      ),
    );
  return card(
    "notes",
    "Staff notes",
    h(
      "div",
      { class: "card-pad stack-s wrap-anywhere" },
      notes.map(entry),
      stepButtons(noteSteps(order)),
    ),
  );
}
