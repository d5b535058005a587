"""Which version a replica's group speaks, and how the next one comes (S4).

An entry of the log raises the tables to it, on every replica at one index. The leader
proposes that entry once all members have said that they can follow. So processes of
an older release are replaced one by one, in any order, while the group serves. From
then on a member of the older release is turned away: it could not apply what the log
says.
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
    """One replica's part in the upgrades of its group.

    :ivar version: that the group speaks, as far as this replica has applied its log.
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
        """
        :param version: of the tables, as they were read.
        :param failed: told of a broken belief.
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
        """As the leader, see whether the group can speak a later version."""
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
        """The members that keep the group from the newest version, each with why.

        Known to the leader alone. A member that hangs has its connection still, and has
        said what it speaks: it catches up, however late.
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
        # However that ends, the next tick sees whether it is still to be done.
        proposed.addErrback(lambda failure: failure.trap(Refused))
        proposed.addCallback(self._ended).addErrback(self._failed)

    def _ended(self, _: object) -> None:
        self._proposed = 0

    def speaks(self, version: int) -> None:
        """The tables have a version, by an entry of the log or by a snapshot."""
        if version > self.version:
            self.version = version
            self._logger.info("the group speaks version {version} now", version=version)

    def too_old(self, identity: Identity) -> str | None:
        """Why a member's release cannot take part any more, None where it can."""
        # One that comes while the entry is on its way would be sent it, too.
        version = max(self.version, self._proposed, *self._logged())
        if identity.speaks >= version:
            return None
        return (
            f"group {self._membership.group.name} speaks version {version}, the release"
            f" of {identity.replica} only {identity.speaks}: start {identity.replica}"
            f" with cartnet {__version__}"
        )

    def _logged(self) -> Iterator[int]:
        """The versions that entries of this replica's log bring, once committed."""
        raft = self._driver.raft
        waiting = raft.log.last_index - raft.applied_index
        for entry in raft.log.slice(raft.applied_index + 1, waiting, sys.maxsize) or ():
            command = group_command(bytes(entry.command))
            if isinstance(command, Upgrade):
                yield command.upgrade


def described(awaited: dict[str, str]) -> str:
    """Name the members that are waited for, each with the reason."""
    return ", ".join(f"{name} ({why})" for name, why in awaited.items())
