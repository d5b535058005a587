"""The checkers are not blind: every mutant is caught, soon, and again."""

from __future__ import annotations

import gc
from dataclasses import dataclass, field, replace
from typing import Any

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.simulator.disk import Speed
from cartnet.simulator.options import draw
from cartnet.simulator.run import Outcome, Run
from cartnet.topology.shop import Terms
from tests.released import source
from tests.simulator.mutants.search import MUTANTS, check_of, run

MINUTES = 0.1

MORE_SEEDS = 4
"""Histories shift with every change of the product: so many more seeds may be tried."""


@dataclass(frozen=True)
class Pinned:
    """A seed that catches a mutant.

    :ivar checks: the guarantees and invariants that it breaks: one of them is named.
    :ivar options: what is not as the seed draws it.
    """

    seed: int
    checks: str
    options: dict[str, Any] = field(default_factory=dict)

    def run(self, name: str | None, seed: int) -> Outcome:
        drawn = replace(
            draw(seed), large_files=False, changes=False, many_digests=False
        )
        drawn = replace(drawn, **self.options)
        if name is None:
            return Run(seed, drawn).run(MINUTES)
        return run(MUTANTS[name], seed, MINUTES, drawn, source())


BUSY = {"think_seconds": 0.05, "pause_seconds": 0.3}
SLOW_DISK = {**BUSY, "disk": Speed(job=0.000_3, sync=0.02)}


def pinned(seed: int, checks: str, *faults: str, **options: Any) -> Pinned:
    """By default one shard of three replicas is troubled, which is cheap."""
    if faults:
        options["faults"] = faults
    small = {"sizes": {"lb": 1, "s1": 3, "it": 1}, "target": "s1"}
    return Pinned(seed, checks, {**small, **options})


LONELY = {
    "sizes": {"lb": 1, "s1": 1, "it": 1},
    "users": 1,
    "roaming": False,
    "following": False,
}
HANDLED = {
    **BUSY,
    "terms": Terms(payment_seconds=2),
    "sale": 0,
    "users": 2,
    "roaming": False,
    "following": False,
}
"""A shop that holds stock for two seconds, and sees to its orders."""

TWO_SHARDS = {"sizes": {"lb": 1, "s1": 1, "s2": 1, "it": 1}, "target": None}
INVENTORY = {"sizes": {"lb": 1, "s1": 1, "it": 3}, "target": "it"}
BALANCERS = {"sizes": {"lb": 3, "s1": 1, "it": 1}, "target": "lb"}

CHANGING = {
    **LONELY,
    "changes": True,
    "pause_seconds": 0.2,
    "think_seconds": 0.6,
    "sale": 0,
    "terms": None,
    "lexical": False,
    "sizes": {"lb": 1, "s1": 3, "it": 1},
}

PINNED = {
    "M1": pinned(1, "S1"),
    "M2": pinned(1, "R7"),
    "M3": pinned(4, "R4", "crash leader", **SLOW_DISK),
    "M4": pinned(1, "R3 S1", "replay", **BUSY),
    "M5": pinned(1, "S4", "crash"),
    "M6": pinned(2, "R12", "product pause", **BUSY),
    "M7": pinned(1, "S4", "crash", "wiped disk", log_kept=5),
    "M8": pinned(
        4,
        "S7 builtins.AssertionError:",
        "crash at checkout",
        **BUSY,
        sizes={"lb": 1, "s1": 3, "it": 3},
        target=None,
    ),
    "M9": pinned(1, "S4"),
    "M10": pinned(8, "S7 F3", **BUSY, stock=20),
    "M11": pinned(2, "R8 S4 S1", "replay", "crash", "isolate", **BUSY, log_kept=5),
    "M12": pinned(1, "S9", **TWO_SHARDS),
    "M13": pinned(8, "S4 R13 S1", "write error", **BUSY),
    "M14": pinned(1, "R7 S1", faults=()),
    "M15": pinned(8, "R4", "one-way cut", "crash", **SLOW_DISK),
    "M16": pinned(1, "S1 R1", sizes={"lb": 1, "s1": 4, "it": 1}),
    "M17": pinned(1, "R7", "crash leader", "transfer"),
    "M18": pinned(15, "S3 R3", "isolate", **SLOW_DISK, users=8),
    "M19": pinned(2, "R2 builtins.AssertionError:", "transfer", **SLOW_DISK),
    "M20": pinned(1, "R11", "transfer", "crash leader", lexical=True),
    "M21": pinned(4, "L1", "partition", "isolate", **BUSY),
    "M23": pinned(2, "R9", "wiped disk"),
    "M24": pinned(2, "S4 L1 R11", "old copy"),
    "M25": pinned(1, "R12", "crash leader", "crash", **SLOW_DISK),
    "M26": pinned(2, "R12", "crash leader"),
    "M27": pinned(17, "S3 S4 R3", "flipped byte", pause_seconds=0.3),
    "M28": pinned(4, "S4", "flipped byte", pause_seconds=0.3),
    "M30": pinned(1, "S5 O1 K1 S1"),
    "M31": pinned(1, "S6 O1"),
    "M32": pinned(1, "S7", **BUSY),
    "M33": pinned(5, "S7 F3", **BUSY, users=4),
    "M34": pinned(1, "K1 S1", **BUSY),
    "M35": pinned(1, "K1 S5"),
    "M36": pinned(5, "S10 S6 K1", "slow disk", **LONELY, think_seconds=0.3, stock=5),
    "M37": pinned(1, "S1", users=4),
    "M38": pinned(1, "S6 O1"),
    "M39": pinned(1, "S6", "clock jump", "crash", pause_seconds=0.3),
    "M40": pinned(1, "S10", "isolate", "partition", "product pause", **BUSY),
    "M41": pinned(2, "S8 S6", "crash at checkout", **SLOW_DISK, users=4),
    "M42": pinned(4, "S8 S5", "crash at checkout", **BUSY, **INVENTORY),
    "M43": pinned(1, "S8"),
    "M44": pinned(1, "F3", **BUSY),
    "M45": pinned(1, "F1"),
    "M46": pinned(1, "F1"),
    "M47": pinned(1, "F2", "crash", **BALANCERS),
    "M48": pinned(1, "S5 R12"),
    "M50": pinned(2, "R12", "crash leader", "transfer"),
    "M51": pinned(3, "S10", "reset", "late connection", "crash", **BUSY),
    "M52": pinned(1, "S6 S1"),
    "M53": pinned(1, "S5"),
    "M54": pinned(2, "S9 S5 S10", **TWO_SHARDS),
    "M55": pinned(3, "S10 S6 W4", **BUSY, users=4),
    "M56": pinned(7, "R1", "crash leader", sizes={"lb": 1, "s1": 5, "it": 1}),
    "M57": pinned(1, "S1", "sync error", **BUSY),
    "M58": pinned(1, "O2"),
    "M59": pinned(1, "K2", **BUSY),
    "M60": pinned(3, "K4", **BUSY, users=4),
    "M61": pinned(
        15, "O1 S6", "partition", "one-way cut", **BUSY, **INVENTORY, users=4
    ),
    "M62": pinned(11, "S1"),
    "M63": pinned(1, "S1", faults=()),
    "M64": pinned(2, "R7", "wiped disk", "crash leader", **BUSY),
    "M65": pinned(1, "L1", log_kept=5),
    "M66": pinned(1, "S4", "crash"),
    "M67": pinned(2, "K3 S6", **BUSY, stock=20),
    "M68": pinned(5, "O3", **BUSY, users=4),
    "M69": pinned(1, "L1", think_seconds=3.0, users=1),
    "M70": pinned(1, "W7"),
    "M71": pinned(1, "O5", **BUSY),
    "M72": pinned(1, "S6", **BUSY),
    "M73": pinned(3, "S5", **BUSY),
    "M74": pinned(1, "L1", "wiped disk"),
    "M75": pinned(1, "piles", "pause", "product pause", **BUSY),
    "M76": pinned(
        1, "twisted.internet.defer.CancelledError:", "transfer", "isolate", **BUSY
    ),
    "M77": pinned(1, "I1", **BUSY),
    "M78": pinned(2, "K2", **BUSY),
    "M79": pinned(1, "O2"),
    "M80": pinned(1, "R2", "transfer", **SLOW_DISK),
    "M81": pinned(1, "R8", "transfer"),
    "M82": pinned(1, "R7", "wiped disk", "crash leader", **BUSY),
    "M83": pinned(1, "S4"),
    "M84": pinned(2, "R13 O1 S6"),
    "M85": pinned(10, "msgspec.ValidationError:", **BUSY),
    "M86": pinned(7, "S4", **BUSY, log_kept=10_000),
    "M87": pinned(8, "S4", **BUSY),
    "M88": pinned(4, "L1", "wiped disk", **BUSY, log_kept=5),
    "M89": pinned(1, "S4 S1", "crash leader", **BUSY),
    "M90": pinned(1, "S4 R5", "crash", **BUSY),
    "M91": pinned(1, "R12 S4", **BUSY),
    "M92": pinned(1, "S7", **HANDLED),
    "M93": pinned(1, "S4", **HANDLED),
    "M94": pinned(1, "I3 I4 O2", **HANDLED),
    "M95": pinned(1, "I3", **HANDLED),
    "M96": pinned(1, "F1", **HANDLED),
    "M97": pinned(1, "F1", **HANDLED),
    "M98": pinned(1, "O2", **HANDLED),
    "M99": pinned(1, "I7", **HANDLED),
    "M100": pinned(1, "S7", **HANDLED),
    "M101": pinned(1, "O1 O2 S8", **HANDLED),
    "M102": pinned(1, "F1 F3 O2", **HANDLED),
    "M103": pinned(1, "A1", **HANDLED),
    "M104": pinned(1, "I4 O2 O1 F1", **HANDLED),
    "M105": pinned(1, "S5 S4 S7", **BUSY, sale=0),
    "M110": pinned(1, "S6 S4 K3 O1", **BUSY, **LONELY, objects_kept=1),
    "M111": pinned(1, "R5 S4", **BUSY),
    "M112": pinned(1, "S4", "crash", **BUSY, log_kept=5),
    "M113": pinned(2, "R12", "product pause", **BUSY),
    "M114": pinned(2, "R8", "slow disk", **SLOW_DISK),
    "M115": pinned(1, "S4 R5", **BUSY, many_digests=True),
    "M120": pinned(1, "R9", "transfer", **CHANGING),
    "M121": pinned(1, "R9", "transfer", **CHANGING),
    "M122": pinned(1, "R9", "transfer", **CHANGING),
    "M123": pinned(7, "R9", "transfer", **CHANGING),
    "M124": pinned(1, "R9", "transfer", **CHANGING),
    "M125": pinned(1, "R9", "transfer", **CHANGING, log_kept=5),
    "M126": pinned(1, "R9", "transfer", **CHANGING),
    "M127": pinned(3, "R9", "transfer", **CHANGING),
    "M128": pinned(1, "R9", "transfer", **CHANGING),
    "M129": pinned(1, "R9", "transfer", **CHANGING),
}
"""Where each is caught."""


def test_all_are_pinned() -> None:
    assert MUTANTS.keys() == PINNED.keys()


@pytest.mark.parametrize("name", PINNED)
def test_caught(name: str) -> None:
    """A mutant is caught from its pinned seed on, for what it breaks."""
    missed = missed_because(name)
    # Errors that nobody handles are what some mutants are about.
    gc.collect()
    assert missed is None


class MutantTests(SynchronousTestCase):
    """The product, broken on purpose, under the simulator's eyes."""

    def tearDown(self) -> None:
        # Errors that nobody handles are what some mutants are about.
        gc.collect()
        self.flushLoggedErrors()

    def test_a_failure_replays(self) -> None:
        """A mutant's failing seed fails again in the same way, to the last byte."""
        pin = PINNED["M9"]
        one, other = (pin.run("M9", pin.seed) for _ in range(2))

        self.assertEqual(one.status, 129)
        self.assertEqual((one.told, one.digest), (other.told, other.digest))

    def test_nothing_stays_broken(self) -> None:
        """After a mutant the product is what it was, and passes the seed."""
        pin = PINNED["M1"]
        pin.run("M1", pin.seed)
        outcome = pin.run(None, pin.seed)

        self.assertEqual(outcome.status, 0, outcome.told)


def missed_because(name: str) -> str | None:
    """Run seeds until a mutant is caught; None where a check that is meant does so."""
    pin = PINNED[name]
    for seed in range(pin.seed, pin.seed + MORE_SEEDS + 1):
        outcome = pin.run(name, seed)
        if outcome.status:
            check = check_of(outcome)
            return None if {*pin.checks.split()} & {*check.split()} else check
    return f"nothing was found in {MORE_SEEDS + 1} seeds"
