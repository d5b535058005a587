"""The orders that a packer may read, and the changes that a packer may make.

A packer has the right ``packing``, but not ``orders``. Only a balancer knows that, so
it sends the shard the trusted argument ``as_packer``.
"""

from typing import Any, Final

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables, among
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.commands import MarkOrder, ShipOrder
from cartnet.shop.orders.holds.linked import find_partners
from cartnet.shop.orders.holds.reads import build_held_query, find_obstacles
from cartnet.shop.orders.tables import UNSHIPPED, OrderEventRow, OrderRow

SHIPPED_DAYS: Final = 7
"""The time for which a packer keeps access to an order after it has been shipped."""

ABSENT: Final = (
    "There is no such order to pack. It may have been cancelled, so ask before you ship"
    " it."
)
"""The message for any order that a packer cannot read, whether it exists or not."""

_HELD: Final = stored_rejection(
    "conflict",
    "This order is on hold. Ask somebody who has the permission Orders to check it.",
    {"reason": "held"},
)
_STEP_FORBIDDEN: Final = stored_rejection(
    "forbidden", "Undoing a shipment or recording a return needs the permission Orders."
)

_IS_SHIPMENT_SINCE: Final = """at >= ? AND what = 'shipped' AND COALESCE((
  SELECT delivery FROM order_events AS earlier
  WHERE earlier.order_index = order_events.order_index
    AND earlier.number < order_events.number
  ORDER BY earlier.number DESC LIMIT 1), '') <> 'shipped'"""
"""The SQL condition for the events that have shipped an order since a time.

A new tracking number records ``shipped`` too, but must not renew a packer's access.
"""

_SHIPPED_SINCE: Final = f"""SELECT log_index FROM orders
WHERE delivery = 'shipped' AND status IS NULL
  AND log_index IN (SELECT order_index FROM order_events WHERE {_IS_SHIPMENT_SINCE})"""  # noqa: S608 (made of constants)

_IS_UNPAID: Final = "status = 'unpaid' AND log_index IN (SELECT log_index FROM holds)"


def build_readable_condition(tables: Tables, now: int) -> tuple[str, list[Any]]:
    """Return the SQL condition for a packer's orders, and its parameters.

    They are those that :func:`is_changeable` accepts, and the unpaid ones that are on
    hold or that another order's parcel waits for.
    """
    linked = tables.select(
        OrderRow, f"{_IS_UNPAID} AND (copied_from IS NOT NULL OR additions IS NOT NULL)"
    )
    partners = [each.log_index for each in linked if find_partners(tables, each)]
    is_partner, values = among("log_index", partners)
    queries = [
        *UNSHIPPED,
        f"SELECT log_index FROM orders WHERE {_IS_UNPAID}"  # noqa: S608 (made of constants)
        f" AND ({is_partner} OR log_index IN ({build_held_query(tables)}))",
        _SHIPPED_SINCE,
    ]
    condition = (
        f"placed_at IS NOT NULL AND log_index IN ({' UNION ALL '.join(queries)})"
    )
    return condition, [*values, _earliest_shipment(tables, now)]


def is_changeable(tables: Tables, now: int, order: OrderRow) -> bool:
    """Return whether an order is placed, and is unshipped or was shipped recently."""
    if order.stage != "shipped":
        return order.is_in_packing
    condition = f"order_index = ? AND {_IS_SHIPMENT_SINCE}"
    since = _earliest_shipment(tables, now)
    return bool(tables.select(OrderEventRow, condition, order.log_index, since))


def _earliest_shipment(tables: Tables, now: int) -> int:
    return group.to_wall_time(tables, now) - SHIPPED_DAYS * 86_400


def check_step(
    tables: Tables, order: OrderRow, command: MarkOrder | ShipOrder
) -> CommandRejected | None:
    """Refuse a return, a step back from ``shipped``, and a step past any hold."""
    delivery = command.delivery if isinstance(command, MarkOrder) else "shipped"
    is_undone = order.stage == "shipped" and delivery != "shipped"
    if is_undone or delivery == "returned":
        return _STEP_FORBIDDEN
    return _HELD if delivery != "open" and find_obstacles(tables, order) else None
