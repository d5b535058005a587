"""Adds and removes replicas by sending requests to their group's leader."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import Refused
from cartnet.base.quoting import one_line
from cartnet.replication.cluster.address import is_loopback, join, place, split
from cartnet.replication.cluster.endpoint_strings import listening
from cartnet.replication.cluster.membership_view import Seats
from cartnet.replication.cluster.topology import place_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping

    from cartnet.config.placement import Plan
    from cartnet.replication.client.interfaces import GroupCalls
    from cartnet.replication.cluster.membership_view import Book
    from cartnet.replication.cluster.topology import Group


class Changed(msgspec.Struct, frozen=True):
    """The result of a membership change, with the new line for the configuration.

    :ivar already: whether the replica to be added was already a member.
    """

    name: str
    section: str
    replicas: str
    already: bool = False


class Seating:
    """Checks membership changes against the configuration, then requests them.

    The group's leader does the remaining checks. Adding and removing are both safe to
    retry when their outcome is unknown.

    :param groups: a client for each group, by group name.
    """

    def __init__(
        self, plan: Plan, book: Book, groups: Mapping[str, GroupCalls]
    ) -> None:
        self._plan = plan
        self._book = book
        self._groups = groups

    async def add(self, group: str, address: str) -> Changed:
        """Add the replica at ``address`` as a learner. It votes once it has caught up.

        :raises Refused: ``bad_request`` for a malformed address, ``conflict`` if the
            address cannot be used, or the leader's error.
        """
        self._require_changeable()
        try:
            host, port = split(address)
        except ValueError as error:
            raise Refused("bad_request", one_line(str(error))) from None
        if not is_loopback(host) and not self._plan.configuration.secret:
            raise Refused(
                "conflict",
                f"other machines reach {address}: set [cluster] secret on every host"
                " first",
            )
        self._require_unused(host, port)
        await self._ask(group, "members")
        name = self._name_for(group, address)
        if already := name in self._book.topology.names:
            address = self._book.topology.member(name).address
        await self._ask(group, "add_replica", name=name, address=address)
        return self._changed(group, name, already=already)

    async def remove(self, name: str) -> Changed:
        """Permanently remove a replica from its group.

        :raises Refused: ``not_found`` for an unknown replica, or the leader's error.
        """
        self._require_changeable()
        for group in self._book.topology.groups:
            if group.could_name(name):
                await self._ask(group.name, "remove_replica", name=name)
                return self._changed(group.name, name)
        raise Refused("not_found", f"no replica is called {one_line(name)}")

    def _require_changeable(self) -> None:
        if self._plan.configuration.engine is not None:
            raise Refused(
                "conflict",
                "before a database balancers are no members of anything: change"
                " [balancer] replicas, and start or stop them",
            )
        if self._plan.regrouped is not None:
            raise Refused(
                "conflict",
                "--port and --peers fix the members: start the replicas with --replica"
                " and a configuration that lists their addresses in lexical order",
            )

    def _require_unused(self, host: str, port: int) -> None:
        configuration = self._plan.configuration
        for section, text in (
            ("console", configuration.console_listen),
            ("admin", configuration.admin_listen),
        ):
            if text is not None and listening(text).takes(host, port):
                raise Refused(
                    "conflict", f"{join(host, port)} is taken by [{section}] listen"
                )

    def _name_for(self, group_name: str, address: str) -> str:
        """Return the name of the member at ``address``, or else the next unused name."""
        book, source = self._book, self._plan.configuration.source
        group = book.topology.group(group_name)
        free = group.name_at(group.places)
        for name in book.everyone.names:
            at = book.everyone.member(name).address
            same = place(*split(at)) == place(*split(address))
            if name == free and not same:
                raise Refused(
                    "conflict",
                    f"{free} is next, and was at {at} in {source} when this process"
                    " started: add that one first, or correct the file and restart",
                )
            if same and not book.is_removed(name):
                if name not in (*group.names, free):
                    raise Refused("conflict", f"{address} is the address of {name}")
                return name
        return free

    async def _ask(self, group: str, call: str, **args: str) -> None:
        try:
            answer = await self._groups[group].call(call, args, resend=True)
        except Refused as refused:
            if refused.code != "bad_request":
                raise
            raise Refused(
                "conflict",
                f"the leader of {group} is of an older release: upgrade all its"
                " replicas first",
            ) from None
        self._book.learn(group, msgspec.json.decode(answer, type=Seats))

    def _changed(self, group_name: str, name: str, *, already: bool = False) -> Changed:
        group = self._book.topology.group(group_name)
        return Changed(name, group.section, group.line, already)


def warn_of_other_members(book: Book, source: str, warn: Callable[[str], None]) -> None:
    """Warn if the configuration file ``source`` lists other members than the log.

    Each group is compared once, when its members first become known. A mismatch does
    not prevent a start, because the log may come from a replica that was down while the
    members changed.
    """
    unheard = list(book.filed.groups)

    def heard() -> None:
        for group in list(unheard):
            if (seats := book.seats(group.name)) is not None:
                unheard.remove(group)
                for difference in _differences(group, seats):
                    warn(f"{source}: [{group.section}] replicas {difference}")

    book.watch(heard)


def _differences(filed: Group, seats: Seats) -> Iterator[str]:
    for member in filed.members:
        if place_of(member.name) >= seats.places:
            yield (
                f"has {member.name}, which is not known as a member: it has no vote"
                f" without cartnet ctl add-replica {filed.name} {member.address}"
            )
        elif member.name not in seats.members:
            yield f"has {member.name}, which was removed: write - in its place"
    for name in seats.members:
        if name not in filed.names:
            yield (
                f"lacks {name}, which is known as a member: write its address, or run"
                f" cartnet ctl remove-replica {name}"
            )
