"""Pre-orders with personal texts under faults (guarantee P11)."""

import pytest
from twisted.internet.defer import Deferred

from tests.released import LATEST, source
from tests.simulator.assertions import assert_reached
from tests.simulator.eager_clerks import EagerMaker, employ
from tests.simulator.mutants.staff_scripts import ask, open_market
from tests.simulator.profiles import BUSY_SHOP, ScriptedRun, scripted


@pytest.mark.parametrize("kind", ["saved settings", "flat terms", "upgrade"])
def test_batches_amid_faults(kind: str, monkeypatch: pytest.MonkeyPatch) -> None:
    employ(monkeypatch, EagerMaker)
    assert_reached(
        "a shopper pre-ordered with a text",
        "a pre-order was released",
        "a delay was announced",
        "crash leader",
        minutes=0.1,
        former=source(LATEST) if kind == "upgrade" else None,
        sizes={"lb": 1, "s1": 3, "s2": 1, "it": 1},
        faults=("crash leader", "reset"),
        pause_seconds=1.0,
        books=True,
        catalogue=None,
        offers=False,
        starved=False,
        **{**BUSY_SHOP, "settings": kind == "saved settings"},
    )


def test_new_leader_refuses_a_removed_choice() -> None:
    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        field = {"label": "Grind", "choices": ["Whole", "Fine"]}
        ask(run, "change_item", item="A", text_field=field)
        run.call("add_to_cart", item="A", quantity=1, text="Fine")
        ask(run, "change_item", item="A", text_field=field | {"choices": ["Whole"]})
        run.cluster.kill(dead := run.cluster.leader("it"))
        run.cluster.run_for(5)

        assert run.call("checkout").error.details["reason"] == "text_not_listed"
        run.call("remove_from_cart", item="A")
        run.call("add_to_cart", item="A", quantity=1, text="Whole")
        assert run.call("checkout").response["lines"][0]["choice_label"] == "Grind"
        run.cluster.start(dead)

    outcome = scripted(script, sizes={"lb": 1, "s1": 1, "it": 3}).run(1)
    assert outcome.status == 0, outcome.error


def test_delay_is_announced_once_although_the_leader_crashes() -> None:
    def script(run: ScriptedRun) -> None:
        open_market(run)
        staff, log = run.workload.operator, run.checks.committed_logs["s1"].committed
        ask(run, "change_item", item="A", preorder_date="2030-01-01")
        sale = {"lines": [{"item": "A", "quantity": 2}], "contact": {"email": "a@b.de"}}
        orders = [ask(run, "create_order", f"sale{n}", **sale)["id"] for n in range(4)]
        ask(run, "change_item", item="A", preorder_date="2030-02-01")
        args = {"item": "A"}
        call = staff.history.begin(
            "operator", "announce_preorder_delay", args, None, "t"
        )
        Deferred.fromCoroutine(staff.send_with_retries(call, once=True))
        run.wait("a notice", lambda: b"announce_delay" in log[max(log)][1])
        run.cluster.kill(dead := run.cluster.leader("s1"))

        ask(run, "announce_preorder_delay", item="A")
        for order in orders:
            changes = ask(run, "get_order", order=order)["changes"]
            assert [each["what"] for each in changes] == ["delayed"]
        assert ask(run, "release_preorders", item="A", on_hand=5) == {"released": 2}
        run.cluster.start(dead)

    outcome = scripted(script, users=0).run(1)
    assert outcome.status == 0, outcome.error


def test_goods_arrive_while_a_decided_order_has_lost_its_leader() -> None:
    def script(run: ScriptedRun) -> None:
        open_market(run)
        staff, log = run.workload.operator, run.checks.committed_logs["it"].committed
        ask(run, "change_item", item="A", preorder_date="2030-01-01")
        sale = {"lines": [{"item": "A", "quantity": 2}]}
        call = staff.history.begin("operator", "create_order", sale, "k", "till")
        Deferred.fromCoroutine(staff.send_with_retries(call, once=True))
        run.wait("a decision", lambda: b'"do":"take' in log[max(log)][1])
        run.cluster.kill(dead := run.cluster.leader("s1"))

        ask(run, "change_item", item="A", preorder_date="")
        assert ask(run, "release_preorders", item="A") == {"released": 1}
        ask(run, "change_item", item="A", preorder_date="2030-02-01")
        listed = ask(run, "list_preorders", item="A")
        assert (listed["orders"], listed["expected"]) == ([], 8)
        run.cluster.start(dead)

    outcome = scripted(script, users=0).run(1)
    assert outcome.status == 0, outcome.error
