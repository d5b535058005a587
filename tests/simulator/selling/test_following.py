"""An order and its additions agree, whichever step their shard's leader dies after."""

from functools import partial
from typing import Any

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.staff_orders.job import PAYMENT_MOVE_SECONDS
from tests.simulator.mutants.copy_scripts import kill_leader_after
from tests.simulator.mutants.staff_scripts import ask, open_market
from tests.simulator.profiles import ScriptedRun, scripted

ORDER = {
    "lines": [{"item": "A", "quantity": 1, "price": 0}],
    "contact": {"email": "ann@example.org"},
    "shipping_price": 0,
}


def enter_family(run: ScriptedRun) -> list[str]:
    """Enter an order and three additions, which are packed into one parcel."""
    open_market(run)
    first = ask(run, "create_order", "first", **ORDER)["id"]
    link = {"copied_from": first, "ships_with": first}
    ids = [
        first,
        *[ask(run, "create_order", key, **ORDER, **link)["id"] for key in "abc"],
    ]
    for id_ in ids:
        ask(
            run, "mark_order", f"pack-{id_}", order=id_, delivery="packed", tracking="A"
        )
    return ids


def interrupt(run: ScriptedRun, fatal: str, call: str, **args: Any) -> None:
    """Make a call once, and kill the leader after a command. Only the job is left."""
    staff = run.workload.operator
    begun = staff.history.begin("operator", call, args, "k", "till")
    Deferred.fromCoroutine(staff.send_with_retries(begun, once=True))
    dead = kill_leader_after(run, fatal)
    balancer = run.cluster.leader("lb")
    run.cluster.kill(balancer)  # It would retry the call.
    run.cluster.start(balancer, dead)
    run.cluster.run_for(2 * PAYMENT_MOVE_SECONDS)


def correct(run: ScriptedRun, fatal: str) -> None:
    ids = enter_family(run)
    contact = {"email": "bea@example.org"}

    interrupt(run, fatal, "correct_order", order=ids[1], contact=contact)

    assert [ask(run, "get_order", order=each)["contact"] for each in ids] == [
        contact
    ] * 4


def track(run: ScriptedRun, fatal: str) -> None:
    ids = enter_family(run)

    interrupt(run, fatal, "mark_order", order=ids[0], delivery="packed", tracking="B")

    assert [ask(run, "get_order", order=each)["tracking"] for each in ids] == ["B"] * 4


def replace(run: ScriptedRun, fatal: str, *, position: int = 0) -> None:
    ids = enter_family(run)
    old = ids.pop(position)
    ask(run, "cancel_order", order=old)
    draft = ask(run, "get_order_copy", order=old)["arguments"]

    interrupt(run, fatal, "create_order", **draft)

    ids.insert(position, ask(run, "get_order", order=old)["copies"][-1]["id"])
    first, *additions = [ask(run, "get_order", order=each) for each in ids]
    assert [each["added_to"] for each in additions] == [ids[0]] * 3
    assert [each["id"] for each in first["additions"]] == ids[1:]


@pytest.mark.parametrize(
    ("script", "fatal"),
    [
        (correct, "correct_order"),
        (correct, "follow_order"),
        (track, "mark_order"),
        (track, "follow_order"),
        (replace, "begin_follow_up"),
        (replace, "finish_checkout"),
        (replace, "follow_order"),
        (partial(replace, position=3), "begin_follow_up"),
    ],
)
def test_leader_dies_between_two_steps(script: Any, fatal: str) -> None:
    outcome = scripted(partial(script, fatal=fatal), users=0).run(1)

    assert outcome.status == 0, outcome.error
