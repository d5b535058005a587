"""Membership changes and recovery from one file, with real replicas (R9)."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.topology import group_of_addresses
from cartnet.replication.raft.raft import Raft
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.recovery import force_single_voter
from cartnet.shop.assembly.machines import machine_for
from cartnet.verification.simulator.checks.cluster_checks import ClusterChecks
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.options import draw
from cartnet.verification.workload.findings import Tally
from tests.simulator.assertions import assert_reached

A, B, C, D, E = (f"it{place}" for place in range(5))


class InventoryTestCase(SynchronousTestCase):
    """Runs only the inventory. Configuration files change only if a test edits them."""

    def start_group(
        self, size: int, *, checked: bool = True, log_kept: int = 1_000
    ) -> None:
        options = replace(
            draw(1),
            sizes={"lb": 1, "s1": 1, "it": size},
            heartbeat=0.1,
            election_timeout=0.6,
            lexical=True,
            log_kept=log_kept,
        )
        self.cluster = SimulatedCluster(1, options.configuration)
        self.hosts = self.cluster.world.hosts
        self.network = self.cluster.world.network
        if checked:
            ClusterChecks(self.cluster, Tally())
        self.cluster.start(*self.cluster.topology.inventory.names)
        self.until(lambda: self.cluster.leader("it") == A)
        self.cluster.run_for(1)

    def until(self, condition: Callable[[], bool]) -> None:
        self.cluster.run_until(condition, seconds_max=15)

    def raft(self, name: str) -> Raft:
        raft = self.cluster.replicas[name].raft
        assert raft is not None
        return raft

    def leader(self) -> str:
        def is_ready() -> bool:
            leader = self.cluster.leader("it")
            return leader is not None and self.raft(leader).may_change

        self.until(is_ready)
        return str(self.cluster.leader("it"))

    def call(self, call: str, **args: str) -> Any:
        return self.cluster.run_until_complete(
            self.cluster.call_as_operator(self.leader(), call, **args)
        )

    def add(self) -> None:
        member = self.cluster.add_host("it")
        self.cluster.start(member.name)
        self.call("add_replica", name=member.name, address=member.address)

    def until_voters(self, *names: str) -> None:
        """Run until every running replica in ``names`` has exactly these voters."""

        def agrees(raft: Raft | None) -> bool:
            return (
                raft is not None
                and raft.admitted
                and raft.applied_index >= raft.configurations.latest.index
                and set(raft.voters) == set(names)
            )

        running = self.cluster.replicas
        self.until(lambda: all(agrees(running[n].raft) for n in names if n in running))

    def wipe(self, *names: str) -> None:
        self.cluster.kill(*names)
        for name in names:
            self.hosts[name].disk.wipe()

    def founders(self, name: str) -> dict[str, str]:
        return self.cluster.replicas[name].identity().founders


class ChangeTests(InventoryTestCase):
    def error_code(self, call: str, **args: str) -> str:
        return self.assertRaises(ApiError, self.call, call, **args).code

    def test_grow_and_shrink(self) -> None:
        """New replicas become voters via snapshots, and a removed leader knows it."""
        self.start_group(3, log_kept=2)
        self.add()
        self.add()
        self.until_voters(A, B, C, D, E)

        self.call("remove_replica", name=A)
        self.assertLess(
            self.cluster.run_until(lambda: self.raft(B).is_leader, seconds_max=5), 0.2
        )
        members = self.call("remove_replica", name=B)

        self.assertEqual(([*members.members], members.places), ([C, D, E], 5))
        self.assertEqual(self.call("remove_replica", name=B), members)
        status = self.cluster.replicas[A].status()
        self.assertEqual((status.role, status.removed), ("learner", True))

    def test_refusals(self) -> None:
        self.start_group(3)
        taken = self.cluster.topology.member(B).address
        self.assertEqual(
            self.error_code("add_replica", name=D, address="d"), "bad_request"
        )
        self.assertEqual(
            self.error_code("add_replica", name=E, address="d:1"), "conflict"
        )
        self.assertEqual(
            self.error_code("add_replica", name=D, address=taken), "conflict"
        )
        self.assertEqual(self.error_code("remove_replica", name=D), "not_found")
        self.cluster.kill(C)
        self.until(lambda: C not in self.raft(A).connected)
        self.assertEqual(self.error_code("remove_replica", name=B), "conflict")
        self.call("remove_replica", name=C)
        self.assertEqual(
            self.error_code("add_replica", name=C, address="c:1"), "conflict"
        )
        self.call("remove_replica", name=B)
        self.assertEqual(self.error_code("remove_replica", name=A), "conflict")

    def test_uncommitted_self_removal(self) -> None:
        """A leader whose removal is only in its own log is re-elected."""
        self.start_group(2)
        self.cluster.call_as_operator(A, "remove_replica", name=A)
        self.cluster.kill(B)
        self.until(lambda: self.raft(A).synced_index == self.raft(A).log.last_index)
        self.cluster.kill(A)
        self.cluster.start(A, B)

        self.until_voters(B)
        self.assertEqual(self.leader(), B)

    def test_power_cut_at_the_promotion(self) -> None:
        """After a power cut, a promoted voter knows of its admission and can vote."""
        self.start_group(1)
        self.add()
        self.hosts[B].disk.tearing = True
        self.until(lambda: B in self.raft(A).voters)
        self.cluster.kill(B, power_lost=True)
        self.until(lambda: self.raft(A).synced_index == self.raft(A).log.last_index)
        self.cluster.kill(A, power_lost=True)
        self.cluster.start(A, B)

        self.until_voters(A, B)
        self.assertEqual(self.leader(), A)

    def test_vote_for_unknown_member(self) -> None:
        """A replica that was down votes for a member that it has never heard of."""
        self.start_group(3)
        self.cluster.kill(C)
        self.add()
        self.until_voters(A, B, C, D)
        self.call("remove_replica", name=B)
        self.cluster.kill(A, B)
        self.cluster.start(C)

        self.until_voters(A, C, D)
        self.assertEqual(self.leader(), D)

    def test_the_only_founder_loses_its_file(self) -> None:
        """The only founder rejoins with an empty file, and forms no second group."""
        self.start_group(1)
        self.add()
        self.add()
        self.until_voters(A, B, C)
        self.wipe(A)
        self.cluster.start(A)

        self.until_voters(A, B, C)
        self.assertEqual(self.founders(A).keys(), {A, B, C})

    def test_join_mark_prevents_bootstrap(self) -> None:
        self.start_group(2)
        self.add()
        self.until_voters(A, B, C)
        self.wipe(A, B, C)
        self.hosts[A].disk.marks.clear()
        self.cluster.start(A, B)
        self.cluster.run_for(5)

        self.assertEqual((self.founders(A), self.founders(B)), ({}, {}))

    def test_newcomers_alone(self) -> None:
        """A replica whose configuration has a vacant position never bootstraps."""
        self.start_group(1)
        self.cluster.add_host("it")
        self.cluster.retire(A)
        self.cluster.start(B)
        self.cluster.run_for(3)

        self.assertEqual(self.founders(B), {})

    def test_the_configuration_changes_no_majority(self) -> None:
        self.start_group(2)
        self.cluster.retire(B)
        self.cluster.kill(A)
        self.cluster.start(A)
        self.cluster.run_for(3)

        self.assertEqual((self.raft(A).voters, self.raft(A).is_leader), ((A, B), False))

    def test_a_line_without_its_dash(self) -> None:
        """A line that lacks its ``-`` is rejected, but an outdated or reordered one is
        not.
        """
        self.start_group(3)
        config = self.cluster.replicas[B].config
        a, b, c = config.group.replicas_setting.split()
        self.call("remove_replica", name=A)
        self.until_voters(B, C)

        def check(*line: str) -> None:
            group = group_of_addresses("it", "inventory", line)
            replace(config, group=group).check_position(
                self.raft(B).configurations.latest
            )

        for line in ((a, b), (a, b, c), ("-", c, b)):
            check(*line)
        with self.assertRaisesRegex(StartError, f"replicas = - {b} {c}$"):
            check(b, c)

    def test_under_faults(self) -> None:
        assert_reached(
            "a configuration change was appended",
            changes=True,
            sizes={"lb": 1, "s1": 3, "it": 1},
            target="s1",
            faults=("crash", "partition", "wiped disk"),
            pause_seconds=0.3,
            users=1,
            sale=0,
        )


class RecoveryTests(InventoryTestCase):
    """Recovery discards history, so most of these tests run without the checkers."""

    def recover(self, name: str, now_ms: int = 1_000) -> None:
        force_single_voter(
            self.cluster.plain_cursor(name), machine_for("inventory"), now_ms
        )
        self.cluster.start(name)

    def epochs(self, *names: str) -> set[int]:
        return {self.cluster.replicas[name].identity().epoch for name in names}

    def assert_converged(self, *names: str, epoch: int = 1_000) -> None:
        self.until(lambda: self.epochs(*names) == {epoch})
        self.until_voters(*names)
        self.cluster.run_for(1)
        for name in names:
            self.assertEqual(self.cluster.tables(name), self.cluster.tables(names[0]))

    def test_the_old_majority_returns(self) -> None:
        """The old majority is fenced, and discards what it committed meanwhile."""
        self.start_group(3, checked=False)
        self.cluster.kill(C)
        self.call("remove_replica", name=C)
        self.recover(C)

        self.assert_converged(A, B, C)

    def test_all_founders_are_fenced(self) -> None:
        """Fenced founders with empty files do not bootstrap a new group."""
        self.start_group(2, checked=False)
        self.add()
        self.until_voters(A, B, C)
        self.cluster.kill(C)
        self.recover(C)
        self.until(lambda: all(self.hosts[n].disk.generation for n in (A, B)))
        self.cluster.kill(C)
        self.cluster.run_for(3)
        self.assertIsNone(self.cluster.leader("it"))
        self.cluster.start(C)

        self.assert_converged(A, B, C)

    def test_empty_replica_fences_old_epoch(self) -> None:
        """An empty replica joins the new epoch, and fences the old replicas."""
        self.start_group(5, checked=False)
        self.cluster.kill(E)
        self.wipe(D)
        self.network.partition([E], [A, B, C])
        self.recover(E)
        self.cluster.start(D)
        self.until(lambda: self.epochs(A, B, C) == {1_000})
        self.network.heal()

        self.assert_converged(A, B, C, D, E)

    def test_later_recovery_wins(self) -> None:
        self.start_group(3, checked=False)
        self.cluster.kill(A, B, C)
        self.recover(A)
        self.assertEqual(self.leader(), A)
        self.recover(B, now_ms=2_000)

        self.assert_converged(A, B, epoch=2_000)
        self.assertEqual(self.call("remove_replica", name=C).learners, ())

    def test_removed_replica_cannot_recover(self) -> None:
        self.start_group(2)
        self.call("remove_replica", name=A)
        self.cluster.kill(A)

        self.assertRaises(StartError, self.recover, A)
