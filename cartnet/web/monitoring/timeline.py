"""Derives the cluster's timeline from the differences between successive polls."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.base.limits import (
    DONE_SECONDS_MAX,
    TIMELINE_EVENTS_MAX,
    TIMELINE_SHOWN_FIRST,
)
from cartnet.web.monitoring.report import Event

if TYPE_CHECKING:
    from cartnet.replication.cluster.membership_view import Seats
    from cartnet.replication.replica.status import State, Status
    from cartnet.web.monitoring.report import EventKind, GroupReport

_SEEN_AS: Final[Mapping[EventKind, EventKind]] = {
    "isolated": "unreachable",
    "healed": "recovered",
    "transferred": "leader",
}
"""Maps an operator's action to the event that polling observes, where the two differ.
"""

_BECAME: Final[Mapping[State, tuple[EventKind, str]]] = {
    "dead": ("died", "died"),
    "paused": ("paused", "is paused"),
    "unreachable": ("unreachable", "cannot be reached"),
}
_AGAIN: Final[Mapping[State, tuple[EventKind, str]]] = {
    "dead": ("started", "was started"),
    "paused": ("resumed", "goes on"),
    "unreachable": ("recovered", "can be reached again"),
}
"""The event kind and text for a replica that comes back to life, by its previous state.
"""


class Timeline:
    """The cluster's most recent events, oldest first.

    Subscribers track their progress with a position. When an event is updated, for
    example with the user who caused it, it is sent again under the same id.

    :ivar position: the position of a subscriber who has received everything.
    """

    def __init__(
        self,
        wall: Callable[[], float],
        kept: Sequence[Event] = (),
        happened: Callable[[Event], None] = lambda _: None,
    ) -> None:
        """:param wall: returns the time in Unix seconds.
        :param stored_events: the events from before this start, oldest first.
        :param on_event: called with each new or updated event.
        """
        self.position = self._last_id = kept[-1].id if kept else 0
        self._wall = wall
        self._happened = happened
        # The events by id, each with the position of its last change.
        self._events = {
            each.id: (each.id, each) for each in kept[-TIMELINE_EVENTS_MAX:]
        }
        self._before: dict[str, Status] = {}
        self._offices: dict[str, tuple[str | None, int]] = {}
        self._versions: dict[str, int] = {}
        self._seats: dict[str, Seats] = {}
        # Operator actions whose effect no poll has observed yet, by replica and
        # expected event kind.
        self._unseen: dict[tuple[str | None, EventKind], Event] = {}

    def since(self, position: int) -> tuple[Event, ...]:
        """Return the events that were added or updated after ``position``.

        A new subscriber passes 0, and gets only the most recent events.
        """
        events = [event for at, event in self._events.values() if at > position]
        return tuple(events if position else events[-TIMELINE_SHOWN_FIRST:])

    # --- Observed changes ---

    def look(self, statuses: Iterable[Status], groups: Iterable[GroupReport]) -> None:
        """Add events for the changes since the previous poll.

        A replica or group that is seen for the first time produces no event.
        """
        for status in statuses:
            before = self._before.get(status.name)
            self._before[status.name] = status
            if before is not None:
                self._compare(before, status)
        for group in groups:
            before_office = self._offices.get(group.name)
            office = (group.leader, group.term if group.leader else 0)
            self._offices[group.name] = office
            if before_office is not None and before_office != office:
                self._office(group, *before_office)
            self._version(group)

    def seated(self, group: str, now: Seats) -> None:
        """Add events for membership changes in a group's log."""
        before, self._seats[group] = self._seats.get(group, now), now
        for name in before.members | now.members:
            if name not in now.members:
                self._add("members", group, name, 0, f"{name} was removed from {group}")
                continue
            if is_new := name not in before.members:
                self._add("members", group, name, 0, f"{name} was added to {group}")
            if (is_new or name in before.learners) and name not in now.learners:
                self._add("members", group, name, 0, f"{name} votes in {group} now")

    def _compare(self, before: Status, now: Status) -> None:
        if now.state == before.state:
            # It may have died and restarted between two polls.
            restarted = now.uptime_seconds < before.uptime_seconds
            if now.state == "alive" and restarted:
                self._seen("started", now.group, now.name, "was started again", 0)
            return
        kind, text = _BECAME.get(now.state) or _AGAIN[before.state]
        self._seen(kind, now.group, now.name, text, before.term or now.term)

    def _office(self, group: GroupReport, before: str | None, term: int) -> None:
        if (group.term if group.leader else term) == 0:
            # Term 0 means PostgreSQL, where a gateway counts as leader while the
            # database responds.
            self._database(group, before)
        elif group.leader is None:
            text = f"{group.name} has no leader"
            self._add("no_leader", group.name, None, group.term, text)
        else:
            text = f"leads {group.name} in term {group.term}"
            self._seen("leader", group.name, group.leader, text, group.term)

    def _database(self, group: GroupReport, before: str | None) -> None:
        if before is None:
            text = "the database answers"
            self._add("recovered", group.name, None, 0, text)
        elif group.leader is None and group.alive:
            text = "the database does not answer"
            self._add("unreachable", group.name, None, 0, text)

    def _version(self, group: GroupReport) -> None:
        # Wait for a leader. Until then, the reporting replicas may be lagging, or may
        # be about to bootstrap a group whose first leader upgrades it at once.
        if group.leader is None or group.version is None:
            return
        before = self._versions.get(group.name, group.version)
        self._versions[group.name] = max(before, group.version)
        if group.version > before:
            text = f"{group.name} speaks version {group.version} now"
            self._add("upgraded", group.name, None, group.term, text)

    def _seen(
        self, kind: EventKind, group: str, replica: str, text: str, term: int
    ) -> None:
        done = self._unseen.pop((replica, kind), None)
        if done is None or self._wall() - done.at > DONE_SECONDS_MAX:
            self._add(kind, group, replica, term, f"{replica} {text}")
        elif kind == "leader":
            self._change(done, kind=kind, term=term, text=_led(done.text, group, term))

    # --- Operator actions ---

    def noted(
        self, kind: EventKind, group: str, replica: str | None, text: str, by: str
    ) -> None:
        """Record a user's action, merging it with the event that polling observes."""
        seen_as = _SEEN_AS.get(kind, kind)
        seen = self._newest(seen_as, replica)
        if seen is None:
            event = self._add(kind, group, replica, 0, text, by)
            self._unseen[replica, seen_as] = event
        elif seen_as == "leader":
            self._change(seen, text=_led(text, group, seen.term), by=by)
        else:
            self._change(seen, kind=kind, text=text, by=by)

    def _newest(self, kind: EventKind, replica: str | None) -> Event | None:
        """Return the newest matching event, if it is recent and has no user yet."""
        for _, event in reversed(self._events.values()):
            if self._wall() - event.at > DONE_SECONDS_MAX:
                return None
            if (event.kind, event.replica) == (kind, replica):
                return event if event.by is None else None
        return None

    # --- Storage ---

    def _add(
        self,
        kind: EventKind,
        group: str,
        replica: str | None,
        term: int,
        text: str,
        by: str | None = None,
    ) -> Event:
        self._last_id += 1
        event = Event(self._last_id, self._wall(), kind, group, replica, term, text, by)
        self._keep(event)
        if len(self._events) > TIMELINE_EVENTS_MAX:
            del self._events[next(iter(self._events))]
        return event

    def _change(self, event: Event, **changes: object) -> None:
        if event.id in self._events:
            self._keep(msgspec.structs.replace(event, **changes))

    def _keep(self, event: Event) -> None:
        self.position += 1
        self._events[event.id] = self.position, event
        self._happened(event)


def _led(text: str, group: str, term: int) -> str:
    return f"{text}, which leads {group} in term {term}"
