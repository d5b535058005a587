"""Swaps, additions and resent confirmations under faults (guarantee P13)."""

from functools import partial

import pytest

from cartnet.config.shop import Terms
from tests.released import LATEST, source
from tests.simulator.assertions import assert_reached
from tests.simulator.eager_clerks import EagerSwapper, employ
from tests.simulator.mutants import swap_scripts
from tests.simulator.mutants.staff_scripts import ask
from tests.simulator.profiles import BUSY_SHOP, Script, ScriptedRun, scripted

FLAT = Terms(payment_seconds=2, shipping=390, tax=770)
REPLICATED = {"lb": 1, "s1": 3, "it": 3}


def play(script: Script) -> dict[str, tuple[int, int]]:
    """Run a script. Return the stock and the ordered units of the items A and B."""
    units = {}

    def observed(run: ScriptedRun) -> None:
        script(run)
        run.cluster.run_for(5)
        (order,) = ask(run, "find_orders")["orders"]
        for line in order["lines"]:
            stock = ask(run, "get_item", item=line["item"])["stock"]
            units[line["item"]] = stock, line["quantity"]

    outcome = scripted(observed, users=0, sizes=REPLICATED).run(1)
    assert outcome.status == 0, outcome.error
    return units


@pytest.mark.parametrize("kind", ["saved settings", "flat terms", "upgrade"])
def test_swapper_amid_faults(kind: str, monkeypatch: pytest.MonkeyPatch) -> None:
    employ(monkeypatch, EagerSwapper)
    options = {**BUSY_SHOP, "users": 1, "offers": kind == "saved settings"}
    if kind != "saved settings":
        options |= {"settings": False, "terms": FLAT}
    assert_reached(
        "swap_stock was accepted",
        "swap_stock was refused with out_of_stock",
        "swap_items was refused with cancelled",
        "an addition was accepted",
        "an exchange restocked its returned units",
        "crash leader",
        minutes=0.075,
        former=source(LATEST) if kind == "upgrade" else None,
        sizes={"lb": 1, "s1": 3, "it": 1},
        faults=("crash leader", "reset"),
        pause_seconds=1.0,
        books=True,
        starved=False,
        **options,
    )


@pytest.mark.parametrize("victim", ["s1", "it"])
@pytest.mark.parametrize("step", swap_scripts.SWAP_STEPS)
def test_retry_swaps_once_after_a_failover(step: str, victim: str) -> None:
    units = play(partial(swap_scripts.swap_amid_failover, fatal=step, victim=victim))

    assert units == {"A": (9, 1), "B": (9, 1)}


def test_model_follows_the_erasure_of_a_swaps_note() -> None:
    def swap_and_erase(run: ScriptedRun) -> None:
        args = swap_scripts.prepare_swap(run)
        ask(run, "swap_items", "swap", **args, note="As Ann wished")
        ask(run, "ship_order", "ship", order=args["order"])
        assert ask(run, "erase_guest", email="ann@example.org") == {"erased": 1}

    assert play(swap_and_erase) == {"A": (9, 1), "B": (9, 1)}


def test_next_leader_finishes_a_swap_that_nobody_retries() -> None:
    assert play(swap_scripts.abandon_swap) == {"A": (9, 1), "B": (9, 1)}
