"""Implements ``StripeApi`` with Stripe's Python library, an optional dependency.

The library blocks, so its requests run in threads of their own.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from threading import Thread
from typing import Any, Final

import stripe
from twisted.internet.defer import Deferred, fail
from twisted.internet.threads import deferToThreadPool
from twisted.logger import Logger
from twisted.python.threadpool import ThreadPool

from cartnet.base.environment import OutsideAccess
from cartnet.base.errors import ApiError
from cartnet.base.stripe_api import (
    DelayedPayment,
    Event,
    NewSession,
    Session,
    StripeDispute,
    StripeForbiddenError,
    StripeRefund,
    StripeRefusedError,
    StripeUnavailableError,
)
from cartnet.shop.payments.stripe import objects, problems
from cartnet.shop.refunds.failures import SERVER_ERROR_CODE

STRIPE_TIMEOUT_SECONDS: Final = 10
"""The longest wait for Stripe to accept a connection, or to send a response."""

STRIPE_REQUESTS_AT_ONCE_MAX: Final = 8
"""The most requests that one process has in progress at Stripe."""

STRIPE_REQUESTS_QUEUED_MAX: Final = 64
"""The most requests to Stripe that one process queues. Others get ``unavailable``."""

STRIPE_SIGNATURE_SECONDS_MAX: Final = 300
"""The greatest age of the signature on a webhook request from Stripe."""

_NO_RESPONSE: Final = "Stripe does not respond."
_REHEARSAL: Final = "This shop is a rehearsal, so it does not use Stripe."
_PAGE_SIZE: Final = 100


def _load_event_classes() -> None:
    """Load the classes that the library would otherwise import on the reactor."""
    for kind in ("checkout.session", "refund", "dispute"):
        stripe.Event.construct_from({"data": {"object": {"object": kind}}}, None)


class StripeLibrary:
    """A :class:`~cartnet.base.stripe_api.StripeApi` that uses HTTP.

    :param webhook_secret: None if the shop accepts no webhook requests.
    :param outside: Says whether Stripe may be contacted. By default, it may.
    """

    def __init__(
        self,
        secret_key: str,
        webhook_secret: str | None,
        api_base: str,
        reactor: Any,
        logger: Logger,
        outside: OutsideAccess | None = None,
    ) -> None:
        self._outside = outside or OutsideAccess()
        stripe.enable_telemetry = False  # It would write a file in the home folder.
        self._api = stripe.StripeClient(
            secret_key,
            base_addresses={"api": api_base.rstrip("/")},
            max_network_retries=1,
            http_client=stripe.RequestsClient(timeout=STRIPE_TIMEOUT_SECONDS),
        ).v1
        self.livemode = not secret_key.startswith(("sk_test_", "rk_test_"))
        self._webhook_secret = webhook_secret
        self._problems = problems.Problems(logger)
        self._granted: set[str] = set()
        self._reactor = reactor
        self._logger = logger
        self._threads = ThreadPool(0, STRIPE_REQUESTS_AT_ONCE_MAX, "stripe")
        # Every request can be repeated, so the process may exit without waiting.
        self._threads.threadFactory = partial(Thread, daemon=True)  # type: ignore[assignment]
        self._threads.start()
        _load_event_classes()

    def check_key(self, *, for_dashboard: bool = False) -> Deferred[None]:
        return Deferred.fromCoroutine(self._check_key(for_dashboard=for_dashboard))

    async def _check_key(self, *, for_dashboard: bool) -> None:
        """Test the API key by reading Stripe's events.

        Also test the key's permission to read disputes and, with ``for_dashboard``,
        payments. These two tests are skipped once the permission is known to work.
        """
        api = self._api
        reads: dict[str, Callable[[], object]] = {
            problems.READ_EVENTS: lambda: api.events.list({"limit": 1}),
            problems.READ_DISPUTES: lambda: api.disputes.list({"limit": 1}),
        }
        if for_dashboard:
            reads[problems.READ_PAYMENTS] = lambda: api.payment_intents.list(
                {"limit": 1}
            )
        for permission, read in reads.items():
            if permission == problems.READ_EVENTS or permission not in self._granted:
                with suppress(StripeForbiddenError):
                    await self._request(permission, read)

    def list_problems(self) -> tuple[str, ...]:
        return self._problems.describe()

    def list_key_refusals(self) -> tuple[str, ...] | None:
        # A rejected webhook request does not count, because anyone can send one with a
        # wrong signature.
        refusals = tuple(
            each for each in self.list_problems() if each != problems.REJECTED_WEBHOOK
        )
        return refusals if refusals or self._granted else None

    def create_session(self, session: NewSession) -> Deferred[Session]:
        def create() -> stripe.checkout.Session:
            # Stripe's library generates an idempotency key for each call, and reuses it
            # when it retries that call.
            sessions, params = self._api.checkout.sessions, objects.to_params(session)
            if session.email is not None:
                # If Stripe rejects the e-mail address, create the session without it.
                # Stripe's page then asks the customer for one.
                with suppress(stripe.InvalidRequestError):
                    return sessions.create({**params, "customer_email": session.email})
            return sessions.create(params)

        return self._request(
            problems.WRITE_SESSIONS, lambda: objects.to_session(create())
        )

    def get_session(self, session: str) -> Deferred[Session]:
        return self._request(
            problems.READ_SESSIONS,
            lambda: objects.to_session(self._api.checkout.sessions.retrieve(session)),
        )

    def expire_session(self, session: str) -> Deferred[Session]:
        return self._request(
            problems.WRITE_SESSIONS,
            lambda: objects.to_session(self._api.checkout.sessions.expire(session)),
        )

    def find_session(self, payment: str) -> Deferred[Session | None]:
        def find() -> Session | None:
            found = self._api.checkout.sessions.list({"payment_intent": payment}).data
            return objects.to_session(found[0]) if found else None

        return self._request(problems.READ_SESSIONS, find)

    def get_payment(self, payment: str) -> Deferred[DelayedPayment]:
        return self._request(
            problems.READ_PAYMENTS,
            lambda: objects.to_payment(self._api.payment_intents.retrieve(payment)),
        )

    def list_disputes(self, payment: str) -> Deferred[Sequence[StripeDispute]]:
        def read() -> Sequence[StripeDispute]:
            pages = self._api.disputes.list(
                {"payment_intent": payment, "limit": _PAGE_SIZE}
            )
            return [objects.to_dispute(each) for each in pages.auto_paging_iter()][::-1]

        return self._request(problems.READ_DISPUTES, read)

    def create_refund(
        self, payment: str, amount: int, refund: str, key: str
    ) -> Deferred[StripeRefund]:
        def create() -> StripeRefund:
            created = self._api.refunds.create(
                {
                    "payment_intent": payment,
                    "amount": amount,
                    "metadata": {"cartnet_refund": refund},
                },
                {"idempotency_key": key},
            )
            return objects.to_refund(created)

        return self._request(problems.WRITE_REFUNDS, create)

    def list_refunds(self, payment: str) -> Deferred[Sequence[StripeRefund]]:
        def read() -> Sequence[StripeRefund]:
            pages = self._api.refunds.list(
                {"payment_intent": payment, "limit": _PAGE_SIZE}
            )
            return [objects.to_refund(each) for each in pages.auto_paging_iter()][::-1]

        return self._request(problems.READ_REFUNDS, read)

    def list_events(self, since: int) -> Deferred[Sequence[Event]]:
        def read() -> Sequence[Event]:
            pages = self._api.events.list(
                {
                    "types": list(objects.EVENTS),
                    "created": {"gte": since},
                    "limit": _PAGE_SIZE,
                }
            )
            return [
                event
                for e in pages.auto_paging_iter()
                if (event := objects.to_event(e))
            ]

        return self._request(problems.READ_EVENTS, read)

    def parse_event(self, body: bytes, signature: str | None) -> Event | None:
        if self._outside.is_rehearsal:
            # The event is for the real shop. An error makes Stripe send it again.
            raise ApiError("unavailable", _REHEARSAL)
        try:
            event = self._verify(body, signature)
        except ApiError:
            # A request without a "v1" signature is not from Stripe, so do not report
            # it.
            if "v1=" in (signature or ""):
                self._problems.report("webhook", problems.REJECTED_WEBHOOK)
            raise
        self._problems.clear("webhook")
        return objects.to_event(event)

    def _verify(self, body: bytes, signature: str | None) -> stripe.Event:
        if self._webhook_secret is None:
            raise ApiError("bad_request", "[stripe] webhook_secret is not configured")
        try:
            event: stripe.Event = stripe.Webhook.construct_event(
                body, signature, self._webhook_secret, STRIPE_SIGNATURE_SECONDS_MAX
            )
        except stripe.SignatureVerificationError, TypeError, ValueError:
            # The library raises TypeError or ValueError if the header or the body has
            # the wrong encoding.
            raise ApiError(
                "bad_request",
                "the header Stripe-Signature is invalid or too old: check [stripe]"
                " webhook_secret and this host's clock",
            ) from None
        return event

    def _request[T](self, permission: str, request: Callable[[], T]) -> Deferred[T]:
        """Run a request to Stripe in a thread.

        :param permission: The permission that a restricted API key needs for it.
        """
        if self._outside.is_rehearsal:
            return fail(StripeRefusedError(_REHEARSAL))
        is_busy = self._threads.q.qsize() >= STRIPE_REQUESTS_QUEUED_MAX
        if is_busy or not self._outside.is_open:
            return fail(StripeUnavailableError(_NO_RESPONSE))
        return Deferred.fromCoroutine(self._run(permission, request))

    async def _run[T](self, permission: str, request: Callable[[], T]) -> T:
        try:
            result = await deferToThreadPool(self._reactor, self._threads, request)
        except (stripe.InvalidRequestError, stripe.CardError) as error:
            raise StripeRefusedError(error.user_message or "", error.code) from None
        except stripe.StripeError as error:
            self._logger.warn(
                "a request to Stripe failed: {why}", why=" ".join(str(error).split())
            )
            failure = self._diagnose(permission, error)
            if error.http_status == HTTPStatus.FORBIDDEN:
                self._granted.discard(permission)
                raise StripeForbiddenError(failure) from None
            raise StripeUnavailableError(failure) from None
        self._granted.add(permission)
        self._problems.clear("key")
        self._problems.clear(permission)
        return result

    def _diagnose(self, permission: str, error: stripe.StripeError) -> str:
        """Describe an error for staff, and remember it if the owner has to act.

        Stripe's own error messages about an API key quote part of the key, so they go
        only to the log.
        """
        match error.http_status:
            case HTTPStatus.UNAUTHORIZED:
                is_expired = getattr(error.error, "code", None) == "api_key_expired"
                failure = problems.EXPIRED_KEY if is_expired else problems.INVALID_KEY
                self._problems.report("key", failure)
            case HTTPStatus.FORBIDDEN:
                failure = problems.missing_permission(permission)
                self._problems.report(permission, failure)
            case HTTPStatus.INTERNAL_SERVER_ERROR if (
                permission == problems.WRITE_REFUNDS
            ):
                # This includes the request's id, which Stripe's support asks for.
                failure = f"{SERVER_ERROR_CODE}: {error}"
            case None:
                failure = _NO_RESPONSE
            case status:
                failure = f"HTTP {status}: {error.user_message}"
        return failure
