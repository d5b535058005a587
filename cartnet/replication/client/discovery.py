"""Keeps a process's view of the cluster membership current by polling replicas."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec
from twisted.internet.defer import Deferred, gatherResults

from cartnet.base.errors import Refused
from cartnet.base.limits import MEMBERS_ASKED_SECONDS, MEMBERS_DOUBTED_SECONDS
from cartnet.replication.cluster.membership_view import Seats

if TYPE_CHECKING:
    from collections.abc import Mapping

    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.client.group import GroupClient
    from cartnet.replication.cluster.membership_view import Book


def tell_differences(book: Book, source: str, logger: Logger) -> None:
    """Log each membership change once, with the line to put in the file ``source``."""
    told = {group.name: group.line for group in book.filed.groups}

    def changed() -> None:
        for group in book.topology.groups:
            if group.line != told[group.name]:
                told[group.name] = group.line
                logger.info(
                    "the members of {group} are {names} now; in {source} that is"
                    " [{section}] replicas = {line}",
                    group=group.name,
                    names=" ".join(group.names),
                    source=source,
                    section=group.section,
                    line=group.line,
                )

    book.watch(changed)


class Finding:
    """Polls one replica of each group for its members, in rotation.

    If the membership seems out of date, all replicas of the group are queried at once.

    :param clients: a client for every group, created with ``book``. The caller is
        responsible for stopping them.
    """

    def __init__(
        self, book: Book, clients: Mapping[str, GroupClient], clock: IReactorTime
    ) -> None:
        self._book = book
        self._clients = clients
        self._clock = clock
        self._doubted_at: dict[str, float] = {}
        self._asking: set[str] = set()
        self._timer: IDelayedCall | None = None

    def start(self) -> None:
        """Query all replicas now, then keep polling."""
        self._book.doubt = self._doubt
        self._timer = self._clock.callLater(MEMBERS_ASKED_SECONDS, self._take_turn, 0)
        for group in self._clients:
            self._doubt(group)

    def stop(self) -> None:
        """Stop polling."""
        timer, self._timer = self._timer, None
        if timer is not None and timer.active():
            timer.cancel()

    async def once(self) -> None:
        """Query all replicas, including newly discovered ones, and wait for the
        replies.
        """
        known = None
        while known != self._book.everyone.names:
            known = self._book.everyone.names
            await gatherResults(
                [self._ask(each) for group in self._clients for each in self._of(group)]
            )

    def _of(self, group: str) -> list[str]:
        """Return a group's known replicas, except any whose address was reassigned."""
        members = self._book.everyone.group(group).members
        return [
            one.name for one in members if self._book.name_at(one.address) == one.name
        ]

    def _take_turn(self, turn: int) -> None:
        self._timer = self._clock.callLater(
            MEMBERS_ASKED_SECONDS, self._take_turn, turn + 1
        )
        for group in self._clients:
            if names := self._book.topology.group(group).names:
                self._ask(names[turn % len(names)])

    def _doubt(self, group: str) -> None:
        now, last = self._clock.seconds(), self._doubted_at.get(group, float("-inf"))
        if self._timer is not None and now - last >= MEMBERS_DOUBTED_SECONDS:
            self._doubted_at[group] = now
            for name in self._of(group):
                self._ask(name)

    def _ask(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._learn_from(name))

    async def _learn_from(self, name: str) -> None:
        if name in self._asking:
            return
        group = self._book.everyone.group_of(name).name
        self._asking.add(name)
        try:
            answer = await self._clients[group].call_member(
                name, "members", timeout=MEMBERS_ASKED_SECONDS
            )
            seats = msgspec.json.decode(answer, type=Seats)
        except (Refused, msgspec.MsgspecError):
            return  # The replica is down, not admitted yet, or too old for this call.
        finally:
            self._asking.remove(name)
        self._book.learn(group, seats)
