"""Accepts or rejects a replica's peers, and tracks whose files are admitted."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING

import msgspec
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.limits import HELLO_AGAIN_SECONDS, TICK_SECONDS
from cartnet.replication.objects.group import founding_id
from cartnet.replication.objects.tables import NotInMemory
from cartnet.replication.replica.driver import Outdated
from cartnet.replication.replica.peer_set import Contacts
from cartnet.replication.rpc.handshake import Identity, peer_mismatch
from cartnet.replication.storage.transaction import Write

if TYPE_CHECKING:
    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.replication.raft.messages import PeerMessage
    from cartnet.replication.replica.bootstrap import Formation
    from cartnet.replication.replica.config import Membership
    from cartnet.replication.replica.driver import Driver
    from cartnet.replication.replica.version_upgrade import Upgrading
    from cartnet.replication.storage.storage import Storage
    from cartnet.replication.storage.transaction import Admitted


class Meeting:
    """Manages one replica's relations with its peers, once its database is open.

    It checks each peer's identity, drives the bootstrap, and tells Raft which peers are
    connected and which count towards a majority.

    :ivar peer_set: decides which peers to connect to.
    :ivar peers: the outbound connections to those peers.
    """

    def __init__(
        self,
        membership: Membership,
        seams: Seams,
        storage: Storage,
        driver: Driver,
        formation: Formation,
        upgrading: Upgrading,
        identity: Identity,
        logger: Logger,
        failed: Callable[[Failure], None],
    ) -> None:
        """:param identity: the constant part of this replica's identity.
        :param on_failure: called when the disk fails or the database proves outdated.
        """
        self._membership = membership
        self._storage = storage
        self._driver = driver
        self._formation = formation
        self._upgrading = upgrading
        self._identity = identity
        self._logger = logger
        self._failed = failed
        self._ticks_unfounded = 0
        self._files_told: dict[str, str] = {}
        self._missing = ""
        # Each peer's epoch, from the handshake of its inbound connection.
        self._epochs: dict[str, int] = {}
        self.contacts = Contacts(self, membership, driver.raft, seams, logger)
        self.peers = self.contacts.peers

    # --- life cycle -----------------------------------------------------------------

    def start(self) -> None:
        """Connect to the peers. A group of one member bootstraps at once."""
        self.peers.start()
        self._found()

    def tick(self) -> None:
        """Advance the bootstrap and any version upgrade, and look up the group id."""
        if self._identity.group_id is None:
            with suppress(NotInMemory):
                known = self._storage.glance(founding_id)
                self._identity = msgspec.structs.replace(self._identity, group_id=known)
        self._upgrading.tick()
        if not self._formation.founders:
            self._ask_for_founders()

    def regrouped(self) -> None:
        """Adapt to a new cluster configuration, which may not be on disk yet."""
        raft = self._driver.raft
        if raft.rosters.latest.index:
            self._storage.mark(self._formation.epoch).addErrback(self._failed)
        self._formation.voters = raft.voters
        self.contacts.regrouped()
        self._recount()

    def speaks(self, voter: str) -> int:
        """Return a member's newest known format version, or else the first version."""
        return self._formation.speaks(voter) or versions.FIRST

    def abort(self) -> None:
        """Abort the outbound connections."""
        self.peers.abort()

    def close(self) -> None:
        """Close the outbound connections after sending their buffered data."""
        self.peers.close()

    # --- identity checks and peer events ---------------------------------------------

    @property
    def secrets(self) -> tuple[bytes, ...]:
        return self._membership.secrets

    def identity(self) -> Identity:
        """Return the identity that this replica currently presents in handshakes."""
        raft = self._driver.raft
        # Send the address only if needed: releases without membership changes reject
        # it.
        may_be_unknown = raft.rosters.latest.index > 0 or raft.name not in raft.voters
        return msgspec.structs.replace(
            self._identity,
            founders=self._formation.said_founders,
            met=self._formation.files_met,
            lives=dict(self._formation.lives),
            leads=raft.leads,
            address=self._membership.address if may_be_unknown else "",
            epoch=self._formation.epoch,
        )

    def unwelcome(self, identity: Identity) -> str | None:
        """Return the reason to reject an inbound peer, or None to accept it."""
        name, membership = identity.replica, self._membership
        mine = self.identity()
        if mine.supersedes(identity) and identity.speaks >= versions.ROSTERS:
            return None  # Our reply will fence it, whatever its name and release.
        if identity.supersedes(mine):
            return self.mismatch(identity, None)
        known = self.contacts.address(name) or name in self._formation.founders
        if not (known or (identity.address and membership.group.could_name(name))):
            return (
                f"{name} is no member of group {membership.group.name}: add-replica"
                " makes it one"
            )
        return self.mismatch(identity, None)

    def mismatch(self, identity: Identity, name: str | None) -> str | None:
        """Return why a replica cannot be a member of this group, or None if it can.

        :param name: the member that was dialled, or None for an inbound connection.
        """
        mine = self.identity()
        if identity.supersedes(mine):
            return self._distrust(identity, name) or self._upgrading.too_old(identity)
        is_namesake = name is None and self.contacts.has_namesake(identity)
        if (identity.founders or mine.founders) and not is_namesake:
            # After bootstrap, file ids identify the members, and addresses may change.
            identity = msgspec.structs.replace(identity, members=mine.members)
        differs = peer_mismatch(mine, identity, name)
        if name not in (None, identity.replica) and identity.group == mine.group:
            return (
                f"{differs}: names go by the place in `replicas`, so see that no"
                " host's line lacks the `-` of a removed replica"
            )
        if mine.epoch and identity.life is None and identity.speaks >= versions.ROSTERS:
            # This is a brief hello. Go on, so that our proof can fence the peer. Its
            # full hello is checked next.
            return differs
        return differs or self._upgrading.too_old(identity)

    def _distrust(self, identity: Identity, name: str | None) -> str | None:
        """Return why a peer's greater epoch must not fence this replica, or None.

        Epochs come from clocks, so the hosts that a restore replaced may have the
        greater one. A restored group shares no file with them, and normally does not
        have their addresses.

        :param name: the member that was dialled, or None for an inbound connection.
        """
        formation = self._formation
        if not formation.epoch or name in self._membership.group.names:
            return None
        if {*formation.founders.values()} & {*identity.founders.values()}:
            return None
        if name is not None and identity.life is None:
            return None  # A brief hello lists no files. The full one is checked next.
        return (
            f"{identity.replica} belongs to another restore or recovery of group"
            f" {identity.group}, with a later date: stop the outdated cluster"
        )

    def peer_connected(self, identity: Identity) -> None:
        """Handle an authenticated inbound connection from a member."""
        self._epochs[identity.replica] = identity.epoch
        if not self._passes_fence(identity):
            return
        self.contacts.called(identity.replica, identity.address)
        self._meet(identity, answered=False)
        self.peers.peer_called(identity.replica)

    def peer_up(self, name: str, identity: Identity) -> None:
        """Handle an authenticated outbound connection to a member."""
        if not self._passes_fence(identity):
            return
        self._meet(identity, answered=True)
        self._driver.tell(lambda raft: raft.peer_connected(name))
        self._tell_whom_it_met()

    def peer_lost(self, name: str) -> None:
        """Handle the loss of the outbound connection to a member."""
        self._formation.lost(name)
        self._driver.tell(lambda raft: raft.peer_disconnected(name))

    def peer_absent(self, name: str) -> None:
        """Handle signs that a member has crashed, which speed up the next election."""
        if self._driver.raft.leader == name:
            self._logger.info("the leader {name} has crashed", name=name)
        self._driver.tell(lambda raft: raft.leader_crashed(name))

    def peer_message(self, sender: str, message: PeerMessage) -> None:
        """Pass a Raft message from a member to the driver.

        If this replica does not know the admitted files yet, it drops the message and
        reconnects to the sender, whose handshake will list them. Raft retransmits the
        message.
        """
        if not self._formation.founders:
            self.contacts.called(sender)
            self.peers.dial_anew(sender)
        elif self._epochs[sender] == self._formation.epoch:
            if sender not in self._driver.raft.others:
                self.contacts.called(sender)
                self._recount()
            self._driver.receive(sender, message)

    def _passes_fence(self, identity: Identity) -> bool:
        """Return whether a peer is on the same side of any restore or recovery.

        If the peer has the greater epoch and this replica has data, this replica is
        fenced: it stops, so that it can start again with an empty file.
        """
        formation = self._formation
        if self._driver.stopped:
            return False
        if formation.founders and identity.epoch > formation.epoch:
            why = Outdated(
                "the group was recovered from another file, or restored from a backup,"
                f" as {identity.replica} says"
            )
            self._driver.stop()
            marked = self._storage.mark(identity.epoch)
            marked.addCallback(lambda _: Failure(why)).addErrback(self._failed)
            return False
        return identity.epoch >= formation.epoch or not identity.founders

    def _meet(self, identity: Identity, *, answered: bool) -> None:
        if self._formation.knows_newer(identity):
            older = (
                f"the database is an old copy: {identity.replica} has met this replica"
                " with a newer one"
            )
            self._driver.stop()
            self._failed(Failure(Outdated(older)))
            return
        has_new_file = self._formation.met(identity, answered=answered)
        self._found()
        self._recount()
        if has_new_file:
            self._driver.tell(lambda raft: raft.has_new_file(identity.replica))

    def upgraded(self, version: int) -> None:
        """Handle the format version that this replica's applied log has reached.

        A peer that is too old for it may have connected earlier. Reconnecting makes the
        handshake reject that peer, so it is sent nothing that it cannot read.
        """
        self._upgrading.speaks(version)
        for name in self._driver.raft.others:
            speaks = self._formation.speaks(name)
            if speaks is not None and speaks < version:
                self.peers.dial_anew(name)

    # --- bootstrap ------------------------------------------------------------------

    def _ask_for_founders(self) -> None:
        """Repeat the handshakes periodically, because the peers' state may change."""
        self._ticks_unfounded += 1
        if self._ticks_unfounded * TICK_SECONDS >= HELLO_AGAIN_SECONDS:
            self._ticks_unfounded = 0
            self._note_missing()
            self.peers.dial_anew()

    def _note_missing(self) -> None:
        missing = self._formation.missing
        if missing != self._missing:
            self._missing = missing
            self._logger.info(
                "the group has not formed yet: {missing}", missing=missing
            )

    def _tell_whom_it_met(self) -> None:
        """Repeat the handshakes once all peers have replied, to announce their ids."""
        formation = self._formation
        if formation.has_met_all and formation.files_met != self._files_told:
            self._files_told = formation.files_met
            self.peers.dial_anew()

    def _found(self) -> None:
        """Store the admitted file ids, if the bootstrap can decide on them now."""
        founders = self._formation.found()
        if founders is None:
            return
        raft = self._driver.raft
        if not raft.rosters.latest.index:
            raft.rosters.replace(self._membership.first_roster(founders))
            raft.regroup()
        kept = self._storage.write(
            Write(founders=founders, epoch=self._formation.epoch)
        )
        kept.addCallback(self._founded).addErrback(self._failed)

    def _founded(self, _: object) -> None:
        """Complete the bootstrap, now that the admitted file ids are on disk."""
        if self._driver.stopped:
            return
        self._formation.kept(self._formation.founders)
        self.regrouped()
        if self._formation.epoch:
            # Peers ignore connections made under another epoch.
            self.peers.begin_anew()
        if self._formation.admitted:
            self._logger.info("the group has formed: all its members have met")
            self._driver.tell(lambda raft: raft.admit())
        else:
            self._logger.warn(
                "this file is new in an old group: it does not vote or count until the"
                " others have brought it up to date and admitted it"
            )

    # --- admission of new files -----------------------------------------------------

    def _recount(self) -> None:
        """Tell Raft which peers count towards a majority."""
        raft = self._driver.raft
        for name in raft.others:
            raft.count(name, counts=self._formation.counts(name))
        if self._formation.note_lives():
            # Writes are ordered, so this reaches the disk before anything relies on it.
            kept = self._storage.write(Write(lives=self._formation.lives))
            kept.addErrback(self._failed)

    def file_admitted(self, admitted: Admitted) -> None:
        """Handle the admission of a member's new file."""
        formation = self._formation
        formation.kept({**formation.founders, admitted.name: admitted.file_id})
        self._logger.info("the new file of {name} is admitted", name=admitted.name)
        self._recount()
        if admitted.name == self._membership.name and formation.admitted:
            self._driver.tell(lambda raft: raft.admit(admitted.term))

    def installed(self, last_index: int, founders: dict[str, str]) -> None:
        """Adopt the admitted file ids that came with an installed snapshot."""
        formation = self._formation
        self._logger.info("installed a snapshot at {index}", index=last_index)
        if founders:
            was_admitted = formation.admitted
            formation.kept(founders)
            self._recount()
            if formation.admitted and not was_admitted:
                self._driver.tell(lambda raft: raft.admit(raft.term))
