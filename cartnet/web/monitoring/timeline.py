"""Derives a timeline of cluster events by comparing successive status polls."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final

import msgspec

from cartnet.base import versions
from cartnet.replication.cluster.membership_view import MembershipReport
from cartnet.replication.cluster.topology import describe_group
from cartnet.replication.replica.status import State, Status
from cartnet.supervisor.shard_admin import ShardSummary
from cartnet.web.report import Event, EventKind, GroupReport

ATTRIBUTION_SECONDS_MAX: Final = 15.0
"""A change in a replica's state is attributed to an admin action if they are at most
this many seconds apart.
"""

TIMELINE_EVENTS_MAX: Final = 500
"""The most cluster events that a console keeps in memory. The oldest are evicted first.
"""

TIMELINE_SHOWN_FIRST: Final = 200
"""The number of recent cluster events that a new subscriber receives."""


_OBSERVED_AS: Final[Mapping[EventKind, EventKind]] = {
    "isolated": "unreachable",
    "healed": "recovered",
    "transferred": "leader",
}
"""Maps an admin action to the kind of event that it causes, if their names differ."""

_DOWN_EVENTS: Final[Mapping[State, tuple[EventKind, str]]] = {
    "dead": ("died", "died"),
    "paused": ("paused", "is paused"),
    "unreachable": ("unreachable", "cannot be reached"),
}
_RECOVERY_EVENTS: Final[Mapping[State, tuple[EventKind, str]]] = {
    "dead": ("started", "was started"),
    "paused": ("resumed", "was resumed"),
    "unreachable": ("recovered", "can be reached again"),
}
"""The event kind and text for a replica that comes back to life, by its previous state.
"""


class Timeline:
    """The cluster's most recent events, oldest first.

    Each new or updated event increments ``position``, and a subscriber asks for the
    changes since the last position that it saw. When an event is updated, for example
    with the user who caused it, it is sent again under the same id.

    :ivar position: the position of a subscriber who has received everything.
    """

    def __init__(
        self,
        wall: Callable[[], float],
        stored_events: Sequence[Event] = (),
        on_event: Callable[[Event], None] = lambda _: None,
    ) -> None:
        """:param wall: returns the time in Unix seconds.
        :param stored_events: the events saved before this process started, oldest
            first.
        :param on_event: called with each new or updated event.
        """
        self.position = self._last_id = stored_events[-1].id if stored_events else 0
        self._wall = wall
        self._on_event = on_event
        # The events by id, each with the position of its last change.
        self._events = {
            each.id: (each.id, each) for each in stored_events[-TIMELINE_EVENTS_MAX:]
        }
        self._previous_statuses: dict[str, Status] = {}
        self._leaders: dict[str, tuple[str | None, int]] = {}
        self._shard_states: dict[str, str] = {}
        self._versions: dict[str, int] = {}
        self._members: dict[str, MembershipReport] = {}
        # Operator actions whose effect no poll has observed yet, by replica and
        # expected event kind.
        self._unobserved_actions: dict[tuple[str | None, EventKind], Event] = {}

    def since(self, position: int) -> tuple[Event, ...]:
        """Return the events that were added or updated after ``position``.

        A new subscriber passes 0, and gets only the most recent events.
        """
        events = [event for at, event in self._events.values() if at > position]
        return tuple(events if position else events[-TIMELINE_SHOWN_FIRST:])

    # --- Observed changes ---

    def observe(
        self, statuses: Iterable[Status], groups: Iterable[GroupReport]
    ) -> None:
        """Add events for the changes since the previous poll.

        A replica or group that is seen for the first time produces no event.
        """
        for status in statuses:
            before = self._previous_statuses.get(status.name)
            self._previous_statuses[status.name] = status
            if before is not None:
                self._compare(before, status)
        for group in groups:
            previous_leadership = self._leaders.get(group.name)
            leadership = (group.leader, group.term if group.leader else 0)
            self._leaders[group.name] = leadership
            if previous_leadership is not None and previous_leadership != leadership:
                self._on_leader_change(group, *previous_leadership)
            self._check_version(group)

    def observe_members(self, group: str, now: MembershipReport) -> None:
        """Add events for membership changes in a group's log."""
        before, self._members[group] = self._members.get(group, now), now
        label = describe_group(group)
        for name in before.members | now.members:
            if name not in now.members:
                self._add("members", group, name, 0, f"{name} was removed from {label}")
                continue
            if is_new := name not in before.members:
                self._add("members", group, name, 0, f"{name} was added to {label}")
            if (is_new or name in before.learners) and name not in now.learners:
                self._add(
                    "members", group, name, 0, f"{name} is now a voter in {label}"
                )

    def observe_shards(self, shards: Iterable[ShardSummary]) -> None:
        """Add an event for each shard that has changed its state or is being added."""
        for shard in shards:
            unseen = None if shard.state == "joining" else shard.state
            if self._shard_states.get(shard.name, unseen) != shard.state:
                text = f"shard {shard.name} is {shard.state}"
                self._add("members", shard.name, None, 0, text)
            self._shard_states[shard.name] = shard.state

    def _compare(self, before: Status, now: Status) -> None:
        if now.state == before.state:
            # It may have died and restarted between two polls.
            restarted = now.uptime_seconds < before.uptime_seconds
            if now.state == "alive" and restarted:
                self._add_observed("started", now.group, now.name, "was restarted", 0)
            return
        kind, text = _DOWN_EVENTS.get(now.state) or _RECOVERY_EVENTS[before.state]
        self._add_observed(kind, now.group, now.name, text, before.term or now.term)

    def _on_leader_change(
        self, group: GroupReport, before: str | None, term: int
    ) -> None:
        if (group.term if group.leader else term) == 0:
            # Term 0 means PostgreSQL, where a gateway counts as leader while the
            # database responds.
            self._on_database_change(group, before)
        elif group.leader is None:
            text = f"{describe_group(group.name)} has no leader"
            self._add("no_leader", group.name, None, group.term, text)
        else:
            text = _leads(group.name, group.term)
            self._add_observed("leader", group.name, group.leader, text, group.term)

    def _on_database_change(self, group: GroupReport, before: str | None) -> None:
        if before is None:
            text = "the database answers"
            self._add("recovered", group.name, None, 0, text)
        elif group.leader is None and group.alive:
            text = "the database does not answer"
            self._add("unreachable", group.name, None, 0, text)

    def _check_version(self, group: GroupReport) -> None:
        # Wait for a leader. Until then, the reporting replicas may be lagging.
        if group.leader is None or group.version is None:
            return
        alive = [s for s in self._previous_statuses.values() if s.state == "alive"]
        releases = {each.speaks for each in alive if each.group == group.name}
        if group.version == versions.FIRST and releases == {versions.NEWEST}:
            return  # A new group, which is about to get its format version.
        before = self._versions.get(group.name, group.version)
        self._versions[group.name] = max(before, group.version)
        if group.version > before:
            name = describe_group(group.name)
            text = f"{name} was upgraded to format version {group.version}"
            self._add("upgraded", group.name, None, group.term, text)

    def _add_observed(
        self, kind: EventKind, group: str, replica: str, text: str, term: int
    ) -> None:
        action = self._unobserved_actions.pop((replica, kind), None)
        if action is None or self._wall() - action.at > ATTRIBUTION_SECONDS_MAX:
            self._add(kind, group, replica, term, f"{replica} {text}")
        elif kind == "leader":
            self._update(
                action,
                kind=kind,
                term=term,
                text=_with_leader_text(action.text, group, term),
            )

    # --- Operator actions ---

    def record_action(
        self, kind: EventKind, group: str, replica: str | None, text: str, by: str
    ) -> None:
        """Record an admin action, merged with the event that polling detects for it."""
        observed_as = _OBSERVED_AS.get(kind, kind)
        observed = self._newest(observed_as, replica)
        if observed is None:
            event = self._add(kind, group, replica, 0, text, by)
            self._unobserved_actions[replica, observed_as] = event
        elif observed_as == "leader":
            self._update(
                observed, text=_with_leader_text(text, group, observed.term), by=by
            )
        else:
            self._update(observed, kind=kind, text=text, by=by)

    def _newest(self, kind: EventKind, replica: str | None) -> Event | None:
        """Return the newest matching event, if it is recent and not attributed to a
        user.
        """
        for _, event in reversed(self._events.values()):
            if self._wall() - event.at > ATTRIBUTION_SECONDS_MAX:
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
        self._store(event)
        if len(self._events) > TIMELINE_EVENTS_MAX:
            del self._events[next(iter(self._events))]
        return event

    def _update(self, event: Event, **changes: object) -> None:
        if event.id in self._events:
            self._store(msgspec.structs.replace(event, **changes))

    def _store(self, event: Event) -> None:
        self.position += 1
        self._events[event.id] = self.position, event
        self._on_event(event)


def _with_leader_text(text: str, group: str, term: int) -> str:
    return f"{text}, which {_leads(group, term)}"


def _leads(group: str, term: int) -> str:
    return f"leads {describe_group(group, 'group ')} in term {term}"
