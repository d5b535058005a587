"""Decides which peers a replica connects to, and at which addresses.

The peers are the group's members, plus any non-member that makes contact. That may be a
removed replica, one that is not added yet, or a leader that was added while this
replica was down. A non-member is sent log entries and replies just as a member is,
until an attempt to connect to it fails.
"""

from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.replication.cluster.topology import Member
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.peers import PeerEvents, Peers
from cartnet.replication.rpc.handshake import Identity


class PeerSet:
    """Keeps a replica's outbound connections in step with ``Raft.others``.

    :ivar peers: the outbound connections.
    """

    def __init__(
        self,
        events: PeerEvents,
        config: ReplicaConfig,
        raft: Raft,
        environment: Environment,
        logger: Logger,
    ) -> None:
        group = config.group
        self._raft = raft
        self._membership = config.membership
        self._configured = {each.name: each.address for each in group.members}
        self._announced: dict[str, str] = {}
        self._from_log: dict[str, str] = {}
        self.peers = Peers(
            events, group, raft.name, environment, logger, self._on_unreachable
        )
        raft.add_peers(*group.names)

    def address(self, name: str) -> str:
        """Return a replica's address, or an empty string if it is unknown."""
        return (
            self._configured.get(name)
            or self._announced.get(name)
            or self._from_log.get(name, "")
        )

    def has_name_conflict(self, identity: Identity) -> bool:
        """Return whether a connected peer has the same name as ``identity``.

        It is a conflict only if the two have different database files. Only names in
        the configuration file are checked.
        """
        file = self.peers.file_of(identity.replica)
        is_other = file not in (None, identity.file)
        return is_other and identity.replica in self._configured

    def on_contact(self, name: str, address: str = "") -> None:
        """Connect back to an authenticated replica, at ``address`` if it gave one."""
        if address:
            self._announced[name] = address
        self._connect(name)

    def on_membership_changed(self) -> None:
        """Connect to every member of the applied and latest configurations."""
        self._from_log |= self._members
        for name in (*self._members, *self._raft.others):
            self._connect(name)
            if not self.address(name):
                self._on_unreachable(name)

    @property
    def _members(self) -> dict[str, str]:
        return (
            self._raft.applied_configuration.members
            | self._raft.configurations.latest.members
        )

    def _connect(self, name: str) -> None:
        address = self.address(name)
        if name == self._raft.name or not address:
            return
        if self._membership is not None:
            self._membership.record_address(
                name, address
            )  # TLS uses this record to find the name that it expects at the address.
        self._raft.add_peers(name)
        self.peers.add(Member(name, address))

    def _on_unreachable(self, name: str) -> None:
        # Until its database is registered with the group, this replica may know only
        # former members. So keep trying the members in the configuration file.
        keep_trying = name in self._configured and not self._raft.admitted
        if name not in self._members and not keep_trying:
            self.peers.drop(name)
            self._raft.remove_peer(name)
