"""A balancer's reads of the shards' waiting orders, and of the inventory's items."""

from collections.abc import Callable
from functools import partial

from cartnet.base.limits import ITEM_IDS_MAX
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.catalogue.results import Item
from cartnet.shop.preorders import calls
from cartnet.shop.preorders.queries import WaitingOrder, WaitingPart
from cartnet.shop.preorders.totals import ShardTotals


async def read_items(inventory: Client, ids: list[str], deadline: float) -> list[Item]:
    """Read items, including hidden ones."""
    items: list[Item] = []
    for at in range(0, len(ids), ITEM_IDS_MAX):
        call = GET_ITEMS(ids=tuple(ids[at : at + ITEM_IDS_MAX]), all=True)
        found = await send(inventory.call, call, resend=True, deadline=deadline)
        items += found.items
    return items


async def read_waiting(shard: Client, item: str | None, deadline: float) -> WaitingPart:
    """Read all of a shard's waiting orders."""
    return await _read_parts(shard, partial(calls.FIND_WAITING_ORDERS, item), deadline)


async def read_uninformed(
    shard: Client, item: str, date: str, deadline: float
) -> WaitingPart:
    """Read all of a shard's waiting orders that were not told an item's date."""
    call = partial(calls.FIND_UNINFORMED_ORDERS, item, date)
    return await _read_parts(shard, call, deadline)


async def _read_parts(
    shard: Client, part_after: Callable[[int], BoundCall[WaitingPart]], deadline: float
) -> WaitingPart:
    found = WaitingPart([], [], next=0)
    while found.next is not None:
        call = part_after(found.next)
        part = await send(shard.call, call, resend=True, deadline=deadline)
        found.orders += part.orders
        found.unsettled += part.unsettled
        found.unreachable += part.unreachable
        found.dates |= part.dates
        found.next = part.next
    return found


async def read_page(
    shard: Client, item: str, after: int, deadline: float
) -> list[WaitingOrder]:
    """Read at least a page of the waiting orders that follow an order number."""
    call = calls.PAGE_WAITING_ORDERS(item, after)
    return (await send(shard.call, call, resend=True, deadline=deadline)).orders


async def read_totals(shard: Client, item: str | None, deadline: float) -> ShardTotals:
    """Read a shard's totals for one item, or for all awaited items."""
    found = ShardTotals([], next="")
    while found.next is not None:
        call = calls.ADD_UP_PREORDERS(item, found.next or None)
        earlier = found.waiting
        found = await send(shard.call, call, resend=True, deadline=deadline)
        found.waiting += earlier
    return found
