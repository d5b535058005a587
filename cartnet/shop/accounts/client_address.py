"""Passes the client's address on to a group, which limits password guessing by it."""

from typing import Any

import msgspec

from cartnet.replication.cluster.address import client_network
from cartnet.shop.api.request_context import RequestContext


def args_with_address(context: RequestContext) -> dict[str, Any]:
    """Return the call's arguments, with the client's address if the call takes one."""
    args: dict[str, Any] = msgspec.to_builtins(context.args)
    address = client_network(context.caller.address)
    if address and hasattr(context.args, "address"):
        args["address"] = address
    return args
