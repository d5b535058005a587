"""A replica's reason for not being ready reaches ``/readyz`` and ``/metrics``."""

from pathlib import Path

import msgspec
from twisted.internet.defer import succeed
from twisted.trial.unittest import SynchronousTestCase

from cartnet.supervisor.shard_admin import ShardSummary
from cartnet.web.monitoring.groups import reasons_not_ready
from cartnet.web.report import ReplicaReport
from tests.web.http_harness import ConsoleHarness, asset_folder

READ_ONLY = "the database is read-only"


def balancer(name: str, reason: str | None, *, here: bool = False) -> ReplicaReport:
    return ReplicaReport(name, "", "lb", "alive", not_ready=reason, here=here)


class ReasonTests(SynchronousTestCase):
    """The rules for which replicas can make a console not ready."""

    def test_own_process(self) -> None:
        """A replica in the console's process counts even if others are ready."""
        replicas = [balancer("lb0", READ_ONLY, here=True), balancer("lb1", None)]

        self.assertEqual(reasons_not_ready(replicas), (READ_ONLY,))

    def test_other_host(self) -> None:
        """One bad host does not take another host's console out of service."""
        replicas = [balancer("lb0", READ_ONLY), balancer("lb1", None, here=True)]

        self.assertEqual(reasons_not_ready(replicas), ())

    def test_whole_group(self) -> None:
        """If no live member is ready, their common reason is given once."""
        dead = ReplicaReport("lb2", "", "lb", "dead")
        replicas = [balancer("lb0", READ_ONLY), balancer("lb1", READ_ONLY), dead]

        self.assertEqual(reasons_not_ready(replicas), (READ_ONLY,))

    def test_readyz_ignores_only_shards_without_data(self) -> None:
        console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(console.stop)
        console.observer.leaders = {"s1": None, "it": "it0"}
        original = console.observer.report

        for in_use, status in ((False, 200), (True, 503)):
            shards = (ShardSummary("s1", "not added", (), in_use=in_use),)
            report = original().addCallback(  # type: ignore[attr-defined]
                msgspec.structs.replace, shards=shards
            )
            self.patch(console.observer, "report", lambda report=report: report)
            self.assertEqual(console.request("GET", "/readyz").status, status)

    def test_host_scope_needs_the_inventory_and_one_shard(self) -> None:
        console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(console.stop)
        healthy = self.successResultOf(console.observer.report())  # type: ignore[arg-type]
        kinds = {"lb": "balancer", "s1": "shard", "s2": "shard", "it": "inventory"}

        def status(query: str, *down: str, **fields: object) -> int:
            groups = tuple(
                msgspec.structs.replace(
                    healthy.groups[0],
                    name=name,
                    kind=kind,
                    silence="no leader" if name in down else None,
                )
                for name, kind in kinds.items()
            )
            report = msgspec.structs.replace(healthy, groups=groups, **fields)
            self.patch(console.observer, "report", lambda: succeed(report))
            return console.request("GET", f"/readyz?{query}").status

        self.assertEqual(status("t=1", "s2"), 503)
        self.assertEqual(status("scope=host&t=1", "s2"), 200)
        self.assertEqual(status("scope=host", "s2", "lb"), 200)
        self.assertEqual(status("scope=host", "s1", "s2"), 503)
        self.assertEqual(status("scope=host", "it"), 503)
        self.assertEqual(status("scope=host", not_ready=(READ_ONLY,)), 503)
        joining = (ShardSummary("s2", "joining", (), in_use=False),)
        self.assertEqual(status("scope=host", "s1", shards=joining), 503)
        self.assertEqual(status("scope=hots"), 400)

        kinds = {"lb": "balancer"}  # As on PostgreSQL.
        self.assertEqual(status("scope=host"), 200)
        self.assertEqual(status("scope=host", "lb"), 503)

    def test_readyz(self) -> None:
        """``/readyz`` answers 503 with the reason although every group has a leader."""
        console = ConsoleHarness(asset_folder(Path(self.mktemp())))
        self.addCleanup(console.stop)
        report = console.observer.report().addCallback(  # type: ignore[attr-defined]
            msgspec.structs.replace, not_ready=(READ_ONLY,)
        )
        self.patch(console.observer, "report", lambda: report)

        response = console.request("GET", "/readyz")

        self.assertEqual(response.status_and_code, (503, "unavailable"))
        self.assertEqual(response.json["error"]["message"], READ_ONLY)
        self.assertEqual(response.json["error"]["details"]["reasons"], [READ_ONLY])
