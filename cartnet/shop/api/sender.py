"""Sends calls in such a way that mypy checks their arguments and responses.

A transport is any function that takes a call's name and arguments, such as
``Client.call``. Further options are passed on to it::

    item = await send(inventory.call, GET_ITEM(item="tea"), resend=True)
"""

from collections.abc import Awaitable, Callable
from typing import Any, Concatenate

import msgspec

from cartnet.shop.api.call import BoundCall


async def send[**P, T](
    transport: Callable[Concatenate[str, Any, P], Awaitable[msgspec.Raw | bytes]],
    call: BoundCall[T],
    /,
    *more: P.args,
    **options: P.kwargs,
) -> T:
    """Send a call, and return its decoded response."""
    return call.decode_response(await send_raw(transport, call, *more, **options))


def send_raw[**P, T](
    transport: Callable[Concatenate[str, Any, P], T],
    call: BoundCall[object],
    /,
    *more: P.args,
    **options: P.kwargs,
) -> T:
    """Send a call, and return the transport's result without decoding it."""
    return transport(call.name, call.args, *more, **options)
