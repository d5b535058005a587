"""Membership changes, which the leader makes one entry at a time (thesis ch. 4).

Adding a replica takes three log entries: one makes it a learner, one admits its file,
and one promotes it to a voter. An operator requests the first, and the current leader
appends the others automatically. Removing a replica takes one entry. A member that has
lost its file needs only an admission.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Iterable
from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred, succeed

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import HELLO_MEMBERS_MAX
from cartnet.replication.cluster.address import place, split
from cartnet.replication.cluster.membership_view import Seats
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.messages import Admission, Roster
from cartnet.replication.raft.quorum import majority
from cartnet.replication.raft.raft import NO_OP

if TYPE_CHECKING:
    from twisted.logger import Logger

    from cartnet.replication.replica.bootstrap import Formation
    from cartnet.replication.replica.config import Membership
    from cartnet.replication.replica.driver import Driver
    from cartnet.replication.replica.version_upgrade import Upgrading


class Changing:
    """Handles membership requests, and admits and promotes caught-up replicas."""

    def __init__(
        self,
        membership: Membership,
        driver: Driver,
        formation: Formation,
        upgrading: Upgrading,
        address_of: Callable[[str], str],
        not_leader: Callable[[], Refused],
        logger: Logger,
    ) -> None:
        self._membership = membership
        self._driver = driver
        self._raft = driver.raft
        self._formation = formation
        self._upgrading = upgrading
        self._address_of = address_of
        self._not_leader = not_leader
        self._logger = logger
        self._told_index = 0
        self._commits: deque[int] = deque(maxlen=membership.ticks.heartbeat)
        # The log index that a learner must acknowledge, by (term, file id).
        self._awaited: dict[tuple[int, str], int] = {}

    # --- requests -------------------------------------------------------------------

    def seats(self) -> Seats:
        """Return the members according to this replica's applied log.

        :raises Refused: ``unavailable`` until this replica is admitted, because its
            view may be out of date.
        """
        if not self._raft.admitted:
            raise Refused("unavailable", f"{self._raft.name} is not admitted yet")
        roster = self._raft.applied_roster
        return Seats(
            members=self._located(roster.members),
            learners=roster.learners,
            places=roster.places,
            index=roster.index,
            epoch=self._formation.epoch,
        )

    def add(self, name: str, address: str) -> Deferred[Seats]:
        """Add a learner, and fire once the change is applied. Idempotent.

        :raises Refused: the change was rejected and had no effect.
        """
        try:
            socket = place(*split(address))
        except ValueError as error:
            raise Refused("bad_request", str(error)) from None
        roster = self._settled()
        members = self._located(roster.members)
        if members.get(name) == address:
            return succeed(self.seats())
        if roster.places >= HELLO_MEMBERS_MAX:
            raise Refused("conflict", f"all {HELLO_MEMBERS_MAX} names have been given")
        if name != (due := self._membership.group.name_at(roster.places)):
            raise Refused("conflict", f"the next replica is {due}, not {name}")
        for other, at in members.items():
            if at and place(*split(at)) == socket:
                raise Refused("conflict", f"{address} is the address of {other}")
        known = self._address_of(name)
        if name in self._membership.group.names and known != address:
            raise Refused(
                "conflict",
                f"{name} is at {known} in the configuration of {self._raft.name}",
            )
        members[name] = address
        return self._change(members, (*roster.learners, name), roster.places + 1)

    def remove(self, name: str) -> Deferred[Seats]:
        """Remove a member, and fire once the change is applied. Idempotent.

        :raises Refused: the change was rejected and had no effect.
        """
        roster = self._settled()
        if self._membership.was_removed(name, roster):
            return succeed(self.seats())
        if name not in roster.members:
            group = self._membership.group.name
            raise Refused("not_found", f"{name} is no member of group {group}")
        rest = [voter for voter in roster.voters if voter != name]
        if not rest:
            raise Refused("conflict", f"{name} is the last voter of its group")
        away = [voter for voter in rest if not self._takes_part(voter)]
        if len(rest) - len(away) < majority(len(rest)):
            raise Refused(
                "conflict",
                f"without {name} there would be no majority: first bring back or"
                f" remove {' and '.join(away)}",
            )
        members = self._located(_without(name, roster.members))
        return self._change(members, _without(name, roster.learners), roster.places)

    def _settled(self) -> Roster:
        """Return the committed configuration, or raise if it cannot change now."""
        self._driver.check_undisputed()
        if not self._raft.leads:
            raise self._not_leader()
        if not self._raft.may_change:
            raise Refused("unavailable", "the leader or the members are changing")
        if self._upgrading.version < versions.ROSTERS:
            raise Refused(
                "conflict",
                f"members change from version {versions.ROSTERS} on, the group speaks"
                f" {self._upgrading.version}: upgrade all its replicas first",
            )
        return self._raft.rosters.latest

    def _located(self, names: Iterable[str]) -> dict[str, str]:
        return {name: self._address_of(name) for name in names}

    def _change(
        self, members: dict[str, str], learners: tuple[str, ...], places: int
    ) -> Deferred[Seats]:
        for name, address in members.items():
            if not address:
                raise Refused(
                    "conflict",
                    f"{name} is a member, and has no address in the configuration of"
                    f" {self._raft.name}: put it back, or remove {name} first",
                )
        roster = Roster(members, learners, places, self._raft.log.last_index + 1)
        return self._driver.change(roster).addCallback(lambda _: self.seats())

    # --- automatic steps ------------------------------------------------------------

    def tell(self) -> None:
        """Log a newly applied configuration, and update the process's view of it."""
        roster, book = self._raft.applied_roster, self._membership.book
        if roster.index == self._told_index or not self._raft.admitted:
            return
        self._told_index = roster.index
        self._logger.info(
            "the voters are {voters}; learners: {learners}",
            voters=", ".join(roster.voters),
            learners=", ".join(roster.learners) or "none",
        )
        if book is not None:
            book.learn(self._membership.group.name, self.seats())

    def tick(self) -> None:
        """On the leader, admit or promote any member that has caught up."""
        raft = self._raft
        roster = raft.rosters.latest
        if not roster.learners:
            self._awaited.clear()
        if not (raft.uncounted or roster.learners) or not raft.may_change:
            self._commits.clear()
            return
        self._commits.append(raft.commit_index)
        for name in _without(raft.name, roster.members):
            if not (raft.may_change and self._keeps_up(name)):
                continue
            if (file_id := self._formation.new_file(name)) is not None:
                self._admit(name, file_id)
            elif name in roster.learners and self._knows_that_it_counts(name):
                self._promote(name, roster)

    def _is_heard(self, name: str) -> bool:
        role = self._raft.role
        assert isinstance(role, Leader)
        return name in self._raft.connected and role.hears(name)

    def _takes_part(self, name: str) -> bool:
        raft = self._raft
        return name == raft.name or (
            self._is_heard(name) and name not in raft.uncounted
        )

    def _keeps_up(self, name: str) -> bool:
        """Return whether a member has what was committed one heartbeat ago.

        Under load, a member that no majority waits for may never have the newest entry.
        """
        return self._is_heard(name) and self._raft.match_index(name) >= self._commits[0]

    def _admit(self, name: str, file_id: str) -> None:
        self._logger.info("{name} has caught up: admitting its new file", name=name)
        self._driver.tell(lambda raft: raft.change(Admission(name, file_id)))

    def _knows_that_it_counts(self, name: str) -> bool:
        """Return whether a learner has its own admission committed on its disk.

        Otherwise it would not vote after a power cut, although its vote may be needed
        to elect the leader that could tell it. To get there, propose a no-op entry:
        storing that also stores the commit index.
        """
        raft = self._raft
        if name in raft.uncounted:
            return False
        key = raft.term, self._formation.founders[name]
        if key not in self._awaited:
            self._awaited[key] = raft.log.last_index + 1
            self._driver.tell(lambda raft: raft.propose([NO_OP]))
        return raft.match_index(name) >= self._awaited[key]

    def _promote(self, name: str, roster: Roster) -> None:
        promoted = Roster(
            self._located(roster.members),
            _without(name, roster.learners),
            roster.places,
            self._raft.log.last_index + 1,
        )
        self._driver.tell(lambda raft: raft.change(promoted))


def _without(name: str, names: Collection[str]) -> tuple[str, ...]:
    return tuple(each for each in names if each != name)
