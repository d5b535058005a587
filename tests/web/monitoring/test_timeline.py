from typing import Any

from msgspec.structs import replace
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.versions import NEWEST
from cartnet.replication.cluster.membership_view import MembershipReport
from cartnet.replication.cluster.topology import group_of_addresses
from cartnet.replication.replica.status import Status
from cartnet.web.monitoring.groups import GroupSummariser
from cartnet.web.monitoring.timeline import (
    ATTRIBUTION_SECONDS_MAX,
    TIMELINE_EVENTS_MAX,
    TIMELINE_SHOWN_FIRST,
    Timeline,
)
from cartnet.web.report import Event

GROUP = group_of_addresses("s1", "shard", ("h:1", "h:2", "h:3"))


class TimelineTests(SynchronousTestCase):
    """The timeline of a group of three."""

    def setUp(self) -> None:
        self.now = 1000.0
        self.timeline = Timeline(lambda: self.now)
        self.groups = GroupSummariser([GROUP])
        self.statuses: dict[str, Status] = {}
        for name in GROUP.names:
            role = "leader" if name == "s1r0" else "follower"
            self.set(name, "alive", role=role, term=3, leader="s1r0")
        self.poll()
        self.position = self.timeline.position

    def poll(self, seconds: float = 0.25) -> None:
        self.now += seconds
        known = list(self.statuses.values())
        self.timeline.observe(known, self.groups.summarise(known, self.now))

    def set(self, name: str, state: Any, **more: Any) -> None:
        address = GROUP.member(name).address
        known = {"uptime_seconds": 60.0, **more} if state == "alive" else {}
        self.statuses[name] = Status(name, address, "s1", state, **known)

    def become(self, name: str, state: Any, **more: Any) -> None:
        """Set a replica's state and poll."""
        self.set(name, state, **more)
        self.poll()

    def lead(self, leader: str | None, term: int) -> None:
        """Set the leader of all live replicas and poll."""
        for name, status in self.statuses.items():
            role = "leader" if name == leader else "follower"
            if status.state == "alive":
                self.set(name, "alive", role=role, term=term, leader=leader)
        self.poll()

    def new_events(self) -> list[Event]:
        """Return the events since the previous call."""
        position, self.position = self.position, self.timeline.position
        return list(self.timeline.since(position))

    def new_event_summaries(self) -> list[tuple[str, str, str | None]]:
        return [(event.kind, event.text, event.by) for event in self.new_events()]

    def test_first_poll(self) -> None:
        """The initial state produces no events."""
        self.assertEqual(self.timeline.since(0), ())
        self.poll()
        self.assertEqual(self.timeline.since(0), ())

    def test_failover(self) -> None:
        """A failover produces ``died``, ``no_leader`` and ``leader`` events."""
        self.become("s1r0", "dead")
        self.lead(None, 3)
        self.lead("s1r1", 4)

        events = self.new_events()

        self.assertEqual(
            [(e.kind, e.replica, e.term, e.text) for e in events],
            [
                ("died", "s1r0", 3, "s1r0 died"),
                ("no_leader", None, 3, "s1 has no leader"),
                ("leader", "s1r1", 4, "s1r1 leads group s1 in term 4"),
            ],
        )
        self.assertEqual([event.id for event in events], [1, 2, 3])
        self.assertEqual([event.at for event in events], [1000.5, 1000.5, 1001.0])
        self.assertEqual({event.group for event in events}, {"s1"})

    def test_database(self) -> None:
        """With term 0, leader changes are reported as database outages."""
        self.lead("s1r0", 0)
        self.new_events()
        self.lead(None, 0)
        self.lead("s1r0", 0)
        self.lead("s1r1", 0)

        self.assertEqual(
            self.new_event_summaries(),
            [
                ("unreachable", "the database does not answer", None),
                ("recovered", "the database answers", None),
            ],
        )

    def test_states(self) -> None:
        """Each state change of a replica, and each recovery, produces an event."""
        for state, became, again in (
            ("dead", "s1r1 died", "s1r1 was started"),
            ("paused", "s1r1 is paused", "s1r1 was resumed"),
            (
                "unreachable",
                "s1r1 cannot be reached",
                "s1r1 can be reached again",
            ),
        ):
            self.become("s1r1", state)
            self.become("s1r1", "alive")
            self.assertEqual(
                [text for _, text, _ in self.new_event_summaries()], [became, again]
            )

    def test_restart_between_polls(self) -> None:
        """A restart between two polls is detected from the uptime."""
        self.become("s1r1", "alive", uptime_seconds=0.2)
        self.become("s1r1", "alive", uptime_seconds=0.4)

        self.assertEqual(
            self.new_event_summaries(), [("started", "s1r1 was restarted", None)]
        )

    def test_re_election(self) -> None:
        """A re-election of the same leader produces one event."""
        self.lead("s1r0", 5)
        self.lead("s1r0", 5)

        self.assertEqual(
            self.new_event_summaries(),
            [("leader", "s1r0 leads group s1 in term 5", None)],
        )

    def test_leader_that_only_we_cannot_reach(self) -> None:
        """A leader that only the console cannot reach still counts as leader."""
        self.become("s1r0", "unreachable")

        self.assertEqual(
            self.new_event_summaries(),
            [("unreachable", "s1r0 cannot be reached", None)],
        )

    def test_term_of_a_lone_candidate(self) -> None:
        """A candidate's higher term produces no event."""
        self.become("s1r2", "alive", role="candidate", term=9)

        self.assertEqual(self.new_event_summaries(), [])

    def test_upgrade(self) -> None:
        """A new format version is reported once, even after a failover."""
        self.become("s1r1", "alive", role="follower", term=3, version=NEWEST)
        self.become("s1r0", "alive", role="leader", term=3, version=NEWEST)
        self.become("s1r0", "dead")
        self.become("s1r1", "dead")
        self.become("s1r2", "alive", role="leader", term=4)
        self.become("s1r2", "alive", role="leader", term=4, version=NEWEST)

        upgraded = [e for e in self.timeline.since(0) if e.kind == "upgraded"]

        self.assertEqual(
            [(e.text, e.group, e.replica, e.term) for e in upgraded],
            [(f"s1 was upgraded to format version {NEWEST}", "s1", None, 3)],
        )

    def test_new_inventory(self) -> None:
        """A new group reports no upgrade, and the inventory is not called "it"."""
        timeline = Timeline(lambda: self.now)
        groups = GroupSummariser([group_of_addresses("it", "inventory", ("h:1",))])
        started = Status("it0", "h:1", "it", "alive", term=1, speaks=NEWEST)
        steps: list[dict[str, Any]] = [
            {"role": "follower"},
            {"role": "leader"},
            {"role": "leader", "version": NEWEST},
            {"role": "follower", "version": NEWEST},
        ]
        for step in steps:
            known = [replace(started, **step)]
            timeline.observe(known, groups.summarise(known, self.now))

        self.assertEqual(
            [event.text for event in timeline.since(0)],
            ["it0 leads the inventory in term 1", "the inventory has no leader"],
        )

    def test_members(self) -> None:
        """Each membership change is reported once, and the initial members are not."""
        steps = [("a", ""), ("ab", "b"), ("ab", "b"), ("ab", ""), ("bc", "")]
        for members, learners in steps:
            seats = MembershipReport(
                dict.fromkeys(members, "h:1"), tuple(learners), 3, 1, 0
            )
            self.timeline.observe_members("s1", seats)

        self.assertEqual(
            [event.text for event in self.new_events()],
            [
                "b was added to s1",
                "b is now a voter in s1",
                "a was removed from s1",
                "c was added to s1",
                "c is now a voter in s1",
            ],
        )

    def test_first_start(self) -> None:
        """A newly bootstrapped group produces no upgrade event."""
        self.timeline = Timeline(lambda: self.now)
        self.lead(None, 0)
        for name in GROUP.names:
            self.set(name, "alive", role="follower", leader="s1r0", version=NEWEST)
        self.become("s1r0", "alive", role="leader", term=1, version=NEWEST)

        self.assertEqual([e.kind for e in self.timeline.since(0)], ["leader"])

    # --- Operator actions ---

    def kill(self) -> None:
        self.timeline.record_action("died", "s1", "s1r1", "s1r1 was killed", "operator")

    def test_action_then_observation(self) -> None:
        """An action and its later observation are merged into one event."""
        self.kill()
        self.become("s1r1", "dead")

        self.assertEqual(
            self.new_event_summaries(), [("died", "s1r1 was killed", "operator")]
        )

    def test_observation_then_action(self) -> None:
        """An observed event keeps its id when the action is recorded later."""
        self.become("s1r1", "dead")
        (seen,) = self.new_events()
        self.kill()
        (done,) = self.new_events()

        self.assertEqual((seen.text, seen.by), ("s1r1 died", None))
        self.assertEqual((done.text, done.by), ("s1r1 was killed", "operator"))
        self.assertEqual((done.id, done.at, done.term), (seen.id, seen.at, seen.term))
        self.assertEqual(self.timeline.since(0), (done,))

    def test_unrelated_changes_have_no_user(self) -> None:
        """Unrelated changes are not attributed to the operator."""
        self.become("s1r2", "dead")
        self.become("s1r1", "dead")
        self.become("s1r1", "alive")
        self.poll(ATTRIBUTION_SECONDS_MAX + 1)
        self.kill()
        self.poll(ATTRIBUTION_SECONDS_MAX + 1)
        self.become("s1r1", "dead")

        done = [event.by for event in self.timeline.since(0)]
        self.assertEqual(done, [None, None, None, "operator", None])

    def test_killed_twice(self) -> None:
        """Each kill produces its own event."""
        for _ in range(2):
            self.become("s1r1", "dead")
            self.kill()
            self.become("s1r1", "alive")
            self.timeline.record_action(
                "started", "s1", "s1r1", "s1r1 was started", "operator"
            )

        self.assertEqual(
            [text for _, text, _ in self.new_event_summaries()],
            ["s1r1 was killed", "s1r1 was started"] * 2,
        )

    def test_faults(self) -> None:
        """Isolating a replica and observing it as unreachable produce one event."""
        for first in (True, False):
            for kind, text, state in (
                ("isolated", "s1r1 was isolated", "unreachable"),
                ("healed", "s1r1 was healed", "alive"),
            ):
                if first:
                    self.become("s1r1", state)
                known: Any = kind
                self.timeline.record_action(known, "s1", "s1r1", text, "operator")
                if not first:
                    self.become("s1r1", state)
                self.assertEqual(self.new_event_summaries(), [(kind, text, "operator")])

    def test_transferred(self) -> None:
        """A leadership transfer and the resulting election produce one event."""
        for first, leader in ((True, "s1r1"), (False, "s1r2")):
            term = 4 if first else 5
            if first:
                self.lead(leader, term)
            text = f"s1 was transferred to {leader}"
            self.timeline.record_action("transferred", "s1", leader, text, "operator")
            if not first:
                self.lead(leader, term)

            (event,) = self.new_events()
            self.assertEqual(
                (event.kind, event.text, event.term, event.by),
                (
                    "leader",
                    f"{text}, which leads group s1 in term {term}",
                    term,
                    "operator",
                ),
            )

    # --- Limits ---

    def test_event_limit(self) -> None:
        """Only the newest events are kept, and a new subscriber gets fewer still."""
        for _ in range(TIMELINE_EVENTS_MAX):
            self.become("s1r1", "dead")
            self.become("s1r1", "alive")
        last = 2 * TIMELINE_EVENTS_MAX

        first = self.timeline.since(0)
        self.assertEqual(len(first), TIMELINE_SHOWN_FIRST)
        self.assertEqual(first[-1].id, last)
        self.assertEqual(len(self.timeline.since(1)), TIMELINE_EVENTS_MAX)
        self.assertEqual(self.timeline.since(self.timeline.position), ())
