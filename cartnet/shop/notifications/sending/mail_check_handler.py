"""Handles ``send_test_mail`` in the inventory's leader, which sends the order mails."""

from contextlib import suppress
from typing import Final, override

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as TimedOut

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import observe
from cartnet.shop.api.dispatcher import Dispatcher, Listener
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.throttle import RateLimit, rate_limited
from cartnet.shop.notifications import calls
from cartnet.shop.notifications.results import MailCheck
from cartnet.shop.notifications.sending.mail_check import MailChecker

TEST_MAILS_PER_HOUR_MAX: Final = 10
"""The most test mails that one process sends in an hour, for all staff together."""


class MailCheckHandler(Listener):
    """Sends test mails, and remembers the latest ones by their idempotency keys.

    Sending a mail can take longer than the request timeout, so the caller repeats its
    request until the result is known. Nothing is stored: after a change of leader, the
    repeated request sends another mail.

    :param checker: Sends the mails; None if the shop has no mail server.
    """

    def __init__(self, dispatcher: Dispatcher, checker: MailChecker | None) -> None:
        self._dispatcher = dispatcher
        self._checker = checker
        self._clock = dispatcher.environment.clock
        self._limit = RateLimit(
            dispatcher.environment.real_clock,
            count_max=TEST_MAILS_PER_HOUR_MAX,
            seconds=3600,
            keys_max=1,
        )
        self._attempts: dict[tuple[str | None, ...], Deferred[MailCheck]] = {}
        dispatcher.serve(calls.SEND_TEST_MAIL, self._send_test_mail)
        dispatcher.listeners.append(self)

    @override
    def stop(self) -> None:
        for attempt in self._attempts.values():
            attempt.cancel()
            attempt.addErrback(lambda failure: failure.trap(CancelledError))

    async def _send_test_mail(
        self, context: RequestContext[calls.SendTestMailArgs]
    ) -> MailCheck:
        # This read fails on a follower. Test mails are thus sent only by the leader,
        # and one rate limit covers all callers.
        await self._dispatcher.read_linearizable(context, lambda _: None)
        if self._checker is None:
            raise ApiError(
                "conflict",
                "The shop has no mail server. Ask whoever runs your server to add a"
                " [mail] section to cartnet.ini, and to restart cartnet.",
            )
        to = context.args.to or self._checker.default_recipient
        by = context.args.by or "staff"
        key = context.request.key, to, by, context.by_kind
        if key not in self._attempts:
            self._admit()
            self._attempts[key] = Deferred.fromCoroutine(self._checker.check(to, by))
        # Stop waiting half a request timeout before the deadline, so that the response
        # has time to reach the caller.
        until = context.deadline - self._dispatcher.request_timeout / 2
        seconds = max(0.0, until - self._clock.seconds())
        with suppress(TimedOut):
            return await observe(self._attempts[key]).addTimeout(seconds, self._clock)
        return MailCheck(to, "sending")

    def _admit(self) -> None:
        if (seconds := self._limit.seconds_to_wait("")) is not None:
            raise rate_limited(
                f"The shop sends at most {TEST_MAILS_PER_HOUR_MAX} test emails an hour."
                " Try again later.",
                seconds,
            )
        self._limit.count("")
        if len(self._attempts) == TEST_MAILS_PER_HOUR_MAX:
            # Forget the oldest attempt. Given the hourly limit, it is an hour old.
            del self._attempts[next(iter(self._attempts))]
