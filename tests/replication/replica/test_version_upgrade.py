"""When a group upgrades its format version, and which peers it accepts."""

from __future__ import annotations

from typing import Any, cast

from msgspec import Raw
from twisted.internet.defer import Deferred
from twisted.logger import LogEvent, formatEvent
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.replication.cluster.topology import Group, Member
from cartnet.replication.raft.configurations import Rosters
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import Entry, Life, Roster
from cartnet.replication.replica.bootstrap import Formation
from cartnet.replication.replica.config import Membership
from cartnet.replication.replica.version_upgrade import Upgrading
from cartnet.replication.rpc.handshake import Identity
from tests.replication.raft.replicas import TICKS
from tests.replication.replica.listening import logger

MEMBERS = tuple(Member(name, f"127.0.0.1:{at}") for at, name in enumerate("abc"))
OLD, NEW = versions.FIRST, versions.NEWEST


class Leader:
    """A fake driver and Raft node for replica a.

    :ivar proposed: each proposed payload, with the Deferred of its result.
    """

    leads = may_serve = True
    applied_index = 0

    def __init__(self) -> None:
        self.raft = self
        self.log = Log()
        self.rosters = Rosters(Roster(dict.fromkeys("abc", ""), (), 3, 0))
        self.proposed: list[tuple[bytes, Deferred[Any]]] = []

    def propose(self, payload: Any) -> Deferred[Any]:
        self.proposed.append((bytes(payload), Deferred()))
        return self.proposed[-1][1]


class UpgradingTests(SynchronousTestCase):
    """Replica a leads b and c, and supports the newest version."""

    def setUp(self) -> None:
        self.leader = Leader()
        self.events: list[LogEvent] = []
        self.failures: list[Failure] = []
        membership = Membership(
            "c", Group("s1", "shard", MEMBERS), "a", b"", TICKS, True, 3.0, 100
        )
        life = Life("a1", 1, "now")
        self.formation = Formation("a", ("a", "b", "c"), life, {"a": "a1"}, {})
        self.upgrading = Upgrading(
            membership,
            cast("Any", self.leader),
            self.formation,
            OLD,
            logger(self.events),
            self.failures.append,
        )

    def meet(self, name: str, speaks: int) -> Identity:
        identity = Identity("c", name, "peer", group="s1", speaks=speaks)
        self.formation.met(identity, answered=True)
        return identity

    def said(self) -> list[str]:
        said = [str(formatEvent(event)) for event in self.events]
        self.events.clear()
        return said

    def test_waits_for_all(self) -> None:
        """The upgrade is proposed once every member supports it, and not before."""
        self.meet("b", OLD)
        self.upgrading.tick()
        self.upgrading.tick()
        self.assertEqual(
            self.upgrading.awaited, {"b": "speaks version 2", "c": "not connected"}
        )
        self.assertEqual(
            self.said(),
            [
                "the group speaks version 2; for version 7 it waits for"
                " b (speaks version 2), c (not connected)"
            ],
        )

        self.meet("c", NEW)
        self.upgrading.tick()
        self.assertEqual(self.leader.proposed, [])
        self.formation.lost("b")
        self.meet("b", NEW)
        for _ in range(3):
            self.upgrading.tick()

        ((entry, _),) = self.leader.proposed
        self.assertEqual(entry, b'{"upgrade":7}')

    def test_a_refused_entry(self) -> None:
        """A failed upgrade is proposed again until it is applied."""
        for name in "bc":
            self.meet(name, NEW)
        self.upgrading.tick()
        self.leader.proposed[0][1].errback(Refused("unavailable", "deposed"))

        self.upgrading.tick()
        self.assertEqual(len(self.leader.proposed), 2)
        self.upgrading.speaks(NEW)
        self.leader.proposed[1][1].callback(None)
        self.upgrading.tick()

        self.assertEqual(len(self.leader.proposed), 2)
        self.assertEqual(self.said()[-1], "the group speaks version 7 now")
        self.assertEqual((self.upgrading.awaited, self.failures), ({}, []))

    def test_others_wait(self) -> None:
        """A follower proposes nothing, and reports no blockers."""
        self.leader.leads = self.leader.may_serve = False
        self.upgrading.tick()

        self.assertEqual((self.leader.proposed, self.upgrading.awaited), ([], {}))

    def test_who_may_come_in(self) -> None:
        """An older member is accepted until the upgrade is proposed or in the log."""
        older = self.meet("b", OLD)
        self.assertIsNone(self.upgrading.too_old(older))
        self.leader.log.append(Entry(1, 1, Raw(b'{"upgrade":7}')))
        self.assertIsNotNone(self.upgrading.too_old(older))
        self.leader.log.truncate_after(0)
        self.assertIsNone(self.upgrading.too_old(older))
        for name in "bc":
            self.meet(name, NEW)

        self.upgrading.tick()

        reason = self.upgrading.too_old(older)
        self.assertIn("group s1 speaks version 7, the release of b only 2", str(reason))
        self.assertIsNone(self.upgrading.too_old(self.meet("b", NEW)))
