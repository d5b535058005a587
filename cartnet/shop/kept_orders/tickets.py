"""Adds orders to an account on a shard that is not its own, from a balancer."""

from collections.abc import Awaitable, Callable

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.kept_orders.calls import ADD_OTHER_SHARD, Ticket
from cartnet.shop.kept_orders.rules import FENCED_REASON


async def with_ticket[T](
    home: Client,
    session: str | None,
    shard: Client,
    deadline: float,
    add_orders: Callable[[Ticket], Awaitable[T]],
) -> T:
    """Record a shard in a session's account, and then add orders there.

    The record comes first, so that an interruption hides no order.
    """
    call = ADD_OTHER_SHARD(shard.group.name)
    while True:
        ticket = await send(
            home.call, call, session=session, resend=True, deadline=deadline
        )
        try:
            return await add_orders(ticket)
        except ApiError as error:
            if error.details.get("reason") != FENCED_REASON:
                raise
