"""Checks the holds that keep orders from being shipped.

For the manual:

:invariant O7: ``ship_order`` never ships an order that is unpaid, cancelled, returned
    or held by someone else, or whose units are all refunded. Nor does it ship one that
    the flag of a ``manual`` withdrawal covers. It ships every order without a hold.
:invariant O8: Once faults have ended, each order's flag matches the open withdrawals
    that name it. The events ``held`` and ``released`` of an ``exchange`` or a
    ``withdrawal`` alternate, and an unshipped order's last one matches its holds.
"""

import json
from collections.abc import Iterator
from typing import Any, Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders import exchanges
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.settings.tables import SettingsRow
from cartnet.verification.simulator.checks.convergence import shard_cursors
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import Tally

_ANNOUNCED_KINDS: Final = ("exchange", "withdrawal")

_STATEMENTS: Final = (
    "SELECT order_id, verified FROM withdrawals WHERE resolved_at IS NULL"
)
_FLAGS: Final = """SELECT order_id, withdrawal
    FROM orders LEFT JOIN order_marks USING (log_index) WHERE placed_at NOT NULL"""
_UNSHIPPED: Final = """placed_at NOT NULL AND status IS NOT 'cancelled'
    AND COALESCE(delivery, 'packed') = 'packed'"""
_LAST_EVENT: Final = """SELECT what FROM order_events WHERE order_index = ?
    AND (what = 'shipped' OR (by IS NULL AND note = ?)) ORDER BY number DESC LIMIT 1"""


def check_shipments(model: ShardModel, tally: Tally) -> None:
    """Compare the outcome of each ``ship_order`` with the holds in the model."""
    for each in model.orders.shipments:
        tally.require(
            "P12 O7 ship_order refuses an order that is on hold",
            each.is_refused or not each.holds,
            each,
        )
        tally.require(
            "P12 O7 ship_order accepts an order without a hold",
            not each.is_refused or bool(each.holds) or each.may_be_refused,
            each,
        )
        tally.reached["ship_order was accepted"] += not each.is_refused
        for hold in each.holds:
            tally.reached[f"ship_order met the hold {hold}"] += 1


def check_events(model: ShardModel, tally: Tally) -> None:
    """Check that an order's events of each derived hold alternate.

    Shipping ends a hold without an event. If staff then reopen the order, either event
    may come next.
    """
    last: dict[tuple[str, str], str] = {}
    for event in model.orders.events:
        for kind in _ANNOUNCED_KINDS:
            before = last.get((event.order, kind), "released")
            if event.what == "shipped" and before == "held":
                last[event.order, kind] = event.what
            elif (event.by, event.note) == (None, kind):
                check = "P12 O8 the events of a hold alternate"
                tally.require(check, event.what != before, event)
                tally.reached[f"an order was {event.what} for its {kind}"] += 1
                last[event.order, kind] = event.what


def outdated_flag_or_event(cluster: SimulatedCluster) -> str | None:
    """Describe an order whose flag or last event is out of date, if any.

    Call this only once every withdrawal has been matched with its order.
    """
    cursors = [cursor for _, cursor in shard_cursors(cluster)]
    strongest = "manual" if _has_withdrawal_holds(cluster) else "verified"
    statements = [row for cursor in cursors for row in cursor.execute(_STATEMENTS)]
    wanted = {order: "unverified" for order, _ in statements}
    wanted |= {order: strongest for order, is_verified in statements if is_verified}
    for cursor in cursors:
        flags = dict(cursor.execute(_FLAGS))
        for order, flag in flags.items():
            if flag != wanted.get(order):
                return f"{order} has the flag {flag}, not {wanted.get(order)}"
        for problem in _list_outdated_events(cursor, flags):
            return problem
    return None


def _has_withdrawal_holds(cluster: SimulatedCluster) -> bool:
    inventory = cluster.plain_cursor(cluster.topology.inventory.names[0])
    row = inventory.execute("SELECT * FROM settings").fetchone()
    saved = row and SettingsRow(*row)
    if not saved or not saved.version:
        return False
    in_json = json.loads(saved.settings).get("withdrawal_holds")
    return bool(saved.withdrawal_holds or in_json)


def _list_outdated_events(cursor: Any, flags: dict[str, str | None]) -> Iterator[str]:
    tables = Tables(cursor)
    for order in tables.select(OrderRow, _UNSHIPPED):
        holds = {
            "exchange": exchanges.has_problem(tables, order),
            "withdrawal": _is_withdrawn(tables, order, flags),
        }
        for kind, is_held in holds.items():
            row = cursor.execute(_LAST_EVENT, (order.log_index, kind)).fetchone()
            last = row[0] if row else "released"
            needs_event = is_held and order.changes < APP_CHANGES_MAX
            is_outdated = not is_held if last == "held" else needs_event
            # If a held order is shipped and soon reopened, its hold needs no new event.
            if is_outdated and last != "shipped":
                yield f"{order.order_id} was last {last} for its {kind}"


def _is_withdrawn(
    tables: Tables, order: OrderRow, flags: dict[str, str | None]
) -> bool:
    """Return whether an order, or one that it follows, has a ``manual`` flag."""
    if flags[order.order_id] == "manual":
        return True
    original = tables.get(OrderRow, order.copied_from) if order.is_follow_up else None
    return original is not None and _is_withdrawn(tables, original, flags)
