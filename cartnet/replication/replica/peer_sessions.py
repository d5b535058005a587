"""Whom a replica meets, whom it lets in, and whose files count among them."""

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
    """One replica among the members of its group, once it has read its file.

    It has the connections to them, and tells Raft who is there and whose words make
    majorities.

    :ivar contacts: whom it speaks with.
    :ivar peers: its own connections to these.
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
        """
        :param identity: what this replica says of itself, but for what changes.
        :param failed: told when the disk has failed.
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
        # What each said in the hello of the connection that its messages come by.
        self._epochs: dict[str, int] = {}
        self.contacts = Contacts(self, membership, driver.raft, seams, logger)
        self.peers = self.contacts.peers

    # --- life -----------------------------------------------------------------------

    def start(self) -> None:
        """Begin to dial; a group of one is complete at once."""
        self.peers.start()
        self._found()

    def tick(self) -> None:
        """See what is still to be done before the group is whole."""
        if self._identity.group_id is None:
            with suppress(NotInMemory):
                known = self._storage.glance(founding_id)
                self._identity = msgspec.structs.replace(self._identity, group_id=known)
        self._upgrading.tick()
        if not self._formation.founders:
            self._ask_for_founders()

    def regrouped(self) -> None:
        """Follow the rosters; the latest is not written yet."""
        raft = self._driver.raft
        if raft.rosters.latest.index:
            self._storage.mark(self._formation.epoch).addErrback(self._failed)
        self._formation.voters = raft.voters
        self.contacts.regrouped()
        self._recount()

    def speaks(self, voter: str) -> int:
        """The newest version that a member speaks, as far as this replica knows."""
        return self._formation.speaks(voter) or versions.FIRST

    def abort(self) -> None:
        """Cut the connections to the members, at once."""
        self.peers.abort()

    def close(self) -> None:
        """Close the connections to the members once all is sent."""
        self.peers.close()

    # --- who is who (peers.PeerEvents, and for the listener) -------------------------

    @property
    def secrets(self) -> tuple[bytes, ...]:
        return self._membership.secrets

    def identity(self) -> Identity:
        """What this replica says of itself, now."""
        raft = self._driver.raft
        # Only then: a release that knows no rosters refuses a hello with an address.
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
        """Why a member that dials must not come in, None if it may."""
        name, membership = identity.replica, self._membership
        mine = self.identity()
        if mine.supersedes(identity) and identity.speaks >= versions.ROSTERS:
            return None  # The answer fences it, whatever its name and release.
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
        """Why another replica cannot be a fellow member, None if it can.

        :param name: who was dialled, None where it has dialled.
        """
        mine = self.identity()
        if identity.supersedes(mine):
            return self._distrust(identity, name) or self._upgrading.too_old(identity)
        is_namesake = name is None and self.contacts.has_namesake(identity)
        if (identity.founders or mine.founders) and not is_namesake:
            # Files say by now who is who: an address only says where, and may change.
            identity = msgspec.structs.replace(identity, members=mine.members)
        differs = peer_mismatch(mine, identity, name)
        if name not in (None, identity.replica) and identity.group == mine.group:
            return (
                f"{differs}: names go by the place in `replicas`, so see that no"
                " host's line lacks the `-` of a removed replica"
            )
        if mine.epoch and identity.life is None and identity.speaks >= versions.ROSTERS:
            # Its brief hello: the proof may fence it. The whole hello is checked next.
            return differs
        return differs or self._upgrading.too_old(identity)

    def _distrust(self, identity: Identity, name: str | None) -> str | None:
        """Say why a greater epoch must not fence this replica, None if it may.

        Epochs come from clocks, so the hosts that a restore replaced may have the
        greater one. A restored group shares no file with them, and normally does not
        have their addresses.

        :param name: who was dialled, None where it has dialled.
        """
        formation = self._formation
        if not formation.epoch or name in self._membership.group.names:
            return None
        if {*formation.founders.values()} & {*identity.founders.values()}:
            return None
        if name is not None and identity.life is None:
            return None  # A brief hello names no files; the whole one is checked next.
        return (
            f"{identity.replica} belongs to another restore or recovery of group"
            f" {identity.group}, with a later date: stop the outdated cluster"
        )

    def peer_connected(self, identity: Identity) -> None:
        """A member has dialled this replica."""
        self._epochs[identity.replica] = identity.epoch
        if not self._passes_fence(identity):
            return
        self.contacts.called(identity.replica, identity.address)
        self._meet(identity, answered=False)
        self.peers.peer_called(identity.replica)

    def peer_up(self, name: str, identity: Identity) -> None:
        """This replica's own connection to a member is proven."""
        if not self._passes_fence(identity):
            return
        self._meet(identity, answered=True)
        self._driver.tell(lambda raft: raft.peer_connected(name))
        self._tell_whom_it_met()

    def peer_lost(self, name: str) -> None:
        """This replica's own connection to a member is gone."""
        self._formation.lost(name)
        self._driver.tell(lambda raft: raft.peer_disconnected(name))

    def peer_absent(self, name: str) -> None:
        """A member closed its connection and does not lead where it listened."""
        if self._driver.raft.leader == name:
            self._logger.info("the leader {name} has crashed", name=name)
        self._driver.tell(lambda raft: raft.leader_crashed(name))

    def peer_message(self, sender: str, message: PeerMessage) -> None:
        """A member has sent a message of Raft's.

        Whoever sends one knows the founders, or soon will. Where they are not known
        here it is asked for them; the message is dropped, and Raft repeats itself.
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
        """Whether a proven replica is to be met: not across a restore or recovery.

        Of two that have data, the one from before it begins anew, by this very hello.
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
        """The group speaks a version, as far as this replica has applied its log.

        Whoever cannot follow may have been let in before that was known here. This
        replica ends its connection to it, so as to send it nothing that it cannot read.
        """
        self._upgrading.speaks(version)
        for name in self._driver.raft.others:
            speaks = self._formation.speaks(name)
            if speaks is not None and speaks < version:
                self.peers.dial_anew(name)

    # --- how the group forms --------------------------------------------------------

    def _ask_for_founders(self) -> None:
        """Say hello again now and then: what the others are may have changed since."""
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
        """Say hello again at once when all have answered: the others wait for that."""
        formation = self._formation
        if formation.has_met_all and formation.files_met != self._files_told:
            self._files_told = formation.files_met
            self.peers.dial_anew()

    def _found(self) -> None:
        """Become one of the group's founders, if it can be known who they are."""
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
        """The founders are on the disk."""
        if self._driver.stopped:
            return
        self._formation.kept(self._formation.founders)
        self.regrouped()
        if self._formation.epoch:
            self.peers.begin_anew()  # Nobody listens to who has said another epoch.
        if self._formation.admitted:
            self._logger.info("the group has formed: all its members have met")
            self._driver.tell(lambda raft: raft.admit())
        else:
            self._logger.warn(
                "this file is new in an old group: it does not vote or count until the"
                " others have brought it up to date and admitted it"
            )

    # --- files that were lost -------------------------------------------------------

    def _recount(self) -> None:
        """Tell Raft whose words make majorities."""
        raft = self._driver.raft
        for name in raft.others:
            raft.count(name, counts=self._formation.counts(name))
        if self._formation.note_lives():
            # Ahead of all that will rely on them: writes keep their order.
            kept = self._storage.write(Write(lives=self._formation.lives))
            kept.addErrback(self._failed)

    def file_admitted(self, admitted: Admitted) -> None:
        """A member's new file counts from now on."""
        formation = self._formation
        formation.kept({**formation.founders, admitted.name: admitted.file_id})
        self._logger.info("the new file of {name} is admitted", name=admitted.name)
        self._recount()
        if admitted.name == self._membership.name and formation.admitted:
            self._driver.tell(lambda raft: raft.admit(admitted.term))

    def installed(self, last_index: int, founders: dict[str, str]) -> None:
        """A snapshot was installed; ``founders`` came with it."""
        formation = self._formation
        self._logger.info("installed a snapshot at {index}", index=last_index)
        if founders:
            was_admitted = formation.admitted
            formation.kept(founders)
            self._recount()
            if formation.admitted and not was_admitted:
                self._driver.tell(lambda raft: raft.admit(raft.term))
