"""Complete runs of ``cartnet simulate``, with options drawn from the seed.

Set ``CARTNET_SIMULATE=A..B`` to run seeds A to B for one virtual minute each.
"""

import os
from dataclasses import replace
from typing import override

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.config.shop import Terms
from cartnet.verification.simulator.checks import convergence
from cartnet.verification.simulator.options import FAULTS, draw, draw_quick
from cartnet.verification.simulator.run import Simulation
from cartnet.verification.workload.findings import GuaranteeViolation, LivenessTimeout
from tests.released import LATEST, source
from tests.simulator.assertions import assert_clean, assert_reached
from tests.simulator.processes import output_of
from tests.simulator.profiles import DEFAULTS, ScriptedRun

UPGRADED = (2, 5, 10)
"""Seeds that draw an upgrade if the previous release is given."""


def seeds() -> list[tuple[int, float]]:
    requested = os.environ.get("CARTNET_SIMULATE")
    if requested is None:
        return [(1, 0.1)]
    first, _, last = requested.partition("..")
    return [(seed, 1.0) for seed in range(int(first), int(last or first) + 1)]


class FailingRun(Simulation):
    """A run that raises a given error at once."""

    def __init__(self, error: Exception) -> None:
        super().__init__(1, draw(1))
        self.error = error

    @override
    def run_safety_phase(self, seconds: float) -> None:
        raise self.error


class StuckRun(Simulation):
    """A run that invents an acknowledged write, and then gets stuck."""

    @override
    def run_safety_phase(self, seconds: float) -> None:
        super().run_safety_phase(1.0)
        history = self.workload.history
        args = {"item": "A", "quantity": 1}
        lost = history.begin("user0", "add_to_cart", args, "a key")
        lost.response = {"version": 1, "items": [args]}
        history.end(lost, "ok")
        raise LivenessTimeout("no leader")


class RunTests(SynchronousTestCase):
    """Runs with a fault phase, a healing phase and a verdict."""

    @pytest.mark.quick
    def test_small_cluster(self) -> None:
        """Every guarantee holds for seven replicas whose shard has faults."""
        sizes = {"lb": 1, "s1": 3, "it": 3}
        outcome = assert_clean(
            1, sizes=sizes, target="s1", faults=FAULTS, pause_seconds=1.0
        )
        self.assertTrue(outcome.tally.faults)

    @pytest.mark.standard
    def test_seeds(self) -> None:
        """Every guarantee holds for each seed."""
        for seed, minutes in seeds():
            assert_clean(seed, minutes)

    def test_upgrades(self) -> None:
        """Every guarantee holds during an upgrade from the previous release."""
        for seed in UPGRADED:
            assert_clean(seed, 0.1, former=source(LATEST))

    def test_upgrades_from_either_minimum_version(self) -> None:
        """The previous release requires its own format only after finish-upgrade."""
        for minimum in (versions.OLDEST_SERVED - 1, versions.OLDEST_SERVED):
            assert_reached(
                f"a host was upgraded at minimum version {minimum}",
                former=source(LATEST),
                requires_former=minimum == versions.OLDEST_SERVED,
                faults=("crash leader",),
                faults_while_forming=False,
                target="s1",
                sizes=DEFAULTS.sizes,
                users=2,
            )

    def test_upgrades_with_failing_syncs(self) -> None:
        """A failed sync can be injected into the previous release."""
        assert_reached(
            "an old release's sync failed",
            former=source(LATEST),
            faults=("sync error",),
            pause_seconds=0.3,
            sizes=DEFAULTS.sizes,
            target="s1",
            users=1,
            think_seconds=0.2,
        )

    def test_upgrade_crashes_end_with_the_bootstrap_faults(self) -> None:
        """A crash that an upgrade has scheduled does not strike after the healing."""
        options = replace(DEFAULTS, faults_while_forming=True, former=source(LATEST))
        run = Simulation(1, options)
        to_upgrade = ["s1r0", "s1r1", "s1r2"]

        def inject_faults(seconds: float, pause_seconds: float) -> None:
            run.cluster.run_for(seconds)
            while to_upgrade:
                name = to_upgrade.pop()
                run.rollout.methods["down for a long time"](name)
                run.rollout._processes.crash_before(name, lambda sql: True)

        self.patch(run, "_inject_faults", inject_faults)

        outcome = run.run(0.05)

        self.assertEqual(outcome.status, 0, outcome.error)

    def test_late_downgrade_during_the_bootstrap_faults(self) -> None:
        """The shop opens without a downgraded host that its group rightly refuses."""
        options = replace(
            DEFAULTS,
            faults_while_forming=True,
            former=source(LATEST),
            requires_former=True,
        )
        run = Simulation(1, options)
        cluster, to_upgrade = run.cluster, ["s1r0", "s1r1", "s1r2"]

        def inject_faults(seconds: float, pause_seconds: float) -> None:
            if to_upgrade:
                while to_upgrade:
                    run.rollout.methods["crashed"](to_upgrade.pop())
                cluster.run_until(
                    lambda: cluster.replicas["s1r0"].version == versions.NEWEST,
                    seconds_max=5,
                )
                run.rollout.downgrade("s1r0")
                self.assertIn("s1r0", cluster.old_hosts)
            cluster.run_for(seconds)

        self.patch(run, "_inject_faults", inject_faults)

        outcome = run.run(0.03)

        self.assertEqual(outcome.status, 0, outcome.error)

    def test_waits_for_unflushed_hold(self) -> None:
        """A run waits for a stock hold to end even if it was not flushed yet."""
        orders = []

        def fill_cart(run: ScriptedRun) -> None:
            run.open_idle_shop()
            # The checks read the file of s1r0, and a follower flushes late.
            if run.cluster.leader("s1") == "s1r0":
                run.cluster.replicas["s1r0"].transfer("s1r1")
            run.call("add_to_cart", item="A", quantity=1)

        def check_out_last(line: str) -> None:
            if "customers resolve unknown outcomes" in line:
                order = run.call("checkout").response
                orders.append((order["status"], convergence.stock_holds(run.cluster)))

        options = replace(DEFAULTS, users=1, terms=Terms(payment_seconds=10))
        run = ScriptedRun(1, options, fill_cart, check_out_last)

        self.assertEqual(run.run(0).error, "")
        self.assertEqual(orders, [("unpaid", None)], "unpaid, and not in the tables")

    def test_one_seed_is_one_history(self) -> None:
        """A seed gives the same output in every process, whatever the hash seed."""
        upgraded = ("--minutes", 0.05, "--upgrade-from", source(LATEST))
        for seed, *options in ((3,), (UPGRADED[0], *upgraded)):
            arguments = ("simulate", "--seed", seed, "--minutes", 0.1, *options)
            one, other = (
                output_of("cartnet", *arguments, hash_seed=hash_seed)
                for hash_seed in (1, 2)
            )

            self.assertEqual(one, other)
            self.assertRegex(one.splitlines()[-1], "^digest [0-9a-f]{64}$")
            self.assertEqual(one.splitlines()[0], f"seed {seed}")

    def test_order_of_closed_connections(self) -> None:
        """A healed balancer closes connections in the same order in every process."""
        digests = {
            output_of("tests.simulator.isolation", hash_seed=n) for n in range(4)
        }

        self.assertEqual(len(digests), 1)
        self.assertRegex(digests.pop(), "^[0-9a-f]{64}$")

    def test_statuses(self) -> None:
        """A crash, a stuck run and a violation have different exit statuses."""
        for error, status in (
            (ZeroDivisionError("by us"), 127),
            (LivenessTimeout("no leader"), 128),
            (GuaranteeViolation("S1 durable", "it is gone"), 129),
        ):
            outcome = FailingRun(error).run(1.0)
            self.assertEqual(outcome.status, status)
            self.assertIn(str(error), outcome.error)

    def test_stuck_and_broken(self) -> None:
        """If a stuck run has also violated a guarantee, the violation is reported."""
        outcome = StuckRun(1, draw(1)).run(1.0)

        self.assertEqual(outcome.status, 129)
        self.assertIn("every acknowledged write is in the log", outcome.error)

    def test_options(self) -> None:
        """The drawn options vary, and together cover every fault and group size."""
        drawn = [draw(seed) for seed in range(200)]

        self.assertEqual({kind for each in drawn for kind in each.faults}, {*FAULTS})
        sizes = {size for each in drawn for size in each.sizes.values()}
        self.assertEqual(sizes, {1, 2, 3, 4, 5})
        self.assertTrue(any(each.target for each in drawn))
        self.assertTrue(any(each.target is None for each in drawn))
        self.assertFalse(any(each.former for each in drawn))

    def test_quick_options(self) -> None:
        """One of any four seeds in a row is long. The others have frequent faults."""
        for seed in range(8, 12):
            options, minutes = draw_quick(seed)
            if seed == 8:
                self.assertEqual((options, minutes), (draw(seed), 0.25))
            else:
                self.assertEqual(options, replace(draw(seed), pause_seconds=0.3))
                self.assertEqual(60 * minutes, 5)

    def test_options_of_upgrades(self) -> None:
        """Offering the previous release changes no option except ``former``."""
        drawn = [(draw(seed), draw(seed, source(LATEST))) for seed in range(60)]

        upgraded = [one for one, other in drawn if one != other]
        self.assertTrue(10 < len(upgraded) < 30, len(upgraded))
        for one, other in drawn:
            self.assertEqual(one, replace(other, former=None))
        self.assertTrue(all(draw(seed, source(LATEST)).former for seed in UPGRADED))
