"""Raises a group's format version during a rolling upgrade (guarantee S4).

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
from cartnet.base.errors import ApiError
from cartnet.replication.raft.messages import Upgrade, decode_group_command

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.replication.replica.bootstrap import Bootstrap
    from cartnet.replication.replica.config import ReplicaConfig
    from cartnet.replication.replica.driver import Driver
    from cartnet.replication.rpc.handshake import Identity


class VersionUpgrader:
    """Tracks the group's format version, and on the leader proposes upgrades.

    :ivar version: the format version, according to this replica's applied log.
    """

    def __init__(
        self,
        config: ReplicaConfig,
        driver: Driver,
        bootstrap: Bootstrap,
        version: int,
        logger: Logger,
        on_failure: Callable[[Failure], None],
        *,
        is_new: bool = False,
    ) -> None:
        """
        :param version: the format version of the tables at start-up.
        :param on_failure: called after an unexpected error.
        :param is_new: whether the log is empty. A new file starts at the first format
            version, and its step to the group's version is not logged as an upgrade.
        """
        self.version = version
        self._config = config
        self._driver = driver
        self._bootstrap = bootstrap
        self._logger = logger
        self._on_failure = on_failure
        self._is_new = is_new
        self._proposed_version = 0
        self._logged_blockers: dict[str, str] = {}

    def tick(self) -> None:
        """On the leader, propose an upgrade once all members support it."""
        if self.version == versions.NEWEST or not self._driver.raft.may_serve:
            return
        blockers = self.blockers
        # A new group's members may still be connecting, but none should be older.
        self._is_new &= {*blockers.values()} <= {"not connected"}
        if blockers and blockers != self._logged_blockers and not self._is_new:
            self._logged_blockers = blockers
            self._logger.info(
                "the group is at format version {version}; the upgrade to "
                "version {next} is waiting for {members}",
                version=self.version,
                next=versions.NEWEST,
                members=describe_blockers(blockers),
            )
        if not blockers and not self._proposed_version:
            self._propose(versions.NEWEST)

    @property
    def blockers(self) -> dict[str, str]:
        """The members that block an upgrade, each with the reason.

        Only the leader knows this. A hung member does not block: it is still connected,
        has reported its version, and will catch up later.
        """
        if self.version == versions.NEWEST or not self._driver.raft.is_leader:
            return {}
        blockers = {}
        for name in sorted(self._driver.raft.configurations.latest.members):
            if name == self._config.name:
                continue
            peer_version = self._bootstrap.peer_version(name)
            if peer_version is None:
                blockers[name] = "not connected"
            elif peer_version < versions.NEWEST:
                blockers[name] = f"speaks version {peer_version}"
        return blockers

    def _propose(self, version: int) -> None:
        self._proposed_version = version
        entry = msgspec.Raw(msgspec.json.encode(Upgrade(version)))
        proposed = maybeDeferred(self._driver.propose, entry)
        # If the proposal fails, the next tick tries again.
        proposed.addErrback(lambda failure: failure.trap(ApiError))
        proposed.addCallback(self._on_proposal_done).addErrback(self._on_failure)

    def _on_proposal_done(self, _: object) -> None:
        self._proposed_version = 0

    def set_version(self, version: int) -> None:
        """Record the version that a log entry or a snapshot gave the tables."""
        if version > self.version:
            self.version = version
            if not self._is_new:
                self._logger.info(
                    "the group is now at format version {version}", version=version
                )
            self._is_new = False

    def too_old_reason(self, identity: Identity) -> str | None:
        """Return why a member's release is too old to take part, or None."""
        # Include uncommitted upgrades, because a new peer would be sent them too.
        version = max(self.version, self._proposed_version, *self._unapplied_versions())
        if identity.speaks >= version:
            return None
        return (
            f"group {self._config.group.name} is at format version {version}, "
            f"but the release of {identity.replica} supports only version "
            f"{identity.speaks}: start {identity.replica} with cartnet "
            f"{__version__}"
        )

    def _unapplied_versions(self) -> Iterator[int]:
        """Yield the versions of the upgrade entries that are not applied yet."""
        raft = self._driver.raft
        waiting = raft.log.last_index - raft.applied_index
        for entry in raft.log.slice(raft.applied_index + 1, waiting, sys.maxsize) or ():
            command = decode_group_command(bytes(entry.command))
            if isinstance(command, Upgrade):
                yield command.upgrade


def describe_blockers(blockers: dict[str, str]) -> str:
    """Format the members that block an upgrade, each with the reason."""
    return ", ".join(f"{name} ({reason})" for name, reason in blockers.items())
