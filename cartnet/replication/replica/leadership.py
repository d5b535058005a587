"""Redirects clients to the leader, and transfers leadership (thesis 3.10)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeoutError

from cartnet.base.errors import Refused
from cartnet.base.limits import HAND_OVER_SECONDS_MAX

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.replica.config import Membership
    from cartnet.replication.replica.driver import Driver


class Office:
    """Builds ``not_leader`` errors, and hands one member's leadership to another."""

    def __init__(
        self,
        membership: Membership,
        driver: Driver,
        address_of: Callable[[str], str],
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self._name = membership.name
        self._group = membership.group
        self._driver = driver
        self._address_of = address_of
        self._clock = clock
        self._logger = logger
        self._lost: Deferred[None] | None = None

    def not_leader(self) -> Refused:
        """Return the ``not_leader`` error that redirects a client to the leader."""
        leader = self._driver.raft.leader
        address = self._address_of(leader) if leader is not None else None
        where = f"{leader} at {address} leads" if leader else "nobody leads"
        return Refused(
            "not_leader",
            f"{self._name} does not lead group {self._group.name}; {where}",
            {"leader": address},
        )

    def transfer(self, target: str) -> None:
        """Start a graceful transfer of leadership to ``target``.

        :raises Refused: ``not_leader``, or ``unavailable`` if the target is
            disconnected or does not vote.
        """
        raft = self._driver.raft
        if not raft.leads:
            raise self.not_leader()
        if target not in raft.connected:
            raise Refused("unavailable", f"{self._name} has no connection to {target}")
        if target not in raft.voters:
            raise Refused("unavailable", f"{target} does not vote")
        self._logger.info("hands over to {target}, as it was told to", target=target)
        self._driver.tell(lambda raft: raft.hand_over(target))

    async def leave(self) -> None:
        """Transfer leadership before a shutdown, if this replica leads and has a
        successor.

        Returns once it has stepped down, or after ``HAND_OVER_SECONDS_MAX``.
        """
        raft = self._driver.raft
        if self._driver.stopped or not raft.leads:
            return
        able = raft.connected - raft.uncounted
        targets = [name for name in raft.voters if name in able]
        if not targets:
            return
        # Prefer an up-to-date follower: a lagging one may not catch up in time.
        target = raft.successor(able) or targets[0]
        lost: Deferred[None] = Deferred()
        self._lost = lost
        lost.addTimeout(HAND_OVER_SECONDS_MAX, self._clock)
        lost.addErrback(lambda failure: failure.trap(DeferredTimeoutError))
        self._driver.tell(lambda raft: raft.hand_over(target))
        await lost

    def lost(self) -> None:
        """Let a waiting :meth:`resign` return, because leadership has been lost."""
        if self._lost is not None and not self._lost.called:
            self._lost.callback(None)
