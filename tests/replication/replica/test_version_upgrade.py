"""When a group upgrades its format version, and which peers it accepts."""

from typing import Any, cast

from msgspec import Raw
from twisted.internet.defer import Deferred
from twisted.logger import LogEvent, formatEvent
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.cluster.topology import Group, Member
from cartnet.replication.raft.configurations import ConfigurationHistory
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import ClusterConfiguration, Entry, Incarnation
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.version_upgrade import VersionUpgrader
from cartnet.replication.rpc.handshake import Identity
from tests.replication.raft.replicas import TICKS
from tests.replication.replica.listener_harness import logger

MEMBERS = tuple(Member(name, f"127.0.0.1:{at}") for at, name in enumerate("abc"))
OLD, NEW = versions.OLDEST_SERVED, versions.NEWEST
REQUIRE_OLD = b'{"upgrade":%d,"required":true}' % OLD


class FakeLeader:
    """A fake driver and Raft node for replica a.

    :ivar proposed: each proposed payload, with the Deferred of its result.
    """

    is_leader = may_serve = True
    applied_index = 0

    def __init__(self) -> None:
        self.raft = self
        self.log = Log()
        self.configurations = ConfigurationHistory(
            ClusterConfiguration(dict.fromkeys("abc", ""), (), 3, 0)
        )
        self.proposed: list[tuple[bytes, Deferred[Any]]] = []

    def propose(self, payload: Any) -> Deferred[Any]:
        self.proposed.append((bytes(payload), Deferred()))
        return self.proposed[-1][1]


class VersionUpgraderTests(SynchronousTestCase):
    """Replica a leads b and c, and supports the newest version."""

    def setUp(self) -> None:
        self.start(is_new=False)

    def start(self, *, is_new: bool, version: int = OLD, minimum: int = OLD) -> None:
        self.leader = FakeLeader()
        self.events: list[LogEvent] = []
        self.failures: list[Failure] = []
        config = ReplicaConfig(
            "c", Group("s1", "shard", MEMBERS), "a", b"", TICKS, True, 3.0, 100
        )
        incarnation = Incarnation("a1", 1, "now")
        self.bootstrap = Bootstrap("a", ("a", "b", "c"), incarnation, {"a": "a1"}, {})
        self.upgrader = VersionUpgrader(
            config,
            cast("Any", self.leader),
            self.bootstrap,
            version,
            minimum,
            logger(self.events),
            self.failures.append,
            is_new=is_new,
        )

    def connect(self, name: str, speaks: int) -> Identity:
        identity = Identity("c", name, "peer", group="s1", speaks=speaks)
        self.bootstrap.record_handshake(identity, is_outbound=True)
        return identity

    def log_lines(self) -> list[str]:
        lines = [str(formatEvent(event)) for event in self.events]
        self.events.clear()
        return lines

    def test_waits_for_all(self) -> None:
        """The upgrade is proposed once every member supports it, and not before."""
        self.connect("b", OLD)
        self.upgrader.tick()
        self.upgrader.tick()
        self.assertEqual(
            self.upgrader.blockers, {"b": f"speaks version {OLD}", "c": "not connected"}
        )
        self.assertEqual(
            self.log_lines(),
            [
                f"the group is at format version {OLD}; the upgrade to version {NEW}"
                f" is waiting for b (speaks version {OLD}), c (not connected)"
            ],
        )

        self.connect("c", NEW)
        self.upgrader.tick()
        self.assertEqual(self.leader.proposed, [])
        self.bootstrap.record_disconnect("b")
        self.connect("b", NEW)
        for _ in range(3):
            self.upgrader.tick()

        ((entry, _),) = self.leader.proposed
        self.assertEqual(entry, b'{"upgrade":%d}' % NEW)

    def test_failed_upgrade_is_retried(self) -> None:
        """A failed upgrade is proposed again until it is applied."""
        for name in "bc":
            self.connect(name, NEW)
        self.upgrader.tick()
        self.leader.proposed[0][1].errback(ApiError("unavailable", "deposed"))

        self.upgrader.tick()
        self.assertEqual(len(self.leader.proposed), 2)
        self.upgrader.set_versions(NEW, OLD)
        self.leader.proposed[1][1].callback(None)
        self.upgrader.tick()

        self.assertEqual(len(self.leader.proposed), 2)
        self.assertEqual(
            self.log_lines()[-1], f"the group is now at format version {NEW}"
        )
        self.assertEqual((self.upgrader.blockers, self.failures), ({}, []))

    def test_new_group_reports_no_upgrade(self) -> None:
        """A new group gets its format version silently, while its members connect."""
        self.start(is_new=True, version=versions.FIRST, minimum=0)
        self.connect("b", NEW)
        self.upgrader.tick()
        self.upgrader.set_versions(OLD, OLD)
        self.upgrader.set_versions(NEW, OLD)

        self.assertEqual((self.upgrader.version, self.log_lines()), (NEW, []))

    def test_new_group_with_an_older_member(self) -> None:
        """An older release delays even a new group's upgrade, which is then logged."""
        self.start(is_new=True)
        self.connect("b", OLD)
        self.upgrader.tick()
        self.upgrader.set_versions(NEW, OLD)

        waiting, done = self.log_lines()
        self.assertIn(f"is waiting for b (speaks version {OLD})", waiting)
        self.assertEqual(done, f"the group is now at format version {NEW}")

    def proposed(self) -> list[bytes]:
        return [entry for entry, _ in self.leader.proposed]

    def test_old_format_waits_for_no_member(self) -> None:
        """An absent member delays only the step to the newest version."""
        self.start(is_new=False, version=OLD - 1, minimum=0)
        self.connect("b", NEW)
        self.upgrader.tick()
        self.upgrader.tick()
        self.assertFalse(self.upgrader.has_served_format)

        self.upgrader.set_versions(OLD, OLD)
        self.leader.proposed[0][1].callback(None)

        self.assertEqual(self.proposed(), [REQUIRE_OLD])
        self.assertTrue(self.upgrader.has_served_format)

    def test_complete_group_opens_with_the_newest_format(self) -> None:
        """The entry that lets the leader serve comes after the upgrade."""
        self.start(is_new=True, version=versions.FIRST, minimum=0)
        for name in "bc":
            self.connect(name, NEW)
        self.upgrader.tick()
        self.upgrader.set_versions(NEW, 0)
        self.leader.proposed[0][1].callback(None)

        self.assertEqual(self.proposed(), [b'{"upgrade":%d}' % NEW, REQUIRE_OLD])
        self.assertFalse(self.upgrader.has_served_minimum)

    def test_minimum_is_raised_beside_the_previous_release(self) -> None:
        """The previous release created its shops without a minimum version."""
        self.start(is_new=False, minimum=0)
        self.connect("b", OLD)
        self.upgrader.tick()

        self.assertEqual(self.proposed(), [REQUIRE_OLD])

    def test_release_before_the_previous_one_is_always_rejected(self) -> None:
        self.start(is_new=False, version=OLD - 1, minimum=0)

        reason = self.upgrader.too_old_reason(self.connect("b", OLD - 1))

        self.assertIn(f"install {__version__} on its host", str(reason))

    def test_follower_does_not_propose(self) -> None:
        """A follower proposes nothing, and reports no blockers."""
        self.leader.is_leader = self.leader.may_serve = False
        self.upgrader.tick()

        self.assertEqual((self.leader.proposed, self.upgrader.blockers), ([], {}))

    def test_older_member_is_rejected(self) -> None:
        """An older member is accepted until the upgrade is proposed or in the log."""
        older = self.connect("b", OLD)
        self.assertIsNone(self.upgrader.too_old_reason(older))
        self.leader.log.append(Entry(1, 1, Raw(b'{"upgrade":%d}' % NEW)))
        self.assertIsNotNone(self.upgrader.too_old_reason(older))
        self.leader.log.truncate_after(0)
        self.assertIsNone(self.upgrader.too_old_reason(older))
        for name in "bc":
            self.connect(name, NEW)

        self.upgrader.tick()

        reason = self.upgrader.too_old_reason(older)
        self.assertIn(
            f"version {NEW}, but the release of b supports only version {OLD}",
            str(reason),
        )
        self.assertIsNone(self.upgrader.too_old_reason(self.connect("b", NEW)))
