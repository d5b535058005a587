"""The configured limits on calls per minute, for each client address and account."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred

from cartnet.base.limits import CALLERS_COUNTED_MAX
from cartnet.config.shop import ALL_CALLS
from cartnet.replication.cluster.address import is_loopback, subscriber
from cartnet.shop.api.definitions import CALLS, INTERNAL
from cartnet.shop.api.throttle import RateLimit

if TYPE_CHECKING:
    from collections.abc import Awaitable, Mapping

    from twisted.internet.interfaces import IReactorTime

    from cartnet.config.shop import PerMinute, Shop
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.shop.accounts.rights import Rights
    from cartnet.shop.accounts.session_cache import Users
    from cartnet.shop.api.request_context import Asked, Method


def unknown_calls(shop: Shop) -> list[str]:
    """Return the names in the configured limits that are not calls routed by a
    balancer.
    """
    known = CALLS.keys() - {*INTERNAL, "ping", "cancel", "status", "heartbeat"}
    limited = dict(shop.address_limit + shop.account_limit)
    return sorted(limited.keys() - known - {ALL_CALLS})


class Continuing:
    """Marks the later calls of a file transfer, which do not count towards ``all``."""

    trusted = False

    def __init__(self, caller: Caller) -> None:
        self.address = caller.address


class Rates:
    """Enforces the limits at a balancer or console, before a call is forwarded."""

    def __init__(
        self, shop: Shop, users: Users, rights: Rights, clock: IReactorTime
    ) -> None:
        self._users = users
        self._rights = rights
        self._of_address = _limits(shop.address_limit, clock)
        self._of_account = _limits(shop.account_limit, clock)

    def around(self, methods: Mapping[str, Method]) -> dict[str, Method]:
        """Return ``methods`` with the rate-limited handlers wrapped."""
        limited = self._of_address.keys() | self._of_account.keys()
        return {
            name: partial(self._do, method) if limited & {name, ALL_CALLS} else method
            for name, method in methods.items()
        }

    def _do(self, method: Method, asked: Asked) -> Awaitable[object]:
        request, address = asked.request, asked.caller.address
        callers = []
        if address and not is_loopback(address):
            callers.append((self._of_address, subscriber(address)))
        shops = self._of_account and not self._rights.concern(request.session)
        user = self._users.known(request.session) if shops else None
        if user is not None:
            callers.append((self._of_account, user))
        among = () if isinstance(asked.caller, Continuing) else (ALL_CALLS,)
        counted = [
            (limits[call], key)
            for limits, key in callers
            for call in (request.call, *among)
            if call in limits
        ]
        for limit, key in counted:
            limit.check(key)
        for limit, key in counted:
            limit.count(key)
        if shops and user is None:
            # Do not wait for the lookup, or later requests on the connection could
            # overtake this one.
            Deferred.fromCoroutine(self._users.learn(asked))
        return method(asked)


def _limits(rates: PerMinute, clock: IReactorTime) -> dict[str, RateLimit]:
    return {
        call: RateLimit(clock, count_max=most, seconds=60, keys_max=CALLERS_COUNTED_MAX)
        for call, most in rates
    }
