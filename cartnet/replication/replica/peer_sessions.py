"""Accepts or rejects a replica's peers, and tracks their registered databases.

Only a peer with the same group id can fence a replica. A wrong clock could give an
outdated peer the higher epoch, so a recovered or restored replica demands more: a
registered database id that both know, or a connection that it opened itself to a
configured address.
"""

from collections.abc import Callable
from contextlib import suppress
from typing import Final

import msgspec
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.limits import TICK_SECONDS
from cartnet.replication.objects.group import original_id
from cartnet.replication.objects.tables import NotInMemory
from cartnet.replication.raft.messages import PeerMessage
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.driver import Driver, OutdatedDatabase
from cartnet.replication.replica.peer_set import PeerSet
from cartnet.replication.replica.version_upgrade import VersionUpgrader
from cartnet.replication.rpc.handshake import Identity, peer_mismatch
from cartnet.replication.storage.set_aside import SetAsideLog
from cartnet.replication.storage.storage import Storage
from cartnet.replication.storage.transaction import AppliedAdmission, Write

HELLO_RETRY_SECONDS: Final = 2.0
"""The interval at which a replica repeats its handshakes until it learns which
databases are registered with its group.
"""

_NOTED_TERMS_MAX: Final = 100


class PeerSessions:
    """Manages one replica's relations with its peers, once its database is open.

    It checks each peer's identity, drives the bootstrap, and tells Raft which peers are
    connected and which count towards a majority.

    :ivar peer_set: decides which peers to connect to.
    :ivar peers: the outbound connections to those peers.
    """

    def __init__(
        self,
        config: ReplicaConfig,
        environment: Environment,
        storage: Storage,
        driver: Driver,
        bootstrap: Bootstrap,
        upgrader: VersionUpgrader,
        identity: Identity,
        logger: Logger,
        on_failure: Callable[[Failure], None],
    ) -> None:
        """
        :param identity: the constant part of this replica's identity.
        :param on_failure: called when the disk fails or the database proves outdated.
        """
        self._config = config
        self._storage = storage
        self._driver = driver
        self._bootstrap = bootstrap
        self._upgrader = upgrader
        self._identity = identity
        self._logger = logger
        self._on_failure = on_failure
        self._ticks_since_hello = 0
        self._announced_files: dict[str, str] = {}
        self._logged_wait_reason = ""
        # Each peer's epoch, from the handshake of its inbound connection.
        self._epochs: dict[str, int] = {}
        self.peer_set = PeerSet(self, config, driver.raft, environment, logger)
        self.peers = self.peer_set.peers

    # --- life cycle -----------------------------------------------------------------

    def start(self) -> None:
        """Connect to the peers. A group of one member bootstraps at once."""
        self.peers.start()
        self._try_bootstrap()

    def tick(self) -> None:
        """Advance the bootstrap and any version upgrade, and look up the group id."""
        if self._identity.group_id is None:
            with suppress(NotInMemory):
                known = self._storage.read_cached(original_id)
                self._identity = msgspec.structs.replace(self._identity, group_id=known)
        self._upgrader.tick()
        if not self._bootstrap.founders:
            self._retry_bootstrap()

    def on_membership_changed(self) -> None:
        """Adapt to a new cluster configuration, which may not be on disk yet."""
        raft = self._driver.raft
        if raft.configurations.latest.index:
            self._storage.files.write_join_marker(self._bootstrap.epoch).addErrback(
                self._on_failure
            )
        self._bootstrap.voters = raft.voters
        self.peer_set.on_membership_changed()
        self._update_quorum()

    def abort(self) -> None:
        """Abort the outbound connections."""
        self.peers.abort()

    def close(self) -> None:
        """Close the outbound connections after sending their buffered data."""
        self.peers.close()

    # --- identity checks and peer events ---------------------------------------------

    @property
    def secrets(self) -> tuple[bytes, ...]:
        return self._config.secrets

    def identity(self) -> Identity:
        """Return the identity that this replica currently presents in handshakes."""
        raft = self._driver.raft
        may_be_unknown = (
            raft.configurations.latest.index > 0 or raft.name not in raft.voters
        )
        return msgspec.structs.replace(
            self._identity,
            founders=self._bootstrap.announced_founders,
            met=self._bootstrap.seen_files,
            lives=dict(self._bootstrap.incarnations),
            leads=raft.is_leader,
            address=self._config.address if may_be_unknown else "",
            epoch=self._bootstrap.epoch,
        )

    def rejection_reason(self, identity: Identity) -> str | None:
        """Return the reason to reject an inbound peer, or None to accept it."""
        name, config = identity.replica, self._config
        local = self.identity()
        if local.supersedes(identity):
            # Accept a peer from an earlier epoch, whatever its name and release. Our
            # reply tells it that it has been superseded, which fences it.
            return None
        if identity.supersedes(local):
            return self.mismatch_reason(identity, None)
        known = self.peer_set.address(name) or name in self._bootstrap.founders
        if not (known or (identity.address and config.group.is_replica_name(name))):
            return (
                f"{name} is not a member of group {config.group.name}; add it "
                "with add-replica"
            )
        return self.mismatch_reason(identity, None)

    def mismatch_reason(self, identity: Identity, name: str | None) -> str | None:
        """Return why a replica cannot be a member of this group, or None if it can.

        :param name: the member that was dialled, or None for an inbound connection.
        """
        local = self.identity()
        if identity.supersedes(local):
            return self._foreign_epoch_reason(
                identity, name
            ) or self._upgrader.too_old_reason(identity)
        has_name_conflict = name is None and self.peer_set.has_name_conflict(identity)
        if (identity.founders or local.founders) and not has_name_conflict:
            # After bootstrap, file ids identify the members, and addresses may change.
            identity = msgspec.structs.replace(identity, members=local.members)
        difference = peer_mismatch(local, identity, name)
        if name not in (None, identity.replica) and identity.group == local.group:
            return (
                f"{difference}: a replica's name depends on its position in "
                "the `replicas` setting, so check that every host's "
                "configuration has a `-` for each removed replica"
            )
        if local.epoch and identity.file_incarnation is None:
            # This is the brief first hello. Continue the handshake, so that our proof
            # of a newer epoch can fence the peer. The peer's full hello is checked
            # next.
            return difference
        return difference or self._upgrader.too_old_reason(identity)

    def _foreign_epoch_reason(self, identity: Identity, name: str | None) -> str | None:
        """Return the reason to reject a peer that claims a later restore, or None.

        Such a peer would normally make this replica discard its data. However, a
        restore's number (its epoch) comes from the clock, so the old hosts that a
        restore replaced may have a higher one. Those hosts are recognised because they
        share no database with the restored group, and are normally not at its members'
        addresses.

        :param name: the member that was dialled, or None for an inbound connection.
        """
        bootstrap = self._bootstrap
        if not bootstrap.epoch or name in self._config.group.names:
            return None
        if {*bootstrap.founders.values()} & {*identity.founders.values()}:
            return None
        if name is not None and identity.file_incarnation is None:
            return None  # A brief hello lists no files. The full one is checked next.
        return (
            f"{identity.replica} comes from a different, later restore or "
            f"recovery of group {identity.group}: stop the outdated cluster"
        )

    def on_inbound_peer(self, identity: Identity) -> None:
        """Handle an authenticated inbound connection from a member."""
        self._epochs[identity.replica] = identity.epoch
        if not self._passes_fence(identity):
            return
        self.peer_set.on_contact(identity.replica, identity.address)
        self._record_handshake(identity, is_outbound=False)
        self.peers.connect_now(identity.replica)

    def on_peer_up(self, name: str, identity: Identity) -> None:
        """Handle an authenticated outbound connection to a member."""
        if not self._passes_fence(identity):
            return
        self._record_handshake(identity, is_outbound=True)
        self._driver.with_raft(lambda raft: raft.peer_connected(name))
        self._announce_seen_files()

    def on_peer_lost(self, name: str) -> None:
        """Handle the loss of the outbound connection to a member."""
        self._bootstrap.record_disconnect(name)
        self._driver.with_raft(lambda raft: raft.peer_disconnected(name))

    def on_peer_crashed(self, name: str) -> None:
        """Handle signs that a member has crashed, which speed up the next election."""
        if self._driver.raft.leader == name:
            self._logger.info("the leader {name} has crashed", name=name)
        self._driver.with_raft(lambda raft: raft.on_leader_crash(name))

    def on_peer_message(self, sender: str, message: PeerMessage) -> None:
        """Pass a Raft message from a member to the driver.

        If this replica does not know the registered database ids yet, it drops the
        message and reconnects to the sender, whose handshake will list them. Raft
        retransmits the message.
        """
        if not self._bootstrap.founders:
            self.peer_set.on_contact(sender)
            self.peers.reconnect(sender)
        elif self._epochs[sender] == self._bootstrap.epoch:
            if sender not in self._driver.raft.others:
                self.peer_set.on_contact(sender)
                self._update_quorum()
            self._driver.receive(sender, message)

    def _passes_fence(self, identity: Identity) -> bool:
        """Return whether a peer's data is compatible with our last restore.

        If the peer's data is from a later restore, this replica's data is outdated.
        Unless its database is empty, this replica then stops, so that it can start
        again with an empty one.
        """
        bootstrap = self._bootstrap
        if self._driver.stopped:
            return False
        if bootstrap.founders and identity.epoch > bootstrap.epoch:
            error = OutdatedDatabase(
                f"{identity.replica} reports that the group was recovered from "
                "another file, or restored from a backup"
            )
            raft = self._driver.raft
            self._storage.files.fenced_log = SetAsideLog(
                identity.epoch,
                raft.commit_index,
                raft.log.term_runs[-_NOTED_TERMS_MAX:],
            )
            self._driver.stop()
            marked = self._storage.files.write_join_marker(identity.epoch)
            marked.addCallback(lambda _: Failure(error)).addErrback(self._on_failure)
            return False
        return identity.epoch >= bootstrap.epoch or not identity.founders

    def _record_handshake(self, identity: Identity, *, is_outbound: bool) -> None:
        if self._bootstrap.has_seen_newer_file(identity):
            message = (
                f"the database is an old copy: {identity.replica} has seen "
                "this replica with a newer one"
            )
            self._driver.stop()
            self._on_failure(Failure(OutdatedDatabase(message)))
            return
        has_new_file = self._bootstrap.record_handshake(
            identity, is_outbound=is_outbound
        )
        self._try_bootstrap()
        self._update_quorum()
        if has_new_file:
            self._driver.with_raft(
                lambda raft: raft.on_storage_replaced(identity.replica)
            )

    def on_version(self, version: int) -> None:
        """Handle the format version that this replica's applied log has reached.

        A peer whose release does not support that version may have connected earlier.
        Reconnecting makes the handshake reject that peer, so it is sent nothing that it
        cannot read.
        """
        self._upgrader.set_versions(version, self._storage.minimum_version)
        for name in self._driver.raft.others:
            peer_version = self._bootstrap.peer_version(name)
            if peer_version is not None and peer_version < version:
                self.peers.reconnect(name)

    # --- bootstrap ------------------------------------------------------------------

    def on_veto_lifted(self) -> None:
        """Continue the bootstrap, now that ``BootstrapGuard`` no longer blocks it."""
        if not self._bootstrap.founders:
            self._try_bootstrap()
            self._announce_seen_files()

    def _retry_bootstrap(self) -> None:
        """Repeat the handshakes periodically, because the peers' state may change."""
        self._ticks_since_hello += 1
        if self._ticks_since_hello * TICK_SECONDS >= HELLO_RETRY_SECONDS:
            self._ticks_since_hello = 0
            self._log_bootstrap_wait()
            self.peers.reconnect()

    def _log_bootstrap_wait(self) -> None:
        missing = self._bootstrap.waiting_for
        if self._bootstrap.stopped_reason is not None:
            # The reason for the stop is logged elsewhere, as an error.
            return
        if missing != self._logged_wait_reason:
            self._logged_wait_reason = missing
            self._logger.info(
                "the group has not formed yet: {missing}", missing=missing
            )

    def _announce_seen_files(self) -> None:
        """Tell the peers which database ids this replica has seen.

        It does so by repeating the handshakes, once all peers have replied.
        """
        bootstrap = self._bootstrap
        if bootstrap.has_all_replies and bootstrap.seen_files != self._announced_files:
            self._announced_files = bootstrap.seen_files
            self.peers.reconnect()

    def _try_bootstrap(self) -> None:
        """Store the database ids that form the group, if they can be decided now."""
        founders = self._bootstrap.decide_founders()
        if founders is None:
            return
        raft = self._driver.raft
        if not raft.configurations.latest.index:
            raft.configurations.replace(self._config.initial_membership(founders))
            raft.switch_configuration()
        written = self._storage.write(
            Write(founders=founders, epoch=self._bootstrap.epoch)
        )
        written.addCallback(self._on_bootstrapped).addErrback(self._on_failure)

    def _on_bootstrapped(self, _: object) -> None:
        """Finish forming the group, now that its database ids are on disk."""
        if self._driver.stopped:
            return
        self._bootstrap.mark_persisted(self._bootstrap.founders)
        self.on_membership_changed()
        if self._bootstrap.epoch:
            # Peers ignore connections made under another epoch.
            self.peers.restart_all()
        if self._bootstrap.admitted:
            self._logger.info("the group has formed: all its members have met")
            self._driver.with_raft(lambda raft: raft.admit())
        else:
            self._logger.warn(
                "this replica has a new database in an existing group: it "
                "does not vote or count towards a majority until it has "
                "caught up and the group has registered the new database"
            )

    # --- admission of new files -----------------------------------------------------

    def _update_quorum(self) -> None:
        """Tell Raft which peers count towards a majority."""
        raft = self._driver.raft
        for name in raft.others:
            raft.set_counted(name, counts=self._bootstrap.is_admitted(name))
        if self._bootstrap.update_incarnations():
            # Writes are ordered, so this reaches the disk before anything relies on it.
            written = self._storage.write(Write(lives=self._bootstrap.incarnations))
            written.addErrback(self._on_failure)

    def on_file_admitted(self, admitted: AppliedAdmission) -> None:
        """Handle the group having registered a member's new database file."""
        bootstrap = self._bootstrap
        bootstrap.mark_persisted(
            {**bootstrap.founders, admitted.name: admitted.file_id}
        )
        self._logger.info(
            "the group has registered the new file of {name}, so that replica can vote",
            name=admitted.name,
        )
        self._update_quorum()
        if admitted.name == self._config.name and bootstrap.admitted:
            self._driver.with_raft(lambda raft: raft.admit(admitted.term))

    def on_snapshot_installed(self, last_index: int, founders: dict[str, str]) -> None:
        """Adopt the registered database ids that came with an installed snapshot."""
        bootstrap = self._bootstrap
        self._logger.info("installed a snapshot at log index {index}", index=last_index)
        if founders:
            was_admitted = bootstrap.admitted
            bootstrap.mark_persisted(founders)
            self._update_quorum()
            if bootstrap.admitted and not was_admitted:
                self._driver.with_raft(lambda raft: raft.admit(raft.term))
