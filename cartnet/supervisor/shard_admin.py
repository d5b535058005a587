"""Lists and changes the shop's shards, by calling the balancers' leader."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Final, Literal

import msgspec
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import deferLater

from cartnet.base.environment import Network
from cartnet.base.errors import ApiError
from cartnet.base.escapes import one_line
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from cartnet.config.placement import ProcessPlan
from cartnet.replication.client.interfaces import GroupCalls
from cartnet.replication.client.survey import (
    NoAnswer,
    has_answer_or_none_is_slow,
    survey,
)
from cartnet.replication.cluster.address import PORT_MAX, join, split
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import VACANT, shard_order
from cartnet.shop.accounts.calls import LOCATE
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.calls import HEARTBEAT
from cartnet.shop.api.errors import no_shard_map
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.customers.calls import LIST_RELEASED_NAMES
from cartnet.shop.overview.calls import COUNT_USERS
from cartnet.shop.shards.calls import (
    ADD_SHARD,
    CLOSE_SHARD,
    GET_SHARD_MAP,
    LOSE_SHARD,
    OPEN_SHARD,
    ShardList,
)
from cartnet.shop.shards.follower import ShardMap
from cartnet.supervisor.membership_admin import require_usable_address
from cartnet.supervisor.shard_launcher import is_port_free

OPENING_SECONDS_MAX: Final = 10.0
"""The longest that ``add-shard`` or ``open-shard`` waits for the shard to open."""

_RETURN_SECONDS_MAX: Final = 3.0
_OPENING_POLL_SECONDS: Final = 0.1
_RECOUNT_SECONDS_MIN: Final = 2.0
_RECOUNT_SECONDS_PER_USER: Final = 0.0001

_CHANGES: Final = {"close": CLOSE_SHARD, "open": OPEN_SHARD, "lose": LOSE_SHARD}

ShardState = Literal["joining", "open", "closed", "lost", "not added"]
ShardVerb = Literal["close", "open", "lose"]


class ShardSummary(msgspec.Struct, frozen=True):
    """A shard as the admin commands show it.

    :ivar state: its state in the shard map, or ``not added`` if the shard appears only
        in this server's configuration.
    :ivar addresses: its replicas' addresses, with ``-`` for a removed replica.
    :ivar users: the number of its accounts and current guests, or null if it did not
        respond.
    :ivar in_use: whether customers may have data on it, so that the shop needs it.
    """

    name: str
    state: ShardState
    addresses: tuple[str, ...]
    users: int | None = None
    in_use: bool = True


class ChangedShard(ShardSummary, frozen=True):
    """A shard's summary after the admin command ``close``, ``open`` or ``lose``.

    :ivar taken_usernames: set by ``open`` on a shard that had been lost. It lists the
        usernames of the shard's accounts that were registered again on other shards in
        the meantime. Null if they are not known yet: repeat the command.
    """

    taken_usernames: tuple[str, ...] | None = ()


class ShardSuggestion(msgspec.Struct, frozen=True):
    """An unused name and unused addresses for a new shard.

    :ivar starts_here: whether this server would start all of the shard's replicas.
    """

    name: str
    addresses: tuple[str, ...]
    starts_here: bool


class ShardAdmin:
    """Runs the admin commands for shards. Every change is safe to repeat.

    :param groups: a client for each group, by group name.
    :param shard_map: None on PostgreSQL.
    """

    def __init__(
        self,
        plan: ProcessPlan,
        membership: MembershipView,
        groups: Mapping[str, GroupCalls],
        shard_map: ShardMap | None,
        clock: IReactorTime,
        network: Network,
    ) -> None:
        self._plan = plan
        self._membership = membership
        self._groups = groups
        self._shard_map = shard_map
        self._clock = clock
        self._network = network
        self._users: dict[str, int | None] = {}
        self._recount_at: dict[str, float] = {}

    def known(self) -> tuple[ShardSummary, ...]:
        """Return the shards as this process last saw them; none on PostgreSQL."""
        if self._shard_map is None:
            return ()
        lines = {g.name: g.replicas_setting for g in self._membership.topology.shards}
        return tuple(
            ShardSummary(
                name,
                self._shard_map.state(name) or "not added",
                tuple(lines.get(name, "").split()),
                self._users.get(name),
                name in self._shard_map.serving,
            )
            for name in sorted({*lines, *self._shard_map.rows}, key=shard_order)
        )

    async def fetch(self) -> Sequence[ShardSummary]:
        """Return the shards, with the newest available states and numbers of users."""
        self._require_map()
        with suppress(ApiError):
            await self._call_directory(GET_SHARD_MAP())
        self._recount_at.clear()
        await self.count_users()
        return self.known()

    async def call_for_user(self, call: BoundCall[object], username: str) -> None:
        """Send a call to the shard that has the account ``username``."""
        directory = self._groups[self._membership.topology.balancers.name]
        located = await send(directory.call, LOCATE(username=username), resend=True)
        if (shard := located.shard) is None:
            raise ApiError("not_found", f"no account is called {username}")
        if shard not in self._groups:
            raise ApiError("unavailable", f"the account's shard {shard} is unavailable")
        await send_raw(self._groups[shard].call, call, resend=False)

    def count_users(self) -> Deferred[list[None]]:
        """Count the users of each shard that is due for a recount.

        Counting scans a shard's accounts, so a large shard is counted less often.
        """
        now = self._clock.seconds()
        return gatherResults(
            [
                Deferred.fromCoroutine(self._count(shard))
                for shard in self.known()
                if self._recount_at.get(shard.name, now) <= now
            ]
        )

    async def _count(self, shard: ShardSummary) -> None:
        users = None
        self._recount_at[shard.name] = float("inf")
        if shard.state in ("open", "closed"):
            with suppress(ApiError):
                client = self._groups[shard.name]
                users = (await send(client.call, COUNT_USERS(), resend=True)).users
        self._users[shard.name] = users
        seconds = max(_RECOUNT_SECONDS_MIN, (users or 0) * _RECOUNT_SECONDS_PER_USER)
        self._recount_at[shard.name] = self._clock.seconds() + seconds

    def suggest(self) -> ShardSuggestion:
        """Suggest a name and addresses for a new shard.

        The addresses are the next free ports on the hosts of the newest open shard.
        Only this host's ports can be checked for use by other programs.
        """
        self._require_map()
        plan, topology = self._plan, self._membership.combined
        states = {shard.name: shard.state for shard in self.known()}
        model = sorted(topology.shards, key=lambda g: states[g.name] == "open")[-1]
        taken = {topology.member(name).address for name in topology.names}
        addresses = []
        for member in model.members:
            host, first = split(member.address)
            for port in range(first, PORT_MAX + 1):
                address = join(host, port)
                if address not in taken and (
                    not plan.is_local(address) or is_port_free(plan, address)
                ):
                    taken.add(address)
                    addresses.append(address)
                    break
        return ShardSuggestion(
            f"s{max(int(name[1:]) for name in states) + 1}",
            tuple(addresses),
            plan.runs_added_shards and all(map(plan.is_local, addresses)),
        )

    async def add(
        self, name: str, addresses: Sequence[str], *, wait: bool = True
    ) -> ShardSummary:
        """Add a shard. It opens once its replicas have formed a group.

        :param wait: whether to give it some time to open before returning.
        :raises ApiError: ``bad_request`` for a malformed name or address, ``conflict``
            if one cannot be used, or the leader's error.
        """
        self._require_map()
        for address in addresses:
            if address != VACANT:
                require_usable_address(self._plan.configuration, address)
        await self._call_directory(ADD_SHARD(name=name, addresses=tuple(addresses)))
        return await self._wait_until_open(name) if wait else self._find(name)

    async def _wait_until_open(
        self, name: str, seconds: float = OPENING_SECONDS_MAX
    ) -> ShardSummary:
        """Wait a limited time for a shard to open. Return its summary, open or not."""
        deadline = self._clock.seconds() + seconds
        while self._find(name).state == "joining" and self._clock.seconds() < deadline:
            await deferLater(self._clock, _OPENING_POLL_SECONDS)
            with suppress(ApiError):
                await self._call_directory(GET_SHARD_MAP())
        return self._find(name)

    async def change(
        self, verb: ShardVerb, name: str, *, wait: bool = True
    ) -> ChangedShard:
        """Run ``close``, ``open`` or ``lose`` on a shard.

        :param wait: whether to give a lost shard some time to open again. Even if
            false, this waits briefly when some of the shard's usernames may have been
            registered again elsewhere, so that the result can list them.
        :raises ApiError: ``not_found`` for an unknown shard, or ``conflict`` if the
            shard's state does not allow the command.
        """
        shard_map = self._require_map()
        if verb == "lose" and shard_map.state(name) in ("open", "closed"):
            await self._require_silence(name)
        await self._call_directory(_CHANGES[verb](name=name))
        may_have_taken = verb == "open" and shard_map.rows[name].epoch > 0
        brief_seconds = _RETURN_SECONDS_MAX if may_have_taken else 0
        shard = await self._wait_until_open(
            name, OPENING_SECONDS_MAX if wait else brief_seconds
        )
        taken = await self._list_taken(shard) if may_have_taken else ()
        return ChangedShard(**msgspec.structs.asdict(shard), taken_usernames=taken)

    async def _require_silence(self, name: str) -> None:
        """Raise ``conflict`` if a replica of a shard answers. Wait for slow ones.

        The balancers' leader has only part of one request's time for its own check.
        """
        if (client := self._groups.get(name)) is None:
            return
        members = self._membership.combined.group(name).members
        replies = await survey(
            self._network,
            self._clock,
            lambda: [(each.name, each.address) for each in members],
            lambda each: client.call_member(each, HEARTBEAT.name, {}, timeout=3.0),
            SLOW_HOST_SECONDS_MAX,
            has_answer_or_none_is_slow,
        )
        if not all(isinstance(each, NoAnswer) for each in replies.values()):
            raise ApiError(
                "conflict",
                f"shard {name} is responding, so it is not lost: use close-shard to "
                "give it no new users, or recover it if it has no leader; to give it "
                "up anyway, first stop all its replicas",
            )

    async def _list_taken(self, shard: ShardSummary) -> tuple[str, ...] | None:
        """Return the usernames that were registered again while a shard was lost.

        Return None if the shard is not open yet, or does not respond.
        """
        if shard.state != "open":
            return None
        names: list[str] = []
        while True:
            call = LIST_RELEASED_NAMES(after=names[-1] if names else "")
            try:
                page = await send(self._groups[shard.name].call, call, resend=True)
            except ApiError:
                return None
            if not page.usernames:
                return tuple(names)
            names += page.usernames

    def _find(self, name: str) -> ShardSummary:
        for shard in self.known():
            if shard.name == name:
                return shard
        raise ApiError("not_found", f"no shard is called {one_line(name)}")

    def _require_map(self) -> ShardMap:
        if self._shard_map is None:
            raise no_shard_map()
        return self._shard_map

    async def _call_directory(self, call: BoundCall[ShardList]) -> None:
        directory = self._groups[self._membership.topology.balancers.name]
        response = await send(directory.call, call, resend=True)
        self._require_map().update(response.shards)
