"""The checkers' own record of everything that one group has committed.

For the manual:

:invariant R5: Replicas that have applied the same index have the same tables.
"""

from dataclasses import dataclass, field

from cartnet.base import versions
from cartnet.replication.cluster.topology import Group
from cartnet.replication.raft.messages import (
    Admission,
    ClusterConfiguration,
    Upgrade,
    decode_group_command,
)
from cartnet.verification.workload.findings import Tally


@dataclass
class CommittedLog:
    """The committed entries and state digests observed on any replica of a group.

    :ivar committed: the term and command of each committed entry, by index.
    :ivar admitted: the database id that each replica last registered with the group. An
        id counts as soon as its registration is committed, even before the replica
        learns of that commit.
    :ivar upgrades: the new format version of each upgrade entry, by index.
    :ivar applied_index: the highest index that any replica has applied.
    :ivar configuration: the last committed cluster configuration, if any.
    :ivar led_term: the highest term that has had a leader.
    :ivar digests: for each index, the first replica seen with a digest, and that
        digest.
    :ivar restored_digests: the digests of the states restored from the off-site backup,
        by log index and then by the path of the backup chain.
    """

    group: Group
    tally: Tally
    committed: dict[int, tuple[int, bytes]] = field(default_factory=dict)
    digests: dict[int, tuple[str, str]] = field(default_factory=dict)
    restored_digests: dict[int, dict[str, str]] = field(default_factory=dict)
    admitted: dict[str, str] = field(default_factory=dict)
    upgrades: dict[int, int] = field(default_factory=dict)
    applied_index: int = 0
    led_term: int = 0
    configuration: ClusterConfiguration | None = None

    def version(self, index: int) -> int:
        """Return the group's format version at an index."""
        raised = [version for at, version in self.upgrades.items() if at < index]
        return max(raised, default=versions.FIRST)

    def record_commit(self, name: str, index: int, term: int, command: bytes) -> bool:
        """Record an entry that replica ``name`` has committed. Return whether it is
        new.

        :raises GuaranteeViolation: a different entry was committed at that index.
        """
        found = (term, command)
        known = self.committed.get(index)
        self.tally.require(
            "S3 a committed entry never changes",
            known is None or known == found,
            name,
            " commits ",
            found,
            " at ",
            index,
            ", where ",
            known,
            " was committed",
        )
        if known is None:
            self.committed[index] = found
            match decode_group_command(command):
                case Admission(admit=admitted, file=file):
                    self.admitted[admitted] = file
                case ClusterConfiguration() as configuration:
                    self.configuration = configuration
                case Upgrade(upgrade=version):
                    self.upgrades[index] = version
        return known is None

    def record_digest(self, name: str, index: int, value: str) -> None:
        """Record the state digest that replica ``name`` has after applying ``index``.

        :raises GuaranteeViolation: another replica had a different digest there.
        """
        first_replica, known = self.digests.setdefault(index, (name, value))
        self.tally.require(
            "S4 R5 equal indexes have equal digests",
            known == value,
            self.group.name,
            " after ",
            index,
            ": ",
            value,
            " of ",
            name,
            ", ",
            known,
            " of ",
            first_replica,
        )
