"""Tests for the prober, which checks that every group accepts writes."""

from random import Random
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.shards.probe import PROBE_SECONDS_MAX, SILENT_SECONDS
from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import InventoryOperator
from cartnet.verification.workload.prober import Prober
from cartnet.verification.workload.scope import Scope
from tests.replication.client.scripted import MemberConnection, ScriptedGroup, error, ok

SHARED = Scope.in_shared_shop("check-", "")


class ProberTests(SynchronousTestCase):
    """Tests which responses prove that the inventory has accepted a write."""

    def setUp(self) -> None:
        self.group = ScriptedGroup()
        self.group.lead(0)
        self.client = self.group.client()
        self.addCleanup(self.client.stop)
        self.calls: list[str] = []

    def unproven(self, changed: dict[str, Any]) -> tuple[str, ...]:
        """Return the unproven groups if the stock change returns ``changed``."""

        def answer(request: dict[str, Any]) -> dict[str, Any]:
            self.calls.append(request["call"])
            match request["call"]:
                case "create_account":
                    return ok(user=request["args"]["username"], shard="s1")
                case "login":
                    return ok(session="it.token", user="operator")
                case _:
                    return changed

        self.group.members[0].answer = answer
        return self.probe(["s1"])

    def probe(self, shards: list[str], scope: Scope = SHARED) -> tuple[str, ...]:
        """Run a prober, and return the groups that it could not prove."""
        environment = self.group.world.host("client").environment
        history, tally = OperationHistory(), Tally()
        context = ClientContext(
            {"lb": self.client}, environment, Random(1), history, tally, scope
        )
        operator = InventoryOperator(
            context, LoadProfile(1, 1.0, 100, "secret", 1.0, scope), None
        )
        prober = Prober("prober", context)
        self.group.run(prober.probe(shards, operator))
        return prober.unproven

    def test_proven(self) -> None:
        """Success or a state machine error proves a write. A login comes first."""
        for changed in (
            ok(revision=1, items=[]),
            error("conflict"),
            error("not_found"),
        ):
            self.assertEqual(self.unproven(changed), ())
        self.assertEqual(
            self.calls[:3], ["create_account", "login", "update_inventory"]
        )

    def test_refused(self) -> None:
        """Any other error does not prove a write."""
        for code in ("forbidden", "unauthenticated", "bad_request"):
            self.assertEqual(self.unproven(error(code)), ("it",))

    def test_shard_that_is_avoided_at_first(self) -> None:
        """Balancers avoid a shard for a while after it has been silent."""
        clock = self.group.world.clock
        back = clock.seconds() + PROBE_SECONDS_MAX + SILENT_SECONDS

        def answer(request: dict[str, Any]) -> dict[str, Any]:
            if request["call"] != "create_account":
                return ok(session="it.token", user="operator")
            shard = "s1" if clock.seconds() < back else "s2"
            return ok(user=request["args"]["username"], shard=shard)

        self.group.members[0].answer = answer
        self.assertEqual(self.probe(["s1", "s2"], Scope(exclusive=False)), ())

    def test_many_shards(self) -> None:
        """A live shop gets enough sign-ups to reach each of its shards by chance."""
        shards, random = [f"s{number}" for number in range(1, 9)], Random(1)

        def answer(request: dict[str, Any]) -> dict[str, Any]:
            if request["call"] != "create_account":
                return ok(session="it.token", user="operator")
            return ok(user=request["args"]["username"], shard=random.choice(shards))

        self.group.members[0].answer = answer
        for _ in range(5):
            self.assertEqual(self.probe(shards), ())

    def test_slow_shop(self) -> None:
        """Five shards are proven in time although each sign-up takes a second."""
        clock, member = self.group.world.clock, self.group.members[0]
        began, respond = clock.seconds(), member.on_request

        def answer(request: dict[str, Any]) -> dict[str, Any]:
            if request["call"] != "create_account":
                return ok(session="it.token", user="operator")
            name = request["args"]["username"]
            number = int(name.removeprefix("prober"))
            return ok(user=name, shard=f"s{5 if number == 10 else number % 4 + 1}")

        def on_request(connection: MemberConnection, request: dict[str, Any]) -> None:
            delay = 1 if request["call"] == "create_account" else 0
            clock.callLater(delay, respond, connection, request)

        member.answer = answer
        self.patch(member, "on_request", on_request)
        self.assertEqual(self.probe(["s1", "s2", "s3", "s4", "s5"]), ())
        self.assertLess(clock.seconds() - began, 5)
