"""Fault profiles: simulator runs whose options are fixed, whatever the seed is.

``cartnet simulate`` draws its options from the seed. A profile states them, and leaves
only delays, victims and the customers' choices to the seed. A test that uses a profile
therefore keeps its meaning when a change to the product alters every history.
"""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, override
from unittest.mock import patch

from cartnet.config.shop import Terms
from cartnet.shop.api import throttle
from cartnet.shop.pricing import order_prices
from cartnet.verification.simulator import stripe
from cartnet.verification.simulator.disk import DiskSpeed
from cartnet.verification.simulator.options import SimulationOptions
from cartnet.verification.simulator.run import RunResult, Simulation
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.owner import PAYMENT_MINUTES

WAIT_SECONDS_MAX = 20.0

EARLY_CHECK_SECONDS = (1, 2, 4, 8)
"""The simulated times at which an :class:`EarlyCheckedRun` checks the logs."""

DEFAULTS = SimulationOptions(
    sizes={"lb": 1, "s1": 3, "it": 1},
    heartbeat=0.1,
    election_timeout=0.6,
    request_timeout=1.0,
    log_kept=10_000,
    lexical=False,
    delay_min=0.000_2,
    delay_mean=0.000_5,
    split=0.02,
    disk=DiskSpeed(job=0.000_1, sync=0.001),
    target="s1",
    faults=(),
    pause_seconds=0.3,
    users=2,
    think_seconds=0.05,
    stock=100,
)
"""A cheap cluster: only the shard is replicated, and only the shard has faults."""

BUSY_SHOP: dict[str, Any] = {
    "settings": True,
    "terms": Terms(payment_seconds=2),
    "sale": 0,
    "stock": 1_000,
    "users": 3,
    "think_seconds": 0.05,
    "target": None,
}


def lift_login_limit() -> AbstractContextManager[object]:
    """Return a context in which the number of failed logins per minute is unlimited.

    Busy customers soon reach that limit with their wrong passwords, and the cluster
    then idles for a minute. ``cartnet simulate`` keeps the limit.
    """
    return patch.object(throttle, "LOGIN_FAILURES_PER_MINUTE_MAX", 10_000)


@contextmanager
def shorten_time_to_pay(seconds: int) -> Iterator[None]:
    """Give orders this much time to be paid, instead of the settings' minute.

    The settings allow no less, and the cluster would idle until the last order expires.
    Stripe's slowest shoppers still pay at about the deadline. Do not use this with a
    former release, whose replicas would keep the minute.
    """
    usual, minute = order_prices.payment_seconds, 60 * PAYMENT_MINUTES

    def shorten(time: float) -> float:
        return seconds if time == minute else time

    with (
        patch.object(order_prices, "payment_seconds", lambda *a: shorten(usual(*a))),
        patch.object(
            stripe, "PAYMENT_SECONDS", [*map(shorten, stripe.PAYMENT_SECONDS)]
        ),
    ):
        yield


class EarlyCheckedRun(Simulation):
    """A run with random faults that also checks the logs while the faults strike.

    Most mutants show in the logs long before their run would end.
    """

    @override
    def run_safety_phase(self, seconds: float) -> None:
        clock = self.cluster.world.clock
        for time in EARLY_CHECK_SECONDS:
            if time < seconds:
                clock.callLater(time, self.checks.check_logs, self.workload)
        super().run_safety_phase(seconds)


class NotReached(Exception):
    """A script did not reach the situation that it is meant to test."""


class ScriptedRun(Simulation):
    """A run whose faults come from a script. Healing and all checks are as usual."""

    def __init__(
        self,
        seed: int,
        options: SimulationOptions,
        script: Script,
        trace: Callable[[str], None] | None = None,
    ) -> None:
        super().__init__(seed, options, trace)
        self._script = script

    @override
    def run_safety_phase(self, seconds: float) -> None:
        self._script(self)
        self.cluster.run_for(seconds)
        self.workload.check()

    def open_shop(self) -> None:
        """Start the cluster and the customers, and wait until they have logged in."""
        self.cluster.start()
        self.cluster.run_until_serving()
        self.workload.start()
        callers = (*self.workload.devices, self.workload.operator)
        self.wait("all have logged in", lambda: all(c.session for c in callers))

    def open_idle_shop(self) -> None:
        """Log in, stop the customers, empty the first cart, and stock ten of item A."""
        self.open_shop()
        self.workload.stop()
        self.wait(
            "customers have stopped", lambda: self.workload.still_running() is None
        )
        self.cluster.run_until_complete(self.workload.operator.put("A", 10))
        self.cluster.run_until_complete(self.workload.devices[0].empty_cart())

    def call(self, call: str, **args: object) -> Operation:
        """Have the first customer make a call under a new key."""
        device = self.workload.devices[0]
        return self.cluster.run_until_complete(
            device.call(device.user, call, args, key=device.new_key())
        )

    def wait(self, situation: str, condition: Callable[[], object]) -> None:
        """Run until ``condition`` is true.

        :raises NotReached: it did not become true in time.
        """
        if not self.run_until(condition, WAIT_SECONDS_MAX):
            raise NotReached(situation)

    def run_until(self, condition: Callable[[], object], seconds_max: float) -> bool:
        """Run until ``condition`` is true; return whether that happened in time."""
        clock = self.cluster.world.clock
        reached = clock.run_while(lambda: not condition(), seconds_max=seconds_max)
        self.cluster.check()
        self.workload.check()
        return reached


Script = Callable[[ScriptedRun], None]


@dataclass(frozen=True)
class Profile:
    """The cluster, workload and faults of a run.

    :ivar seconds: how long random faults strike, or how long the run continues after
        its script.
    :ivar script: starts the cluster and injects faults, in place of the random ones.
    :ivar upgrade: whether the cluster is upgraded from a former release.
    :ivar early_checks: whether the logs are also checked amid random faults.
    """

    options: SimulationOptions
    seconds: float
    script: Script | None = None
    upgrade: bool = False
    early_checks: bool = True

    def run(self, seed: int, former: Path | None = None) -> RunResult:
        """:param former: the source of the former release; an upgrade needs it."""
        options = self.options
        if self.upgrade:
            assert former is not None
            options = replace(options, former=former)
        with lift_login_limit():
            if self.script is None:
                kind = EarlyCheckedRun if self.early_checks else Simulation
                return kind(seed, options).run(self.seconds / 60)
            return ScriptedRun(seed, options, self.script).run(self.seconds / 60)


def random_faults(
    *faults: str, seconds: float = 5.0, upgrade: bool = False, **options: Any
) -> Profile:
    """Return a profile in which these kinds of fault strike at random."""
    return Profile(replace(DEFAULTS, faults=faults, **options), seconds, None, upgrade)


def scripted(
    script: Script, *, seconds: float = 1.0, upgrade: bool = False, **options: Any
) -> Profile:
    """Return a profile whose faults come from a script."""
    return Profile(replace(DEFAULTS, **options), seconds, script, upgrade)
