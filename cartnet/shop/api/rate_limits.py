"""How often an address and an account may call, where the shop says so."""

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
    """Name what has a limit, but is no call that a balancer passes on."""
    known = CALLS.keys() - {*INTERNAL, "ping", "cancel", "status", "heartbeat"}
    limited = dict(shop.address_limit + shop.account_limit)
    return sorted(limited.keys() - known - {ALL_CALLS})


class Continuing:
    """A caller who goes on with a file, whose first call has counted among ``all``."""

    trusted = False

    def __init__(self, caller: Caller) -> None:
        self.address = caller.address


class Rates:
    """Refuses what is too much at one balancer or console, before any group has it."""

    def __init__(
        self, shop: Shop, users: Users, rights: Rights, clock: IReactorTime
    ) -> None:
        self._users = users
        self._rights = rights
        self._of_address = _limits(shop.address_limit, clock)
        self._of_account = _limits(shop.account_limit, clock)

    def around(self, methods: Mapping[str, Method]) -> dict[str, Method]:
        """Return all methods, counted where they have a limit."""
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
            # Waiting for it would let a connection's later requests overtake this one.
            Deferred.fromCoroutine(self._users.learn(asked))
        return method(asked)


def _limits(rates: PerMinute, clock: IReactorTime) -> dict[str, RateLimit]:
    return {
        call: RateLimit(clock, count_max=most, seconds=60, keys_max=CALLERS_COUNTED_MAX)
        for call, most in rates
    }
