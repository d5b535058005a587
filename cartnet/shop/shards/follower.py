"""Each process's copy of the shard map.

The copy may be a second old, or older while the directory is unreachable. Code that
must know every shard therefore calls :meth:`ShardMap.discover_shards` first.

The directory and the inventory also know which shards hold data. That evidence reveals
a *missing* shard, which neither the map nor the configuration names. A shard can go
missing if its configuration section is deleted before the map is first created, or if
the directory is wiped.

Because the copy lags behind, a guest may still be created on a shard that was just
closed. Until a process has reached a balancer, it sends new guests to all configured
shards, even closed or lost ones. A lost shard that runs again serves its old accounts
until it, or the customer's server, gets the map.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import suppress
from typing import Final

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import print_line
from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import BALANCERS, INVENTORY, shard_order
from cartnet.shop.api.sender import send
from cartnet.shop.shards.calls import GET_SHARD_MAP, LIST_SHARDS
from cartnet.shop.shards.missing_shards import describe_missing
from cartnet.shop.shards.tables import ShardRow, State

MAP_POLL_SECONDS: Final = 1.0
"""The interval at which each process reads the shard map."""

MISSING_CHECK_SECONDS: Final = 300.0
"""The time between two checks for missing shards. Each check scans the whole
username-to-shard directory.
"""


class ShardMap:
    """Follows the shard map, and adds its shards to the process's membership view.

    :ivar rows: The map's rows by name. Empty until the directory has created the map,
        and this process has read it.
    :ivar open: The shards that get new users.
    :ivar serving: The shards that may hold data, including those in ``missing``, but
        not those declared lost.
    :ivar missing: The shards that hold data, but whose addresses are unknown.
    :param clients: A client for each group. The caller stops them.
    :param source: The name of the configuration file, for messages.
    """

    def __init__(
        self,
        membership: MembershipView,
        clients: Mapping[str, Client],
        clock: IReactorTime,
        logger: Logger,
        source: str,
    ) -> None:
        self.membership = membership
        self.rows: dict[str, ShardRow] = {}
        self._configured = tuple(each.name for each in membership.configured.shards)
        self.open = self.serving = self._configured
        self.missing: set[str] = set()
        self._in_use: set[str] = set()
        self._needs_loading = True
        self._clients = clients
        self._clock = clock
        self._logger = logger
        self._source = source
        self._watchers: list[Callable[[], object]] = []
        self._loops: list[Deferred[None]] = []
        self._stopped = False

    def state(self, name: str) -> State | None:
        """Return a shard's state, or None if the shard is not part of the shop."""
        if not self.rows:
            return "open" if name in self._configured else None
        return self.rows[name].state if name in self.rows else None

    @property
    def is_loading(self) -> bool:
        """Whether :meth:`load` would still wait for a first read of the shard map."""
        return self._needs_loading

    def is_suspended(self, name: str) -> bool:
        """Return whether a shard is barred from serving customers.

        A shard is barred once it is declared lost, and while it rejoins afterwards.
        """
        return name in self.rows and self.rows[name].is_suspended

    def reason(self) -> str | None:
        """Return why this process is not ready, or None if no shard is missing."""
        return describe_missing(self.missing, self._source) if self.missing else None

    def watch(self, on_change: Callable[[], object]) -> None:
        """Call ``on_change`` whenever :attr:`rows` has changed."""
        self._watchers.append(on_change)

    def update(self, rows: Iterable[ShardRow]) -> None:
        """Replace the copy with a map that has just been read."""
        self._needs_loading = False
        by_name = {row.name: row for row in rows}
        if by_name == self.rows:
            return
        self.rows = by_name
        # Lost shards come first, because other shards may have taken their addresses.
        for row in sorted(by_name.values(), key=lambda row: row.state != "lost"):
            if row.addresses:
                self.membership.add_shard(row.group)
        self._classify()
        for on_change in self._watchers:
            on_change()

    def _classify(self) -> None:
        states = {
            name: self.state(name)
            for name in sorted(
                {*self._configured, *self.rows, *self._in_use}, key=shard_order
            )
        }
        self.open = tuple(name for name, state in states.items() if state == "open")
        self.serving = tuple(
            name
            for name, state in states.items()
            if state in ("open", "closed") or (name in self._in_use and state != "lost")
        )
        known = {shard.name for shard in self.membership.topology.shards}
        before, self.missing = self.missing, {*self.serving} - known
        if self.missing - before:
            self._logger.error(
                "not ready: {reason}; restore the configuration and restart",
                reason=self.reason(),
            )
            print_line(f"warning  not ready: {self.reason()}")

    # --- Asking the groups -----------------------------------------------------------

    async def refresh(self, deadline: float | None, *, stale: bool = False) -> None:
        """Read the map from the directory's leader.

        :param stale: Whether any replica may answer, even without a majority. Its map
            may be older than this process's copy, so only the shards that the copy
            lacks are taken from it.
        :raises ApiError: The directory did not respond.
        """
        response = await send(
            self._clients[BALANCERS].call,
            GET_SHARD_MAP(),
            stale=stale,
            resend=True,
            deadline=deadline,
        )
        rows = response.shards
        self.update([*rows, *self.rows.values()] if stale else rows)

    async def load(self, deadline: float) -> None:
        """Wait briefly for the shard map, unless this process has tried that before.

        If no balancer responds, all configured shards are assumed to accept new users
        until one does.
        """
        if self._needs_loading:
            now = self._clock.seconds()
            with suppress(ApiError):
                soon = min(now + MAP_POLL_SECONDS, (now + deadline) / 2)
                await self.refresh(soon, stale=True)
            self._needs_loading = False

    async def look_for(self, names: Collection[str], deadline: float | None) -> None:
        """Read the shard map again, unless all these shards' addresses are known."""
        for stale in (True, False):
            if any(name not in self._clients for name in names):
                await self.refresh(deadline, stale=stale)

    async def record_in_use(self, names: Iterable[str], deadline: float | None) -> None:
        """Record that the given shards hold data.

        Any of them that is in neither the map nor the configuration then counts as
        missing.
        """
        if new := set(names) - self._in_use:
            await self.look_for(new, deadline)
            self._in_use |= new
            self._classify()

    async def _fetch_shards_in_use(
        self, group: str, deadline: float | None
    ) -> list[str]:
        """Ask a group which shards hold data, then record and return their names."""
        response = await send(
            self._clients[group].call, LIST_SHARDS(), resend=True, deadline=deadline
        )
        await self.record_in_use(response.shards, deadline)
        return response.shards

    async def discover_shards(self, deadline: float) -> None:
        """Make sure that :attr:`serving` has every shard that was added until now.

        The inventory records each shard before that shard accepts users, so this works
        even if most of the directory's replicas are down.
        """
        await self._fetch_shards_in_use(INVENTORY, deadline)

    async def verify(self, deadline: float | None) -> set[str]:
        """Refresh the shard map, and look for shards with data but no known address.

        Such shards are recorded in :attr:`missing`.

        :return: The shards that the directory's or the inventory's rows refer to.
        :raises ApiError: The directory or the inventory did not respond.
        """
        await self.refresh(deadline)
        in_use: set[str] = set()
        for group in (BALANCERS, INVENTORY):
            in_use.update(await self._fetch_shards_in_use(group, deadline))
        return in_use

    # --- Polling ---------------------------------------------------------------------

    def start(self, with_files: Collection[str] = ()) -> None:
        """Follow the map, and check for missing shards.

        :param with_files: The shards that have a database file on this host.
        """
        loops = (self._poll(), self._check_for_missing(with_files))
        self._loops = [Deferred.fromCoroutine(loop) for loop in loops]
        for loop in self._loops:
            loop.addErrback(self._on_failure)

    def stop(self) -> None:
        self._stopped = True
        for loop in self._loops:
            loop.cancel()

    async def _poll(self) -> None:
        while True:
            for stale in (False, True):
                with suppress(ApiError):
                    deadline = self._clock.seconds() + MAP_POLL_SECONDS
                    await self.refresh(deadline, stale=stale)
                    break
            if self._stopped:
                return
            await pause(self._clock, MAP_POLL_SECONDS)

    async def _check_for_missing(self, with_files: Collection[str]) -> None:
        while True:
            seconds = MISSING_CHECK_SECONDS
            try:
                await self.record_in_use(with_files, None)
                await self.verify(None)
            except ApiError:
                seconds = MAP_POLL_SECONDS
            if self._stopped:
                return
            await pause(self._clock, seconds)

    def _on_failure(self, failure: Failure) -> None:
        if not failure.check(CancelledError):
            self._logger.failure("following the shard map failed", failure)
