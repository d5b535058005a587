"""Raises a group's format version during a rolling upgrade (S4).

A log entry migrates the tables of every replica at the same index. The leader proposes
it once all members have reported that they support the new version. Older processes can
therefore be replaced one by one, in any order, while the group serves. Afterwards a
member that runs the older release is rejected, because it could not apply the log.
"""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING

import msgspec
from twisted.internet.defer import maybeDeferred

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.replication.raft.messages import Upgrade, group_command

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.replication.replica.bootstrap import Formation
    from cartnet.replication.replica.config import Membership
    from cartnet.replication.replica.driver import Driver
    from cartnet.replication.rpc.handshake import Identity


class Upgrading:
    """Tracks the group's format version, and on the leader proposes upgrades.

    :ivar version: the format version, according to this replica's applied log.
    """

    def __init__(
        self,
        membership: Membership,
        driver: Driver,
        formation: Formation,
        version: int,
        logger: Logger,
        failed: Callable[[Failure], None],
    ) -> None:
        """:param version: the format version of the tables at start-up.
        :param on_failure: called after an unexpected error.
        """
        self.version = version
        self._membership = membership
        self._driver = driver
        self._formation = formation
        self._logger = logger
        self._failed = failed
        self._proposed = 0
        self._awaited: dict[str, str] = {}

    def tick(self) -> None:
        """On the leader, propose an upgrade once all members support it."""
        if self.version == versions.NEWEST or not self._driver.raft.may_serve:
            return
        awaited = self.awaited
        if awaited and awaited != self._awaited:
            self._awaited = awaited
            self._logger.info(
                "the group speaks version {version}; for version {next} it waits for"
                " {members}",
                version=self.version,
                next=versions.NEWEST,
                members=described(awaited),
            )
        if not awaited and not self._proposed:
            self._propose(versions.NEWEST)

    @property
    def awaited(self) -> dict[str, str]:
        """The members that block an upgrade, each with the reason.

        Only the leader knows this. A hung member does not block: it is still connected,
        has reported its version, and will catch up later.
        """
        if self.version == versions.NEWEST or not self._driver.raft.leads:
            return {}
        awaited = {}
        for name in sorted(self._driver.raft.rosters.latest.members):
            if name == self._membership.name:
                continue
            speaks = self._formation.speaks(name)
            if speaks is None:
                awaited[name] = "not connected"
            elif speaks < versions.NEWEST:
                awaited[name] = f"speaks version {speaks}"
        return awaited

    def _propose(self, version: int) -> None:
        self._proposed = version
        entry = msgspec.Raw(msgspec.json.encode(Upgrade(version)))
        proposed = maybeDeferred(self._driver.propose, entry)
        # If the proposal fails, the next tick tries again.
        proposed.addErrback(lambda failure: failure.trap(Refused))
        proposed.addCallback(self._ended).addErrback(self._failed)

    def _ended(self, _: object) -> None:
        self._proposed = 0

    def speaks(self, version: int) -> None:
        """Record the version that a log entry or a snapshot gave the tables."""
        if version > self.version:
            self.version = version
            self._logger.info("the group speaks version {version} now", version=version)

    def too_old(self, identity: Identity) -> str | None:
        """Return why a member's release is too old to take part, or None."""
        # Include uncommitted upgrades, because a new peer would be sent them too.
        version = max(self.version, self._proposed, *self._logged())
        if identity.speaks >= version:
            return None
        return (
            f"group {self._membership.group.name} speaks version {version}, the release"
            f" of {identity.replica} only {identity.speaks}: start {identity.replica}"
            f" with cartnet {__version__}"
        )

    def _logged(self) -> Iterator[int]:
        """Yield the versions of the upgrade entries that are not applied yet."""
        raft = self._driver.raft
        waiting = raft.log.last_index - raft.applied_index
        for entry in raft.log.slice(raft.applied_index + 1, waiting, sys.maxsize) or ():
            command = group_command(bytes(entry.command))
            if isinstance(command, Upgrade):
                yield command.upgrade


def described(awaited: dict[str, str]) -> str:
    """Format the members that block an upgrade, each with the reason."""
    return ", ".join(f"{name} ({why})" for name, why in awaited.items())
