"""The state of a Stripe account, as the JSON objects that the API returns."""

import copy
import re
import secrets
import threading
import time
from collections.abc import Callable
from typing import Any

from tests.fake_stripe.errors import RequestError

Json = dict[str, Any]

DAY = 24 * 3600
MINIMUMS = {"gbp": 30}
"""The smallest charges that differ from 50 minor units, as far as the tests need."""

VOUCHER_METHODS = ("multibanco", "oxxo", "boleto", "konbini")

DELAYED_METHODS = {
    "sepa_debit": "processing",
    "us_bank_account": "requires_action",
    **dict.fromkeys(VOUCHER_METHODS, "requires_action"),
}
"""The methods whose money comes later, with their PaymentIntent's status till then."""

DASHBOARD_METHODS = (
    "card",
    "paypal",
    "afterpay_clearpay",
    "klarna",
    "ideal",
    "customer_balance",
    *DELAYED_METHODS,
)
"""The payment methods that are turned on in the account's dashboard."""

ENDED_DISPUTES = ("won", "lost", "warning_closed", "prevented")

MANAGED_PARAMETERS = (
    "allowed_payment_method_types",
    "excluded_payment_method_types",
    "adaptive_pricing",
)
"""The parameters that Managed Payments does not allow, as far as the tests need."""

REQUEST_ONLY = ("line_items", "payment_intent_data")
"""The parameters that a session keeps, but that Stripe does not send back."""


def to_answer(subject: Json) -> Json:
    """Return a copy of an object or a list, with the fields that Stripe sends."""
    if subject["object"] == "list":
        return {**subject, "data": [to_answer(each) for each in subject["data"]]}
    return copy.deepcopy({k: v for k, v in subject.items() if k not in REQUEST_ONLY})


class Account:
    """The objects and events of one mode. Any thread may call it.

    :ivar has_managed_payments: Whether Managed Payments applies to every session that
        does not turn it off, as on some accounts created since July 2026.
    :ivar refund_status: The status in which new refunds start.
    :ivar pending_reason: The reason of new refunds that are pending.
    :ivar events: Every event so far, oldest first.
    """

    def __init__(
        self, page_url: str, now: Callable[[], float] = time.time, *, livemode: bool
    ) -> None:
        self.now = now
        self.livemode = livemode
        self.has_managed_payments = False
        self.lock = threading.RLock()
        self.sessions: dict[str, Json] = {}
        self.payments: dict[str, Json] = {}
        self.disputes: dict[str, Json] = {}
        self.refunds: dict[str, Json] = {}
        self.events: list[Json] = []
        self.refund_status = "succeeded"
        self.pending_reason = "processing"
        self._page_url = page_url

    # --- Sessions ---

    def create_session(self, params: Json) -> Json:
        if params.get("managed_payments", {}).get("enabled", self.has_managed_payments):
            _check_managed_session(params)
        now = int(self.now())
        expires_at = params.get("expires_at", now + DAY)
        if not now + 30 * 60 <= expires_at <= now + DAY:
            raise RequestError("expires_at must be 30 minutes to 24 hours from now.")
        email = params.get("customer_email")
        if email and not re.fullmatch(r"[!-?A-~]+@[a-z0-9.-]+\.[a-z]{2,}", email):
            raise RequestError(f"Invalid email address: {email}", "email_invalid")
        lines = params["line_items"]
        total = sum(ln["quantity"] * ln["price_data"]["unit_amount"] for ln in lines)
        currency = lines[0]["price_data"]["currency"]
        if not re.fullmatch("[a-z]{3}", currency):
            raise RequestError(f"Invalid currency: {currency}")
        if total < MINIMUMS.get(currency, 50):
            raise RequestError("The total is below the minimum.", "amount_too_small")
        if total > 99_999_999:
            raise RequestError("The total is above the maximum.", "amount_too_large")
        session_id = _new_id("cs_live" if self.livemode else "cs_test")
        session = self.sessions[session_id] = {
            "metadata": {},
            **params,
            "id": session_id,
            "object": "checkout.session",
            "livemode": self.livemode,
            "created": now,
            "automatic_tax": {"enabled": False},
            "custom_fields": [],
            "custom_text": {},
            "shipping_options": [],
            "amount_total": total,
            "currency": currency,
            "expires_at": expires_at,
            "payment_method_types": [
                each
                for each in DASHBOARD_METHODS
                if each in params.get("allowed_payment_method_types", [each])
                and each not in params.get("excluded_payment_method_types", [])
            ],
            "status": "open",
            "payment_status": "unpaid",
            "payment_intent": None,
            "url": f"{self._page_url}/{session_id}",
        }
        return session

    def session(self, session_id: str) -> Json:
        """Return a session by its id, or by the address of its page."""
        with self.lock:
            session = self.sessions.get(session_id.rpartition("/")[2])
            if session is None:
                message = f"No such checkout.session: {session_id}"
                raise RequestError(message, "resource_missing", 404)
            if session["status"] == "open" and self.now() >= session["expires_at"]:
                self._end(session, "expired", "checkout.session.expired")
            return session

    def expire(self, session_id: str) -> Json:
        with self.lock:
            session = self._open_session(session_id)
            self._end(session, "expired", "checkout.session.expired")
            return session

    def pay(self, session_id: str, method: str = "card") -> str:
        """Pay as the customer would, and return the id of the PaymentIntent."""
        with self.lock:
            session = self._open_session(session_id)
            if method not in session["payment_method_types"]:
                raise RequestError(f"This Checkout Session does not offer {method}.")
            session["payment_intent"] = payment = _new_id("pi")
            session["payment_status"] = (
                "unpaid" if method in DELAYED_METHODS else "paid"
            )
            total = session["amount_total"]
            self.payments[payment] = {
                "id": payment,
                "object": "payment_intent",
                "livemode": self.livemode,
                "created": int(self.now()),
                "amount": total,
                "amount_capturable": 0,
                "amount_received": 0 if method in DELAYED_METHODS else total,
                "currency": session["currency"],
                "capture_method": "automatic_async",
                "confirmation_method": "automatic",
                "metadata": {},
                "status": DELAYED_METHODS.get(method, "succeeded"),
                "payment_method_types": [method],
                "next_action": self._next_action(session, method),
            }
            self._end(session, "complete", "checkout.session.completed")
            return payment

    def _next_action(self, session: Json, method: str) -> Json | None:
        if method in VOUCHER_METHODS:
            kind = f"{method}_display_details"
            expiry = "expires_after" if method == "oxxo" else "expires_at"
            details = {
                "hosted_voucher_url": session["url"],
                expiry: int(self.now()) + 7 * DAY,
                **({"stores": {}} if method == "konbini" else {}),
            }
        elif method == "us_bank_account":
            kind = "verify_with_microdeposits"
            details = {
                "hosted_verification_url": session["url"],
                "arrival_date": int(self.now()) + 2 * DAY,
            }
        else:
            return None
        return {"type": kind, kind: details}

    def end_action(self, session_id: str) -> None:
        """Let a voucher expire, or verify a bank account. The money may still come."""
        with self.lock:
            self._end_delay(session_id, "processing")

    def clear(self, session_id: str) -> None:
        """Let the money of a delayed payment arrive."""
        with self.lock:
            session = self._end_delay(session_id, "succeeded")
            session["payment_status"] = "paid"
            self._emit("checkout.session.async_payment_succeeded", session)

    def fail(self, session_id: str) -> None:
        """Let a delayed payment fail. Its session stays complete and unpaid."""
        with self.lock:
            session = self._end_delay(session_id, "requires_payment_method")
            self._emit("checkout.session.async_payment_failed", session)

    def is_clearing(self, session: Json) -> bool:
        payment = self.payments.get(session["payment_intent"])
        return payment is not None and payment["status"] in DELAYED_METHODS.values()

    def _end_delay(self, session_id: str, status: str) -> Json:
        session = self.session(session_id)
        if not self.is_clearing(session):
            raise RequestError("This Checkout Session has no payment under way.")
        self.payments[session["payment_intent"]] |= {
            "status": status,
            "amount_received": session["amount_total"] if status == "succeeded" else 0,
            "next_action": None,
        }
        return session

    def payment(self, payment: str) -> Json:
        if not self.sessions_of(payment):
            raise RequestError(f"No such payment_intent: {payment}", "resource_missing")
        return self.payments[payment]

    def sessions_of(self, payment: str) -> list[Json]:
        return [s for s in self.sessions.values() if s["payment_intent"] == payment]

    def _open_session(self, session_id: str) -> Json:
        session = self.session(session_id)
        if session["status"] != "open":
            raise RequestError(f"This Checkout Session is {session['status']}.")
        return session

    def _end(self, session: Json, status: str, event: str) -> None:
        session |= {"status": status, "url": None}
        self._emit(event, session)

    # --- Refunds ---

    def refund(
        self,
        payment: str,
        amount: int | None,
        metadata: Json | None = None,
        status: str | None = None,
    ) -> Json:
        """Create a refund. Without metadata, it is like one from the dashboard.

        :param amount: None refunds all that is left.
        """
        with self.lock:
            if self.payment(payment)["status"] != "succeeded":
                raise RequestError("This PaymentIntent has no successful charge.")
            session = self.sessions_of(payment)[0]
            if not all(d["is_charge_refundable"] for d in self.disputes_of(payment)):
                message = "This charge has been charged back, and cannot be refunded."
                raise RequestError(message, "charge_disputed")
            left = session["amount_total"] - self.refunded(payment)
            amount = left if amount is None else amount
            if not 0 < amount <= left:
                raise RequestError("The refund is more than the unrefunded amount.")
            refund_id = _new_id("re")
            refund = self.refunds[refund_id] = {
                "id": refund_id,
                "object": "refund",
                "created": int(self.now()),
                "amount": amount,
                "currency": session["currency"],
                "payment_intent": payment,
                "metadata": metadata or {},
                "status": status or self.refund_status,
            }
            if refund["status"] == "pending":
                refund["pending_reason"] = self.pending_reason
            self._emit("refund.created", refund)
            return refund

    def finish_refund(self, refund_id: str) -> None:
        self.update_refund(refund_id, "succeeded")

    def update_refund(
        self, refund_id: str, status: str, pending_reason: str | None = None
    ) -> None:
        with self.lock:
            refund = self.refunds[refund_id]
            refund |= {"status": status, "pending_reason": pending_reason}
            self._emit("refund.updated", refund)

    def fail_refund(
        self, refund_id: str, reason: str = "expired_or_canceled_card"
    ) -> None:
        """Let a refund fail, as it can even after it has succeeded."""
        with self.lock:
            refund = self.refunds[refund_id]
            refund |= {"status": "failed", "failure_reason": reason}
            self._emit("refund.failed", refund)

    def refunds_of(self, payment: str) -> list[Json]:
        with self.lock:
            self.payment(payment)
            return [r for r in self.refunds.values() if r["payment_intent"] == payment]

    def refunded(self, payment: str) -> int:
        """Return the amount of a payment that has gone back, or is on its way."""
        refunds = self.refunds_of(payment)
        return sum(each["amount"] for each in refunds if each["status"] != "failed")

    # --- Disputes ---

    def dispute(
        self, payment: str, amount: int | None = None, status: str = "needs_response"
    ) -> Json:
        """Start a dispute. That of a SEPA debit is lost at once, and has no deadline.

        :param amount: None disputes the whole payment.
        """
        with self.lock:
            is_debit = self.payment(payment)["payment_method_types"] == ["sepa_debit"]
            session, dispute_id = self.sessions_of(payment)[0], _new_id("du")
            dispute = self.disputes[dispute_id] = {
                "id": dispute_id,
                "object": "dispute",
                "amount": session["amount_total"] if amount is None else amount,
                "currency": session["currency"],
                "payment_intent": payment,
                "reason": "insufficient_funds" if is_debit else "fraudulent",
                "livemode": self.livemode,
                "created": int(self.now()),
                "charge": payment.replace("pi_", "ch_"),
                "balance_transactions": [],
                "enhanced_eligibility_types": [],
                "metadata": {},
                "evidence": {"enhanced_evidence": {}},
                "evidence_details": {
                    "due_by": 0,
                    "enhanced_eligibility": {},
                    "has_evidence": False,
                    "past_due": False,
                    "submission_count": 0,
                    "submission_method": "not_submitted",
                },
            }
            self._set_status(dispute, "lost" if is_debit else status)
            self._emit("charge.dispute.created", dispute)
            return dispute

    def update_dispute(self, payment: str, status: str) -> None:
        """Give a payment's latest dispute a new status, as the bank would."""
        with self.lock:
            dispute = self.disputes_of(payment)[-1]
            self._set_status(dispute, status)
            kind = "closed" if status in ENDED_DISPUTES else "updated"
            self._emit(f"charge.dispute.{kind}", dispute)

    def win_dispute(self, payment: str) -> None:
        self.update_dispute(payment, "won")

    def lose_dispute(self, payment: str) -> None:
        self.update_dispute(payment, "lost")

    def disputes_of(self, payment: str) -> list[Json]:
        with self.lock:
            self.payment(payment)
            return [d for d in self.disputes.values() if d["payment_intent"] == payment]

    def _set_status(self, dispute: Json, status: str) -> None:
        """Unless it is won or only an inquiry, a dispute makes refunds fail."""
        is_refundable = status == "won" or status.startswith("warning_")
        dispute |= {"status": status, "is_charge_refundable": is_refundable}
        if status.endswith("needs_response"):
            dispute["evidence_details"]["due_by"] = int(self.now()) + 14 * DAY
        for refund in self.refunds_of(dispute["payment_intent"]):
            if refund["status"] == "pending" and not is_refundable:
                self.fail_refund(refund["id"], "charge_for_pending_refund_disputed")

    def _emit(self, kind: str, subject: Json) -> None:
        self.events.append(
            {
                "id": _new_id("evt"),
                "object": "event",
                "type": kind,
                "livemode": self.livemode,
                "pending_webhooks": 1,
                "created": int(self.now()),
                "data": {"object": to_answer(subject)},
            }
        )


def _check_managed_session(params: Json) -> None:
    advice = "Pass managed_payments[enabled]=false to do without Managed Payments."
    for name in MANAGED_PARAMETERS:
        if name in params:
            raise RequestError(f"Unsupported parameter: {name}. {advice}")
    for line in params["line_items"]:
        if "tax_code" not in line["price_data"]["product_data"]:
            raise RequestError(f"The product has no tax code. {advice}")


def _new_id(prefix: str) -> str:
    return f"{prefix}_{secrets.token_hex(12)}"
