from __future__ import annotations

from dataclasses import replace
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import Refused
from cartnet.config.placement import Plan
from cartnet.replication.cluster.membership_view import Book
from cartnet.replication.cluster.topology import place_of
from cartnet.supervisor.membership_admin import Changed, Seating, warn_of_other_members
from tests.replication.cluster.test_membership_view import configured, seats


class Leader:
    """A fake leader of a shard at ``a:1`` and ``b:1`` that accepts every change."""

    def __init__(self) -> None:
        self.places = {0: "a:1", 1: "b:1"}
        self.index = 0
        self.is_old = False

    async def call(self, call: str, args: dict[str, str], resend: bool) -> bytes:
        if self.is_old:
            raise Refused("bad_request", f"there is no call {call}")
        if call != "members":
            self.places[place_of(args["name"])] = args.get("address", "-")
            self.index += 1
        return msgspec.json.encode(seats(" ".join(self.places.values()), self.index))


class SeatingTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.leader: Any = Leader()

    def seating(
        self, line: str = "a:1 b:1", regrouped: str | None = None, **settings: Any
    ) -> Seating:
        configuration = replace(configured(line), **settings)
        plan = Plan(configuration, (), regrouped=regrouped)
        return Seating(plan, Book(configuration.topology), {"s1": self.leader})

    def test_repeated(self) -> None:
        """Adding the same address again returns the same replica name."""
        seating = self.seating()
        for already in (False, True):
            added = self.successResultOf(seating.add("s1", "c:1"))
            self.assertEqual(added, Changed("s1r2", "shard:s1", "a:1 b:1 c:1", already))

    def test_address_of_a_removed_one(self) -> None:
        seating = self.seating()
        self.successResultOf(seating.remove("s1r0"))
        added = self.successResultOf(seating.add("s1", "a:1"))
        self.assertEqual(added, Changed("s1r2", "shard:s1", "- b:1 a:1"))

    def test_refusals(self) -> None:
        """An invalid change is rejected with a reason, and never reaches the log."""
        ports = self.seating(
            console_listen="tcp:80", admin_listen="tcp:23:interface=127.0.0.1"
        )
        for asked, why in (
            (ports.add("s1", "localhost:23"), "[admin] listen"),
            (ports.add("s1", "127.0.0.1:80"), "[console] listen"),
            (self.seating().add("s1", "c"), "has no port"),
            (self.seating().add("s1", "localhost:7"), "the address of it0"),
            (self.seating(secret=b"").add("s1", "c:1"), "[cluster] secret"),
            (self.seating("a:1 b:1 c:1 d:1").add("s1", "d:1"), "s1r2 is next"),
            (self.seating(regrouped="s1").add("s1", "c:1"), "--peers"),
            (self.seating(engine="postgresql://x").remove("lb0"), "a database"),
            (self.seating().remove("s1r01"), "no replica is called"),
        ):
            self.assertIn(why, str(self.failureResultOf(asked, Refused).value))
        self.assertEqual(self.leader.index, 0)

    def test_older_release(self) -> None:
        self.leader.is_old = True
        failure = self.failureResultOf(self.seating().add("s1", "c:1"), Refused)
        self.assertIn("upgrade", str(failure.value))

    def test_other_members(self) -> None:
        """A configuration that differs from the log at startup gives one warning."""
        for line, warning in (
            ("- b:1 c:1 d:1", "add-replica s1 d:1"),
            ("a:1 b:1 c:1", "s1r0, which was removed"),
            ("- b:1", "lacks s1r2"),
        ):
            book = Book(configured(line).topology)
            said: list[str] = []
            warn_of_other_members(book, "test.ini", said.append)
            book.learn("s1", seats("- b:1 c:1"))
            book.learn("s1", seats("- - c:1", 2))
            (only,) = said
            self.assertIn(warning, only)
