// The panels above a receipt, for an order that is new, unpaid or cancelled.

import { copyButton } from "../../lib/clipboard.js";
import { h, icon } from "../../lib/dom.js";
import { formatDeadline, formatMoney } from "../../lib/format.js";
import { gettext, interpolate, interpolateNodes, ngettext } from "../../lib/i18n.js";
import { exchangeNote, formatDay, paymentReference } from "../../lib/invoice.js";
import { isOverdue } from "../../lib/invoice_terms.js";
import { isOwedOnDelivery, isReturned } from "../../lib/order_state.js";
import { isIban, isOwnMethod } from "../../lib/own_method.js";
import { qrCode } from "../../lib/qr_code.js";
import { linkButton } from "../components.js";
import { linkedText } from "./linked_text.js";
import { fetchTransferQr } from "./order_api.js";
import { isExpired, movedPaymentText } from "./order_labels.js";
import { isMovedToCart } from "./unpaid_order.js";

const transferCodes = new Map(); // The elements by order id, so that each is requested once.

/** Return whether this is a rehearsal, whose payment links would take real money. */
function isRehearsal() {
  return document.querySelector("body > #rehearsal") !== null;
}

function panel(id, className, iconName, headline, text, ...actions) {
  return h(
    "section",
    { class: "card thanks", id, "aria-labelledby": `${id}-title` },
    h("span", { class: `thanks-mark ${className}` }, icon(iconName)),
    h("div", { class: "stack-s" }, h("h2", { id: `${id}-title` }, headline), text),
    actions.some(Boolean) && h("div", { class: "row" }, actions),
  );
}

export function thankYouPanel(order, isGuest) {
  const text = isGuest
    ? gettext(
        "You can track your order on this page. Create an account now to keep it in your order history.",
      )
    : gettext("You can track your order on this page.");
  const isDue = isOwedOnDelivery(order);
  const total = formatMoney(order.total, order);
  return panel(
    "thanks",
    "ok",
    "check",
    gettext("Thank you for your order"),
    [
      isDue && h("p", {}, interpolate(gettext("Pay %(total)s when you receive it."), { total })),
      h("p", { class: "muted" }, text),
    ],
    linkButton("/", gettext("Continue shopping"), "primary"),
    isGuest
      ? linkButton("/#/register", gettext("Create an account"))
      : linkButton("/#/orders", gettext("Your orders")),
  );
}

/**
 * Create the panel of an unpaid order.
 *
 * @param timeLeft the element that shows the time until the deadline
 * @param ownerButtons the buttons that change and cancel the order; false for its private link
 */
export function paymentPanel(order, { settings, cardPayment, timeLeft, ownerButtons }) {
  if (order.payment_action) return actionPanel(order);
  if (order.clearing) return clearingPanel();
  if (cardPayment.state === "checking" || cardPayment.state === "paid") {
    const text = h("p", { class: "muted" }, gettext("This takes only a moment."));
    return panel("checking", "", "clock", gettext("Confirming your payment"), text);
  }
  const isByCard = order.payment_method?.id === "stripe";
  const [text, button] = isByCard
    ? cardInstructions(order, cardPayment)
    : otherInstructions(order, settings);
  // The owner marks a transfer as paid by hand, and so a payment by a method of their own.
  const updateNote =
    order.payment_method?.id === "bank_transfer"
      ? gettext("This page will show your payment once the shop has confirmed it.")
      : gettext("This page will update when your payment arrives.");
  return panel(
    "to-pay",
    "warn",
    "clock",
    interpolate(gettext("%(total)s to pay"), { total: formatMoney(order.total, order) }),
    [
      // An unpaid card order is an interrupted checkout, so it is too early for thanks.
      !isByCard && h("p", {}, gettext("Thank you for your order.")),
      h(
        "p",
        {},
        interpolateNodes(gettext("Your items are reserved until %(deadline)s: %(time_left)s."), {
          deadline: formatDeadline(order.pay_by),
          time_left: timeLeft,
        }),
      ),
      text,
      h("p", { class: "small muted" }, updateNote),
      !ownerButtons &&
        h(
          "p",
          { class: "small muted" },
          // Only staff can cancel an order that they entered.
          order.staff_entry
            ? gettext("To change this order, contact the shop.")
            : gettext(
                "To change this order, use the browser or the account with which you placed it, or contact the shop.",
              ),
        ),
    ],
    button,
    ownerButtons,
  );
}

/** Create the panel of an order that is owed on invoice. Nothing happens to it at its due date. */
export function invoicePanel(order, settings) {
  const [details] = otherInstructions(order, settings);
  const updateNote = gettext("This page will show your payment once the shop has confirmed it.");
  return panel(
    "to-pay",
    isOverdue(order) ? "warn" : "",
    "clock",
    interpolate(gettext("%(total)s to pay"), { total: formatMoney(order.total, order) }),
    [h("p", {}, dueText(order, settings)), details, h("p", { class: "small muted" }, updateNote)],
  );
}

export function paidInvoicePanel() {
  const text = h("p", { class: "muted" }, gettext("Thank you for your payment."));
  return panel("invoice-paid", "ok", "check", gettext("Your invoice is paid"), text);
}

function dueText(order, settings) {
  const { due_at: dueAt, invoice_days: days } = order;
  if (!dueAt) {
    const term = ngettext(
      "Payment is due within %(days)s day of the invoice date.",
      "Payment is due within %(days)s days of the invoice date.",
      days,
    );
    const invoice = gettext("The invoice follows with the goods, so you need not pay yet.");
    return `${invoice} ${interpolate(term, { days })}`;
  }
  const text = isOverdue(order)
    ? gettext("Payment was due on %(date)s.")
    : gettext("Payment is due by %(date)s.");
  return interpolate(text, { date: formatDay(dueAt, settings) });
}

/** Create the panel that replaces the request to pay, once the customer has withdrawn. */
export function withdrawnPanel(ownerButtons) {
  const text = h("p", {}, gettext("Please do not pay until we have dealt with it."));
  const headline = gettext("We have received your withdrawal");
  return panel("withdrawn", "", "info", headline, text, ownerButtons);
}

/** Create the panel that asks the customer to pay a voucher, or to take another step at Stripe. */
function actionPanel(order) {
  const { kind, url, expires_at: expiresAt = Infinity } = order.payment_action;
  const [request, label] =
    kind === "voucher"
      ? [gettext("Please pay your voucher by %(deadline)s."), gettext("Show the voucher")]
      : [
          gettext("Please follow Stripe's instructions by %(deadline)s."),
          gettext("Complete your payment"),
        ];
  const deadline = formatDeadline(Math.min(expiresAt, order.pay_by));
  const delay = gettext("Once you have done so, your payment can take several days to arrive.");
  return panel(
    "payment-action",
    "warn",
    "clock",
    interpolate(gettext("%(total)s to pay"), { total: formatMoney(order.total, order) }),
    [h("p", {}, interpolate(request, { deadline })), h("p", { class: "muted" }, delay)],
    url && !isRehearsal() && linkButton(url, label, "primary"),
  );
}

function clearingPanel() {
  const text = gettext("Your payment can take several days to arrive. Your items stay reserved.");
  return panel(
    "clearing",
    "ok",
    "clock",
    gettext("Thank you for your order"),
    h("p", {}, text),
    linkButton("/", gettext("Continue shopping"), "primary"),
  );
}

function instructions(text) {
  return text && h("p", { class: "typed payment-text", id: "payment-text", dir: "auto" }, text);
}

function cardInstructions(order, cardPayment) {
  const { state, problem } = cardPayment;
  const unconfirmed = gettext("Your payment is not confirmed yet. If you have paid, please wait.");
  const hasFailed = order.changes?.some(({ what }) => what === "payment_failed");
  const label = order.payment_method.dashboard ? gettext("Pay now") : gettext("Pay by card");
  return [
    [
      hasFailed &&
        h("p", { class: "notice bad" }, gettext("Your payment has failed. Please pay again.")),
      instructions(order.payment_method.instructions),
      state === "unconfirmed" && !hasFailed && h("p", { class: "notice" }, unconfirmed),
      problem !== null && h("p", { class: "notice bad", id: "payment-problem" }, problem),
    ],
    h(
      "button",
      {
        type: "button",
        class: "button primary large",
        id: "pay",
        "data-focus": "pay",
        "aria-busy": state === "starting" && "true",
        onclick: () => cardPayment.start(),
      },
      state === "starting" ? gettext("Opening the payment page…") : label,
    ),
  ];
}

function otherInstructions(order, settings) {
  const method = order.payment_method ?? { id: "outside" };
  const isOutside = method.id === "outside";
  const link = isOutside && !isRehearsal() ? settings.paymentLink(order) : null;
  const text = method.instructions ?? (isOutside ? settings.payment_text : null);
  const { request } = paymentReference(order);
  return [
    text
      ? paymentDetails(order, text)
      : link === null && h("p", {}, gettext("The shop will tell you how to pay."), " ", request),
    link !== null &&
      h(
        "a",
        { class: "button primary large", href: link, id: "pay", "data-focus": "pay" },
        gettext("Pay now"),
      ),
  ];
}

/** Create the box with the shop's payment instructions, and buttons that copy their parts. */
function paymentDetails(order, text) {
  const { reference, request } = paymentReference(order);
  const iban = onlyIban(text);
  const method = order.payment_method;
  const isOwn = isOwnMethod(method);
  const isTransfer = method?.id === "bank_transfer" && !isOwn;
  const hasCode = order.currency === "EUR" && "transferQr" in document.documentElement.dataset;
  const total = formatMoney(order.total, order);
  return h(
    "div",
    { class: "payment-details" },
    h(
      "div",
      { class: "stack" },
      isTransfer &&
        h("h3", {}, interpolate(gettext("Transfer %(total)s to this account"), { total })),
      isOwn &&
        h(
          "h3",
          {},
          interpolateNodes(gettext("Pay %(total)s via %(method)s"), {
            total,
            method: h("bdi", {}, method.name),
          }),
        ),
      instructions(isOwn && !isRehearsal() ? linkedText(text) : text),
      h("p", {}, request),
      h(
        "div",
        { class: "row-s" },
        iban && copyButton(iban, gettext("Copy IBAN"), { "data-focus": "iban" }),
        copyButton(reference, gettext("Copy reference"), { "data-focus": "reference" }),
      ),
    ),
    isTransfer && hasCode && !isRehearsal() && transferCode(order),
  );
}

/** Return the element for a transfer's QR code. It stays empty if the shop provides none. */
function transferCode({ id }) {
  if (transferCodes.has(id)) return transferCodes.get(id);
  const figure = h("figure", { class: "stack-s small muted" });
  const caption = h("figcaption", {}, gettext("Or scan this code with your banking app."));
  transferCodes.set(id, figure);
  fetchTransferQr().then(
    (rows) => {
      if (rows) figure.append(qrCode(rows, gettext("QR code for the transfer")), caption);
    },
    (error) => error.isTransient && transferCodes.delete(id),
  );
  return figure;
}

/** Return the IBAN in a text without its spaces, or null unless there is exactly one. */
function onlyIban(text) {
  const ibans = [];
  for (const [, words] of text.matchAll(/\b(?=([A-Z]{2}\d{2}(?:\p{Zs}?[A-Z\d]){11,30})\b)/gu)) {
    // The last words may belong to something else, such as a BIC. The checksum tells.
    const groups = words.split(/\s/);
    while (groups.length > 0 && !isIban(groups.join(""))) groups.pop();
    if (groups.length > 0) ibans.push(groups.join(""));
  }
  return ibans.length === 1 ? ibans[0] : null;
}

export function cancellationPanel(order, reorderButton) {
  const [iconName, headline, text] = cancellationText(order);
  const isReplaced = Boolean(order.replaced_by || movedPaymentText(order));
  return panel(
    "cancelled",
    "",
    iconName,
    headline,
    [h("p", { class: "muted" }, text), refundSummary(order)],
    isMovedToCart(order)
      ? linkButton("/#/cart", gettext("View cart"), "primary")
      : !isReplaced && reorderButton,
  );
}

/** Return the icon, headline and explanation for a cancelled order. */
function cancellationText(order) {
  if (order.replaced_by)
    return [
      "arrow",
      gettext("This order was replaced"),
      interpolate(gettext("Order %(number)s takes its place."), { number: order.replaced_by }),
    ];
  if (isExpired(order))
    return [
      "clock",
      gettext("The payment deadline has passed"),
      gettext("The order was not paid in time, so its items are no longer reserved."),
    ];
  if (isMovedToCart(order))
    return [
      "bag",
      gettext("You have changed this order"),
      gettext("It was cancelled, and its items went back into your cart."),
    ];
  if (isReturned(order))
    return [
      "box",
      gettext("This order was returned"),
      gettext("The shop has received the returned items."),
    ];
  return ["close", gettext("This order was cancelled"), gettext("Nothing will be shipped.")];
}

function refundSummary(order) {
  if (movedPaymentText(order)) return h("p", {}, movedPaymentText(order));
  if (order.payment?.under_review)
    return h("p", {}, gettext("The shop is checking whether you have paid twice."));
  const { refunds = [] } = order;
  const sentence = (message, isDone) => {
    const sum = refunds
      .filter((refund) => (refund.status === "done") === isDone)
      .reduce((total, refund) => total + refund.amount, 0);
    return sum > 0 && h("p", {}, interpolate(message, { amount: formatMoney(sum, order) }));
  };
  return [
    sentence(gettext("You have been refunded %(amount)s."), true),
    sentence(gettext("Your refund of %(amount)s is pending."), false),
  ];
}

/** Create the notice that names the orders related to an order by an exchange or an addition. */
export function relatedOrdersNotice(order) {
  const addition =
    order.addition_to &&
    interpolate(gettext("This order is an addition to order %(number)s."), {
      number: order.addition_to,
    });
  const later = (order.exchanged_in ?? []).map((number) =>
    interpolate(gettext("Order %(number)s is an exchange for items of this order."), { number }),
  );
  const texts = [addition, exchangeNote(order), ...later]
    .filter(Boolean)
    .map((text) => h("p", {}, text));
  if (texts.length === 0) return null;
  return h("div", { class: "notice accent" }, icon("info"), h("div", {}, texts));
}
