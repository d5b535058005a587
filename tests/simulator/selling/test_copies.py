"""Copies, successors and exchanges under faults (guarantees P9 and P10)."""

from functools import partial
from typing import Any

import pytest
from twisted.internet.defer import Deferred

from cartnet.config.shop import Terms
from cartnet.shop.staff_orders.job import PAYMENT_MOVE_SECONDS
from tests.released import LATEST, source
from tests.shop.books.bookshop import ADDRESS
from tests.simulator.assertions import assert_reached
from tests.simulator.eager_clerks import EagerCopier, employ
from tests.simulator.mutants import copy_scripts
from tests.simulator.mutants.staff_scripts import MARKET_SALE, ask, open_market
from tests.simulator.profiles import BUSY_SHOP, Script, ScriptedRun, scripted

FLAT = Terms(payment_seconds=2, shipping=390, shipping_free_from=1_000, tax=770)


def play(script: Script) -> tuple[list[str], dict[str, Any], list[Any]]:
    """Run a script. Return the reasons of refusals, the first order and the codes."""
    results = []

    def observed(run: ScriptedRun) -> None:
        script(run)
        run.cluster.run_for(PAYMENT_MOVE_SECONDS + 2)
        calls = run.workload.history.operations
        reasons = [c.error.details["reason"] for c in calls if c.outcome == "refused"]
        first = next(c.response["id"] for c in calls if c.call == "create_order")
        codes = ask(run, "list_discounts")["discounts"]
        results.append((reasons, ask(run, "get_order", order=first), codes))

    outcome = scripted(observed, users=0).run(1)
    assert outcome.status == 0, outcome.error
    return results[0]


def assert_moved_once(original: dict[str, Any]) -> None:
    (successor,) = original["copies"]
    changes = [(each["what"], each.get("note")) for each in original["changes"]]
    assert changes == [("cancelled", None), ("refund_moved", str(successor["number"]))]


@pytest.mark.parametrize("kind", ["saved settings", "flat terms", "upgrade"])
def test_clerks_amid_faults(kind: str, monkeypatch: pytest.MonkeyPatch) -> None:
    employ(monkeypatch, EagerCopier)
    options = {**BUSY_SHOP, "users": 1, "offers": kind == "saved settings"}
    if kind != "saved settings":
        options |= {"settings": False, "terms": FLAT}
    assert_reached(
        # Saved settings seldom last from an order until its copy.
        *(() if options["settings"] else ("a copy kept a discount",)),
        "a successor was entered as paid",
        "a copy was refused with already_replaced",
        "an exchange was even",
        "a text was corrected",
        "crash leader",
        minutes=0.1,
        former=source(LATEST) if kind == "upgrade" else None,
        sizes={"lb": 1, "s1": 3, "it": 1},
        faults=("crash leader", "reset"),
        pause_seconds=1.0,
        books=True,
        starved=False,
        **options,
    )


@pytest.mark.parametrize("step", ["begin_follow_up", "finish_checkout", "move_payment"])
def test_one_of_twenty_replaces_an_order_amid_a_failover(step: str) -> None:
    reasons, original, _ = play(partial(copy_scripts.race_to_replace, fatal=step))

    assert reasons == ["already_replaced"] * (copy_scripts.RACERS - 1)
    assert original["copies"][0]["status"] == "placed"
    assert_moved_once(original)


def test_job_moves_the_payment_if_the_leader_dies_after_placing() -> None:
    reasons, original, _ = play(copy_scripts.kill_leader_before_move)

    assert reasons == ["payment_moved"] * 3
    assert_moved_once(original)


def test_chain_of_successors_never_has_two_live_orders() -> None:
    reasons, _, _ = play(copy_scripts.replace_along_chain)

    assert reasons == ["already_replaced"] * 4


def test_successor_takes_its_code_beyond_the_limit() -> None:
    _, original, (code,) = play(copy_scripts.replace_with_spent_code)

    assert (code["uses"], code["used"]) == (1, 2)
    assert_moved_once(original)


def test_program_reports_the_successors_payment_amid_a_failover() -> None:
    def script(run: ScriptedRun) -> None:
        open_market(run)
        bank = ask(run, "create_token", "t", name="bank", rights=["payments"])["token"]
        sale = {"lines": MARKET_SALE["lines"], "address": ADDRESS}
        draft = copy_scripts.enter_and_cancel(run, sale)
        total = ask(run, "quote_order", **draft)["total"]
        paid = {"paid": {"by": "transfer", "reference": "T1"}, "expected_total": total}
        ask(run, "create_order", "copy", **draft, **paid)
        args = {"order": draft["copied_from"], "amount": total, "reference": "T1"}
        staff = run.workload.operator
        call = staff.history.begin("operator", "confirm_payment", args, None, "bank")
        Deferred.fromCoroutine(staff.send_with_retries(call, session=bank, once=True))
        run.cluster.start(copy_scripts.kill_leader_after(run, "confirm_payment"))

    _, original, _ = play(script)

    history = [(each["what"], each["by"]) for each in original["changes"]]
    assert history[1:] == [("paid", "bank"), ("refund_moved", "bank")]
