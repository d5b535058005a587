"""The configured limits on calls per minute, for each client address and account."""

from collections.abc import Awaitable, Iterable
from functools import partial

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cartnet.config.shop import ALL_CALLS, PerMinute, ShopConfig
from cartnet.replication.cluster.address import client_network, is_loopback
from cartnet.replication.replica.interfaces import Caller
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.api.session_cache import SessionUserCache
from cartnet.shop.api.throttle import CALLERS_COUNTED_MAX, RateLimit
from cartnet.shop.assembly.definitions import ROUTED
from cartnet.shop.routing.rights import RightsChecker


def unknown_calls(shop: ShopConfig) -> list[str]:
    """Return the names in the configured rate limits that match no routed call."""
    limited = dict(shop.address_limit + shop.account_limit)
    return sorted(limited.keys() - ROUTED.keys() - {ALL_CALLS})


class FollowUpCaller:
    """Marks a caller's second and later calls within one file upload or download.

    These calls do not count towards the rate limit named ``all``.
    """

    trusted = False

    def __init__(self, caller: Caller) -> None:
        self.address = caller.address


class CallRateLimits:
    """Enforces the per-minute call limits at a balancer or the web server."""

    def __init__(
        self,
        shop: ShopConfig,
        users: SessionUserCache,
        rights: RightsChecker,
        clock: IReactorTime,
    ) -> None:
        self._users = users
        self._rights = rights
        self._address_limits = _limits(shop.address_limit, clock)
        self._account_limits = _limits(shop.account_limit, clock)

    def wrap(self, call: str, handler: Handler) -> Handler:
        """Return a call's handler, with a check added if the call has a limit."""
        limited = self._address_limits.keys() | self._account_limits.keys()
        if not limited & {call, ALL_CALLS}:
            return handler
        return partial(self._admit_and_call, handler)

    def admit(self, calls: Iterable[str], caller: Caller) -> None:
        """Count the calls of a cached page towards the limits of the visitor's address.

        :raises ApiError: ``rate_limited``. None of the calls is counted then.
        """
        limits, address = self._address_limits, caller.address
        if limits and address and not is_loopback(address):
            _admit([(limits, client_network(address))], calls, caller)

    def _admit_and_call(
        self, handler: Handler, context: RequestContext
    ) -> Awaitable[object]:
        request, address = context.request, context.caller.address
        callers = []
        if address and not is_loopback(address):
            callers.append((self._address_limits, client_network(address)))
        is_limited_account = (
            self._account_limits
            and not self._rights.is_inventory_session(request.session)
        )
        user = self._users.get(request.session) if is_limited_account else None
        if user is not None:
            callers.append((self._account_limits, user))
        _admit(callers, (request.call,), context.caller)
        if is_limited_account and user is None:
            # Do not wait for the lookup, or later requests on the connection could
            # overtake this one.
            Deferred.fromCoroutine(self._users.load(context))
        return handler(context)


def _admit(
    keys: Iterable[tuple[dict[str, RateLimit], str]],
    calls: Iterable[str],
    caller: Caller,
) -> None:
    """Count calls towards the limits of each key (a client address or account).

    If any of these limits has been reached, nothing is counted.
    """
    names = (*calls, *(() if isinstance(caller, FollowUpCaller) else (ALL_CALLS,)))
    counted = [
        (limits[name], key) for limits, key in keys for name in names if name in limits
    ]
    for limit, key in counted:
        limit.check(key)
    for limit, key in counted:
        limit.count(key)


def _limits(rates: PerMinute, clock: IReactorTime) -> dict[str, RateLimit]:
    return {
        call: RateLimit(
            clock, count_max=count_max, seconds=60, keys_max=CALLERS_COUNTED_MAX
        )
        for call, count_max in rates
    }
