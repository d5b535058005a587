from dataclasses import replace
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.placement import ProcessPlan
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import slot_of
from cartnet.supervisor.membership_admin import (
    MembershipAdmin,
    MembershipChange,
    warn_on_member_mismatch,
)
from tests.replication.cluster.samples import configured, report


class Leader:
    """A fake leader of a shard at ``a:1`` and ``b:1`` that accepts every change."""

    def __init__(self) -> None:
        self.places = {0: "a:1", 1: "b:1"}
        self.index = 0
        self.errors: list[str] = []  # The codes with which the next changes fail.

    async def call(self, call: str, args: dict[str, str], resend: bool) -> bytes:
        if call != "members":
            if self.errors:
                raise ApiError(self.errors.pop(0), "failed")
            self.places[slot_of(args["name"])] = args.get("address", "-")
            self.index += 1
        return msgspec.json.encode(report(" ".join(self.places.values()), self.index))


class MembershipAdminTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.leader: Any = Leader()

    def make_admin(
        self, line: str = "a:1 b:1", regrouped: str | None = None, **settings: Any
    ) -> MembershipAdmin:
        configuration = replace(configured(line), **settings)
        plan = ProcessPlan(configuration, (), overridden_group=regrouped)
        return MembershipAdmin(
            plan, MembershipView(configuration.topology), {"s1": self.leader}
        )

    def test_repeated(self) -> None:
        """Adding the same address again returns the same replica name."""
        admin = self.make_admin()
        for already in (False, True):
            added = self.successResultOf(admin.add("s1", "c:1"))
            self.assertEqual(
                added, MembershipChange("s1r2", "shard:s1", "a:1 b:1 c:1", already)
            )

    def test_removed_address_gets_new_name(self) -> None:
        admin = self.make_admin()
        self.successResultOf(admin.remove("s1r0"))
        added = self.successResultOf(admin.add("s1", "a:1"))
        self.assertEqual(added, MembershipChange("s1r2", "shard:s1", "- b:1 a:1"))

    def test_refusals(self) -> None:
        """An invalid change is rejected with a reason, and never reaches the log."""
        ports = self.make_admin(
            console_listen="tcp:80", admin_listen="tcp:23:interface=127.0.0.1"
        )
        for change, why in (
            (ports.add("s1", "localhost:23"), "[admin] listen"),
            (ports.add("s1", "127.0.0.1:80"), "[console] listen"),
            (self.make_admin().add("s1", "c"), "has no port"),
            (self.make_admin().add("s1", "localhost:7"), "the address of it0"),
            (self.make_admin(secret=b"").add("s1", "c:1"), "[cluster] secret"),
            (self.make_admin("a:1 b:1 c:1 d:1").add("s1", "d:1"), "be named s1r2"),
            (self.make_admin(regrouped="s1").add("s1", "c:1"), "--peers"),
            (self.make_admin(engine="postgresql://x").remove("lb0"), "PostgreSQL"),
            (self.make_admin().remove("s1r01"), "no replica is called"),
        ):
            self.assertIn(why, str(self.failureResultOf(change, ApiError).value))
        self.assertEqual(self.leader.index, 0)

    def test_slow_group_is_asked_again(self) -> None:
        self.leader.errors = ["timeout", "unavailable"]
        added = self.successResultOf(self.make_admin().add("s1", "c:1"))
        self.assertEqual(added, MembershipChange("s1r2", "shard:s1", "a:1 b:1 c:1"))

    def test_unknown_outcome_is_not_reported_as_no_effect(self) -> None:
        self.leader.errors = ["timeout"] + ["unavailable"] * 10
        failure = self.failureResultOf(self.make_admin().add("s1", "c:1"), ApiError)
        self.assertEqual(failure.value.code, "timeout")

    def test_other_members(self) -> None:
        """A configuration that differs from the log at startup gives one warning."""
        for line, warning in (
            ("- b:1 c:1 d:1", "add-replica s1 d:1"),
            ("a:1 b:1 c:1", "s1r0, which was removed"),
            ("- b:1", "lacks s1r2"),
        ):
            membership = MembershipView(configured(line).topology)
            warnings: list[str] = []
            warn_on_member_mismatch(membership, "test.ini", warnings.append)
            membership.update("s1", report("- b:1 c:1"))
            membership.update("s1", report("- - c:1", 2))
            (only,) = warnings
            self.assertIn(warning, only)
