"""Redirects clients to the leader, and transfers leadership.

See the Raft dissertation, 3.10.
"""

from collections.abc import Callable
from typing import Final

from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.driver import Driver

SHUTDOWN_TRANSFER_SECONDS_MAX: Final = 0.5
"""The longest that a stopping leader waits for a leadership transfer."""


class LeadershipControl:
    """Builds ``not_leader`` errors, and hands one member's leadership to another."""

    def __init__(
        self,
        config: ReplicaConfig,
        driver: Driver,
        address_of: Callable[[str], str],
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self._name = config.name
        self._group = config.group
        self._driver = driver
        self._address_of = address_of
        self._clock = clock
        self._logger = logger
        self._stepped_down: Deferred[None] | None = None

    def not_leader_error(self) -> ApiError:
        """Return the ``not_leader`` error that redirects a client to the leader."""
        leader = self._driver.raft.leader
        address = self._address_of(leader) if leader is not None else None
        leader_hint = f"{leader} at {address} leads" if leader else "there is no leader"
        return ApiError(
            "not_leader",
            f"{self._name} does not lead group {self._group.name}; {leader_hint}",
            {"leader": address},
        )

    def transfer(self, target: str) -> None:
        """Start a graceful transfer of leadership to ``target``.

        :raises ApiError: ``not_leader``, or ``unavailable`` if the target is
            disconnected or does not vote.
        """
        raft = self._driver.raft
        if not raft.is_leader:
            raise self.not_leader_error()
        if target not in raft.connected:
            raise ApiError("unavailable", f"{self._name} has no connection to {target}")
        if target not in raft.voters:
            raise ApiError(
                "unavailable",
                f"{target} cannot become the leader, because it does not vote",
            )
        self._logger.info(
            "transferring leadership to {target}, as requested", target=target
        )
        self._driver.with_raft(lambda raft: raft.transfer_leadership(target))

    async def resign(self) -> None:
        """Transfer leadership before a shutdown, if this replica leads and has a
        successor.

        Returns once it has stepped down, or after ``SHUTDOWN_TRANSFER_SECONDS_MAX``.
        """
        raft = self._driver.raft
        if self._driver.stopped or not raft.is_leader:
            return
        eligible = raft.connected - raft.uncounted
        targets = [name for name in raft.voters if name in eligible]
        if not targets:
            return
        # Prefer an up-to-date follower: a lagging one may not catch up in time.
        target = raft.successor(eligible) or targets[0]
        stepped_down: Deferred[None] = Deferred()
        self._stepped_down = stepped_down
        stepped_down.addTimeout(SHUTDOWN_TRANSFER_SECONDS_MAX, self._clock)
        stepped_down.addErrback(lambda failure: failure.trap(DeferredTimeoutError))
        self._driver.with_raft(lambda raft: raft.transfer_leadership(target))
        await stepped_down

    def on_step_down(self) -> None:
        """Let a waiting :meth:`resign` return, because leadership has been lost."""
        if self._stepped_down is not None and not self._stepped_down.called:
            self._stepped_down.callback(None)
