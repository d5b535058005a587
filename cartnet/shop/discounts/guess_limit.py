"""Limits the rate at which customers can try discount codes that do not exist."""

from collections import Counter, OrderedDict
from collections.abc import Awaitable
from functools import partial
from typing import Any, Final

from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.address import client_network, is_loopback
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.api.throttle import CALLERS_COUNTED_MAX, RateLimit
from cartnet.shop.discounts.calls import normalise_code

CODE_GUESSES_PER_MINUTE_MAX: Final = 10
"""The most unknown discount codes that one session or client address may try in a
minute, at each server. Further attempts fail with the error ``rate_limited``.
"""

ACCEPTED_CODES_MAX: Final = 10_000
"""The most accepted discount codes that a server remembers, over all sessions, so that
using one again does not count as a guess. The least recently used are evicted first.
"""


class GuessLimit:
    """Rate-limits guesses of discount codes, per session and per client address.

    Each code that does not exist counts as a guess. Codes that are still being checked
    count too, so that sending many at once does not get around the limit. Once a code
    has been accepted in a session, using it again there does not count as a guess.
    Other customers at the same address therefore cannot block that session's checkout.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._limit = RateLimit(
            clock,
            count_max=CODE_GUESSES_PER_MINUTE_MAX,
            seconds=60,
            keys_max=CALLERS_COUNTED_MAX,
        )
        self._in_flight: dict[str, Counter[str]] = {}
        self._accepted: OrderedDict[tuple[str | None, str], None] = OrderedDict()

    def wrap[A, R](self, handler: Handler[A, R]) -> Handler[A, R]:
        """Add the limit to a handler whose call has the argument ``discount_code``."""
        return partial(self._call, handler)

    def _call(self, handler: Handler, context: RequestContext[Any]) -> Awaitable[Any]:
        # A balancer that forwards a request has applied the limit already.
        if context.args.discount_code is None or context.caller.trusted:
            return handler(context)
        return self._try_code(handler, context)

    async def _try_code(self, handler: Handler, context: RequestContext[Any]) -> object:
        code, callers = context.args.discount_code, _callers(context)
        use = context.request.session, normalise_code(code)
        if use not in self._accepted:
            for caller in callers:
                self._check(caller, code)
        for caller in callers:
            self._in_flight.setdefault(caller, Counter())[code] += 1
        try:
            response = await handler(context)
        except ApiError as error:
            if error.details.get("reason") == "code_unknown":
                self._accepted.pop(use, None)
                for caller in callers:
                    self._limit.count(caller)
            raise
        finally:
            for caller in callers:
                self._in_flight[caller] -= Counter([code])
                if not self._in_flight[caller]:
                    del self._in_flight[caller]
        self._accepted[use] = None
        self._accepted.move_to_end(use)
        if len(self._accepted) > ACCEPTED_CODES_MAX:
            self._accepted.popitem(last=False)
        return response

    def _check(self, caller: str, code: str) -> None:
        others = self._in_flight.get(caller, Counter()).keys() - {code}
        retry_after = 1 if len(others) >= CODE_GUESSES_PER_MINUTE_MAX else None
        try:
            self._limit.check(caller)
        except ApiError as error:
            retry_after = error.details["retry_after"]
        if retry_after is not None:
            raise ApiError(
                "rate_limited",
                "too many unknown discount codes: try again in a minute",
                {"retry_after": retry_after, "field": "discount_code"},
            )


def _callers(context: RequestContext) -> list[str]:
    """Return the keys under which a request's guesses are counted."""
    callers = [f"session {context.request.session}"]
    address = context.caller.address
    if address and not is_loopback(address):
        callers.append(f"address {client_network(address)}")
    return callers
