"""Situations of copies, successors and exchanges that random faults seldom produce.

The scripts leave the verdict to the simulator's checks, so that mutants can use them.
"""

from typing import Any

from twisted.internet.defer import Deferred

from cartnet.base.timeouts import gather
from tests.simulator.mutants.staff_scripts import MARKET_SALE, ask, open_market
from tests.simulator.profiles import NotReached, ScriptedRun

RACERS = 20


def attempt(run: ScriptedRun, call: str, **args: Any) -> None:
    """Make a call as the operator, which the shop may refuse."""
    staff = run.workload.operator
    key = None if call == "move_payment" else staff.new_key()
    sent = staff.call("operator", call, args, key=key, keep_retrying=True)
    run.cluster.run_until_complete(sent)


def enter_and_cancel(
    run: ScriptedRun, sale: dict[str, Any], *, restock: bool = True
) -> dict[str, Any]:
    """Enter an order and cancel it. Return the arguments for its successor."""
    order = ask(run, "create_order", run.workload.operator.new_key(), **sale)["id"]
    ask(run, "cancel_order", order=order, restock=restock, returned=True)
    return ask(run, "get_order_copy", order=order)["arguments"]


def kill_leader_after(run: ScriptedRun, command: str, victim: str = "s1") -> str:
    """Kill a group's leader when such a command is next committed. Return its name."""
    log = run.checks.committed_logs["it" if command == "swap_stock" else "s1"].committed
    last, tag = max(log), f'"do":"{command}"'.encode()
    run.wait(command, lambda: any(tag in log[at][1] for at in log if at > last))
    leader = run.cluster.leader(victim)
    run.cluster.kill(leader)
    return leader


def race_to_replace(run: ScriptedRun, fatal: str = "begin_follow_up") -> None:
    """Twenty replace a paid order, and the leader dies after the command ``fatal``."""
    open_market(run)
    staff, draft = run.workload.operator, enter_and_cancel(run, MARKET_SALE)

    async def replace(number: int) -> None:
        await staff.pause(0.002 * number)  # Some reach only the next leader.
        key = staff.new_key()
        await staff.call("operator", "create_order", draft, key=key, keep_retrying=True)

    async def race() -> None:
        await gather(map(replace, range(RACERS)))

    racing = Deferred.fromCoroutine(race())
    dead = kill_leader_after(run, fatal)
    run.cluster.run_until_complete(racing)
    run.cluster.start(dead)


def kill_leader_before_move(run: ScriptedRun) -> None:
    """The leader dies between placing a successor and moving the payment to it.

    Nobody retries the call. Colleagues cancel the successor, and then try to refund the
    payment, to move it elsewhere, and to give it to another successor.
    """
    open_market(run)
    staff, draft = run.workload.operator, enter_and_cancel(run, MARKET_SALE)
    other = ask(run, "create_order", "other", **MARKET_SALE)
    call = staff.history.begin("operator", "create_order", draft, "k", "till")
    Deferred.fromCoroutine(staff.send_with_retries(call, once=True))
    dead = kill_leader_after(run, "finish_checkout")
    balancer = run.cluster.leader("lb")
    run.cluster.kill(balancer)  # It would retry the call.
    run.cluster.start(balancer)
    original = ask(run, "get_order", order=draft["copied_from"])
    if original["payment"]["refund"] != "due":
        raise NotReached("a payment that has yet to move")
    ask(run, "cancel_order", order=original["copies"][0]["id"], returned=True)
    attempt(run, "confirm_refund", order=original["id"])
    attempt(run, "move_payment", order=original["id"], to=other["number"])
    attempt(run, "create_order", **draft)
    run.cluster.start(dead)


def replace_along_chain(run: ScriptedRun) -> None:
    """An unpaid order and its cancelled successor are both replaced, and both paid."""
    open_market(run)
    first = enter_and_cancel(run, {"lines": MARKET_SALE["lines"], "shipping_price": 77})
    second = enter_and_cancel(run, first)
    for winner, loser in (second, first), (first, second):
        live = ask(run, "create_order", run.workload.operator.new_key(), **winner)
        attempt(run, "create_order", **loser)
        payment = {"amount": live["total"], "reference": "late"}
        attempt(run, "confirm_payment", order=loser["copied_from"], **payment)
        ask(run, "cancel_order", order=live["id"])
        run.checks.check_logs(run.workload)  # The next round relies on both refusals.


def replace_with_spent_code(run: ScriptedRun) -> None:
    """An order that still holds the only use of a once-only code is replaced."""
    open_market(run)
    ask(run, "change_settings", "settings", expected_version=0, name="Stall")
    terms = {"amount": 66, "uses": 1, "once_per_customer": True}
    ask(run, "put_discount", "code", code="HI", **terms)
    sale = {**MARKET_SALE, "discount_code": "HI", "expected_total": 600}
    attempt(run, "create_order", **enter_and_cancel(run, sale, restock=False))


def exchange_twice(run: ScriptedRun) -> None:
    """The same units are exchanged twice."""
    open_market(run)
    order = ask(run, "create_order", "sale", **MARKET_SALE)["id"]
    units = [{"item": "A", "quantity": 2}]
    quote = ask(run, "quote_exchange", order=order, returned=units, lines=units)
    for _ in range(2):
        attempt(run, "create_order", **quote["arguments"])
