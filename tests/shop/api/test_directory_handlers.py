from typing import Any

from msgspec import to_builtins
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.commands import AssignShard
from cartnet.shop.assembly.directory_handlers import (
    LOCAL_LOOKUP_SECONDS_MAX,
    DirectoryHandlers,
    local_locator,
)
from tests.replication.client.scripted import ok
from tests.shop.api.balancer_fixture import (
    REQUEST_TIMEOUT,
    BalancerFixture,
    FakeCaller,
    request_for,
)
from tests.shop.memory import MemoryGroup, quiet

BALANCER = FakeCaller(trusted=True)


class DirectoryTests(SynchronousTestCase):
    """A balancer's handlers: the username directory, and delegation to the router."""

    def setUp(self) -> None:
        self.balancing = BalancerFixture()
        self.addCleanup(self.balancing.stop)
        clock: Any = self.balancing.world.clock
        self.memory = MemoryGroup("lb", "balancer", clock)
        self.broken: list[object] = []
        self.calls = {
            name: DirectoryHandlers(
                log,
                self.balancing.router,
                ["s1", "s2"],
                self.balancing.environment,
                REQUEST_TIMEOUT,
                quiet(),
                self.broken.append,
            )
            for name, log in self.memory.members.items()
        }
        for name, log in self.memory.members.items():
            log.calls.append(self.calls[name])
        self.memory.elect("lb0")
        self.addCleanup(self.memory.elect, None)

    def ask(
        self,
        call: str,
        username: str,
        *,
        member: str = "lb0",
        caller: FakeCaller = BALANCER,
    ) -> Any:
        request = request_for(call, {"username": username})
        return to_builtins(
            self.successResultOf(self.calls[member].call(request, caller))
        )

    def error_code(self, call: str, **options: Any) -> str:
        request = request_for(call, {"username": "ann"})
        member = self.calls[options.get("member", "lb0")]
        failure = self.failureResultOf(
            member.call(request, options.get("caller", BALANCER)), ApiError
        )
        return str(failure.value.code)

    def test_shard_assignment_never_changes(self) -> None:
        home = self.ask("assign", "ann")["shard"]

        self.assertIn(home, {"s1", "s2"})
        for _ in range(20):
            self.assertEqual(self.ask("assign", "ann"), {"shard": home})
        self.assertEqual(self.ask("locate", "ann"), {"shard": home})

    def test_users_are_spread_over_the_shards(self) -> None:
        homes = {self.ask("assign", f"user{at}")["shard"] for at in range(40)}

        self.assertEqual(homes, {"s1", "s2"})

    def test_locate_does_not_assign_a_shard(self) -> None:
        self.assertEqual(self.ask("locate", "ann"), {"shard": None})
        self.assertEqual(self.ask("locate", "ann"), {"shard": None})

    def test_fixed_shards_cannot_be_changed(self) -> None:
        """Handlers without a shard map are those of a shop on PostgreSQL."""
        for call in ("add_shard", "close_shard", "open_shard", "lose_shard"):
            more = {"addresses": ["host:1"]} if call == "add_shard" else {}
            request = request_for(call, {"name": "s2", **more})
            failure = self.failureResultOf(self.calls["lb0"].call(request, BALANCER))
            self.assertIn("PostgreSQL", str(failure.value))

    def test_follower_redirects_to_the_leader(self) -> None:
        for call in ("locate", "assign"):
            self.assertEqual(self.error_code(call, member="lb1"), "not_leader")

    def test_untrusted_caller_is_forbidden(self) -> None:
        for call in ("locate", "assign"):
            code = self.error_code(call, caller=FakeCaller())
            self.assertEqual(code, "forbidden")

    def test_shop_api_is_served_by_followers(self) -> None:
        self.balancing.inventory.answer = lambda request: ok(revision=1, items=[])
        answers: list[object] = []
        for calls in self.calls.values():
            calls.call(request_for("get_inventory"), FakeCaller()).addCallback(
                answers.append
            )
        self.balancing.world.clock.run_for(0.2)

        self.assertEqual(len(answers), 3)

    def test_local_lookup_needs_no_leader(self) -> None:
        self.ask("assign", "ann")
        self.memory.elect(None)
        log = self.memory.members["lb2"]
        calls_before = self.balancing.directory.calls

        homes: list[Any] = []
        located = local_locator(log, self.memory.clock)
        Deferred.fromCoroutine(located("ann")).addCallback(homes.append)

        self.assertIn(homes[0].shard, {"s1", "s2"})
        self.assertEqual(self.balancing.directory.calls, calls_before)

    def test_local_lookup_times_out_if_the_disk_hangs(self) -> None:
        log = self.memory.members["lb2"]
        log.reads_hang = True
        located = local_locator(log, self.memory.clock)
        waiting = Deferred.fromCoroutine(located("ann"))
        self.assertNoResult(waiting)

        self.balancing.world.clock.run_for(LOCAL_LOOKUP_SECONDS_MAX)

        error = self.failureResultOf(waiting, ApiError).value
        self.assertEqual(error.code, "unavailable")

    def test_only_the_first_leader_initialises_the_group(self) -> None:
        founded = [entry for entry in self.memory.entries if b"found" in entry]
        self.memory.elect("lb1")

        self.assertEqual(len(founded), 1)
        self.assertEqual(
            [entry for entry in self.memory.entries if b"found" in entry], founded
        )

    def test_earlier_assignment_wins(self) -> None:
        self.memory.propose(self.memory.members["lb0"], AssignShard("ann", "s2"))

        self.assertEqual(self.ask("assign", "ann"), {"shard": "s2"})

    def test_stop_fails_pending_calls(self) -> None:
        self.memory.holds = True
        asked = self.calls["lb0"].call(
            request_for("assign", {"username": "ann"}), BALANCER
        )
        self.assertNoResult(asked)

        self.calls["lb0"].stop()

        self.assertEqual(self.failureResultOf(asked, ApiError).value.code, "timeout")
