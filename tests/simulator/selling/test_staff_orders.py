"""Orders that staff enter, once-only codes and the lookup of orders, under faults."""

from typing import override

import pytest
from twisted.internet.defer import Deferred

from cartnet.config.shop import Terms
from cartnet.verification.workload import workload
from cartnet.verification.workload.marketer import Marketer
from tests.simulator.assertions import assert_reached
from tests.simulator.eager_clerks import EagerClerk, employ
from tests.simulator.mutants.staff_scripts import MARKET_SALE, ask, open_market
from tests.simulator.profiles import BUSY_SHOP, ScriptedRun, scripted

SIZES = {"lb": 3, "s1": 3, "it": 3}
FEW_SHOPPERS = {**BUSY_SHOP, "users": 1}
CLERK = (
    "staff handed an order over",
    "a staff order awaited its payment",
    "the buyers were listed",
    "a buyer was erased",
)
STEPS = {
    "assign_shard": "lb",
    "begin_staff_order": "s1",
    "take": "it",
    "finish_checkout": "s1",
    "number_documents": "it",
    "finish_documents": "s1",
}
"""The log entries of a staff order, in sequence, and the group of each."""


class NumberingMarketer(Marketer):
    """Raises the order number more often, and first of all before orders pass it."""

    @override
    async def _change_welcome_code(self) -> None:
        await self._raise_order_number()
        await super()._change_welcome_code()


def test_clerk_amid_faults(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(workload, "Marketer", NumberingMarketer)
    employ(monkeypatch, EagerClerk)
    assert_reached(
        *CLERK,
        "crash leader",
        "reset",
        "the order number was raised",
        "a checkout was declined with code_already_used",
        "a checkout was declined with payment_missing",
        minutes=0.1,
        sizes={"lb": 1, "s1": 3, "s2": 1, "it": 1},
        faults=("crash leader", "reset"),
        pause_seconds=1.0,
        offers=True,
        books=True,
        **FEW_SHOPPERS,
    )


def test_clerk_under_the_terms_of_the_configuration_file(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    employ(monkeypatch, EagerClerk)
    terms = Terms(payment_seconds=2, shipping=390, shipping_free_from=1_000, tax=770)
    assert_reached(
        *CLERK,
        "crash leader",
        "a payment was moved",
        minutes=0.1,
        sizes={"lb": 1, "s1": 3, "it": 1},
        faults=("crash leader",),
        pause_seconds=1.0,
        books=True,
        **{**FEW_SHOPPERS, "settings": False, "terms": terms},
    )


@pytest.mark.parametrize(
    ("step", "victim", "is_committed"),
    [
        *((step, group, False) for step, group in STEPS.items()),
        *((step, group, True) for step in STEPS for group in SIZES),
    ],
)
def test_order_is_complete_or_absent_if_a_leader_dies(
    step: str, victim: str, is_committed: bool
) -> None:
    """The leader dies once the step's entry is appended, or once it is committed."""

    def script(run: ScriptedRun) -> None:
        cluster, staff = run.cluster, run.workload.operator
        open_market(run)
        committed = run.checks.committed_logs[STEPS[step]].committed
        log = cluster.replicas[cluster.leader(STEPS[step])].raft.log
        first = log.last_index + 1

        def has_reached_step() -> bool:
            return any(
                f'"do":"{step}"'.encode() in bytes(entry.command)
                and (index in committed) == is_committed
                for index, entry in enumerate(log.slice(first, 100, 10**6), first)
            )

        # No client of the workload has this name, so nobody retries the call.
        sale = staff.history.begin("operator", "create_order", MARKET_SALE, "k", "till")
        Deferred.fromCoroutine(staff.send_with_retries(sale, once=True))
        run.wait(step, has_reached_step)
        dead = cluster.leader(victim)
        cluster.kill(dead)
        cluster.run_for(6)

        orders = ask(run, "find_orders")["orders"]
        has_begun = [*STEPS].index(step) + is_committed > 1
        assert sale.attempts == 1
        assert len(orders) == 1 if has_begun else len(orders) <= 1
        assert ask(run, "get_inventory")["items"][0]["stock"] == 10 - 2 * len(orders)
        for order in orders:
            assert (order["status"], order["delivery"]) == ("placed", "shipped")
            assert order["payment"]["amount"] == order["total"] == 666
            assert not order.get("changes")
            (invoice,) = order["documents"]
            journal = ask(run, "list_documents")["documents"]
            assert [e["number"] for e in journal if e["order"] == order["id"]] == [
                invoice["number"]
            ]
        cluster.start(dead)

    outcome = scripted(
        script, sizes=SIZES, users=0, terms=Terms(payment_seconds=2)
    ).run(1)

    assert outcome.status == 0, outcome.error
