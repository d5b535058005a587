"""Reaches the other shards on which an account has orders, from a balancer."""

import msgspec

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.identity import GET_ACCOUNT, OwnAccount
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.orders.calls import GET_ORDER, GET_OWNED_ORDER
from cartnet.shop.routing.forwarder import Forwarder
from cartnet.shop.routing.reach import reach


async def read_own_account(
    forwarder: Forwarder, request: Request, deadline: float
) -> OwnAccount:
    """Return the account of a customer's session."""
    home, session = forwarder.shard_of(request), request.session
    return await send(
        home.call, GET_ACCOUNT(), session=session, resend=True, deadline=deadline
    )


async def read_own_order(
    forwarder: Forwarder, request: Request, order: str, deadline: float
) -> msgspec.Raw:
    """Return an order of a customer's session, whichever shard has it."""
    home, call = forwarder.shard_of(request), GET_ORDER(order=order)
    try:
        return await send_raw(
            home.call, call, session=request.session, resend=True, deadline=deadline
        )
    except ApiError as error:
        return await look_elsewhere(forwarder, request, order, deadline, error)


async def look_elsewhere(
    forwarder: Forwarder, request: Request, order: str, deadline: float, error: ApiError
) -> msgspec.Raw:
    """Return a customer's order from another shard, or else raise ``error``.

    :param error: The response of the customer's own shard to ``get_order``.
    """
    if error.code != "not_found":
        raise error
    account = await read_own_account(forwarder, request, deadline)
    if account.alias is None:
        raise error
    reached = await reach(forwarder, account.other_shards, deadline)
    call = GET_OWNED_ORDER(owner=account.alias, order=order)
    for shard in reached.shards:
        try:
            return await send_raw(shard.call, call, resend=True, deadline=deadline)
        except ApiError as other:
            if other.code != "not_found":
                raise
    reached.require_all()
    raise error
