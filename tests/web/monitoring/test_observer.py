from random import Random
from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import Logger, LogPublisher
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import OBSERVE_TIMEOUT_SECONDS
from cartnet.supervisor.cluster import STATUS_SECONDS_MAX
from cartnet.web.monitoring.load import LoadMeter
from cartnet.web.monitoring.observer import (
    OBSERVE_SECONDS,
    OBSERVE_UNWATCHED_SECONDS,
    ClusterObserver,
)
from cartnet.web.monitoring.stock_check import STOCK_CHECK_SECONDS
from cartnet.web.monitoring.timeline import TIMELINE_SHOWN_FIRST
from cartnet.web.report import ClusterReport, Conservation
from tests.supervisor.replicas import Ports, Process, World, cluster_of

EPOCH = 1_700_000_000


class FakeSink:
    """A fake subscriber that records the reports it receives."""

    def __init__(self) -> None:
        self.writable = True
        self.raw: list[bytes] = []

    def send(self, event: bytes) -> None:
        self.raw.append(event)

    def end(self, error: ApiError) -> None:
        raise AssertionError("nothing ends it")

    @property
    def reports(self) -> list[ClusterReport]:
        return [msgspec.json.decode(event, type=ClusterReport) for event in self.raw]

    @property
    def event_texts(self) -> list[str]:
        """The texts of all timeline events received, in order."""
        return [event.text for report in self.reports for event in report.timeline]


class ObserverTests(SynchronousTestCase):
    """The balancers run in this process, and the shard and inventory in another."""

    def setUp(self) -> None:
        self.world = World()
        self.clock = Clock()
        self.here = Process(self.world, self.clock, "lb0", "lb1")
        self.there = Process(self.world, self.clock, "s1r0", "s1r1", "s1r2", "it0")
        for process in (self.here, self.there):
            self.successResultOf(process.start())
        self.ports = Ports(self.here, self.there)
        self.cluster = cluster_of(self.clock, self.here, self.ports)
        nothing = cast("Any", None)
        clock = cast("Any", self.clock)
        environment = Environment(
            clock=clock,
            real_clock=clock,
            uptime=clock,
            wall=lambda: EPOCH + self.clock.seconds(),
            is_low_on_descriptors=lambda: False,
            random=Random(1),
            token_bytes=nothing,
            network=nothing,
            disk=nothing,
            in_thread=nothing,
        )
        self.load = LoadMeter(clock)
        quiet = Logger(observer=LogPublisher())
        self.observer = ClusterObserver(self.cluster, self.load, environment, quiet)
        self.observer.start()
        self.watcher = FakeSink()

    def tearDown(self) -> None:
        self.observer.stop()
        self.there.hangs = False
        self.clock.advance(10)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def pass_time(self, seconds: float) -> None:
        self.clock.pump([0.05] * round(seconds / 0.05))

    def wait_for_poll(self) -> None:
        self.pass_time(OBSERVE_SECONDS + 0.05)

    def report(self) -> ClusterReport:
        return self.successResultOf(Deferred.fromCoroutine(self.observer.report()))

    def states(self, report: ClusterReport) -> dict[str, str]:
        return {each.name: each.state for each in report.replicas}

    def status_request_count(self) -> int:
        """Return the number of status requests sent to s1r0."""
        return self.ports.commands.count(("s1r0", "status"))

    # --- Reports ---

    def test_report(self) -> None:
        """A report has every group and replica, in the configuration's order."""
        report = self.report()

        self.assertEqual(
            (report.cluster, report.chaos, report.at), ("demo", True, EPOCH)
        )
        self.assertEqual(
            [(each.name, each.here, each.role, each.lag) for each in report.replicas],
            [
                ("lb0", True, "leader", 2),
                ("lb1", True, "follower", 2),
                ("s1r0", False, "leader", 2),
                ("s1r1", False, "follower", 2),
                ("s1r2", False, "follower", 2),
                ("it0", False, "leader", 2),
            ],
        )
        self.assertEqual(
            [(each.name, each.leader, each.quorum) for each in report.groups],
            [("lb", "lb0", "full"), ("s1", "s1r0", "full"), ("it", "it0", "full")],
        )
        self.assertEqual(
            [each.digests for each in report.groups], ["equal", "equal", "equal"]
        )
        self.assertEqual(report.load, self.load.report())
        self.assertEqual(report.timeline, ())

    def test_event_format(self) -> None:
        """Every event is a complete report, with each replica's full status."""
        self.observer.subscribe(self.watcher)
        event = msgspec.json.decode(self.watcher.raw[0])

        self.assertEqual(
            list(event),
            [
                "at",
                "chaos",
                "cluster",
                "groups",
                "replicas",
                "conservation",
                "load",
                "timeline",
                "not_ready",
                "backups",
                "offsite",
                "certificates",
                "shards",
                "shop_differences",
                "problems",
                "mail_backlog_seconds",
            ],
        )
        replica = event["replicas"][2]
        self.assertEqual(
            [replica[key] for key in ("name", "writes", "write_p50_ms", "lag", "here")],
            ["s1r0", 12, 2.25, 2, False],
        )
        peer = {"name": "s1r1", "match": 119, "lag": 2}
        self.assertEqual(replica["peers"][0], peer)

    def test_two_leaders(self) -> None:
        """If two replicas claim leadership, the higher term wins."""
        self.world.leaders["s1r1"] = 4

        report = self.report()

        self.pass_time(OBSERVE_UNWATCHED_SECONDS)
        report = self.report()
        s1 = report.groups[1]
        self.assertEqual((s1.leader, s1.term), ("s1r1", 4))
        self.assertEqual(
            [each.text for each in report.timeline], ["s1r1 leads group s1 in term 4"]
        )

    # --- Polling ---

    def test_poll_interval(self) -> None:
        """It polls four times a second with subscribers, and once a second without."""
        before = self.status_request_count()
        self.pass_time(10)
        self.assertApproximates(self.status_request_count() - before, 10, 1)

        subscription = self.observer.subscribe(self.watcher)
        before = self.status_request_count()
        self.pass_time(10)
        self.assertApproximates(self.status_request_count() - before, 40, 1)
        self.assertApproximates(len(self.watcher.raw), 41, 1)

        subscription.cancel()
        self.wait_for_poll()
        before = self.status_request_count()
        self.pass_time(10)
        self.assertApproximates(self.status_request_count() - before, 10, 1)
        self.assertLess(len(self.watcher.raw), 43)

    def test_process_that_hangs(self) -> None:
        """A hung process delays no report and is not polled until it responds."""
        self.observer.subscribe(self.watcher)
        self.there.hangs = True
        before = self.status_request_count()
        self.successResultOf(self.here.supervisor.kill("lb1"))

        self.wait_for_poll()
        self.pass_time(OBSERVE_TIMEOUT_SECONDS)
        first = self.states(self.watcher.reports[-1])
        self.assertEqual((first["lb1"], first["s1r0"]), ("dead", "alive"))
        self.pass_time(STATUS_SECONDS_MAX)
        self.wait_for_poll()
        then = self.states(self.watcher.reports[-1])
        self.assertEqual((then["lb1"], then["s1r0"]), ("dead", "unreachable"))
        self.assertEqual(self.status_request_count(), before)

        self.there.hangs = False
        self.pass_time(STATUS_SECONDS_MAX + OBSERVE_SECONDS)
        self.assertEqual(self.states(self.watcher.reports[-1])["s1r0"], "alive")

    def test_fresh_report(self) -> None:
        """A requested report is current, and repeated requests share one poll."""
        before = self.status_request_count()
        for _ in range(20):
            self.report()
        self.assertEqual(self.status_request_count(), before)

        self.pass_time(OBSERVE_SECONDS)
        self.successResultOf(self.there.supervisor.kill("s1r1"))

        self.assertEqual(self.states(self.report())["s1r1"], "dead")
        self.assertEqual(self.status_request_count(), before + 1)

    def test_report_after_an_action(self) -> None:
        """An operator's action appears once in the next report, with the username."""
        self.report()
        self.successResultOf(self.there.supervisor.kill("s1r1"))
        self.observer.record_action("died", "s1", "s1r1", "s1r1 was killed", "operator")

        report = self.report()

        self.assertEqual(self.states(report)["s1r1"], "dead")
        self.assertEqual(
            [(event.kind, event.text, event.by) for event in report.timeline],
            [("died", "s1r1 was killed", "operator")],
        )

    def test_report_while_a_process_hangs(self) -> None:
        """A report waits only briefly for a hung process."""
        self.pass_time(OBSERVE_SECONDS)
        self.there.hangs = True
        pending = Deferred.fromCoroutine(self.observer.report())
        self.assertNoResult(pending)

        self.pass_time(OBSERVE_TIMEOUT_SECONDS)

        self.assertEqual(self.states(self.successResultOf(pending))["lb0"], "alive")

    def test_stall_during_a_poll(self) -> None:
        """A report arrives even if the next poll is due before its own has ended."""
        self.pass_time(OBSERVE_SECONDS)

        async def stall(*_: object, **__: object) -> None:
            self.clock.rightNow += OBSERVE_UNWATCHED_SECONDS
            await Deferred()

        stalling = self.patch(self.ports, "call_member", stall)
        pending = Deferred.fromCoroutine(self.observer.report())
        stalling.restore()
        self.pass_time(2 * OBSERVE_TIMEOUT_SECONDS)

        self.successResultOf(pending)

    def test_stop(self) -> None:
        """A pending report fails with ``unavailable`` when the console stops."""
        self.pass_time(OBSERVE_SECONDS)
        self.there.hangs = True
        pending = Deferred.fromCoroutine(self.observer.report())

        self.observer.stop()

        self.assertEqual(
            self.failureResultOf(pending, ApiError).value.code, "unavailable"
        )

    # --- Subscribers ---

    def test_timeline(self) -> None:
        """A subscriber gets past events first, then each new event once."""
        self.observer.record_action(
            "paused", "s1", "s1r2", "s1r2 was paused", "operator"
        )
        self.observer.subscribe(self.watcher)
        self.wait_for_poll()
        self.successResultOf(self.there.supervisor.kill("s1r1"))
        self.wait_for_poll()
        self.successResultOf(self.there.supervisor.start("s1r1"))
        self.wait_for_poll()

        self.assertEqual(
            self.watcher.event_texts,
            ["s1r2 was paused", "s1r1 died", "s1r1 was started"],
        )
        late = FakeSink()
        self.observer.subscribe(late)
        self.assertEqual(late.event_texts, self.watcher.event_texts)

    def test_first_event_is_bounded(self) -> None:
        """A new subscriber gets only the most recent events."""
        for at in range(TIMELINE_SHOWN_FIRST + 5):
            self.observer.record_action("died", "s1", f"s1r{at}", f"{at}", "operator")

        self.observer.subscribe(self.watcher)

        self.assertEqual(len(self.watcher.event_texts), TIMELINE_SHOWN_FIRST)

    def test_subscribers_share_encoding(self) -> None:
        """Subscribers at the same position share one encoded report."""
        watchers = [FakeSink() for _ in range(5)]
        for watcher in watchers:
            self.observer.subscribe(watcher)
        self.successResultOf(self.there.supervisor.kill("s1r1"))
        self.wait_for_poll()

        self.assertEqual(len({id(watcher.raw[-1]) for watcher in watchers}), 1)
        self.assertEqual(watchers[0].event_texts, ["s1r1 died"])

    def test_slow_watcher(self) -> None:
        """A slow subscriber gets one report with all the events that it missed."""
        subscription = self.observer.subscribe(self.watcher)
        self.watcher.writable = False
        for _ in range(3):
            self.successResultOf(self.there.supervisor.kill("s1r1"))
            self.wait_for_poll()
            self.successResultOf(self.there.supervisor.start("s1r1"))
            self.wait_for_poll()
        self.assertEqual(len(self.watcher.raw), 1)

        self.watcher.writable = True
        subscription.wake()

        self.assertEqual(len(self.watcher.raw), 2)
        self.assertEqual(
            self.watcher.event_texts, ["s1r1 died", "s1r1 was started"] * 3
        )

    # --- Conservation ----------------------------------------------------------------

    def test_conservation(self) -> None:
        """Stock conservation is checked periodically for subscribers."""
        self.observer.subscribe(self.watcher)
        self.wait_for_poll()
        conserved = Conservation(conserved=True, items=3, revision=7)
        self.assertEqual(self.watcher.reports[-1].conservation, conserved)

        self.ports.conservation = {"conserved": False, "items": 3, "revision": 8}
        self.pass_time(STOCK_CHECK_SECONDS + OBSERVE_SECONDS)

        self.assertIs(self.watcher.reports[-1].conservation.conserved, False)

    def test_conservation_in_a_report(self) -> None:
        """A one-off report also includes the conservation result."""
        self.assertIs(self.report().conservation.conserved, True)

    def test_conservation_is_unknown_without_inventory(self) -> None:
        """The conservation result is unknown while the inventory does not respond."""
        self.observer.subscribe(self.watcher)
        self.wait_for_poll()
        del self.world.leaders["it0"]
        self.wait_for_poll()
        self.assertIsNone(self.watcher.reports[-1].conservation.conserved)

        self.world.leaders["it0"] = 4
        self.ports.refusal = ApiError("unavailable", "no")
        self.pass_time(STOCK_CHECK_SECONDS + OBSERVE_SECONDS)
        self.assertIsNone(self.watcher.reports[-1].conservation.conserved)

        self.ports.refusal = None
        self.pass_time(STOCK_CHECK_SECONDS + OBSERVE_SECONDS)
        self.assertIs(self.watcher.reports[-1].conservation.conserved, True)
