"""Situations of swaps and exchanges that random faults seldom produce.

The scripts leave the verdict to the simulator's checks, so that mutants can use them.
"""

from typing import Any

from twisted.internet.defer import Deferred

from tests.shop.books.bookshop import ADDRESS
from tests.simulator.mutants.copy_scripts import kill_leader_after
from tests.simulator.mutants.staff_scripts import MARKET_SALE, ask, open_market
from tests.simulator.profiles import ScriptedRun

SWAP_STEPS = ("begin_swap", "swap_stock", "finish_swap")


def prepare_swap(run: ScriptedRun) -> dict[str, Any]:
    """Stock ten of A and of B, and sell two of A. Return arguments to swap one."""
    open_market(run)
    ask(run, "put_item", "stock B", item="B", name="B", price=100, stock=10)
    sale = {name: MARKET_SALE[name] for name in MARKET_SALE if name != "handed_over"}
    order = ask(run, "create_order", "sale", **sale, address=ADDRESS)
    swaps = [{"item": "A", "quantity": 1, "to": "B"}]
    return {"order": order["id"], "swaps": swaps, "any_price": True}


def swap_amid_failover(
    run: ScriptedRun, fatal: str = "swap_stock", victim: str = "s1"
) -> None:
    """A group's leader dies after the command ``fatal``, and staff retry the swap."""
    args = prepare_swap(run)
    sent = run.workload.operator.call(
        "operator", "swap_items", args, key="swap", keep_retrying=True
    )
    swapping = Deferred.fromCoroutine(sent)
    dead = kill_leader_after(run, fatal, victim)
    run.cluster.run_until_complete(swapping)
    run.cluster.start(dead)


def abandon_swap(run: ScriptedRun) -> None:
    """The shard's leader dies after beginning a swap, and nobody retries the call."""
    args, staff = prepare_swap(run), run.workload.operator
    call = staff.history.begin("operator", "swap_items", args, "swap", "till")
    Deferred.fromCoroutine(staff.send_with_retries(call, once=True))
    dead = kill_leader_after(run, "begin_swap")
    balancer = run.cluster.leader("lb")
    run.cluster.kill(balancer)  # It would retry the call.
    run.cluster.start(balancer, dead)


def cancel_after_swap(run: ScriptedRun) -> None:
    args = prepare_swap(run)
    ask(run, "swap_items", "swap", **args)
    ask(run, "cancel_order", order=args["order"])


def cancel_after_exchange(run: ScriptedRun) -> None:
    """An exchange restocks one of two units, and then its original is cancelled."""
    open_market(run)
    order = ask(run, "create_order", "sale", **MARKET_SALE)["id"]
    units = [{"item": "A", "quantity": 1}]
    quote = ask(run, "quote_exchange", order=order, returned=units, lines=units)
    ask(run, "create_order", "exchange", **quote["arguments"], restock_returned=True)
    ask(run, "cancel_order", order=order, restock=True, returned=True)
