"""Raises a group's format version (guarantee S4).

A log entry migrates the tables of every replica at the same index. The leader proposes
it once all members have reported that they support the new version. The previous
release's processes can therefore be replaced one by one, in any order, while the group
serves. Afterwards a member that runs that release is rejected, because it could not
apply the log.

A group with a format below ``versions.OLDEST_SERVED`` only replays its log. Its leader
raises it to that version without waiting for absent members, because a member that
could not apply the entry cannot connect.
"""

import sys
from collections.abc import Callable, Iterator

import msgspec
from twisted.internet.defer import maybeDeferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.raft.messages import Upgrade, decode_group_command
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.driver import Driver
from cartnet.replication.rpc.handshake import Identity, unsupported_release_reason


class VersionUpgrader:
    """Tracks the group's format version, and on the leader proposes upgrades.

    :ivar version: the format version, according to this replica's applied log.
    :ivar minimum_version: the format version that the group's clients must support,
        according to that log.
    """

    def __init__(
        self,
        config: ReplicaConfig,
        driver: Driver,
        bootstrap: Bootstrap,
        version: int,
        minimum_version: int,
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
        self.minimum_version = minimum_version
        self._config = config
        self._driver = driver
        self._bootstrap = bootstrap
        self._logger = logger
        self._on_failure = on_failure
        self._is_new = is_new
        self._proposed_version = 0
        self._logged_blockers: dict[str, str] = {}

    @property
    def has_served_format(self) -> bool:
        """True if this replica's tables are recent enough for a handler to read."""
        return self.version >= versions.OLDEST_SERVED

    @property
    def has_served_minimum(self) -> bool:
        """True if the group refuses every release before the previous one.

        Some rules refuse features until it does. Only a leader waits for this, because
        a leader that runs the previous release does not raise the minimum this far.
        """
        return self.minimum_version >= versions.OLDEST_SERVED

    def tick(self) -> None:
        """On the leader, propose the next upgrade that is due, if there is one."""
        if self._proposed_version or not self._driver.raft.may_serve:
            return
        blockers = self.blockers
        # This comes first, so that a new group opens with the newest format.
        if self.version < versions.NEWEST and not blockers:
            self._propose(Upgrade(versions.NEWEST))
        elif not self.has_served_minimum:
            self._propose(Upgrade(versions.OLDEST_SERVED, required=True))
        elif blockers:
            self._log_blockers(blockers)

    def _log_blockers(self, blockers: dict[str, str]) -> None:
        # A new group's members may still be connecting, but none should be older.
        self._is_new &= {*blockers.values()} <= {"not connected"}
        if blockers != self._logged_blockers and not self._is_new:
            self._logged_blockers = blockers
            self._logger.info(
                "the group is at format version {version}; the upgrade to "
                "version {next} is waiting for {members}",
                version=self.version,
                next=versions.NEWEST,
                members=describe_blockers(blockers),
            )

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

    def _propose(self, upgrade: Upgrade) -> None:
        self._proposed_version = upgrade.upgrade
        entry = msgspec.Raw(msgspec.json.encode(upgrade))
        proposed = maybeDeferred(self._driver.propose, entry)
        proposed.addCallbacks(self._on_applied, self._on_proposal_failed)
        proposed.addErrback(self._on_failure)

    def _on_applied(self, _: object) -> None:
        self._proposed_version = 0
        self.tick()

    def _on_proposal_failed(self, failure: Failure) -> None:
        failure.trap(ApiError)
        self._proposed_version = 0  # The next tick tries again.

    def set_versions(self, version: int, minimum_version: int) -> None:
        """Record the versions that a log entry or a snapshot gave the tables."""
        self.minimum_version = minimum_version
        if version > self.version:
            self.version = version
            if not self._is_new:
                self._logger.info(
                    "the group is now at format version {version}", version=version
                )
            # A new group may pass through this version while its members connect.
            self._is_new &= version == versions.OLDEST_SERVED

    def too_old_reason(self, identity: Identity) -> str | None:
        """Return why a member's release is too old to take part, or None."""
        if reason := unsupported_release_reason(identity.replica, identity.speaks):
            return reason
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
