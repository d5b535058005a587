"""Reads and moves a payment deadline, which the review of a restore may postpone.

Times are on the replicated clock. ``grace`` is the time for which the order's stock is
held after its deadline (:func:`cartnet.shop.orders.payment_sessions.grace_seconds`).
"""

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.tables import HoldRow


def own(hold: HoldRow, grace: int) -> int:
    """Return the deadline that an unpaid order would have without a review."""
    deadline = hold.ends_at - grace
    # On PostgreSQL, release 0.7.0 moved the deadline without setting `own_deadline`.
    return hold.own_deadline if deadline == hold.held_until else deadline


def shown(tables: Tables, hold: HoldRow, grace: int) -> int:
    """Return the deadline to tell the customer.

    Staff may finish a review at any time, so the postponed deadline is shown only once
    the order's own has passed.
    """
    deadline = own(hold, grace)
    return deadline if deadline > group.time_at(tables, 0) else hold.ends_at - grace


def move(hold: HoldRow, deadline: int, grace: int) -> HoldRow:
    """Return a hold with a new deadline, which a review may still postpone."""
    return replace(
        hold,
        ends_at=max(deadline, hold.held_until) + grace,
        own_deadline=deadline if hold.held_until else 0,
    )
