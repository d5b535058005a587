"""The command that begins an order for staff, and its rule in a shard."""

from __future__ import annotations

from typing import Final

from typing_extensions import override

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts.tables import CartLineRow, CartRow
from cartnet.shop.checkout.commands import BeginCheckout, RequestedLine
from cartnet.shop.checkout.machine import stored_result
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import StaffEntry


class BeginStaffOrder(
    BeginCheckout, frozen=True, kw_only=True, tag="begin_staff_order"
):
    """Create a pending order for the guest ``username``, who owns the idempotency key.

    :ivar arguments: A hash of the call's arguments. Only this is stored with the key.
    """

    since = versions.STAFF_ORDERS.since
    call = "create_order"
    # If two commands insert the same key, one retries and finds it.
    locks = ()  # type: ignore[assignment]

    username: str
    lines: tuple[RequestedLine, ...]
    entry: StaffEntry
    arguments: str

    @override
    def key_arguments(self) -> list[str]:
        return [self.arguments]


def _begin(
    tables: Tables, index: int, now: int, command: BeginStaffOrder
) -> CommandResult:
    keyed = idempotency.keyed_call(command.username, command)
    assert keyed is not None, "the handler requires a key"
    # Read the guest's keys only once. On PostgreSQL, a second read could find the key
    # of a concurrent request, which would then be overwritten as if it had expired.
    idempotency.read_ahead(tables, command.username)
    if (stored := stored_result(tables, keyed, now)) is not None:
        return stored
    if (group_id := group.group_id(tables)) is None:
        return group.NOT_BOOTSTRAPPED
    lines = [
        CartLineRow(ln.item, at, ln.quantity) for at, ln in enumerate(command.lines)
    ]
    cart = CartRow(command.username, lines=tuple(lines))
    order = orders.begin(tables, index, group_id, cart, command, command.entry)
    idempotency.store_outcome(tables, index, now, keyed, index)
    return orders.to_checkout_begun(order)


SHARD: Final = Part(rules=(_begin,))
