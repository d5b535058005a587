"""A request as the method of its call gets it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, TypeAlias

import msgspec

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request

Method: TypeAlias = "Callable[[Asked], Awaitable[object]]"


class Asked(msgspec.Struct):
    """One request in hand, its arguments decoded.

    :ivar deadline: when it is to be answered, by the injected clock.
    """

    request: Request
    caller: Caller
    args: Any
    deadline: float
