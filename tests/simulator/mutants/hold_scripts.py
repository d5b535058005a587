"""Situations of shipping holds that random faults seldom produce."""

from typing import Any

from tests.simulator.mutants.copy_scripts import attempt
from tests.simulator.mutants.staff_scripts import MARKET_SALE, ask, open_market
from tests.simulator.profiles import NotReached, ScriptedRun

UNITS = [{"item": "A", "quantity": 2}]
BUYERS_MAX = 20

OUTAGE_SECONDS = 5
"""Long enough for the job to give up on the silent shard several times."""

_ORDER = "SELECT 1 FROM orders WHERE order_id = ?"
_STATEMENT = "SELECT 1 FROM withdrawals WHERE withdrawal = ?"
_MANUAL_FLAG = """SELECT 1 FROM order_marks JOIN orders USING (log_index)
    WHERE order_id = ? AND withdrawal = 'manual'"""


def open_shop_with_form(run: ScriptedRun) -> None:
    """Start a market in which a verified withdrawal puts its order on hold."""
    open_market(run)
    settings = {"name": "Stall", "withdrawal": True, "withdrawal_holds": True}
    ask(run, "change_settings", "settings", expected_version=0, **settings)
    run.cluster.run_until_complete(run.workload.operator.put("A", 100))


def sell(run: ScriptedRun, **changes: Any) -> str:
    """Enter a paid order, and return its id."""
    key = run.workload.operator.new_key()
    return str(ask(run, "create_order", key, **{**MARKET_SALE, **changes})["id"])


def exchange(run: ScriptedRun, order: str) -> str:
    """Exchange an order's units, and return the id of the unshipped free order."""
    quote = ask(run, "quote_exchange", order=order, returned=UNITS, lines=UNITS)
    args = {**quote["arguments"], "handed_over": False}
    return str(ask(run, "create_order", run.workload.operator.new_key(), **args)["id"])


def find_shard(run: ScriptedRun, sql: str, value: str) -> str | None:
    """Return the name of a shard on which a query finds a row, if there is one."""
    for shard in run.cluster.topology.shards:
        if run.cluster.plain_cursor(shard.names[0]).execute(sql, (value,)).fetchone():
            return shard.name
    return None


def refund_before_shipping(run: ScriptedRun) -> None:
    """An exchange's original is cancelled, and an unshipped sale is refunded."""
    open_shop_with_form(run)
    original, unshipped = sell(run), sell(run, handed_over=False)
    free = exchange(run, original)
    ask(run, "cancel_order", order=original, returned=True)
    ask(run, "refund_order", "refund", order=unshipped, lines=UNITS)
    for order in (free, unshipped):
        attempt(run, "ship_order", order=order)


def withdraw_on_another_shard(run: ScriptedRun) -> tuple[str, str]:
    """Return a withdrawn order's id, and the other shard that has its statement."""
    for number in range(BUYERS_MAX):  # The address determines the statement's shard.
        buyer = {"email": f"ann{number}@example.org"}
        order = sell(run, contact=buyer)
        receipt = ask(run, "withdraw", name="Ann", contract="All", order=order, **buyer)
        shard = find_shard(run, _STATEMENT, receipt["id"])
        if shard is not None and shard != find_shard(run, _ORDER, order):
            return order, shard
    raise NotReached("a statement on another shard than its order")


def ship_while_statement_is_away(run: ScriptedRun) -> None:
    """A withdrawn order's exchange is shipped while the statement's shard is down."""
    open_shop_with_form(run)
    original, away = withdraw_on_another_shard(run)
    free = exchange(run, original)
    run.wait("the flag", lambda: find_shard(run, _MANUAL_FLAG, original))
    run.cluster.kill(f"{away}r0")
    run.cluster.run_for(OUTAGE_SECONDS)
    is_kept = find_shard(run, _MANUAL_FLAG, original) is not None
    run.tally.require(
        "P12 O8 a flag stays while its statement's shard is down", is_kept
    )
    attempt(run, "ship_order", order=free)
    run.cluster.start(f"{away}r0")
