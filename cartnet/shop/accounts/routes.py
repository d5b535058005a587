"""A balancer's routes for account and session calls."""

from __future__ import annotations

import zlib
from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    REGISTRATION_ADDRESSES_MAX,
    REGISTRATIONS_PER_MINUTE_MAX,
    RESET_REQUESTS_PER_MINUTE_MAX,
)
from cartnet.replication.cluster.address import is_loopback, subscriber
from cartnet.shop.accounts.deletion import is_guest
from cartnet.shop.accounts.rights import Shopper
from cartnet.shop.accounts.rules import UNKNOWN
from cartnet.shop.accounts.shard_locator import Homes
from cartnet.shop.accounts.staff_rules import FORBIDDEN
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.arguments import OPERATOR
from cartnet.shop.api.throttle import RateLimit

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from twisted.internet.interfaces import IReactorTime

    from cartnet.config.shop import Shop
    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.accounts.rights import Rights
    from cartnet.shop.accounts.shard_locator import Located
    from cartnet.shop.api.forwarder import Routing
    from cartnet.shop.api.request_context import Asked

_SHOPPER: Final = msgspec.json.Decoder(Shopper)


class AccountRoutes:
    """Routes account calls to the username's shard, and checks staff rights.

    :ivar methods: The handlers, by call name.
    :param located: Looks a username up in this balancer's own copy of the directory.
    """

    def __init__(
        self,
        routing: Routing,
        rights: Rights,
        shop: Shop,
        clock: IReactorTime,
        located: Located | None,
    ) -> None:
        self._routing = routing
        self._rights = rights
        self._shop = shop
        self._homes = Homes(routing.balancers, located)
        self._registrations = _limit(clock, REGISTRATIONS_PER_MINUTE_MAX)
        self._guests = _limit(clock, REGISTRATIONS_PER_MINUTE_MAX)
        self._resets = _limit(clock, RESET_REQUESTS_PER_MINUTE_MAX)
        self.methods: Mapping[str, Callable[[Asked], Awaitable[object]]] = {
            "create_account": self._create_account,
            "create_guest": self._create_guest,
            "login": self._login,
            "logout": self._logout,
            "get_rights": self._get_rights,
            "change_password": self._own,
            "request_reset": self._reset,
            "reset_password": self._reset,
        }

    async def _create_account(self, asked: Asked) -> object:
        _admit(self._registrations, asked)
        # Orders cannot move between shards, so the account goes where they are.
        session = asked.request.session if asked.args.keep_orders else None
        wanted = None if session is None else session.partition(".")[0]
        if wanted not in self._routing.shards:
            wanted = session = None
        home = await self._homes.assign(asked.args.username, asked.deadline, wanted)
        answer = await self._routing.shards.home(home).call(
            "create_account",
            _addressed(asked),
            session=session,
            key=asked.request.key or self._routing.new_key(),
            resend=True,
            deadline=asked.deadline,
        )
        return {"user": msgspec.json.decode(answer)["user"], "shard": home}

    async def _create_guest(self, asked: Asked) -> object:
        if not self._shop.guests:
            raise Refused("forbidden", "this shop sells to accounts: create one")
        _admit(self._guests, asked)
        # Any shard will do. Retrying is safe, because an unused session is harmless.
        home = self._home_of_nobody(self._routing.new_key())
        return await self._routing.shards.home(home).call(
            "create_guest", {}, resend=True, deadline=asked.deadline
        )

    async def _login(self, asked: Asked) -> object:
        username = asked.args.username
        if username == OPERATOR:
            group = self._routing.inventory
        else:
            group = await self._shard_of(username, asked.deadline)
        answer = await group.call(
            "login",
            _addressed(asked),
            session=asked.request.session,
            resend=True,  # An extra session that nobody uses is harmless.
            deadline=asked.deadline,
        )
        return msgspec.json.decode(answer)

    async def _shard_of(self, username: str, deadline: float) -> Client:
        """Return the username's shard, or a stand-in shard for an unknown username.

        An unknown name must look like a wrong password. It therefore also costs a
        password verification, always on the same shard, which counts its failed
        attempts.
        """
        home = await self._homes.locate(username, deadline)
        return self._routing.shards.home(home or self._home_of_nobody(username))

    def _home_of_nobody(self, username: str) -> str:
        names = list(self._routing.shards.configured)
        return names[zlib.crc32(username.encode()) % len(names)]

    async def _logout(self, asked: Asked) -> object:
        # Send it as a write, with a key. A rejection that follows an attempt with an
        # unknown outcome is then reported as unknown too.
        group = self._routing.group_of(asked.request)
        await self._routing.forward(asked, group, write=True)
        return {}

    async def _get_rights(self, asked: Asked) -> object:
        staff = await self._rights.find(asked.request.session, asked.deadline)
        return {"rights": staff.rights}

    async def _reset(self, asked: Asked) -> object:
        """Forward a password reset call without revealing if the account exists."""
        _admit(self._resets, asked)
        shard = await self._shard_of(asked.args.username, asked.deadline)
        return await shard.call(
            asked.request.call, _addressed(asked), resend=True, deadline=asked.deadline
        )

    # --- Existing accounts -----------------------------------------------------------

    async def _own(self, asked: Asked) -> object:
        """Forward the request to the group that issued the session."""
        group = self._routing.group_of(asked.request)
        return await self._routing.forward(asked, group, _addressed(asked), write=True)

    async def pass_on(self, asked: Asked) -> object:
        """Forward a call about the caller's account, or one that staff name."""
        user, call, session = asked.args.user, asked.request.call, asked.request.session
        if user is None and call in ("get_account", "end_sessions"):
            return await self._own(asked)
        if user is None and self._rights.concern(session):
            raise Refused("forbidden", "name whose account: the operator's stays")
        if user is None and call != "delete_account":
            return await self._own(asked)
        staff = await self._rights.find(session, asked.deadline)
        if user is None:
            _refuse_staffs(staff.rights)
            return await self._leave(asked, staff.user)
        if "customers" not in staff.rights:
            FORBIDDEN.raise_()
        args = {**msgspec.to_builtins(asked.args), "by": staff.user}
        if is_guest(user):
            return await self._of_guest(asked, args)
        shard, found = await self.look_up(user, asked.deadline)
        args["user"] = found.user
        if call != "get_account":
            # Staff could take this account over, so it must not have rights that they
            # lack.
            rights = await self._rights.of(found, asked.deadline)
            if not set(rights) <= set(staff.rights):
                FORBIDDEN.raise_()
            if call == "delete_account":
                _refuse_staffs(rights)
        return await shard.call(call, args, resend=True, deadline=asked.deadline)

    async def _leave(self, asked: Asked, user: str) -> object:
        """Delete the caller's account. A retry that finds it gone succeeds."""
        try:
            return await self._own(asked)
        except Refused as refused:
            if refused.code != "unauthenticated":
                raise
            ended = refused
        try:
            await self.look_up(user, asked.deadline)
        except Refused as other:
            if other.code == "not_found":
                return {}
            raise
        raise ended

    async def look_up(self, user: str, deadline: float) -> tuple[Client, Shopper]:
        """Return the shard that holds an account, and the account.

        :raises Refused: ``not_found``.
        """
        try:
            username = canonical_username(user)
        except ValueError:
            raise UNKNOWN.refused() from None
        home = await self._homes.locate(username, deadline)
        if home is None:
            UNKNOWN.raise_()
        shard = self._routing.shards.home(home)
        args = {"user": username, "by": OPERATOR}
        answer = await shard.call("get_account", args, resend=True, deadline=deadline)
        return shard, _SHOPPER.decode(answer)

    async def _of_guest(self, asked: Asked, args: dict[str, Any]) -> object:
        """Send a call about a guest to all shards, because guests are not in the
        directory.
        """
        answer: object = None
        for shard in self._routing.shards.values():
            try:
                answer = await shard.call(
                    asked.request.call, args, resend=True, deadline=asked.deadline
                )
            except Refused as refused:
                if refused.code != "not_found":
                    raise
        return answer or UNKNOWN.raise_()


def _limit(clock: IReactorTime, count_max: int) -> RateLimit:
    return RateLimit(
        clock, count_max=count_max, seconds=60, keys_max=REGISTRATION_ADDRESSES_MAX
    )


def _admit(limit: RateLimit, asked: Asked) -> None:
    if not is_loopback(asked.caller.address):
        limit.admit(subscriber(asked.caller.address))


def _refuse_staffs(rights: tuple[str, ...]) -> None:
    if rights:
        raise Refused(
            "conflict",
            "this account has rights: the operator has to take them away first",
        )


def _addressed(asked: Asked) -> dict[str, Any]:
    """Return the call's arguments, with the client's address if the call takes one."""
    plain: dict[str, Any] = msgspec.to_builtins(asked.args)
    address = subscriber(asked.caller.address)
    if address and hasattr(asked.args, "address"):
        plain["address"] = address
    return plain
