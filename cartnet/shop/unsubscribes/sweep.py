"""Sweeps all shards from a balancer, and reads or erases an address's record."""

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.orders.results import Order
from cartnet.shop.routing.forwarder import Forwarder
from cartnet.shop.unsubscribes import calls
from cartnet.shop.unsubscribes.results import Unsubscribe


async def sweep_shards(
    forwarder: Forwarder, record: Unsubscribe, by: str | None, deadline: float
) -> bool:
    """Remove the consents that a record voids. Return whether every shard is done."""
    call = calls.REMOVE_CONSENTS(record.email, record.last_number, by)

    async def sweep(shard: Client) -> bool:
        try:
            result = await send(shard.call, call, resend=True, deadline=deadline)
        except ApiError:
            return False
        return result.is_done

    try:
        shards = await forwarder.shards.all(deadline)
    except ApiError:
        return False
    return all(await gather(map(sweep, shards)))


async def read_unsubscribe(
    forwarder: Forwarder, email: str, deadline: float
) -> Unsubscribe | None:
    """Return an address's record, if it has one."""
    inventory, call = forwarder.inventory, calls.FIND_UNSUBSCRIBE(email)
    found = await send(inventory.call, call, resend=True, deadline=deadline)
    return found.unsubscribe


async def read_order_unsubscribe(
    forwarder: Forwarder, order: Order, deadline: float
) -> Unsubscribe | None:
    """Return the record of an order's address, if it was made after the order.

    Anybody can order with any address, so a new order must not reveal a record.
    """
    if order.contact is None or not order.contact.email:
        return None
    record = await read_unsubscribe(forwarder, order.contact.email, deadline)
    return record if record is not None and record.voids(order) else None


async def erase_unsubscribe(forwarder: Forwarder, email: str, deadline: float) -> None:
    """Erase an address's record, if it has one, without reviving any consent.

    :raises ApiError: ``unavailable`` unless every shard has been swept.
    """
    record = await read_unsubscribe(forwarder, email, deadline)
    if record is None:
        return
    if not await sweep_shards(forwarder, record, None, deadline):
        raise ApiError(
            "unavailable",
            "This address has unsubscribed, but its consent could not be removed from"
            " all orders yet. Try again later.",
        )
    call = calls.ERASE_UNSUBSCRIBE(record.email, record.last_number)
    await send(forwarder.inventory.call, call, resend=True, deadline=deadline)
