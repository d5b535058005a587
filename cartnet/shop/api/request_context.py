"""The context that a handler receives for each request."""

from collections.abc import Awaitable, Callable
from typing import Any, Generic, NewType, TypeVar

import msgspec

from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.call import AnyCall
from cartnet.shop.machines.callers import CallerKind

A_co = TypeVar("A_co", covariant=True, default=object)


class RequestContext(msgspec.Struct, Generic[A_co]):
    """A request with its caller, its decoded arguments and its deadline.

    The type parameter is the type of the arguments. Omit it if they are not used.

    :ivar deadline: The time by which to respond, on the injected clock.
    :ivar by_kind: In a group, the kind of the caller that the argument ``by`` names.
    """

    request: Request
    caller: Caller
    call: AnyCall
    args: A_co
    deadline: float
    by_kind: CallerKind | None = None


StaleResponse = NewType("StaleResponse", dict[str, Any])
"""The fields of a response, and ``"stale": true``."""

type Response[R = Any] = R | msgspec.Raw | StaleResponse
"""A handler's result: the call's response, which may be encoded or marked as stale."""

type Handler[A = Any, R = Any] = Callable[[RequestContext[A]], Awaitable[Response[R]]]
"""Handles a call in its group, or routes it at a balancer."""
