"""Situations of staff orders that random faults seldom produce."""

from typing import Any

from cartnet.base import versions
from cartnet.shop.order_index.indexer import read_batch
from cartnet.verification.workload.choices import ADDRESSES
from tests.simulator.profiles import NotReached, ScriptedRun

MARKET_SALE = {
    "lines": [{"item": "A", "quantity": 2, "price": 333}],
    "contact": {"email": "Ann@example.org"},
    "handed_over": True,
    "paid": {"by": "cash"},
    "expected_total": 666,
}


def open_market(run: ScriptedRun) -> None:
    """Start a shop in which only the operator acts, and stock ten of item A."""
    cluster, operator = run.cluster, run.workload.operator
    cluster.start()
    cluster.run_until_serving()
    replicas = cluster.replicas.values()
    run.wait("the upgrade", lambda: all(r.version == versions.NEWEST for r in replicas))
    run.workload.stop()  # The clients only log in and subscribe.
    run.workload.start()
    run.wait("all have logged in", lambda: run.workload.still_running() is None)
    cluster.run_until_complete(operator.put("A", 10, keep_retrying=True))


def ask(run: ScriptedRun, call: str, key: str | None = None, **args: Any) -> Any:
    """Make a call as the operator, and return its response."""
    sent = run.workload.operator.call(
        "operator", call, args, key=key, keep_retrying=True
    )
    done = run.cluster.run_until_complete(sent)
    assert done.outcome == "ok", str(done)
    return done.response


def leave_preorder_waiting(run: ScriptedRun) -> None:
    """An order still waits for its goods when the run ends."""
    open_market(run)
    ask(run, "change_item", item="C", preorder_date="2030-01-01")
    ask(run, "create_order", "sale", lines=[{"item": "C", "quantity": 2, "price": 0}])


def erase_while_indexing(run: ScriptedRun) -> None:
    """A buyer is erased after the leader has read her order for the index."""
    open_market(run)
    ask(run, "create_order", "sale", **MARKET_SALE)
    shard = run.cluster.replicas["s1r0"]
    command, _ = run.cluster.run_until_complete(shard.read(read_batch))
    if not command.entries:
        raise NotReached("an order that is not indexed")
    assert ask(run, "erase_guest", email="ann@example.org") == {"erased": 1}
    run.cluster.run_until_complete(shard.propose(command))


def sell_on_invoice(run: ScriptedRun) -> None:
    """An order is invoiced, and shipped a little later. Its debtor is not erased."""
    open_market(run)
    transfer = {"id": "bank_transfer", "days": 1, "instructions": "Account 1"}
    settings = {"name": "Stall", "payment_methods": [transfer]}
    ask(run, "change_settings", "settings", expected_version=0, **settings)
    buyer = {"email": "ann@example.org"}
    sale = {"lines": MARKET_SALE["lines"], "contact": buyer, "invoice_days": 14}
    address = {"name": "Ann", "line1": "1 Main St", **ADDRESSES[0]}
    order = ask(run, "create_order", "sale", **sale, address=address)["id"]
    ask(run, "issue_invoice", "invoice", order=order)
    clock = run.cluster.world.clock
    later = clock.seconds() + 2
    run.wait("two seconds have passed", lambda: clock.seconds() >= later)
    ask(run, "mark_order", "shipment", order=order, delivery="shipped")
    erasure = run.workload.operator.call("operator", "erase_guest", buyer)
    run.cluster.run_until_complete(erasure)


def reuse_welcome_code(run: ScriptedRun) -> None:
    """An address tries a once-only code again, before and after a cancellation."""
    open_market(run)
    ask(run, "change_settings", "settings", expected_version=0, name="Stall")
    ask(run, "put_discount", "code", code="HI", amount=66, once_per_customer=True)
    sale = {**MARKET_SALE, "discount_code": "HI", "expected_total": 600}
    first = ask(run, "create_order", "first", **sale)
    again = {**sale, "contact": {"email": "ANN@example.org"}}
    run.cluster.run_until_complete(
        run.workload.operator.call("operator", "create_order", again, key="second")
    )
    ask(run, "cancel_order", order=first["id"], returned=True)
    run.cluster.run_until_complete(
        run.workload.operator.call("operator", "create_order", again, key="third")
    )
