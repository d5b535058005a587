"""Reaches the other shards on which an account has orders, from a balancer."""

from collections.abc import Sequence
from typing import NamedTuple

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.identity import GET_ACCOUNT, OwnAccount
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.orders.calls import GET_ORDER, GET_OWNED_ORDER
from cartnet.shop.routing.forwarder import Forwarder


class Reached(NamedTuple):
    """The shards that respond, and the names of those that do not."""

    shards: list[Client]
    missing: list[str]

    def require_all(self) -> None:
        """Raise ``unavailable`` if any shard is missing."""
        if self.missing:
            raise ApiError(
                "unavailable",
                "Some of this account's orders cannot be reached. Try again later.",
                {"missing_shards": self.missing},
            )


async def reach(forwarder: Forwarder, names: Sequence[str], deadline: float) -> Reached:
    """Find out which of some shards respond. Those that are lost are left out."""
    shards: dict[str, Client] = {}
    lost: set[str] = set()

    async def try_shard(name: str) -> None:
        try:
            shard = await forwarder.shards.assigned(name, deadline)
        except ApiError as error:
            if error.details.get("reason") == "account_lost":
                lost.add(name)
            return
        if forwarder.probe is None or await forwarder.probe.responds(name, deadline):
            shards[name] = shard

    await gather(map(try_shard, names))
    return Reached(
        [shards[name] for name in names if name in shards],
        [name for name in names if name not in shards and name not in lost],
    )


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
