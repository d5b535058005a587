"""The context that a handler receives for each request."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, TypeAlias

import msgspec

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request

Handler: TypeAlias = "Callable[[RequestContext], Awaitable[object]]"


class RequestContext(msgspec.Struct):
    """A request with its caller, its decoded arguments and its deadline.

    :ivar deadline: The time by which to respond, on the injected clock.
    """

    request: Request
    caller: Caller
    args: Any
    deadline: float
