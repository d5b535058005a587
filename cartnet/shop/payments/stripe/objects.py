"""Converts between the objects of Stripe's library and the shop's view of them."""

from collections.abc import Mapping
from typing import Any, Final, Literal

lazy import stripe
lazy from stripe.params.checkout import SessionCreateParams

from cartnet.base.stripe_api import (
    DelayedPayment,
    DisputeEvent,
    Event,
    NewSession,
    OrderLabel,
    PaymentAction,
    RefundEvent,
    Session,
    SessionEvent,
    StripeDispute,
    StripeRefund,
)
from cartnet.shop.api.field_types import OrderId, is_valid

STRIPE_WEBHOOK: Final = "/webhooks/stripe"
"""The path at which the web server receives Stripe's events."""

SESSION_EVENTS: Final = (
    "checkout.session.completed",
    "checkout.session.async_payment_succeeded",
    "checkout.session.async_payment_failed",
)
REFUND_EVENTS: Final = ("refund.created", "refund.updated", "refund.failed")
DISPUTE_EVENTS: Final = (
    "charge.dispute.created",
    "charge.dispute.updated",
    "charge.dispute.closed",
)
EVENTS: Final = (*SESSION_EVENTS, *REFUND_EVENTS, *DISPUTE_EVENTS)
"""All events that the shop handles, and that its webhook must therefore receive."""

_LOCALES: Final = frozenset(
    "ar bg cs da de el en en-GB es es-419 et fi fil fr fr-CA he hi-IN hr hu id it ja "  # noqa: SIM905
    "ko lt lv ms mt nb nl pl pt pt-BR ro ru sk sl sv th tr vi zh zh-HK zh-TW".split()
)
"""The languages of Stripe's payment page. Stripe refuses a session in any other."""

_OUTCOMES: Final[Mapping[str, Literal["succeeded", "failed"]]] = {
    "succeeded": "succeeded",
    "failed": "failed",
    "canceled": "failed",
}

_PASSING_DELAYS: Final = ("processing", "charge_pending")
"""The reasons for a pending refund that end by themselves."""

_ACTION_URL_FIELDS: Final = (
    "hosted_voucher_url",
    "hosted_verification_url",
    "hosted_instructions_url",
)


def _to_locale(language: str) -> str:
    """Return the closest Stripe locale, or ``auto`` for the browser's language."""
    closest = (language, language.partition("-")[0])
    return next((each for each in closest if each in _LOCALES), "auto")


def to_params(session: NewSession) -> SessionCreateParams:
    label = session.label
    params: SessionCreateParams = {
        "mode": "payment",
        "locale": _to_locale(session.language),
        # The customer must pay the total that the shop showed, in its currency.
        "adaptive_pricing": {"enabled": False},
        # Some Stripe accounts have managed payments on by default. That would make
        # Stripe the seller, and Stripe would refuse to limit the currencies and payment
        # methods.
        "managed_payments": {"enabled": False},
        "line_items": [
            {
                "quantity": 1,
                "price_data": {
                    "currency": session.currency.lower(),
                    "unit_amount": session.amount,
                    "product_data": {"name": session.title},
                },
            }
        ],
        "client_reference_id": label.order,
        "metadata": {
            "cartnet_shop": label.shop,
            "cartnet_order": label.order,
            "cartnet_decimals": str(label.decimals),
        },
        "payment_intent_data": {"description": session.title},
        "success_url": session.success_url,
        "cancel_url": session.cancel_url,
        "expires_at": session.expires_at,
    }
    if session.has_dashboard_methods:
        # Exclude bank transfers to Stripe, because they might cover just a part of the
        # total.
        params["excluded_payment_method_types"] = ["customer_balance"]
        if session.is_preorder:
            # Afterpay forbids pre-orders, and Klarna wants to be charged at shipment.
            params["excluded_payment_method_types"] += ["afterpay_clearpay", "klarna"]
    else:
        # "card" includes wallets that hold cards, such as Apple Pay.
        params["allowed_payment_method_types"] = ["card"]
    if session.is_preorder:
        # Link, Stripe's own wallet, can offer Klarna even in a session for cards only:
        # https://docs.stripe.com/payments/link/link-payment-integrations
        params["wallet_options"] = {"link": {"display": "never"}}
    return params


def _to_label(session: Mapping[str, Any]) -> OrderLabel | None:
    match session.get("metadata"):
        case {
            "cartnet_shop": str(shop),
            "cartnet_order": str(order),
            "cartnet_decimals": "0" | "1" | "2" as decimals,
        } if is_valid(order, OrderId):
            return OrderLabel(shop, order, int(decimals))
        case _:
            return None


def to_session(session: stripe.checkout.Session) -> Session:
    fields = session.to_dict()
    is_unpaid = (session.status, session.payment_status) == ("complete", "unpaid")
    return Session(
        session.id,
        _to_label(fields),
        fields["status"],
        session.amount_total or 0,
        (session.currency or "").upper(),
        session.url,
        fields["payment_intent"] if session.payment_status == "paid" else None,
        session.livemode,
        fields["payment_intent"] if is_unpaid else None,
    )


def to_payment(payment: stripe.PaymentIntent) -> DelayedPayment:
    if payment.status != "requires_action":
        return DelayedPayment(payment.status in ("requires_payment_method", "canceled"))
    step = payment.to_dict().get("next_action") or {}
    details = step.get(step.get("type")) or {}
    urls = [details.get(name) or "" for name in _ACTION_URL_FIELDS]
    action = PaymentAction(
        "voucher" if "hosted_voucher_url" in details else "other",
        next((url for url in urls if url.startswith(("https://", "http://"))), None),
        details.get("expires_at") or details.get("expires_after"),
    )
    return DelayedPayment(action=action)


def to_refund(refund: stripe.Refund) -> StripeRefund:
    fields = refund.to_dict()
    outcome = _OUTCOMES.get(fields["status"])
    return StripeRefund(
        refund.id,
        refund.amount,
        outcome or "pending",
        (fields.get("metadata") or {}).get("cartnet_refund"),
        fields.get("failure_reason", fields["status"]) if outcome == "failed" else None,
        None if outcome else _waiting_reason(fields),
    )


def _waiting_reason(refund: Mapping[str, Any]) -> str | None:
    if refund["status"] == "requires_action":
        return "requires_action"
    reason: str | None = refund.get("pending_reason")
    return None if reason in _PASSING_DELAYS else reason


def to_dispute(dispute: stripe.Dispute) -> StripeDispute:
    fields = dispute.to_dict()
    status, due_by = _dispute_status(fields), None
    if status == "open" and not dispute.status.endswith("under_review"):
        # Stripe gives a deadline of 0 if the bank allows no response to the dispute.
        due_by = (fields.get("evidence_details") or {}).get("due_by") or None
    return StripeDispute(
        dispute.id,
        dispute.amount,
        status,
        dispute.reason or None,
        due_by,
        is_inquiry=dispute.status.startswith("warning_"),
        is_refundable=bool(fields.get("is_charge_refundable")),
    )


def _dispute_status(dispute: Mapping[str, Any]) -> Literal["open", "won", "lost"]:
    match dispute:
        # "warning_closed" means that a bank's inquiry ended without a chargeback.
        case {"status": "won" | "warning_closed"}:
            return "won"
        case {
            "status": "prevented",
            "payment_method_details": {"card": {"case_type": "block"}},
        }:
            return "won"
        case {"status": "lost" | "prevented"}:
            # Unless the dispute was blocked (see above), "prevented" means that the
            # money was returned to the customer.
            return "lost"
        case _:
            return "open"


def to_event(event: stripe.Event) -> Event | None:
    subject = event.to_dict()["data"]["object"]
    if event.type in SESSION_EVENTS and (label := _to_label(subject)):
        return SessionEvent(subject["id"], label)
    if event.type in REFUND_EVENTS and subject.get("payment_intent"):
        return RefundEvent(subject["payment_intent"])
    if event.type in DISPUTE_EVENTS and subject.get("payment_intent"):
        return DisputeEvent(subject["payment_intent"])
    return None
