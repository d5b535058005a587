"""Which replica of which group one is, and how the members of the group behave."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from cartnet.replication.cluster.topology import VACANT, place_of, places_of
from cartnet.replication.raft.messages import Roster
from cartnet.replication.rpc.handshake import Identity
from cartnet.replication.storage.owner import StartError

if TYPE_CHECKING:
    from collections.abc import Collection

    from cartnet.replication.cluster.membership_view import Book
    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.raft.timing import Ticks


@dataclass(frozen=True)
class Membership:
    """Which replica of which group this is, and how the group's members behave.

    :ivar group: as the configuration has it; the log may know other members.
    :ivar book: the process's, which is told who they are.
    :ivar secrets: the cluster's: the first is used, any is believed; an empty one
        where there is none.
    :ivar lexical: whether the smallest address is to lead.
    :ivar request_timeout: seconds after which a request's outcome is given up.
    :ivar log_kept: applied entries that the log keeps for followers that are behind.
    """

    cluster: str
    group: Group
    name: str
    secrets: tuple[bytes, ...]
    ticks: Ticks
    lexical: bool
    request_timeout: float
    log_kept: int
    book: Book | None = None

    @property
    def address(self) -> str:
        return self.group.member(self.name).address

    def was_removed(self, name: str, roster: Roster) -> bool:
        """Whether a name was given, and is no member's by this roster."""
        return (
            name not in roster.members
            and self.group.could_name(name)
            and place_of(name) < roster.places
        )

    def check_place(self, roster: Roster) -> None:
        """Refuse a line that lacks a ``-``, so that the names behind it have shifted.

        :raises StartError: with the line that the roster stands for.
        """
        group, logged = self.group, roster.members.get(self.name)
        if group.places >= roster.places:
            return
        for earlier in group.members[: group.names.index(self.name)]:
            if earlier.address == logged:
                names = map(group.name_at, range(roster.places))
                line = " ".join(roster.members.get(name, VACANT) for name in names)
                raise StartError(
                    f"{logged} is {self.name}'s address, and {earlier.name}'s in the"
                    f" configuration: a removed replica's place keeps a {VACANT}, as in"
                    f" [{group.section}] replicas = {line}"
                )

    def first_roster(self, founders: Collection[str]) -> Roster:
        """Who votes until the log says otherwise: the founders, once they are known.

        So no change to the configuration changes a majority.
        """
        addresses = {member.name: member.address for member in self.group.members}
        members = {name: addresses.get(name, "") for name in founders or addresses}
        return Roster(members, (), places_of([*members, *self.group.vacant]), 0)

    def identity(self, incarnation: str) -> Identity:
        """What a replica can say of itself before it has read its file."""
        return Identity(
            cluster=self.cluster,
            group=self.group.name,
            replica=self.name,
            purpose="peer",
            members=self.group.members_hash,
            incarnation=incarnation,
        )
