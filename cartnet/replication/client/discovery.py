"""Keeps a process's view of the cluster membership current by polling replicas."""

from collections.abc import Mapping
from typing import Final

import msgspec
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipReport, MembershipView

MEMBERS_POLL_SECONDS: Final = 1.0
"""The interval at which a process polls one replica of each group for the group's
members.
"""

MEMBERS_REFRESH_SECONDS_MIN: Final = 0.1
"""While a group's leader cannot be found, all its replicas are asked for the member
list, but at most once in this interval.
"""


def log_membership_changes(
    membership: MembershipView, source: str, logger: Logger
) -> None:
    """Log each membership change once, with the matching configuration line.

    :param source: the name of the configuration file, for the message.
    """
    logged_lines = {
        group.name: group.replicas_setting for group in membership.configured.groups
    }

    def on_change() -> None:
        for group in membership.topology.groups:
            logged = logged_lines.get(group.name, group.replicas_setting)
            if group.replicas_setting != logged:
                logged_lines[group.name] = group.replicas_setting
                logger.info(
                    "the members of {group} are now {names}; to match, "
                    "{source} should have [{section}] replicas = {line}",
                    group=group.name,
                    names=" ".join(group.names),
                    source=source,
                    section=group.section,
                    line=group.replicas_setting,
                )

    membership.watch(on_change)


class Discovery:
    """Periodically asks each group for its member list, one replica at a time.

    If the membership seems out of date, all replicas of the group are queried at once.

    :param clients: a client for every group, created with ``membership``. The caller is
        responsible for stopping them.
    """

    def __init__(
        self,
        membership: MembershipView,
        clients: Mapping[str, GroupClient],
        clock: IReactorTime,
    ) -> None:
        self._membership = membership
        self._clients = clients
        self._clock = clock
        self._refreshed_at: dict[str, float] = {}
        self._queries_in_flight: set[str] = set()
        self._timer: IDelayedCall | None = None

    def start(self) -> None:
        """Query all replicas now, then keep polling."""
        self._membership.request_refresh = self._refresh_group
        self._timer = self._clock.callLater(MEMBERS_POLL_SECONDS, self._poll, 0)
        for group in self._clients:
            self._refresh_group(group)

    def stop(self) -> None:
        timer, self._timer = self._timer, None
        if timer is not None and timer.active():
            timer.cancel()

    async def query_all(self) -> None:
        """Query all replicas, including newly discovered ones, and wait for the
        replies.
        """
        known = None
        while known != self._membership.combined.names:
            known = self._membership.combined.names
            await gatherResults(
                [
                    self._start_query(name)
                    for group in self._clients
                    for name in self._replica_names(group)
                ]
            )

    def _replica_names(self, group: str) -> list[str]:
        """Return a group's known replicas, except any whose address was reassigned."""
        members = self._membership.combined.group(group).members
        return [
            member.name
            for member in members
            if self._membership.name_at(member.address) == member.name
        ]

    def _poll(self, turn: int) -> None:
        self._timer = self._clock.callLater(MEMBERS_POLL_SECONDS, self._poll, turn + 1)
        for group in self._clients:
            if names := self._membership.topology.group(group).names:
                self._start_query(names[turn % len(names)])

    def _refresh_group(self, group: str) -> None:
        now, last = self._clock.seconds(), self._refreshed_at.get(group, float("-inf"))
        if self._timer is not None and now - last >= MEMBERS_REFRESH_SECONDS_MIN:
            self._refreshed_at[group] = now
            for name in self._replica_names(group):
                self._start_query(name)

    def _start_query(self, name: str) -> Deferred[None]:
        return Deferred.fromCoroutine(self._query(name))

    async def _query(self, name: str) -> None:
        if name in self._queries_in_flight:
            return
        group = self._membership.combined.group_of(name).name
        self._queries_in_flight.add(name)
        try:
            reply = await self._clients[group].call_member(name, "members")
            members = msgspec.json.decode(reply, type=MembershipReport)
        except ApiError, msgspec.MsgspecError:
            return  # The replica is down, not admitted yet, or too old for this call.
        finally:
            self._queries_in_flight.remove(name)
        self._membership.update(group, members)
