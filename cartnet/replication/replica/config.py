"""The static configuration of one replica."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import VACANT, Group, count_slots, slot_of
from cartnet.replication.raft.messages import ClusterConfiguration
from cartnet.replication.raft.timing import Ticks
from cartnet.replication.rpc.handshake import Identity
from cartnet.replication.storage.owner import StartError


@dataclass(frozen=True)
class ReplicaConfig:
    """A replica's name, its group, and the settings that the members share.

    :ivar group: the group as the configuration file lists it. The log may have other
        members.
    :ivar membership: the process's view of the membership, which this replica updates.
    :ivar secrets: the cluster's secrets. This replica authenticates with the first, and
        accepts any of them. A cluster without a secret has one empty value.
    :ivar lexical: whether the member with the smallest address should lead.
    :ivar request_timeout: seconds after which a request fails with a timeout.
    :ivar log_kept: how many applied entries the log keeps for lagging followers.
    :ivar expect_data: whether the configuration says that the group once had data.
    :ivar committed_indexes: for some groups, by their original ids, a log index that
        the off-site backup shows to be committed.
    """

    cluster: str
    group: Group
    name: str
    secrets: tuple[bytes, ...]
    ticks: Ticks
    lexical: bool
    request_timeout: float
    log_kept: int
    membership: MembershipView | None = None
    expect_data: bool = False
    committed_indexes: Mapping[str, int] = field(default_factory=dict)

    @property
    def address(self) -> str:
        return self.group.member(self.name).address

    def was_removed(self, name: str, membership: ClusterConfiguration) -> bool:
        """Return whether the replica ``name`` was once a member, but was removed."""
        return (
            name not in membership.members
            and self.group.is_replica_name(name)
            and slot_of(name) < membership.places
        )

    def check_position(self, membership: ClusterConfiguration) -> None:
        """Detect a ``replicas`` line that lacks the ``-`` of a removed replica.

        Names depend on the position in that line, so the later replicas would be
        misnamed.

        :raises StartError: the message includes the correct line.
        """
        group, logged = self.group, membership.members.get(self.name)
        if group.slot_count >= membership.places:
            return
        for earlier in group.members[: group.names.index(self.name)]:
            if earlier.address == logged:
                names = map(group.name_at, range(membership.places))
                line = " ".join(membership.members.get(name, VACANT) for name in names)
                raise StartError(
                    f"{logged} is the address of {self.name}, but the "
                    f"configuration gives it to {earlier.name}. Replicas are "
                    f"named by position, so keep a {VACANT} in the position of "
                    f"each removed replica, as in [{group.section}] replicas = "
                    f"{line}"
                )

    def initial_membership(self, founders: Collection[str]) -> ClusterConfiguration:
        """Return the cluster configuration that applies until the log changes it.

        Once the group has formed, the voters are the replicas that formed it, so
        editing the configuration file cannot change what a majority is.
        """
        addresses = {member.name: member.address for member in self.group.members}
        members = {name: addresses.get(name, "") for name in founders or addresses}
        return ClusterConfiguration(
            members, (), count_slots([*members, *self.group.vacant]), 0
        )

    def identity(self, incarnation: str) -> Identity:
        """Return the identity that a replica presents before its database is open."""
        return Identity(
            cluster=self.cluster,
            group=self.group.name,
            replica=self.name,
            purpose="peer",
            members=self.group.members_hash,
            incarnation=incarnation,
        )
